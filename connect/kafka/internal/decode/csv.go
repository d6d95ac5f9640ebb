package decode

import (
	"bytes"
	"unicode/utf8"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// appendCSV converts a message that holds one RFC 4180 record. As in a file, an empty field is NULL
// unless it is quoted.
func appendCSV(dst, record []byte, delimiter byte, columns types.Schema) ([]byte, error) {
	if !utf8.Valid(record) {
		return dst, invalidf("the message is not valid UTF-8")
	}
	if line, ok := bytes.CutSuffix(record, []byte{'\n'}); ok {
		record = bytes.TrimSuffix(line, []byte{'\r'})
	}
	dst = append(dst, '{')
	count := 0
	for more := true; more; count++ {
		var field []byte
		var err error
		if field, record, more, err = cutField(record, delimiter); err != nil {
			return dst, err
		}
		if field == nil || count >= len(columns) {
			continue
		}
		dst = appendName(dst, columns[count].Name)
		if t := columns[count].Type; t.IsNested() || t.Kind == types.Json {
			if valid, _ := text.TrimJSON(field); valid == nil {
				return dst, invalidf("column %q: the value is not valid JSON", columns[count].Name)
			}
			dst = append(dst, oneLine(field)...)
		} else {
			dst = text.AppendJSONString(dst, field)
		}
	}
	if count != len(columns) {
		return dst, invalidf("the message has %d fields, expected %d", count, len(columns))
	}
	return append(dst, '}'), nil
}

// cutField returns the first field of a record, which is nil for NULL, and the remaining fields.
func cutField(record []byte, delimiter byte) (field, rest []byte, more bool, _ error) {
	if len(record) == 0 || record[0] != '"' {
		if field, rest, more = bytes.Cut(record, []byte{delimiter}); len(field) == 0 {
			field = nil
		} else if bytes.IndexByte(field, '\n') >= 0 {
			return nil, nil, false, invalidf("the message has more than one line")
		}
		return field, rest, more, nil
	}
	for field, rest = []byte{}, record[1:]; ; field, rest = append(field, '"'), rest[1:] {
		part, after, isClosed := bytes.Cut(rest, []byte{'"'})
		switch field, rest = append(field, part...), after; {
		case !isClosed:
			return nil, nil, false, invalidf("a quoted field is not closed")
		case len(rest) == 0:
			return field, nil, false, nil
		case rest[0] == delimiter:
			return field, rest[1:], true, nil
		case rest[0] != '"':
			return nil, nil, false, invalidf("a quoted field is followed by other text")
		}
	}
}
