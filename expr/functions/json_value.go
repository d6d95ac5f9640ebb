package functions

import (
	"strconv"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// jsonCastKernel returns the kernel that casts JSON to another type, or nil if there is no such
// cast. A JSON string is unquoted before it is parsed.
func jsonCastKernel(to types.Type, try bool) kernel {
	if to.Kind == types.List && to.Elem.Kind == types.Json {
		return jsonElements
	}
	read := parseKernel(to, try)
	if read == nil {
		return nil
	}
	return func(c *kernelCall) (arrow.Array, error) {
		texts, err := printKernel(types.JSON)(&kernelCall{
			mem: c.mem, n: c.n, args: c.args, t: types.STRING, env: c.env, memo: c.memo,
		})
		if err != nil {
			return nil, err
		}
		defer texts.Release()
		return read(&kernelCall{
			mem: c.mem, n: c.n, args: []Vector{{Arr: texts, zone: c.args[0].zone}}, t: c.t, env: c.env, memo: c.memo,
		})
	}
}

// jsonElements converts a JSON array to a list. Any other value becomes a one-element list.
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

// appendJSONValue appends a JSON value to b, converting JSON null to NULL.
func appendJSONValue(b *vec.ViewBuilder, v []byte) {
	if v[0] == 'n' {
		b.AppendNull()
	} else {
		b.Append(v)
	}
}

// jsonField extracts the value of a key from an object. For an array, it collects the key's value
// from each element into an array, or returns NULL if no element has the key.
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

// jsonMember returns the value of the given key in v, or errNull if the value is missing or null.
func jsonMember(v []byte, key string) (found []byte, err error) {
	if v[0] == '{' {
		eachJSON(v, func(k, value []byte) bool {
			if isJSONKey(k, key) {
				found = value // the last duplicate key wins
			}
			return true
		})
	}
	if found == nil || found[0] == 'n' {
		return nil, errNull
	}
	return found, nil
}

// jsonElement extracts an array element by its 1-based index. A negative index counts from the end.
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

// compareJSONKernel builds a kernel that compares JSON with a number. A value that is neither a
// number nor a numeric string is unequal to every number, and an ordering comparison with it yields
// NULL.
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

// listsOf is like textLists but builds lists with element type t.
func listsOf(c *kernelCall, t types.Type, f func(b *vec.ViewBuilder, i int) error) (arrow.Array, error) {
	inner := *c
	inner.t = types.ListOf(t)
	return textLists(&inner, f)
}
