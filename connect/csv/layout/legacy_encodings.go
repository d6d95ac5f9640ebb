package layout

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding"
)

// maxLegacyBytes is the maximum number of non-ASCII characters that are examined to detect an
// encoding.
const maxLegacyBytes = 2000

// An encoding is considered certain if its share of common characters is at least sureShare and
// exceeds the share of the next best encoding by at least sureMargin.
const (
	sureShare  = 0.7
	sureMargin = 0.12
)

// detectLegacy detects the encoding of text that is not UTF-8. A multibyte encoding is recognized
// by how common the decoded characters are. Otherwise the result is Windows-1252, which defines
// nearly every byte. If the text contains an undefined byte, letter frequencies determine the
// encoding, and the result is Unknown if they are inconclusive.
func detectLegacy(text []byte) Encoding {
	if e, share, lead := detectWide(text); share >= sureShare && lead >= sureMargin {
		return e
	}
	if !slices.ContainsFunc(text, func(c byte) bool { return c >= 0x80 && c < 0xA0 && upper1252[c-0x80] == 0 }) {
		return Windows1252
	}
	return EncodingByLetters(text)
}

// detectWide returns the multibyte encoding that yields the highest share of common characters. It
// also returns that share, and the margin by which the share exceeds those of Windows-1252 and the
// other multibyte encodings.
func detectWide(text []byte) (best Encoding, most, lead float64) {
	next := letterFrequency(text, Windows1252)
	for _, e := range wide {
		if share := e.textFrequency(text); share > most {
			best, most, next = e.encoding, share, max(next, most)
		} else {
			next = max(next, share)
		}
	}
	return best, most, most - next
}

// GuessLegacyEncoding returns an encoding that is more likely than Windows-1252, even if it is not
// certain. It returns Unknown if there is no such encoding.
func GuessLegacyEncoding(text []byte) Encoding {
	if e := EncodingByLetters(text); e != Unknown {
		return e
	}
	if e, share, lead := detectWide(text); share > 0.5 && lead > sureMargin/2 {
		return e
	}
	return Unknown
}

// EncodingByLetters returns the single-byte encoding under which the letters in the text best match
// some language. It returns Unknown if no encoding is clearly better than Windows-1252.
func EncodingByLetters(text []byte) Encoding {
	best, most := Unknown, letterFrequency(text, Windows1252)
	for _, e := range []Encoding{Windows1250, Windows1251, Windows1253, Windows1254, CP850, Macintosh, CP866, KOI8R} {
		if share := letterFrequency(text, e); share >= sureShare && share >= most+sureMargin {
			best, most = e, share
		}
	}
	return best
}

// wideEncoding describes a multibyte encoding.
type wideEncoding struct {
	encoding Encoding
	long     func(text []byte) int // returns the length of the first character in bytes
	first    [2]byte               // range of lead bytes of common characters
	usual    string                // the most frequent characters
	kana     bool
}

var wide = []wideEncoding{
	{ShiftJIS, longShiftJIS, [2]byte{0x88, 0x97}, japaneseUsual, true},
	{EUCJP, eucCharLength, [2]byte{0xB0, 0xCF}, japaneseUsual, true},
	{GBK, gbCharLength, [2]byte{0xB0, 0xD7}, simplifiedUsual, false},
	{Big5, eucCharLength, [2]byte{0xA4, 0xC6}, traditionalUsual, false},
	{EUCKR, eucCharLength, [2]byte{0xB0, 0xC8}, koreanUsual, false},
}

func longShiftJIS(text []byte) int {
	if text[0] >= 0xA1 && text[0] <= 0xDF { // half-width katakana
		return 1
	}
	return 2
}

func eucCharLength(text []byte) int {
	if text[0] == 0x8F {
		return 3
	}
	return 2
}

func gbCharLength(text []byte) int {
	if len(text) > 1 && text[1] >= '0' && text[1] <= '9' {
		return 4
	}
	return 2
}

// textFrequency scores how common the decoded characters are, from 0 to 1. It returns 0 if the text
// is invalid in this encoding.
func (w *wideEncoding) textFrequency(text []byte) float64 {
	d := xtextEncodings[w.encoding].NewDecoder()
	n, sum := 0, 0.0
	for i := 0; i < len(text) && n < maxLegacyBytes; {
		if text[i] < utf8.RuneSelf {
			i++
			continue
		}
		long := w.long(text[i:])
		if i+long > len(text) {
			break
		}
		worth, ok := w.charFrequency(d, text[i:i+long])
		if !ok {
			return 0
		}
		sum += worth
		n++
		i += long
	}
	if n == 0 {
		return 0
	}
	return sum / float64(n)
}

func (w *wideEncoding) charFrequency(d *encoding.Decoder, char []byte) (float64, bool) {
	out, err := d.Bytes(char)
	r, size := utf8.DecodeRune(out)
	switch {
	case err != nil, r == utf8.RuneError, size != len(out), unicode.Is(unicode.Co, r), unicode.IsControl(r):
		return 0, false
	case w.kana && (unicode.Is(unicode.Hiragana, r) || unicode.Is(unicode.Katakana, r)) && len(char) > 1:
		return 1, true
	case strings.ContainsRune(w.usual, r):
		return 1, true
	case r >= 0x3000 && r < 0x3020 || r >= 0xFF00 && r < 0xFF60: // punctuation and full-width letters and digits
		return 0.7, true
	case len(char) > 1 && char[0] >= w.first[0] && char[0] <= w.first[1]:
		return 0.5, true
	}
	return 0, true
}

// icelandic lists the Icelandic letters. Turkish text that is decoded as Windows-1252 appears to
// contain some of them.
const icelandic = "áéíóúýþæöð"

// western lists the non-ASCII letters of each Western European language.
var western = []string{"äöüß", "éèêëàâçôîïùûœ", "áéíóúñü", "áéíóúâêôãõàç", "àèéìòù", "åäöé", "æøåé", "ëïéöü", icelandic}

const cyrillic = "оеаинтсрвлкмдпуяыьгзбчйхжшюцщэфъіїєґў"

// alphabets maps each encoding to the non-ASCII letters of the languages that use it.
var alphabets = map[Encoding][]string{
	Windows1252: western, CP850: western, Macintosh: western,
	Windows1250: {"ąćęłńóśźż", "áčďéěíňóřšťúůýž", "áäčďéíĺľňóôŕšťúýž", "áéíóöőúüű", "ăâîşţ", "čćđšž"},
	Windows1254: {"çğıöşüâî"},
	Windows1251: {cyrillic}, CP866: {cyrillic}, KOI8R: {cyrillic},
	Windows1253: {"αοιετσνηυρπκμλςωγδχθφβξζψάέήίόύώ"},
}

// frequent is the number of letters that count as common. It applies to the non-Latin entries of
// the alphabets map, which list the common letters first.
const frequent = 15

// letterFrequency scores how well the non-ASCII letters in the text fit the best-matching language
// for encoding e.
func letterFrequency(text []byte, e Encoding) (share float64) {
	var letters []rune
	crowded := 0.0 // penalty for implausible neighboring letters and for capitals within words
	own := e == Windows1253 || slices.Contains(alphabets[e], cyrillic)
	var before rune
	for _, c := range text {
		r := rune(c)
		if c >= utf8.RuneSelf {
			r = e.char(c)
			if len(letters) == maxLegacyBytes {
				break
			}
			switch inWord := unicode.IsLetter(before); {
			case before < utf8.RuneSelf && !unicode.IsLetter(r) &&
				(!inWord || unicode.IsPunct(r) || unicode.IsSpace(r)):
				// The character is a symbol, as in "5 €".
			case !unicode.IsLetter(r), unicode.IsUpper(r) && unicode.IsLower(before), !own && before >= utf8.RuneSelf &&
				inWord, own && before < utf8.RuneSelf && inWord:
				crowded++
				fallthrough
			default:
				letters = append(letters, unicode.ToLower(r))
			}
		}
		before = r
	}
	if len(letters) < 2 && e != Windows1252 {
		return 0
	}
	if len(letters) == 0 {
		return 1
	}
	for _, alphabet := range alphabets[e] {
		if alphabet == icelandic && !strings.ContainsAny(string(letters), "áíóúæ") {
			continue
		}
		sum := 0.0
		for _, r := range letters {
			switch at := strings.IndexRune(alphabet, r); {
			case at < 0:
			case own && len([]rune(alphabet[:at])) >= frequent:
				sum += 0.5
			default:
				sum++
			}
		}
		share = max(share, (sum-float64(crowded*0.7))/float64(len(letters)))
	}
	return share
}

// char decodes a byte in a single-byte encoding.
func (e Encoding) char(c byte) rune {
	if e == Windows1252 {
		return fromWindows1252(c)
	}
	out, _ := e.decode(nil, []byte{c}, true)
	r, _ := utf8.DecodeRune(out)
	return r
}
