package functions

import (
	"crypto/md5"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// codeFunctions have to do with characters and bytes as numbers.
func codeFunctions() []*Entry {
	return []*Entry{
		newEntry("chr", "the character of a Unicode number", "chr(65)", "A").addFailingOverload("INT -> STRING", tryUnaryKernel(intIn, textOut, func(n int64) (string, error) {
			if n < 0 || n > unicode.MaxRune || n >= 0xD800 && n < 0xE000 {
				return "", fmt.Errorf("%d is not the number of a Unicode character", n)
			}
			return string(rune(n)), nil
		})),
		newEntry("unicode", "the Unicode number of the first character; -1 if there is none", "unicode('ä')", "228").alias("ord").addOverload("STRING -> INT", unaryKernel(textIn, intOut, func(s string) int64 { return firstRune(s, -1) })),
		newEntry("ascii", "the Unicode number of the first character; 0 if there is none", "ascii('A')", "65").addOverload("STRING -> INT", unaryKernel(textIn, intOut, func(s string) int64 { return firstRune(s, 0) })),
		newEntry("url_encode", "the text with all but letters, digits and -_.~ written as %XX", "url_encode('a b/c')", "a%20b%2Fc").addOverload("STRING -> STRING", appendText(3, encodeURL)),
		newEntry("url_decode", "the text with each %XX as the byte that it stands for", "url_decode('a%20b%2Fc')", "a b/c").addOverload("STRING -> STRING", appendText(1, decodeURL)),
		newEntry("format_bytes", "a size to read, by 1024", "format_bytes(16000)", "15.6 KiB").addOverload("INT -> STRING", unaryKernel(intIn, textOut, formatBytes)),
		newEntry("format_fixed", "the number with 0 to 30 digits after the decimal point, like %.2f in C", "format_fixed(2 / 3, 2)", "0.67").
			addFailingOverload("FLOAT, INT -> STRING", tryBinaryKernel(floatIn, intIn, textOut, formatFixed)),
		newEntry("md5", "MD5 of the bytes, in hexadecimal", "md5('')", "d41d8cd98f00b204e9800998ecf8427e").
			addOverload("STRING -> STRING", appendText(1, hexMD5)).addOverload("BYTES -> STRING", appendText(1, hexMD5)),
		newEntry("sha256", "SHA-256 of the bytes, in hexadecimal", "left(sha256('abc'), 8)", "ba7816bf").
			addOverload("STRING -> STRING", appendText(1, hexSHA)).addOverload("BYTES -> STRING", appendText(1, hexSHA)),
		newEntry("hex", "the bytes of a text, or a number, in hexadecimal", "hex('rain')", "7261696E").alias("to_hex").
			addOverload("STRING -> STRING", appendText(2, hexText)).addOverload("BYTES -> STRING", appendText(2, hexText)).
			addOverload("INT -> STRING", unaryKernel(intIn, textOut, func(n int64) string { return strings.ToUpper(fmt.Sprintf("%x", uint64(n))) })),
		newEntry("unhex", "BYTES from hexadecimal; of an odd number of digits the first stands alone", "unhex('4142')", "AB").alias("from_hex").addFailingOverload("STRING -> BYTES", tryUnaryKernel(textIn, bytesOut, func(s string) ([]byte, error) {
			digits := s
			if len(s)%2 == 1 {
				digits = "0" + s
			}
			b, err := hex.DecodeString(digits)
			if err != nil {
				return nil, fmt.Errorf("'%s' is not hexadecimal", s)
			}
			return b, nil
		})),
		newEntry("encode", "the bytes of a text in UTF-8", "encode('ab')", "ab").addOverload("STRING -> BYTES", unaryKernel(bytesIn, bytesOut, func(b []byte) []byte { return b })),
		newEntry("decode", "BYTES in UTF-8 as text", "decode(unhex('4142'))", "AB").addFailingOverload("BYTES -> STRING", tryUnaryKernel(bytesIn, bytesOut, func(b []byte) ([]byte, error) {
			if !utf8.Valid(b) {
				return nil, errors.New("the bytes are not UTF-8")
			}
			return b, nil
		})),
	}
}

func firstRune(s string, none int64) int64 {
	if s == "" {
		return none
	}
	r, _ := utf8.DecodeRuneInString(s)
	return int64(r)
}

func hexMD5(dst, s []byte) []byte {
	sum := md5.Sum(s)
	return hex.AppendEncode(dst, sum[:])
}

func hexSHA(dst, s []byte) []byte {
	sum := sha256.Sum256(s)
	return hex.AppendEncode(dst, sum[:])
}

func hexText(dst, s []byte) []byte {
	for _, b := range s {
		dst = append(dst, "0123456789ABCDEF"[b>>4], "0123456789ABCDEF"[b&15])
	}
	return dst
}

const maxFixedDigits = 30

// formatFixed rounds the exact binary value, so 2.675 becomes 2.67.
func formatFixed(x float64, digits int64) (string, error) {
	switch {
	case digits < 0 || digits > maxFixedDigits:
		return "", fmt.Errorf("the number of digits must be between 0 and %d, not %d", maxFixedDigits, digits)
	case math.IsNaN(x):
		return "nan", nil
	case math.IsInf(x, 1):
		return "inf", nil
	case math.IsInf(x, -1):
		return "-inf", nil
	}
	return strconv.FormatFloat(x, 'f', int(digits), 64), nil
}

func encodeURL(dst, s []byte) []byte {
	const digits = "0123456789ABCDEF"
	for _, c := range s {
		switch {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == '-', c == '_', c == '.', c == '~':
			dst = append(dst, c)
		default:
			dst = append(dst, '%', digits[c>>4], digits[c&15])
		}
	}
	return dst
}

// decodeURL leaves a % that no two digits follow as it is. Bytes that are no
// UTF-8 become U+FFFD: a text holds no others.
func decodeURL(dst, s []byte) []byte {
	from := len(dst)
	for i := 0; i < len(s); i++ {
		var c [1]byte
		if s[i] == '%' && i+2 < len(s) {
			if _, err := hex.Decode(c[:], s[i+1:i+3]); err == nil {
				dst = append(dst, c[0])
				i += 2
				continue
			}
		}
		dst = append(dst, s[i])
	}
	if utf8.Valid(dst[from:]) {
		return dst
	}
	return append(dst[:from], string([]rune(string(dst[from:])))...)
}

// formatBytes writes a size in the units that DuckDB uses.
func formatBytes(n int64) string {
	size, sign := float64(n), ""
	if n < 0 {
		size, sign = -size, "-"
	}
	switch {
	case n == 1 || n == -1:
		return sign + "1 byte"
	case size < 1024:
		return fmt.Sprintf("%s%d bytes", sign, int64(size))
	}
	unit := min(int(math.Log2(size)/10), 6)
	return fmt.Sprintf("%s%.1f %ciB", sign, size/math.Pow(1024, float64(unit)), " KMGTPE"[unit])
}
