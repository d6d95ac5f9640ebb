package json

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/bits"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/text"
)

// maxDepth limits nesting so that malicious input cannot exhaust the stack.
const maxDepth = 1000

// syntaxError describes invalid JSON.
type syntaxError struct {
	at  int // 0-based byte offset in the row
	msg string
}

const unclosedString = "unterminated string"

// IsSyntaxError reports whether error e is about a row that is not valid JSON. Formats that are
// converted to JSON use this function to replace such errors with their own messages.
func IsSyntaxError(e *connect.Error) bool { return e.Malformed }

func (e *syntaxError) Error() string {
	return fmt.Sprintf("invalid JSON: %s at byte %d of the row", e.msg, e.at+1)
}

// mayBeCut reports whether the error could have been caused merely by truncation of the text. For a
// truncated string, literal or escape, the error points to the start of that token.
func (e *syntaxError) mayBeCut(text []byte) bool {
	return e.msg == unclosedString || len(text)-e.at < len("Infinity") // allow for the longest literal
}

// A token is the location of a JSON value. Its kind is the value's first byte, which is one of { [
// " t f n. For a number, the kind is 0.
type token struct {
	start, end int
	kind       byte
	ends       *tokenEnds // ends of the nested values; if nil, they must be scanned
}

// number is the token kind of numbers. Every other kind is the token's first byte.
const number = 0

func skipSpace(b []byte, i int) int {
	for i < len(b) && (b[i] == ' ' || b[i] == '\t' || b[i] == '\r' || b[i] == '\n') {
		i++
	}
	return i
}

// scanValue fully validates the value that starts at i and returns its token.
func scanValue(b []byte, i, depth int) (token, *syntaxError) {
	if i >= len(b) {
		return token{}, &syntaxError{i, "a value is missing"}
	}
	t := token{start: i, kind: b[i]}
	var err *syntaxError
	switch b[i] {
	case '"':
		t.end, err = scanString(b, i)
	case '{':
		t.end, err = scanObject(b, i, depth, nil)
	case '[':
		t.end, err = scanArray(b, i, depth, nil)
	case 't':
		t.end, err = scanWord(b, i, "true")
	case 'f':
		t.end, err = scanWord(b, i, "false")
	case 'n':
		t.end, err = scanWord(b, i, "null")
	case 'N': // not valid JSON, but written by Python and other tools
		t.kind = number
		t.end, err = scanWord(b, i, "NaN")
	case 'I':
		t.kind = number
		t.end, err = scanWord(b, i, "Infinity")
	default:
		t.kind = number
		t.end, err = scanNumber(b, i)
	}
	return t, err
}

func scanWord(b []byte, i int, word string) (int, *syntaxError) {
	if len(b)-i >= len(word) && string(b[i:i+len(word)]) == word {
		return i + len(word), nil
	}
	return 0, &syntaxError{i, "expected a value"}
}

// scanNumber finds the end of a number: -?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][+-]?[0-9]+)?
func scanNumber(b []byte, i int) (int, *syntaxError) {
	start := i
	if i < len(b) && b[i] == '-' {
		i++
		if i < len(b) && b[i] == 'I' {
			return scanWord(b, i, "Infinity")
		}
	}
	if i >= len(b) || b[i]-'0' > 9 {
		return 0, &syntaxError{start, "expected a value"}
	}
	if b[i] == '0' {
		i++
	} else {
		i = digits(b, i)
	}
	if i < len(b) && b[i] == '.' {
		from := i + 1
		if i = digits(b, from); i == from {
			return 0, &syntaxError{i, "expected digits after the decimal point"}
		}
	}
	if i < len(b) && b[i]|0x20 == 'e' {
		i++
		if i < len(b) && (b[i] == '+' || b[i] == '-') {
			i++
		}
		from := i
		if i = digits(b, from); i == from {
			return 0, &syntaxError{i, "expected digits in the exponent"}
		}
	}
	return i, nil
}

func digits(b []byte, i int) int {
	for i < len(b) && b[i]-'0' <= 9 {
		i++
	}
	return i
}

// scanString returns the end of the string whose opening quote is at i. It validates escapes.
func scanString(b []byte, i int) (end int, err *syntaxError) {
	start := i
	for i = plainEnd(b, i+1); i < len(b); i = plainEnd(b, i+1) {
		switch c := b[i]; {
		case c == '"':
			return i + 1, nil
		case c < ' ':
			return 0, &syntaxError{i, "a control character in a string must be escaped"}
		case c == '\\':
			n := escapeLen(b[i:])
			if n == 0 {
				return 0, &syntaxError{i, "invalid escape sequence in a string"}
			}
			i += n - 1
		}
	}
	return 0, &syntaxError{start, unclosedString}
}

// plainEnd returns the offset of the first quote, backslash or control character at or after i. It
// scans eight bytes at a time, and stops early when fewer than eight bytes remain.
func plainEnd(b []byte, i int) int {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	for ; i+8 <= len(b); i += 8 {
		x := binary.LittleEndian.Uint64(b[i:])
		quote, slash := x^ones*'"', x^ones*'\\'
		// The top bit of each matching byte is set. Borrows can cause false matches, but only in
		// bytes above the lowest true match.
		if found := ((quote-ones)&^quote | (slash-ones)&^slash | (x-ones*' ')&^x) & tops; found != 0 {
			return i + bits.TrailingZeros64(found)/8
		}
	}
	return i
}

// escapeLen returns the length of the escape sequence at the start of b, or 0 if it is invalid.
func escapeLen(b []byte) int {
	if len(b) < 2 {
		return 0
	}
	switch b[1] {
	case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
		return 2
	case 'u':
		if _, ok := parseHex4(b[2:]); ok {
			return 6
		}
	}
	return 0
}

func parseHex4(b []byte) (rune, bool) {
	if len(b) < 4 {
		return 0, false
	}
	var r rune
	for _, c := range b[:4] {
		switch {
		case c-'0' <= 9:
			c -= '0'
		case c|0x20 >= 'a' && c|0x20 <= 'f':
			c = c | 0x20 - 'a' + 10
		default:
			return 0, false
		}
		r = r<<4 | rune(c)
	}
	return r, true
}

// scanObject validates the object that starts at i. If the callback is not nil, it is called with
// every key and value.
func scanObject(b []byte, i, depth int, each func(key, value token)) (end int, err *syntaxError) {
	if depth >= maxDepth {
		return 0, &syntaxError{i, fmt.Sprintf("more than %d levels of nesting", maxDepth)}
	}
	i = skipSpace(b, i+1)
	if i < len(b) && b[i] == '}' {
		return i + 1, nil
	}
	for {
		if i >= len(b) || b[i] != '"' {
			return 0, &syntaxError{i, "expected a key in double quotes"}
		}
		key := token{start: i, kind: '"'}
		if key.end, err = scanString(b, i); err != nil {
			return 0, err
		}
		i = skipSpace(b, key.end)
		if i >= len(b) || b[i] != ':' {
			return 0, &syntaxError{i, "expected : after a key"}
		}
		value, err := scanValue(b, skipSpace(b, i+1), depth+1)
		if err != nil {
			return 0, err
		}
		if each != nil {
			each(key, value)
		}
		i = skipSpace(b, value.end)
		switch {
		case i < len(b) && b[i] == '}':
			return i + 1, nil
		case i >= len(b) || b[i] != ',':
			return 0, &syntaxError{i, "expected , or } in an object"}
		}
		i = skipSpace(b, i+1)
	}
}

// scanArray validates the array that starts at i. If the callback is not nil, it is called with
// every element.
func scanArray(b []byte, i, depth int, each func(value token)) (end int, err *syntaxError) {
	if depth >= maxDepth {
		return 0, &syntaxError{i, fmt.Sprintf("more than %d levels of nesting", maxDepth)}
	}
	i = skipSpace(b, i+1)
	if i < len(b) && b[i] == ']' {
		return i + 1, nil
	}
	for {
		value, err := scanValue(b, i, depth+1)
		if err != nil {
			return 0, err
		}
		if each != nil {
			each(value)
		}
		i = skipSpace(b, value.end)
		switch {
		case i < len(b) && b[i] == ']':
			return i + 1, nil
		case i >= len(b) || b[i] != ',':
			return 0, &syntaxError{i, "expected , or ] in an array"}
		}
		i = skipSpace(b, i+1)
	}
}

// scanRow validates a row, which must consist of exactly one object, and calls the given function
// with its keys and values.
func scanRow(b []byte, each func(key, value token)) *syntaxError {
	i := skipSpace(b, 0)
	if i >= len(b) || b[i] != '{' {
		return &syntaxError{i, "a row must be a single object"}
	}
	end, err := scanObject(b, i, 0, each)
	if err != nil {
		return err
	}
	if i = skipSpace(b, end); i < len(b) {
		return &syntaxError{i, "unexpected text after the object"}
	}
	return nil
}

// text returns the contents of a token. A string is unquoted and unescaped, and any other value is
// returned verbatim.
func (t token) text(b []byte) []byte {
	if t.kind != '"' {
		return b[t.start:t.end]
	}
	inside := b[t.start+1 : t.end-1]
	if bytes.IndexByte(inside, '\\') >= 0 {
		return text.AppendUnescapedJSON(nil, inside)
	}
	return inside
}
