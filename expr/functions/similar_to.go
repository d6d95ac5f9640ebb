package functions

import (
	"errors"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
)

func similarToEntry() *Entry {
	return newEntry("similar_to_regexp", "converts a SIMILAR TO pattern to an anchored regular expression; the "+
		"second argument is the escape character, a backslash by default",
		"similar_to_regexp('(a|b)%')", "(?s)^(?:(?:a|b).*)$").
		addFailingOverload("STRING -> STRING", similarToKernel).
		addFailingOverload("STRING, STRING -> STRING", similarToKernel).setReplaceable()
}

func similarToKernel(c *kernelCall) (arrow.Array, error) {
	patterns, escapes := textIn(c.args[0]), func(int) string { return `\` }
	if len(c.args) > 1 {
		escapes = textIn(c.args[1])
	}
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) (_ []byte, err error) {
		if buf, err = growSlice(c, buf[:0], len("(?:")*len(patterns(i))); err != nil {
			return nil, err
		}
		return appendSimilarTo(buf, patterns(i), escapes(i))
	})
}

// appendSimilarTo follows PostgreSQL's similar_to_escape. Escaped double quotes delimit the only
// capture group, which substring(s SIMILAR p ESCAPE e) returns.
func appendSimilarTo(dst []byte, pattern, escape string) ([]byte, error) {
	if utf8.RuneCountInString(escape) > 1 {
		return nil, errors.New("the escape string must be empty or one character")
	}
	dst = append(dst, "(?s)^(?:"...)
	escapeRune, escaped, quotes, depth := rune(firstRune(escape, -1)), false, 0, 0
	for _, r := range pattern {
		switch {
		case escaped && r == '"' && depth == 0:
			if quotes++; quotes > 2 {
				return nil, errors.New("the pattern cannot contain more than two escaped double quotes")
			}
			dst, escaped = append(dst, []string{"){1,1}?(", "){1,1}(?:"}[quotes-1]...), false
		case escaped:
			if r < utf8.RuneSelf {
				dst = append(dst, '\\')
			}
			dst, escaped = utf8.AppendRune(dst, r), false
		case r == escapeRune:
			escaped = true
		case r == '\\', depth == 0 && (r == '.' || r == '^' || r == '$'):
			dst = append(dst, '\\', byte(r))
		case r == '[':
			dst, depth = append(dst, '['), depth+1
		case r == ']' && depth > 0:
			dst, depth = append(dst, ']'), depth-1
		case r == '%' && depth == 0:
			dst = append(dst, ".*"...)
		case r == '_' && depth == 0:
			dst = append(dst, '.')
		case r == '(' && depth == 0:
			dst = append(dst, "(?:"...)
		default:
			dst = utf8.AppendRune(dst, r)
		}
	}
	return append(dst, ")$"...), nil
}
