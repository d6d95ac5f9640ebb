package functions

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/vec"
)

// jsonbOperators returns the functions that implement PostgreSQL's operators ||, - and = for jsonb.
func jsonbOperators() []*Entry {
	return []*Entry{
		newEntry("jsonb_concat", "merges the top-level keys of two JSON objects, or concatenates other JSON values "+
			"as arrays", `jsonb_concat('{"a": 1}', '{"b": null}')`, `{"a":1,"b":null}`).
			addFailingOverload("STRING, STRING -> STRING", concatJSON),
		newEntry("jsonb_delete", "removes keys from a JSON object, or strings or a 0-based index from a JSON array",
			`jsonb_delete('{"a": 1, "b": 2}', 'a')`, `{"b":2}`).
			addFailingOverload("STRING, STRING -> STRING", deleteFromJSON).
			addFailingOverload("STRING, INT -> STRING", deleteFromJSON).
			addFailingOverload("STRING, LIST<STRING> -> STRING", deleteFromJSON),
		newEntry("jsonb_canonical", "text that is identical for equal JSON values, whatever their key order, "+
			"whitespace and number format", `jsonb_canonical('{"b": 1.0, "a": 2}')`, `{"a":2,"b":1}`).
			addOverload("STRING -> STRING", canonicalJSON),
	}
}

// A jsonPair is a member of a JSON object.
type jsonPair struct{ name, value []byte }

// sortedPairs returns the members of the objects in jsonb's order, which puts shorter keys first.
// The last duplicate of a key wins.
func sortedPairs(objects ...[]byte) (pairs []jsonPair) {
	for _, v := range objects {
		eachJSON(v, func(key, value []byte) bool {
			pairs = append(pairs, jsonPair{text.AppendJSONText(nil, key), value})
			return true
		})
	}
	slices.Reverse(pairs)
	slices.SortStableFunc(pairs, func(a, b jsonPair) int {
		return cmp.Or(cmp.Compare(len(a.name), len(b.name)), bytes.Compare(a.name, b.name))
	})
	return slices.CompactFunc(pairs, func(a, b jsonPair) bool { return bytes.Equal(a.name, b.name) })
}

func appendPairs(dst []byte, pairs []jsonPair, appendValue func(dst, v []byte) []byte) []byte {
	dst = append(dst, '{')
	for _, p := range pairs {
		dst = append(text.AppendJSONString(appendMember(dst, nil), string(p.name)), ':')
		dst = appendValue(dst, p.value)
	}
	return append(dst, '}')
}

// pairMemory returns a function that requests the memory to rewrite documents of a given size. The
// rows of a batch reuse that memory.
func pairMemory(c *kernelCall) func(size int) error {
	const bytesPerByte = 16 // for the result and the jsonPairs
	requested := 0
	return func(size int) error {
		more := bytesPerByte*size - requested
		if more <= 0 {
			return nil
		}
		requested += more
		return c.requestMemory(more)
	}
}

func concatJSON(c *kernelCall) (arrow.Array, error) {
	left, right, request := bytesIn(c.args[0]), bytesIn(c.args[1]), pairMemory(c)
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
		a, errA := trimJSON(left(i))
		b, errB := trimJSON(right(i))
		if err := cmp.Or(errA, errB, request(len(a)+len(b))); err != nil {
			return nil, err
		}
		if a[0] == '{' && b[0] == '{' {
			buf = appendPairs(buf[:0], sortedPairs(a, b), text.AppendMinifiedJSON)
			return buf, nil
		}
		buf = append(buf[:0], '[')
		add := func(_, item []byte) bool {
			buf = text.AppendMinifiedJSON(appendMember(buf, nil), item)
			return true
		}
		for _, v := range [][]byte{a, b} {
			if v[0] == '[' {
				eachJSON(v, add)
			} else {
				add(nil, v)
			}
		}
		buf = append(buf, ']')
		return buf, nil
	})
}

func deleteFromJSON(c *kernelCall) (arrow.Array, error) {
	docs := bytesIn(c.args[0])
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
		doc, err := trimJSON(docs(i))
		if err != nil {
			return nil, err
		}
		if doc[0] != '{' && doc[0] != '[' {
			return nil, errors.New("cannot delete from a JSON scalar")
		}
		if buf, err = growSlice(c, buf[:0], len(doc)); err != nil {
			return nil, err
		}
		var names []any
		switch v := vec.ValueAt(c.args[1].Arr, i&c.args[1].Mask()).(type) {
		case int64:
			if doc[0] == '{' {
				return nil, errors.New("cannot delete from a JSON object by an integer index")
			}
			return jsonEdit{}.apply(buf, doc, []jsonStep{{kind: stepIndex, index: v}}), nil
		case []any:
			names = v
		default:
			names = []any{v}
		}
		buf = append(buf, doc[0])
		eachJSON(doc, func(key, value []byte) bool {
			quoted := key
			if key == nil {
				quoted = value
			}
			if quoted[0] != '"' || !slices.ContainsFunc(names, func(n any) bool {
				name, ok := n.(string)
				return ok && isJSONKey(quoted, name)
			}) {
				buf = text.AppendMinifiedJSON(appendMember(buf, key), value)
			}
			return true
		})
		return append(buf, doc[len(doc)-1]), nil
	})
}

// canonicalJSON returns invalid JSON unchanged, so that it still equals itself.
func canonicalJSON(c *kernelCall) (arrow.Array, error) {
	docs, request := bytesIn(c.args[0]), pairMemory(c)
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
		doc, _ := text.TrimJSON(docs(i))
		if doc == nil {
			return docs(i), nil
		}
		if err := request(len(doc)); err != nil {
			return nil, err
		}
		buf = appendCanonicalJSON(buf[:0], doc)
		return buf, nil
	})
}

func appendCanonicalJSON(dst, v []byte) []byte {
	switch first := v[0]; {
	case first == '{':
		return appendPairs(dst, sortedPairs(v), appendCanonicalJSON)
	case first == '[':
		dst = append(dst, '[')
		eachJSON(v, func(_, item []byte) bool {
			dst = appendCanonicalJSON(appendMember(dst, nil), item)
			return true
		})
		return append(dst, ']')
	case first == '"':
		return text.AppendJSONString(dst, string(text.AppendJSONText(nil, v)))
	case first == '-' || first >= '0' && first <= '9':
		return appendCanonicalNumber(dst, v)
	}
	return append(dst, v...)
}

// appendCanonicalNumber appends a JSON number as its significant digits and an exponent. It works
// on the digits because a float would make distinct long numbers equal.
func appendCanonicalNumber(dst, v []byte) []byte {
	mantissa, exponent := v, int64(0)
	if at := bytes.IndexAny(v, "eE"); at >= 0 {
		var err error
		if exponent, err = strconv.ParseInt(string(v[at+1:]), 10, 32); err != nil {
			return append(dst, v...)
		}
		mantissa = v[:at]
	}
	whole, fraction, _ := bytes.Cut(mantissa, []byte("."))
	digits := bytes.TrimLeft(slices.Concat(whole, fraction), "-0")
	significant := bytes.TrimRight(digits, "0")
	if len(significant) == 0 {
		return append(dst, '0')
	}
	if v[0] == '-' {
		dst = append(dst, '-')
	}
	dst = append(dst, significant...)
	if exponent += int64(len(digits) - len(significant) - len(fraction)); exponent != 0 {
		dst = strconv.AppendInt(append(dst, 'e'), exponent, 10)
	}
	return dst
}
