package functions

import (
	"crypto/sha1"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
)

// binaryTextFunctions returns more functions that convert between strings, bytes and digits.
func binaryTextFunctions() []*Entry {
	bitLength := unaryKernel(bytesIn, intOut, func(b []byte) int64 { return 8 * int64(len(b)) })
	hash := appendText(1, func(dst, s []byte) []byte {
		sum := sha1.Sum(s)
		return hex.AppendEncode(dst, sum[:])
	})
	return []*Entry{
		newEntry("sha1", "SHA-1 hash, in hexadecimal", "left(sha1('abc'), 8)", "a9993e36").
			addOverload("STRING -> STRING", hash).addOverload("BYTES -> STRING", hash),
		newEntry("bit_length", "length of a string or BYTES in bits", "bit_length('ä')", "16").
			addOverload("STRING -> INT", bitLength).addOverload("BYTES -> INT", bitLength),
		newEntry("to_base", "digits of a nonnegative integer in a base from 2 to 36, with an optional minimum length",
			"to_base(10, 2, 6)", "001010").
			addFailingOverload("INT, INT -> STRING", tryBinaryKernel(intIn, intIn, textOut,
				func(n, base int64) (string, error) { return toBase(n, base, 0) })).
			addFailingOverload("INT, INT, INT -> STRING", tryTernaryKernel(intIn, intIn, intIn, textOut, toBase)),
		newEntry("bin", "binary digits of an integer, or of the bytes of a string", "bin(5)", "101").
			alias("to_binary").
			addOverload("STRING -> STRING", appendText(8, appendBits)).
			addOverload("INT -> STRING",
				unaryKernel(intIn, textOut, func(n int64) string { return strconv.FormatUint(uint64(n), 2) })),
		newEntry("convert_from", "decodes BYTES in the encoding UTF8 or LATIN1 to a string",
			"convert_from(unhex('E4'), 'LATIN1')", "ä").addFailingOverload("BYTES, STRING -> STRING", convertFrom),
		newEntry("convert_to", "encodes a string as BYTES in the encoding UTF8 or LATIN1",
			"hex(convert_to('ä', 'LATIN1'))", "E4").
			addFailingOverload("STRING, STRING -> BYTES", tryBinaryKernel(bytesIn, textIn, bytesOut, convertTo)),
	}
}

func toBase(n, base, length int64) (string, error) {
	switch {
	case n < 0:
		return "", fmt.Errorf("the number must not be negative, but is %d", n)
	case base < 2 || base > 36:
		return "", fmt.Errorf("the base must be from 2 to 36, not %d", base)
	case length < 0 || length > 64:
		return "", fmt.Errorf("the minimum length must be from 0 to 64, not %d", length)
	}
	return fmt.Sprintf("%0*s", int(length), strings.ToUpper(strconv.FormatInt(n, int(base)))), nil
}

func appendBits(dst, s []byte) []byte {
	for _, b := range s {
		for bit := 7; bit >= 0; bit-- {
			dst = append(dst, '0'+b>>bit&1)
		}
	}
	return dst
}

// isLatin1 reports whether the name of an encoding means LATIN1 rather than UTF8.
func isLatin1(encoding string) (bool, error) {
	switch strings.ToUpper(encoding) {
	case "UTF8", "UTF-8", "UNICODE":
		return false, nil
	case "LATIN1", "ISO-8859-1":
		return true, nil
	}
	return false, fmt.Errorf("unsupported encoding '%.40s': use UTF8 or LATIN1", encoding)
}

func convertFrom(c *kernelCall) (arrow.Array, error) {
	values, encodings := bytesIn(c.args[0]), textIn(c.args[1])
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
		latin1, err := isLatin1(encodings(i))
		if err == nil && !latin1 && !utf8.Valid(values(i)) {
			err = errors.New("the bytes are not valid UTF-8")
		}
		if err != nil || !latin1 {
			return values(i), err
		}
		if buf, err = growSlice(c, buf[:0], 2*len(values(i))); err != nil {
			return nil, err
		}
		for _, b := range values(i) {
			buf = utf8.AppendRune(buf, rune(b))
		}
		return buf, nil
	})
}

func convertTo(s []byte, encoding string) (out []byte, err error) {
	if latin1, err := isLatin1(encoding); !latin1 {
		return s, err
	}
	for _, r := range string(s) {
		if r > unicode.MaxLatin1 {
			return nil, fmt.Errorf("the character %q does not exist in LATIN1", r)
		}
		out = append(out, byte(r))
	}
	return out, nil
}

func unknownBinaryFormat(format string) error {
	return fmt.Errorf("unknown format '%.40s': use hex, base64 or escape", format)
}

// encodeBinary implements PostgreSQL's encode, which breaks base64 into lines of 76 characters.
func encodeBinary(c *kernelCall) (arrow.Array, error) {
	const bytesPerLine = 57
	values, formats := bytesIn(c.args[0]), textIn(c.args[1])
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) (_ []byte, err error) {
		v := values(i)
		if buf, err = growSlice(c, buf[:0], len(`\000`)*len(v)); err != nil {
			return nil, err
		}
		switch strings.ToLower(formats(i)) {
		case "hex":
			return hex.AppendEncode(buf, v), nil
		case "base64":
			for line := range slices.Chunk(v, bytesPerLine) {
				if buf = base64.StdEncoding.AppendEncode(buf, line); len(line) == bytesPerLine {
					buf = append(buf, '\n')
				}
			}
		case "escape":
			for _, b := range v {
				switch {
				case b == 0 || b >= utf8.RuneSelf:
					buf = append(buf, '\\', '0'+b>>6, '0'+b>>3&7, '0'+b&7)
				case b == '\\':
					buf = append(buf, b, b)
				default:
					buf = append(buf, b)
				}
			}
		default:
			return nil, unknownBinaryFormat(formats(i))
		}
		return buf, nil
	})
}

func decodeBinary(s, format string) ([]byte, error) {
	withoutSpaces := func() string {
		return strings.Map(func(r rune) rune {
			if unicode.IsSpace(r) {
				return -1
			}
			return r
		}, s)
	}
	switch strings.ToLower(format) {
	case "hex":
		b, err := hex.DecodeString(withoutSpaces())
		if err != nil {
			return nil, fmt.Errorf("'%.60s' is not valid hexadecimal", s)
		}
		return b, nil
	case "base64":
		return decodeBase64(withoutSpaces())
	case "escape":
		return decodeOctalEscapes(s)
	}
	return nil, unknownBinaryFormat(format)
}

func decodeOctalEscapes(s string) (out []byte, err error) {
	for {
		plain, rest, found := strings.Cut(s, `\`)
		if out = append(out, plain...); !found {
			return out, nil
		}
		if strings.HasPrefix(rest, `\`) {
			out, s = append(out, '\\'), rest[1:]
			continue
		}
		b, err := strconv.ParseUint(rest[:min(3, len(rest))], 8, 8)
		if err != nil || len(rest) < 3 {
			return nil, errors.New("a backslash must be followed by a backslash or three octal digits")
		}
		out, s = append(out, byte(b)), rest[3:]
	}
}
