package functions

import (
	"strconv"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// jsonCastKernel reads JSON as a value of another type; a string is read as its text. It is nil where there is no such conversion.
func jsonCastKernel(to types.Type, try bool) kernel {
	if to.Kind == types.List && to.Elem.Kind == types.Json {
		return jsonElements
	}
	read := parseKernel(to, try)
	if read == nil {
		return nil
	}
	return func(c *kernelCall) (arrow.Array, error) {
		texts, err := printKernel(types.JSON)(&kernelCall{mem: c.mem, n: c.n, args: c.args, t: types.STRING, env: c.env, memo: c.memo})
		if err != nil {
			return nil, err
		}
		defer texts.Release()
		return read(&kernelCall{mem: c.mem, n: c.n, args: []Vector{{Arr: texts, zone: c.args[0].zone}}, t: c.t, env: c.env, memo: c.memo})
	}
}

// jsonElements makes a list of the elements of an array. Any other value is the only element of its list.
func jsonElements(c *kernelCall) (arrow.Array, error) {
	docs := bytesIn(c.args[0])
	return listsOf(c, types.JSON, func(b *vec.ViewBuilder, i int) error {
		v := docs(i)
		if v[0] != '[' {
			b.Append(v)
			return nil
		}
		eachJSON(v, func(_, item []byte) bool {
			appendJSONValue(b, item)
			return true
		})
		return nil
	})
}

// appendJSONValue appends a part of JSON, of which null is NULL.
func appendJSONValue(b *vec.ViewBuilder, v []byte) {
	if v[0] == 'n' {
		b.AppendNull()
	} else {
		b.Append(v)
	}
}

// jsonField is the value of a key. Of an array it is the values that its elements have for the key; NULL if none has it.
func jsonField(c *kernelCall) (arrow.Array, error) {
	docs, keys := bytesIn(c.args[0]), textIn(c.args[1])
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
		v, key := docs(i), keys(i)
		if v[0] != '[' {
			return jsonMember(v, key)
		}
		buf = append(buf[:0], '[')
		eachJSON(v, func(_, item []byte) bool {
			if found, err := jsonMember(item, key); err == nil {
				if len(buf) > 1 {
					buf = append(buf, ',')
				}
				buf = append(buf, found...)
			}
			return true
		})
		if len(buf) == 1 {
			return nil, errNull
		}
		return append(buf, ']'), nil
	})
}

// jsonMember returns the value of a key; errNull where there is none.
func jsonMember(v []byte, key string) (found []byte, err error) {
	if v[0] == '{' {
		eachJSON(v, func(k, value []byte) bool {
			if isJSONKey(k, key) {
				found = value // the last of equal keys wins, as everywhere
			}
			return true
		})
	}
	if found == nil || found[0] == 'n' {
		return nil, errNull
	}
	return found, nil
}

// jsonElement is an element of an array by its position: from 1, negative ones from the end.
func jsonElement(c *kernelCall) (arrow.Array, error) {
	docs, at := bytesIn(c.args[0]), intIn(c.args[1])
	return mapRows(c, bytesOut(c), func(i int) (found []byte, _ error) {
		v, n := docs(i), at(i)
		if v[0] != '[' || n == 0 {
			return nil, errNull
		}
		if n < 0 {
			n += int64(countJSONItems(v)) + 1
		}
		eachJSON(v, func(_, item []byte) bool {
			if n--; n == 0 {
				found = item
			}
			return n > 0
		})
		if found == nil || found[0] == 'n' {
			return nil, errNull
		}
		return found, nil
	})
}

func parseJSON(c *kernelCall) (arrow.Array, error) {
	texts := bytesIn(c.args[0])
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
		v, err := trimJSON(texts(i))
		switch {
		case err != nil:
			return nil, err
		case v[0] == 'n':
			return nil, errNull
		case text.IsHeldJSON(v):
			return v, nil
		}
		buf = text.AppendHeldJSON(buf[:0], v)
		return buf, nil
	})
}

func tryParseJSON(c *kernelCall) (arrow.Array, error) {
	texts := bytesIn(c.args[0])
	return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
		v, err := trimJSON(texts(i))
		if err != nil || v[0] == 'n' {
			return nil, errNull
		}
		return text.AppendHeldJSON(nil, v), nil
	})
}

// compareJSONKernel compares JSON with numbers. A value that is no number, nor the text of one, is equal to none, and neither less nor greater.
func compareJSONKernel(op CompareOp, order func(v Vector) func(json []byte, i int) (c int, ok bool)) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		docs, compare := bytesIn(c.args[0]), order(c.args[1])
		return mapRows(c, boolOut(c), func(i int) (bool, error) {
			v := docs(i)
			if v[0] == '"' {
				v = v[1 : len(v)-1]
			}
			n, ok := compare(v, i)
			switch {
			case ok:
				return op.Holds(n), nil
			case op == OpEq, op == OpNe:
				return op == OpNe, nil
			}
			return false, errNull
		})
	}
}

func jsonWithInt(v Vector) func(json []byte, i int) (c int, ok bool) {
	x := intIn(v)
	return func(json []byte, i int) (int, bool) {
		if n, ok := text.ParseInt(json); ok {
			switch y := x(i); {
			case n < y:
				return -1, true
			case n > y:
				return 1, true
			}
			return 0, true
		}
		f, ok := text.ParseFloat(json)
		return vec.CompareFloats(f, float64(x(i))), ok
	}
}

func jsonWithFloat(v Vector) func(json []byte, i int) (c int, ok bool) {
	x := floatIn(v)
	return func(json []byte, i int) (int, bool) {
		f, err := strconv.ParseFloat(string(json), 64)
		return vec.CompareFloats(f, x(i)), err == nil
	}
}

// listsOf makes a list of texts of type t for each row: f appends those of row i.
func listsOf(c *kernelCall, t types.Type, f func(b *vec.ViewBuilder, i int) error) (arrow.Array, error) {
	inner := *c
	inner.t = types.ListOf(t)
	return textLists(&inner, f)
}
