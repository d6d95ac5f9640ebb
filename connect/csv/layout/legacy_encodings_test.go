package layout

import "testing"

// TestLegacyEncodings encodes each text in the given encoding and checks that the encoding is
// detected.
func TestLegacyEncodings(t *testing.T) {
	for text, want := range map[string]Encoding{
		"処理区分,件数\n点検,1\n":                               ShiftJIS,
		"名前,住所\n山田太郎,東京都千代田区\n鈴木花子,大阪市\n":               ShiftJIS,
		"name;stadt\nJürgen;Köln\n":                     CP850,
		"name;city\nMüller;Köln\nMéndez;Ulm\n":          Macintosh,
		"город,страна\nМосква,Россия\nКиев,Украина\n":   KOI8R,
		"商品,単価\nりんご,120\nバナナ,80\n":                      EUCJP,
		"氏名,住所\n山田太郎,東京都千代田区\n鈴木花子,大阪市\n":               EUCJP,
		"姓名,城市\n张三,北京\n李四,上海\n":                         GBK,
		"交易对方,金额\n先生,49.74\n超市,12.00\n":                 GBK,
		"姓名,城市\n張三,台北\n李四,高雄\n":                         Big5,
		"이름,도시\n김철수,서울\n이영희,부산\n":                       EUCKR,
		"имя,город\nАнна,Москва\nИван,Тула\n":           Windows1251,
		"id,city\n1,Москва\n2,Тула\n":                   Windows1251,
		"όνομα,πόλη\nΆννα,Αθήνα\n":                      Windows1253,
		"imię,miasto\nŁukasz,Łódź\nŻaneta,Kraków\n":     Windows1250,
		"jméno,město\nJiří,Plzeň\nZdeněk,Brno\n":        Windows1250,
		"ad,şehir\nAyşe,Iğdır\nOğuz,İzmir\nÇağla,Muş\n": Windows1254,
		"name;city\nMüller;Köln\nMeyer;Ulm\n":           Windows1252,
		"nom;ville\nHélène;Besançon\nRené;Orléans\n":    Windows1252,
		"nombre;ciudad\nMuñoz;Málaga\n":                 Windows1252,
		"navn;by\nSøren;Århus\n":                        Windows1252,
		"price\n5 €\n£ 6\n":                             Windows1252,
		"NAME;ORT\nMÜLLER;KÖLN\nGROß;ÖHRINGEN\n":        Windows1252,
		"quotes\n“well” – it’s 5 °C\n":                  Windows1252,
	} {
		var data []byte
		if want == Windows1252 {
			for _, r := range text {
				for c := range 256 {
					if fromWindows1252(byte(c)) == r {
						data = append(data, byte(c))
						break
					}
				}
			}
		} else {
			var err error
			if data, err = xtextEncodings[want].NewEncoder().Bytes([]byte(text)); err != nil {
				t.Fatal(err)
			}
		}
		got := detectLegacy(data)
		if letters := GuessLegacyEncoding(data); got == Windows1252 && letters != Unknown {
			got = letters
		}
		if got != want {
			t.Errorf("%q: %s, not %s", text, got.Legacy(), want.Legacy())
		}
	}
}

// TestNarrowKatakana checks that half-width katakana, from ｡ to ﾟ, are the only single-byte
// non-ASCII characters in Shift JIS.
func TestNarrowKatakana(t *testing.T) {
	for first, want := range map[byte]int{0x81: 2, 0x9F: 2, 0xA1: 1, 0xB1: 1, 0xDF: 1, 0xE0: 2, 0xFC: 2} {
		if got := longShiftJIS([]byte{first, 0x40}); got != want {
			t.Errorf("%x begins %d bytes, not %d", first, got, want)
		}
	}
}
