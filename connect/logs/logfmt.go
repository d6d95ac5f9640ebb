package logs

import (
	"bytes"

	"github.com/rainsql/rainsql/expr/text"
)

// logfmtLine parses key-value pairs such as level=info msg="all is well" took=12. A key without a
// value gets the value true.
func logfmtLine(dst, line []byte) ([]byte, bool) {
	dst = append(dst, '{')
	pairs := 0
	for rest := bytes.TrimLeft(line, " \t"); len(rest) > 0; rest = bytes.TrimLeft(rest, " \t") {
		end := bytes.IndexAny(rest, "= \t\"")
		if end == 0 || end > 0 && rest[end] == '"' {
			return dst, false
		}
		if end < 0 || rest[end] != '=' {
			if end < 0 {
				end = len(rest)
			}
			dst = append(name(dst, string(rest[:end])), "true"...)
			rest = rest[end:]
			continue
		}
		key := string(rest[:end])
		rest = rest[end+1:]
		pairs++
		if len(rest) > 0 && rest[0] == '"' {
			value, behind, ok := quoted(rest[1:])
			if !ok {
				return dst, false
			}
			dst, rest = text.AppendJSONString(name(dst, key), value), behind
			continue
		}
		if end = bytes.IndexAny(rest, " \t"); end < 0 {
			end = len(rest)
		}
		dst = appendPlain(name(dst, key), rest[:end])
		rest = rest[end:]
	}
	return append(dst, '}'), pairs > 0
}

// appendPlain appends an unquoted value as a JSON number or literal if possible, and otherwise as a
// string.
func appendPlain(dst, value []byte) []byte {
	switch string(value) {
	case "":
		return append(dst, "null"...)
	case "true", "false", "null":
		return append(dst, value...)
	}
	whole, fraction, point := bytes.Cut(value, []byte{'.'})
	if text.IsWhole(whole) && (!point || len(fraction) > 0 && text.IsDigits(fraction)) {
		return append(dst, value...)
	}
	return text.AppendJSONString(dst, value)
}
