package layout

import (
	"bytes"
	"errors"
	"slices"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/traditionalchinese"
	"golang.org/x/text/transform"
)

// Encoding is a character encoding.
type Encoding uint8

// The supported encodings. Windows1252 is also used for ISO 8859-1, because it includes all of that
// encoding's printable characters. GBK is also used for its superset GB 18030.
const (
	Unknown Encoding = iota
	UTF8
	UTF16LE
	UTF16BE
	Windows1252
	Windows1250
	Windows1251
	Windows1253
	Windows1254
	GBK
	Big5
	ShiftJIS
	EUCKR
	EUCJP
	ISO8859_2
	KOI8R
	CP850
	CP852
	CP866
	Macintosh
)

// xtextEncodings are the encodings that are decoded by golang.org/x/text.
var xtextEncodings = map[Encoding]encoding.Encoding{
	Windows1250: charmap.Windows1250, Windows1251: charmap.Windows1251, Windows1253: charmap.Windows1253,
	Windows1254: charmap.Windows1254,
	GBK:         simplifiedchinese.GB18030, Big5: traditionalchinese.Big5, ShiftJIS: japanese.ShiftJIS,
	EUCKR: korean.EUCKR,
	EUCJP: japanese.EUCJP, ISO8859_2: charmap.ISO8859_2, KOI8R: charmap.KOI8R, CP850: charmap.CodePage850,
	CP852: charmap.CodePage852, CP866: charmap.CodePage866,
	Macintosh: charmap.Macintosh,
}

// EncodingNamed returns the encoding for a name from connect.Encodings. "utf-16" means
// little-endian, as on Windows, unless a byte order mark overrides it.
func EncodingNamed(name string) Encoding { return names[name] }

// names maps the names in connect.Encodings to encodings.
var names = map[string]Encoding{
	"utf-8": UTF8, "utf-16": UTF16LE, "utf-16le": UTF16LE, "utf-16be": UTF16BE, "windows-1252": Windows1252,
	"latin1":       Windows1252,
	"windows-1250": Windows1250, "windows-1251": Windows1251, "windows-1253": Windows1253, "windows-1254": Windows1254,
	"gbk": GBK, "gb18030": GBK, "big5": Big5, "shift_jis": ShiftJIS, "euc-kr": EUCKR, "euc-jp": EUCJP,
	"iso-8859-2": ISO8859_2, "koi8-r": KOI8R, "cp850": CP850, "cp852": CP852, "cp866": CP866, "macintosh": Macintosh,
}

// Byte order marks.
var (
	markUTF8    = []byte("\xEF\xBB\xBF")
	markUTF16LE = []byte("\xFF\xFE")
	markUTF16BE = []byte("\xFE\xFF")
)

// EncodingOf detects the encoding of a file from its first bytes. It also returns the length of the
// byte order mark. The result is Unknown if Windows-1252 is the only candidate but the text
// contains bytes that are undefined in that encoding.
func EncodingOf(head []byte, atEOF bool) (e Encoding, mark int) {
	switch {
	case bytes.HasPrefix(head, markUTF8):
		return UTF8, len(markUTF8)
	case bytes.HasPrefix(head, markUTF16LE):
		return UTF16LE, len(markUTF16LE)
	case bytes.HasPrefix(head, markUTF16BE):
		return UTF16BE, len(markUTF16BE)
	}
	if e := detectUTF16WithoutMark(head); e != Unknown {
		return e, 0
	}
	if !atEOF { // the last character may be truncated
		for i := 1; i < utf8.UTFMax && i <= len(head); i++ {
			if c := head[len(head)-i]; utf8.RuneStart(c) {
				if c >= utf8.RuneSelf {
					head = head[:len(head)-i]
				}
				break
			}
		}
	}
	if utf8.Valid(head) {
		return UTF8, 0
	}
	return detectLegacy(head), 0
}

// Legacy returns the name of a legacy encoding for use in messages, or "" for UTF-8 and UTF-16.
func (e Encoding) Legacy() string {
	for name, named := range names {
		if named == e && e != UTF8 && e != UTF16LE && e != UTF16BE && name != "latin1" && name != "gb18030" {
			return name
		}
	}
	return ""
}

// detectUTF16WithoutMark recognizes UTF-16 without a byte order mark by checking whether almost
// every second byte is zero.
func detectUTF16WithoutMark(head []byte) Encoding {
	head = head[:min(len(head), 4096)&^1]
	var zeros [2]int
	for i, c := range head {
		if c == 0 {
			zeros[i&1]++
		}
	}
	half := len(head) / 2
	switch {
	case half < 2:
	case zeros[1] > half*7/10 && zeros[0] <= half/10:
		return UTF16LE
	case zeros[0] > half*7/10 && zeros[1] <= half/10:
		return UTF16BE
	}
	return detectNonASCIIUTF16(head)
}

// detectNonASCIIUTF16 recognizes mostly non-ASCII UTF-16 without a byte order mark. Every decoded
// character must be plausible in text, and some must be ASCII.
func detectNonASCIIUTF16(head []byte) Encoding {
	if bytes.IndexByte(head, 0) < 0 || isText(bytes.ReplaceAll(head, []byte{0}, nil)) {
		return Unknown
	}
	for _, e := range []Encoding{UTF16LE, UTF16BE} {
		text, _ := e.decode16(nil, head, false)
		if isText(text) && bytes.IndexByte(text, '\n') >= 0 && !bytes.ContainsFunc(text, isStray) {
			return e
		}
	}
	return Unknown
}

// isStray reports whether r is rare in modern scripts but likely to result from decoding other data
// as UTF-16.
func isStray(r rune) bool {
	return r >= 0x180 && !unicode.IsOneOf([]*unicode.RangeTable{
		unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Cyrillic, unicode.Greek,
		unicode.Arabic, unicode.Hebrew, unicode.Thai,
		unicode.Devanagari, unicode.P, unicode.S, unicode.Z, unicode.Nd, unicode.Cf, unicode.M,
	}, r) && (r < 0xFF00 || r > 0xFFEF) && r != 'ー'
}

// isText reports whether its argument is valid UTF-8 and contains only graphic, whitespace and
// format characters.
func isText(text []byte) bool {
	return !bytes.ContainsFunc(text, func(r rune) bool {
		return r == utf8.RuneError || !unicode.IsGraphic(r) && !unicode.IsSpace(r) && !unicode.Is(unicode.Cf, r)
	})
}

// HasPadding reports whether the fields in the text are padded with NUL bytes. Tools that use
// fixed-width fields write such padding.
func HasPadding(text []byte) bool {
	for i, c := range text {
		if c == 0 && i+1 < len(text) && text[i+1] != 0 && text[i+1] != '"' && !isFieldBoundary(text[i+1]) {
			return false
		}
	}
	return isText(bytes.ReplaceAll(text[:bytes.LastIndexByte(text, '\n')+1], []byte{0}, nil))
}

// decode appends src to dst, converted to UTF-8, and returns the number of bytes of src that it
// consumed. An incomplete character at the end of src is not consumed unless the argument named
// last is true.
func (e Encoding) decode(dst, src []byte, last bool) (_ []byte, took int) {
	if e == UTF16LE || e == UTF16BE {
		return e.decode16(dst, src, last)
	}
	if other := xtextEncodings[e]; other != nil {
		return decodeBy(other.NewDecoder(), dst, src, last)
	}
	for took < len(src) {
		n := countLeadingASCII(src[took:])
		dst = append(dst, src[took:took+n]...)
		if took += n; took == len(src) {
			break
		}
		if !last && !utf8.FullRune(src[took:]) {
			break
		}
		r, size := utf8.DecodeRune(src[took:])
		if r == utf8.RuneError && size == 1 {
			r = fromWindows1252(src[took])
		}
		dst = utf8.AppendRune(dst, r)
		took += size
	}
	return dst, took
}

func decodeBy(d *encoding.Decoder, dst, src []byte, last bool) (_ []byte, took int) {
	for {
		dst = slices.Grow(dst, len(src)-took+utf8.UTFMax)
		wrote, read, err := d.Transform(dst[len(dst):cap(dst)], src[took:], last)
		dst, took = dst[:len(dst)+wrote], took+read
		if !errors.Is(err, transform.ErrShortDst) {
			return dst, took
		}
	}
}

func countLeadingASCII(b []byte) int {
	for i, c := range b {
		if c >= utf8.RuneSelf {
			return i
		}
	}
	return len(b)
}

func (e Encoding) decode16(dst, src []byte, last bool) (_ []byte, took int) {
	low, high := 0, 1
	if e == UTF16BE {
		low, high = 1, 0
	}
	unit := func(i int) rune { return rune(src[i+low]) | rune(src[i+high])<<8 }
	for took+1 < len(src) {
		r := unit(took)
		took += 2
		if r&0xFC00 == 0xD800 { // high surrogate
			switch {
			case took+1 < len(src) && unit(took)&0xFC00 == 0xDC00:
				r = 0x10000 + (r&0x3FF)<<10 | unit(took)&0x3FF
				took += 2
			case took+1 >= len(src) && !last:
				return dst, took - 2
			default:
				r = utf8.RuneError
			}
		}
		dst = utf8.AppendRune(dst, r)
	}
	if last && took < len(src) {
		dst, took = utf8.AppendRune(dst, utf8.RuneError), len(src)
	}
	return dst, took
}

// upper1252 maps the Windows-1252 bytes 0x80 to 0x9F to runes. A zero entry means that the byte is
// undefined and maps to itself.
var upper1252 = [32]rune{
	'€', 0, '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', 0, 'Ž', 0,
	0, '‘', '’', '“', '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ', 0, 'ž', 'Ÿ',
}

func fromWindows1252(c byte) rune {
	if c >= 0x80 && c < 0xA0 && upper1252[c-0x80] != 0 {
		return upper1252[c-0x80]
	}
	return rune(c)
}
