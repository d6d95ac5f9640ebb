package text

import (
	"bytes"
	"strconv"
)

// MaxJSONDepth is the maximum nesting depth of arrays and objects.
const MaxJSONDepth = 1000

// TrimJSON checks that s is exactly one JSON value as defined by RFC 8259, and returns it without
// surrounding whitespace. If s is invalid, it returns nil and the offset of the error.
func TrimJSON(s []byte) (v []byte, wrong int) {
	from := SkipJSONSpace(s, 0)
	end, ok := checkJSON(s, from, 0)
	if ok {
		at := SkipJSONSpace(s, end)
		if at == len(s) {
			return s[from:end], 0
		}
		end = at
	}
	return nil, end
}

// SkipJSONSpace returns the offset of the first byte at or after i that is not JSON whitespace.
func SkipJSONSpace(s []byte, i int) int {
	for i < len(s) && (s[i] == ' ' || s[i] == '\n' || s[i] == '\t' || s[i] == '\r') {
		i++
	}
	return i
}

// checkJSON validates the value that starts at offset i. It returns the end of the value, or the
// offset of the error.
func checkJSON(s []byte, i, depth int) (end int, ok bool) {
	if i >= len(s) || depth > MaxJSONDepth {
		return i, false
	}
	switch c := s[i]; {
	case c == '{':
		return checkItems(s, i, depth, '}')
	case c == '[':
		return checkItems(s, i, depth, ']')
	case c == '"':
		return checkJSONString(s, i)
	case c == '-' || c-'0' <= 9:
		return checkJSONNumber(s, i)
	}
	for _, word := range []string{"true", "false", "null"} {
		if bytes.HasPrefix(s[i:], []byte(word)) {
			return i + len(word), true
		}
	}
	return i, false
}

func checkItems(s []byte, i, depth int, closing byte) (int, bool) {
	i = SkipJSONSpace(s, i+1)
	if i < len(s) && s[i] == closing {
		return i + 1, true
	}
	for {
		var ok bool
		if closing == '}' {
			if i >= len(s) || s[i] != '"' {
				return i, false
			}
			if i, ok = checkJSONString(s, i); !ok {
				return i, false
			}
			if i = SkipJSONSpace(s, i); i >= len(s) || s[i] != ':' {
				return i, false
			}
			i = SkipJSONSpace(s, i+1)
		}
		if i, ok = checkJSON(s, i, depth+1); !ok {
			return i, false
		}
		if i = SkipJSONSpace(s, i); i >= len(s) {
			return i, false
		}
		switch s[i] {
		case closing:
			return i + 1, true
		case ',':
			i = SkipJSONSpace(s, i+1)
		default:
			return i, false
		}
	}
}

func checkJSONString(s []byte, i int) (int, bool) {
	for i++; i < len(s); i++ {
		switch c := s[i]; {
		case c == '"':
			return i + 1, true
		case c < ' ':
			return i, false
		case c == '\\':
			i++
			if i >= len(s) {
				return i, false
			}
			if s[i] == 'u' {
				if _, ok := hex4(s[i+1:]); !ok {
					return i, false
				}
				i += 4
			} else if bytes.IndexByte([]byte(`"\/bfnrt`), s[i]) < 0 {
				return i, false
			}
		}
	}
	return i, false
}

func hex4(s []byte) (rune, bool) {
	if len(s) < 4 {
		return 0, false
	}
	v, err := strconv.ParseUint(string(s[:4]), 16, 16)
	return rune(v), err == nil
}

func checkJSONNumber(s []byte, i int) (int, bool) {
	digits := func() bool {
		from := i
		for i < len(s) && s[i]-'0' <= 9 {
			i++
		}
		return i > from
	}
	if s[i] == '-' {
		i++
	}
	switch {
	case i < len(s) && s[i] == '0':
		i++
	case !digits():
		return i, false
	}
	if i < len(s) && s[i] == '.' {
		if i++; !digits() {
			return i, false
		}
	}
	if i < len(s) && s[i]|0x20 == 'e' {
		if i++; i < len(s) && (s[i] == '+' || s[i] == '-') {
			i++
		}
		if !digits() {
			return i, false
		}
	}
	return i, true
}
