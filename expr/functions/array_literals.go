package functions

import (
	"bytes"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/vec"
)

// isArrayLiteral reports whether s may be a PostgreSQL array such as {1,2}, and is not a JSON
// object with members.
func isArrayLiteral(s []byte) bool {
	if !bytes.HasPrefix(s, []byte("{")) {
		return false
	}
	object, _ := text.TrimJSON(s)
	return object == nil || countJSONItems(object) == 0
}

func hasArrayLiteral(texts arrow.Array) bool {
	r := vec.Strings(texts)
	for i := range texts.Len() {
		if !r.Null(i) && isArrayLiteral(r.At(i)) {
			return true
		}
	}
	return false
}

// arrayLiteralsAsJSON converts each PostgreSQL array to a JSON array of strings, and keeps all
// other strings.
func arrayLiteralsAsJSON(c *kernelCall) (arrow.Array, error) {
	const bytesPerByte = 16 // for the parsed elements and the result
	texts := bytesIn(c.args[0])
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) (_ []byte, err error) {
		s := texts(i)
		if !isArrayLiteral(s) {
			return s, nil
		}
		if buf, err = growSlice(c, buf[:0], bytesPerByte*len(s)); err != nil {
			return nil, err
		}
		elements, ok := text.ParseArray(string(s))
		if !ok {
			return s, nil
		}
		buf = append(buf, '[')
		for _, e := range elements {
			if buf = appendMember(buf, nil); e == nil {
				buf = append(buf, "null"...)
			} else {
				buf = text.AppendJSONString(buf, *e)
			}
		}
		return append(buf, ']'), nil
	})
}
