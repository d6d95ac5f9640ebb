package layout

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

// encode16 encodes a string as UTF-16 without a byte order mark.
func encode16(text string, order binary.AppendByteOrder) (out []byte) {
	for _, u := range utf16.Encode([]rune(text)) {
		out = order.AppendUint16(out, u)
	}
	return out
}

// TestUTF16WithoutMark checks that UTF-16 text in modern scripts is detected without a byte order
// mark, and is decoded correctly when split at any byte.
func TestUTF16WithoutMark(t *testing.T) {
	for _, text := range []string{
		"name,city\nAnna,Ulm\n", "имя,город\nАнна,Москва\n", "όνομα,πόλη\nΆννα,Αθήνα\n", "שם,עיר\nדנה,חיפה\n",
		"الاسم,المدينة\nليلى,القاهرة\n", "ชื่อ,เมือง\nมานี,กรุงเทพ\n", "नाम,शहर\nआशा,दिल्ली\n",
		"姓名,城市\n张三,北京\n", "名前,データ\n花子,コーヒー\n", "이름,도시\n김철수,서울\n", "品目，金額\nりんご，１２０￥\nﾊﾞﾅﾅ，８０～\n",
		"imię,miasto\nŁukasz,Łódź\n", "絵,意味\n😀,笑い\n",
	} {
		for e, order := range map[Encoding]binary.AppendByteOrder{
			UTF16LE: binary.LittleEndian, UTF16BE: binary.BigEndian,
		} {
			data := encode16(text, order)
			if got, mark := EncodingOf(data, true); got != e || mark != 0 {
				t.Errorf("%q in encoding %d is taken for %d", text, e, got)
			}
			for cut := range len(data) {
				first, took := e.decode(nil, data[:cut], false)
				rest, all := e.decode(nil, data[took:], true)
				if whole := string(slices.Concat(first, rest)); whole != text || took > cut || took+all != len(data) {
					t.Fatalf("%q in encoding %d, cut at %d: %q, %d and %d bytes", text, e, cut, whole, took, all)
				}
			}
		}
	}
	for _, text := range []string{
		"a,b\n1,2\n", "a\x00\x00\x00,b\x00\x00\n1\x00\x00\x00,2\x00\x00\n", strings.Repeat("name\x00\x00,Ulm\n", 9),
	} {
		if e, _ := EncodingOf([]byte(text), true); e == UTF16LE || e == UTF16BE {
			t.Errorf("%q is taken for UTF-16", text)
		}
	}
	// An unpaired surrogate decodes to the replacement character.
	for text, want := range map[string]string{
		"\x3D\xD8a\x00": "\uFFFDa", "\x3D\xD8": "\uFFFD", "\x00\xDEa\x00": "\uFFFDa", "a\x00b": "a",
	} {
		if got, _ := UTF16LE.decode(nil, []byte(text), true); !strings.HasPrefix(string(got), want) {
			t.Errorf("%q: %q, not %q", text, got, want)
		}
	}
}
