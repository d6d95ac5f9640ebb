package decode

import (
	"encoding/json"
	"math"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr/text"
)

// appendName appends the name of a member to an unfinished JSON object.
func appendName(dst []byte, name string) []byte {
	return append(text.AppendJSONString(appendComma(dst), name), ':')
}

// appendComma appends a comma unless dst ends with the start of an object or array.
func appendComma(dst []byte) []byte {
	if last := dst[len(dst)-1]; last != '{' && last != '[' {
		return append(dst, ',')
	}
	return dst
}

// appendQuoted appends a value whose text form needs no escaping.
func appendQuoted[T any](dst []byte, appendText func([]byte, T) []byte, value T) []byte {
	return append(appendText(append(dst, '"'), value), '"')
}

func appendBytes(dst, value []byte) []byte {
	return text.AppendJSONString(dst, text.AppendBytes(nil, value))
}

func appendFloat(dst []byte, value float64, bits int) []byte {
	if math.IsNaN(value) || math.IsInf(value, 0) {
		return appendQuoted(dst, text.AppendFloat, value)
	}
	return strconv.AppendFloat(dst, value, 'g', -1, bits)
}

// An object holds the members of a JSON object.
type object map[string]json.RawMessage

func parseObject(data []byte) (o object, err error) {
	err = json.Unmarshal(data, &o)
	return o, err
}

// lacks reports whether the object has no member for a column.
func (o object) lacks(column string) bool { return o.find(column) == nil }

// find returns the member for a column. Names are compared case-insensitively.
func (o object) find(column string) json.RawMessage {
	if value, ok := o[column]; ok {
		return value
	}
	for name, value := range o {
		if strings.EqualFold(name, column) {
			return value
		}
	}
	return nil
}
