package text

import (
	"bytes"
	"unicode/utf16"
	"unicode/utf8"
)

// The functions in this file assume that their input is valid JSON.

// AppendJSONPlain appends a JSON value as plain text. A string is unquoted and unescaped, and any
// other value is copied unchanged.
func AppendJSONPlain(dst, v []byte) []byte {
	if len(v) > 0 && v[0] == '"' {
		return AppendJSONText(dst, v)
	}
	return append(dst, v...)
}

// AppendJSONText appends the decoded contents of a quoted JSON string.
func AppendJSONText(dst, quoted []byte) []byte {
	return AppendUnescapedJSON(dst, quoted[1:len(quoted)-1])
}

// AppendUnescapedJSON decodes the escapes in s, a JSON string without its quotes, and appends the
// result. An unpaired surrogate becomes U+FFFD.
func AppendUnescapedJSON(dst, s []byte) []byte {
	for len(s) > 0 {
		at := bytes.IndexByte(s, '\\')
		if at < 0 {
			return append(dst, s...)
		}
		dst = append(dst, s[:at]...)
		r, n := escape(s[at:])
		dst = utf8.AppendRune(dst, r)
		s = s[at+n:]
	}
	return dst
}

// escape decodes the escape sequence at the start of s and returns the character and the sequence's
// length. A surrogate pair is decoded as one sequence.
func escape(s []byte) (r rune, n int) {
	switch s[1] {
	case 'b':
		return '\b', 2
	case 'f':
		return '\f', 2
	case 'n':
		return '\n', 2
	case 'r':
		return '\r', 2
	case 't':
		return '\t', 2
	case 'u':
		r = hexRune(s[2:])
		if !utf16.IsSurrogate(r) {
			return r, 6
		}
		if len(s) >= 12 && s[6] == '\\' && s[7] == 'u' {
			if pair := utf16.DecodeRune(r, hexRune(s[8:])); pair != utf8.RuneError {
				return pair, 12
			}
		}
		return utf8.RuneError, 6
	}
	return rune(s[1]), 2
}

// hexRune parses the four hexadecimal digits of a \u escape.
func hexRune(s []byte) (r rune) {
	for _, c := range s[:4] {
		if c > '9' {
			c = c&^0x20 - 'A' + 10 + '0'
		}
		r = r<<4 | rune(c-'0')
	}
	return r
}

// The engine stores JSON as it was written, with two exceptions. A top-level string uses only the
// necessary escapes, so that equal strings have equal bytes. A value that contains newlines is
// minified, so that it fits on one line.

// IsHeldJSON reports whether v is known to be in the engine's stored JSON form already.
func IsHeldJSON(v []byte) bool {
	if v[0] == '"' {
		return bytes.IndexByte(v, '\\') < 0
	}
	return bytes.IndexByte(v, '\n') < 0 && bytes.IndexByte(v, '\r') < 0
}

// AppendHeldJSON appends v in the engine's stored JSON form. Unpaired surrogate escapes are
// preserved.
func AppendHeldJSON(dst, v []byte) []byte {
	switch {
	case IsHeldJSON(v):
		return append(dst, v...)
	case v[0] == '"':
		return appendString(dst, v)
	}
	return AppendMinifiedJSON(dst, v)
}

// AppendMinifiedJSON appends v without insignificant whitespace.
func AppendMinifiedJSON(dst, v []byte) []byte {
	for i := 0; i < len(v); {
		switch c := v[i]; c {
		case ' ', '\n', '\t', '\r':
			i++
		case '"':
			end := i + 1
			for ; v[end] != '"'; end++ {
				if v[end] == '\\' {
					end++
				}
			}
			dst = append(dst, v[i:end+1]...)
			i = end + 1
		default:
			dst = append(dst, c)
			i++
		}
	}
	return dst
}

func appendString(dst, quoted []byte) []byte {
	for i := 0; i < len(quoted); {
		if quoted[i] != '\\' {
			dst = append(dst, quoted[i])
			i++
			continue
		}
		switch r, n := escape(quoted[i:]); {
		case r == utf8.RuneError && n == 6 && utf16.IsSurrogate(hexRune(quoted[i+2:])):
			dst = append(dst, quoted[i:i+6]...)
			i += 6
		case r < ' ' || r == '"' || r == '\\':
			dst = appendEscaped(dst, byte(r))
			i += n
		default:
			dst = utf8.AppendRune(dst, r)
			i += n
		}
	}
	return dst
}
