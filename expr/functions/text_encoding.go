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

// codeFunctions returns the functions that encode, decode and hash strings and bytes.
func codeFunctions() []*Entry {
	return []*Entry{
		newEntry("chr", "character with the given Unicode code point", "chr(65)", "A").
			addFailingOverload("INT -> STRING", tryUnaryKernel(intIn, textOut, func(n int64) (string, error) {
				if n < 0 || n > unicode.MaxRune || n >= 0xD800 && n < 0xE000 {
					return "", fmt.Errorf("%d is not a valid Unicode code point", n)
				}
				return string(rune(n)), nil
			})),
		newEntry("unicode", "Unicode code point of the first character; -1 for an empty string", "unicode('ä')", "228").
			alias("ord").addOverload("STRING -> INT",
			unaryKernel(textIn, intOut, func(s string) int64 { return firstRune(s, -1) })),
		newEntry("ascii", "Unicode code point of the first character; 0 for an empty string", "ascii('A')", "65").
			addOverload("STRING -> INT", unaryKernel(textIn, intOut, func(s string) int64 { return firstRune(s, 0) })),
		newEntry("url_encode", "percent-encodes a string for a URL, escaping everything except ASCII letters, "+
			"digits and -_.~ as %XX", "url_encode('a b/c')", "a%20b%2Fc").addOverload("STRING -> STRING",
			appendText(3, encodeURL)),
		newEntry("url_decode", "decodes the percent-encoding (%XX) of a URL", "url_decode('a%20b%2Fc')", "a b/c").
			addOverload("STRING -> STRING", appendText(1, decodeURL)),
		newEntry("format_bytes", "formats a number of bytes as a human-readable size in binary units (KiB, MiB, …)",
			"format_bytes(16000)", "15.6 KiB").laterAlias("formatreadablesize").
			addOverload("INT -> STRING", unaryKernel(intIn, textOut, formatBytes)),
		newEntry("format_fixed", "formats a number with a fixed number of decimal places, from 0 to 30, "+
			"like %.2f in printf", "format_fixed(2 / 3, 2)", "0.67").
			addFailingOverload("FLOAT, INT -> STRING", tryBinaryKernel(floatIn, intIn, textOut, formatFixed)),
		newEntry("md5", "MD5 hash, in hexadecimal", "md5('')", "d41d8cd98f00b204e9800998ecf8427e").
			addOverload("STRING -> STRING", appendText(1, hexMD5)).addOverload("BYTES -> STRING",
			appendText(1, hexMD5)),
		newEntry("sha256", "SHA-256 hash, in hexadecimal", "left(sha256('abc'), 8)", "ba7816bf").
			addOverload("STRING -> STRING", appendText(1, hexSHA)).addOverload("BYTES -> STRING",
			appendText(1, hexSHA)),
		newEntry("hex", "converts a string, BYTES or an integer to hexadecimal", "hex('rain')", "7261696E").
			alias("to_hex").
			addOverload("STRING -> STRING", appendText(2, hexText)).addOverload("BYTES -> STRING",
			appendText(2, hexText)).
			addOverload("INT -> STRING", unaryKernel(intIn, textOut, func(n int64) string {
				return strings.ToUpper(fmt.Sprintf("%x", uint64(n)))
			})),
		newEntry("unhex",
			"converts a hexadecimal string to BYTES; an odd number of digits is padded with a leading zero",
			"unhex('4142')", "AB").alias("from_hex").addFailingOverload("STRING -> BYTES",
			tryUnaryKernel(textIn, bytesOut, func(s string) ([]byte, error) {
				digits := s
				if len(s)%2 == 1 {
					digits = "0" + s
				}
				b, err := hex.DecodeString(digits)
				if err != nil {
					return nil, fmt.Errorf("'%s' is not valid hexadecimal", s)
				}
				return b, nil
			})),
		newEntry("encode", "encodes a string as UTF-8 BYTES; encode(b, format) converts BYTES to a string in the "+
			"format hex, base64 or escape", "encode('ab')", "ab").addOverload("STRING -> BYTES",
			unaryKernel(bytesIn, bytesOut, func(b []byte) []byte { return b })).
			addFailingOverload("BYTES, STRING -> STRING", encodeBinary),
		newEntry("decode", "decodes UTF-8 BYTES to a string; decode(s, format) is the inverse of encode(b, format)",
			"decode(unhex('4142'))", "AB").
			addFailingOverload("BYTES -> STRING", tryUnaryKernel(bytesIn, bytesOut, func(b []byte) ([]byte, error) {
				if !utf8.Valid(b) {
					return nil, errors.New("the bytes are not valid UTF-8")
				}
				return b, nil
			})).
			addFailingOverload("STRING, STRING -> BYTES", tryBinaryKernel(textIn, textIn, bytesOut, decodeBinary)),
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

// decodeURL decodes percent-encoding. A % that is not followed by two hexadecimal digits is kept.
// Invalid UTF-8 becomes U+FFFD, because strings must be valid UTF-8.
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

// formatBytes formats a size using the same units as DuckDB.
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
