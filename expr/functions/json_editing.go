package functions

import (
	"cmp"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
)

// jsonEditingFunctions returns the functions that return a changed copy of a JSON document.
func jsonEditingFunctions() []*Entry {
	setter := func(name, description, result string, edit jsonEdit) *Entry {
		return newEntry(name, description, name+`('{"a": 1}', '$.b', '2')`, result).
			addFailingOverload("STRING, STRING, STRING -> STRING", setJSON(edit, (*kernelCall).path)).
			setArgumentCheck(checkOnePath)
	}
	return []*Entry{
		setter("json_set", "sets the value at a path to the given JSON text", `{"a":1,"b":2}`,
			jsonEdit{replaces: true, inserts: true, addsParents: true}),
		setter("json_insert", "like json_set, but keeps an existing value", `{"a":1,"b":2}`,
			jsonEdit{inserts: true, addsParents: true}),
		setter("json_replace", "like json_set, but only changes an existing value", `{"a":1}`,
			jsonEdit{replaces: true}),
		newEntry("json_remove", "removes the values at the given paths", `json_remove('{"a": 1, "b": 2}', '$.a')`,
			`{"b":2}`).addFailingOverload("STRING, STRING… -> STRING", removeJSON).setArgumentCheck(checkOnePath),
		newEntry("json_merge_patch", "merges JSON objects as specified by RFC 7396; a null removes its key",
			`json_merge_patch('{"a": 1}', '{"a": null, "b": 2}')`, `{"b":2}`).
			addNullOverload("STRING, STRING… -> STRING", mergeJSON),
		newEntry("json_strip_nulls", "removes the object members whose value is null, at any depth",
			`json_strip_nulls('{"a": null, "b": [null]}')`, `{"b":[null]}`).alias("jsonb_strip_nulls").
			addOverload("STRING -> STRING",
				jsonAt(bytesOut, func(v []byte) ([]byte, error) { return appendWithoutNulls(nil, v), nil })),
		newEntry("json_pretty", "formats JSON on several lines, indented by four spaces", "json_pretty('[ ]')", "[]").
			alias("jsonb_pretty").addOverload("STRING -> STRING", prettyJSON),
	}
}

// appendMember appends the separator and the key, if any, that precede a value in an object or
// array whose opening bracket has been appended.
func appendMember(dst, key []byte) []byte {
	if last := dst[len(dst)-1]; last != '{' && last != '[' {
		dst = append(dst, ',')
	}
	if key != nil {
		dst = append(append(dst, key...), ':')
	}
	return dst
}

// A jsonEdit changes the value at a path.
type jsonEdit struct {
	value                          []byte // nil removes the value
	replaces, inserts, addsParents bool
}

// apply appends v, minified, with the change at the given path.
func (e jsonEdit) apply(dst, v []byte, path []jsonStep) []byte {
	if len(path) == 0 && e.replaces && e.value != nil {
		return text.AppendMinifiedJSON(dst, e.value)
	}
	if len(path) == 0 || !(v[0] == '{' && path[0].kind != stepIndex || v[0] == '[' && path[0].kind != stepKey) {
		return text.AppendMinifiedJSON(dst, v)
	}
	step, rest, position, found := path[0], path[1:], int64(0), false
	if v[0] == '[' && step.index < 0 {
		step.index += int64(countJSONItems(v))
	}
	dst = append(dst, v[0])
	eachJSON(v, func(key, value []byte) bool {
		matches := !found && (key != nil && isJSONKey(key, step.key) || key == nil && position == step.index)
		switch position, found = position+1, found || matches; {
		case !matches:
			dst = text.AppendMinifiedJSON(appendMember(dst, key), value)
		case len(rest) > 0 || e.value != nil:
			dst = e.apply(appendMember(dst, key), value, rest)
		}
		return true
	})
	hasIndex := slices.ContainsFunc(rest, func(s jsonStep) bool { return s.kind == stepIndex })
	if !found && e.inserts && (len(rest) == 0 || e.addsParents && !hasIndex) && (v[0] == '{' || step.index >= 0) {
		var key []byte
		if v[0] == '{' {
			key = text.AppendJSONString(nil, step.key)
		}
		dst = appendMember(dst, key)
		for _, s := range rest {
			dst = appendMember(append(dst, '{'), text.AppendJSONString(nil, s.key))
		}
		dst = append(text.AppendMinifiedJSON(dst, e.value), strings.Repeat("}", len(rest))...)
	}
	return append(dst, v[len(v)-1])
}

func setJSON(edit jsonEdit, pathReader func(*kernelCall) func(i int) (*jsonPath, error)) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		docs, paths, values, e := bytesIn(c.args[0]), pathReader(c), bytesIn(c.args[2]), edit
		var buf []byte
		return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
			doc, err := jsonOrNull(docs(i))
			if err != nil {
				return nil, err
			}
			p, err := paths(i)
			if err != nil {
				return nil, err
			}
			if e.value, err = trimJSON(values(i)); err != nil {
				return nil, err
			}
			if buf, err = growSlice(c, buf[:0], len(doc)+len(e.value)); err != nil {
				return nil, err
			}
			return e.apply(buf, doc, p.steps), nil
		})
	}
}

func removeJSON(c *kernelCall) (arrow.Array, error) {
	docs := bytesIn(c.args[0])
	var paths []func(i int) (*jsonPath, error)
	for _, a := range c.args[1:] {
		paths = append(paths, (&kernelCall{args: []Vector{c.args[0], a}, t: c.t, memo: &Memo{}}).path())
	}
	return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
		doc, err := jsonOrNull(docs(i))
		if err != nil {
			return nil, err
		}
		for _, path := range paths {
			p, err := path(i)
			if err != nil || len(p.steps) == 0 {
				return nil, cmp.Or(err, errNull)
			}
			doc = jsonEdit{}.apply(nil, doc, p.steps)
		}
		return doc, nil
	})
}

// mergeJSON follows DuckDB: a NULL patch yields NULL, and a patch replaces a NULL document.
func mergeJSON(c *kernelCall) (arrow.Array, error) {
	docs := make([]func(i int) []byte, len(c.args))
	for k, a := range c.args {
		docs[k] = bytesIn(a)
	}
	requested := 0
	return mapRowsExceptNull(c, nil, bytesOut(c), func(i int) (merged []byte, _ error) {
		for k, a := range c.args {
			if a.Arr.IsNull(i & a.Mask()) {
				merged = nil
				continue
			}
			patch, err := jsonOrNull(docs[k](i))
			if err != nil {
				return nil, err
			}
			const bytesPerByte = 16 // for the result and the index of the patch's members
			if need := bytesPerByte * (len(merged) + len(patch)); need > requested {
				if err := c.requestMemory(need - requested); err != nil {
					return nil, err
				}
				requested = need
			}
			if merged == nil {
				merged = text.AppendMinifiedJSON(nil, patch)
			} else {
				merged = appendPatched(nil, merged, patch)
			}
		}
		if merged == nil {
			return nil, errNull
		}
		return merged, nil
	})
}

// appendPatched applies a merge patch to v, which may be nil. As in DuckDB, the members that the
// patch does not mention come first.
func appendPatched(dst, v, patch []byte) []byte {
	if patch[0] != '{' {
		return text.AppendMinifiedJSON(dst, patch)
	}
	name := func(key []byte) string { return string(text.AppendJSONText(nil, key)) }
	old := map[string][]byte{} // the previous value of each key of the patch
	eachJSON(patch, func(key, _ []byte) bool {
		old[name(key)] = nil
		return true
	})
	dst = append(dst, '{')
	eachJSON(v, func(key, value []byte) bool {
		if key == nil {
			return false
		}
		if _, patched := old[name(key)]; patched {
			old[name(key)] = value
		} else {
			dst = text.AppendMinifiedJSON(appendMember(dst, key), value)
		}
		return true
	})
	eachJSON(patch, func(key, value []byte) bool {
		if value[0] != 'n' {
			dst = appendPatched(appendMember(dst, key), old[name(key)], value)
			delete(old, name(key)) // a duplicate key must not copy the previous value again
		}
		return true
	})
	return append(dst, '}')
}

func appendWithoutNulls(dst, v []byte) []byte {
	if v[0] != '{' && v[0] != '[' {
		return append(dst, v...)
	}
	dst = append(dst, v[0])
	eachJSON(v, func(key, value []byte) bool {
		if key == nil || value[0] != 'n' {
			dst = appendWithoutNulls(appendMember(dst, key), value)
		}
		return true
	})
	return append(dst, v[len(v)-1])
}

func prettyJSON(c *kernelCall) (arrow.Array, error) {
	docs := bytesIn(c.args[0])
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
		doc, err := jsonOrNull(docs(i))
		if err == nil {
			buf, err = appendIndented(c, buf[:0], doc, "\n")
		}
		return buf, err
	})
}

// appendIndented appends v on several lines. Each line starts with the given line break and
// indentation.
func appendIndented(c *kernelCall, dst, v []byte, lineStart string) (_ []byte, err error) {
	if v[0] != '{' && v[0] != '[' {
		return appendWithMemory(c, dst, v)
	}
	inner, isEmpty := lineStart+"    ", true
	dst = append(dst, v[0])
	eachJSON(v, func(key, value []byte) bool {
		if dst, err = growSlice(c, dst, 2*len(inner)+len(key)); err != nil {
			return false
		}
		if dst, isEmpty = append(appendMember(dst, nil), inner...), false; key != nil {
			dst = append(append(dst, key...), ": "...)
		}
		dst, err = appendIndented(c, dst, value, inner)
		return err == nil
	})
	if !isEmpty {
		dst = append(dst, lineStart...)
	}
	return append(dst, v[len(v)-1]), err
}
