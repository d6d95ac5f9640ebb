package functions

import (
	"errors"
	"fmt"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// jsonFunctions returns the functions that read and write JSON strings. An argument of type JSON is
// treated as its JSON text. Invalid JSON yields NULL, except in parse_json.
func jsonFunctions() []*Entry {
	return []*Entry{
		newEntry("json_extract",
			"extracts the value at a JSONPath ($.a.b[0]), JSON Pointer (/a/b/0), key or index; the wildcards .* and "+
				"[*] return a list of all matches; like most JSON functions, returns NULL for invalid JSON",
			`json_extract('{"a": [1, {"b": "x"}]}', '$.a[1]')`, `{"b":"x"}`).alias("json_extract_path", "->").
			addFailingOverload("STRING, STRING -> STRING", extractJSON(text.AppendMinifiedJSON, false)).
			setResultType(pathType).setArgumentCheck(checkPath).
			addFailingOverload("STRING, INT -> STRING", extractJSON(text.AppendMinifiedJSON, false)),
		newEntry("json_extract_string", "like json_extract, but returns strings without quotes and JSON null as NULL",
			`json_extract_string('{"a": "x"}', '$.a')`, "x").alias("json_extract_path_text", "->>").
			addFailingOverload("STRING, STRING -> STRING", extractJSON(appendJSONPlain, true)).setResultType(pathType).
			setArgumentCheck(checkPath).
			addFailingOverload("STRING, INT -> STRING", extractJSON(appendJSONPlain, true)),
		newEntry("json_value", "like json_extract, but returns only scalar values; NULL for an object or array",
			`json_value('{"a": [1]}', '$.a[0]')`, "1").
			addFailingOverload("STRING, STRING -> STRING", jsonAt(textOut, scalarJSON)).setArgumentCheck(checkOnePath).
			addFailingOverload("STRING, INT -> STRING", jsonAt(textOut, scalarJSON)),
		newEntry("json_exists", "true if the path exists in the JSON", `json_exists('{"a": null}', '$.a')`, "true").
			addFailingOverload("STRING, STRING -> BOOL",
				jsonAt(boolOut, func(v []byte) (bool, error) { return v != nil, nil })).setArgumentCheck(checkOnePath),
		newEntry("json_valid", "true if the string is valid JSON", "json_valid('[1, 2]')", "true").
			addOverload("STRING -> BOOL", unaryKernel(bytesIn, boolOut, func(s []byte) bool {
				_, err := trimJSON(s)
				return err == nil
			})),
		newEntry("json", "minifies JSON by removing insignificant whitespace", "json('[1, 2]')", "[1,2]").
			alias("json_minify").
			addOverload("STRING -> STRING", jsonAt(bytesOut, func(v []byte) ([]byte, error) {
				return text.AppendMinifiedJSON(nil, v), nil
			})),
		addPathOverloads(newEntry("json_type",
			"type of a JSON value: OBJECT, ARRAY, VARCHAR, BIGINT, UBIGINT, DOUBLE, BOOLEAN or NULL",
			"json_type('[1, 2]')", "ARRAY"), "STRING", jsonAt(textOut, func(v []byte) (string, error) {
			if v == nil {
				return "", errNull
			}
			return jsonTypeOf(v), nil
		})),
		addPathOverloads(newEntry("json_array_length",
			"number of elements in a JSON array; 0 if the value is not an array", "json_array_length('[1, 2]')", "2").
			laterAlias("jsonb_array_length"),
			"INT", jsonAt(intOut, func(v []byte) (int64, error) {
				switch {
				case v == nil:
					return 0, errNull
				case v[0] != '[':
					return 0, nil
				}
				return int64(countJSONItems(v)), nil
			})),
		addPathOverloads(newEntry("json_keys", "list of the keys of a JSON object; empty if the value is not an object",
			`json_keys('{"b": 1, "a": 2}')`, `["b","a"]`), "LIST<STRING>", jsonKeys),
		newEntry("json_contains", "true if the first JSON value contains the second at any depth; "+
			"an array or object also matches any subset of itself",
			`json_contains('{"a": [1, 2]}', '{"a": [2]}')`, "true").
			addOverload("STRING, STRING -> BOOL", containsJSON),
		newEntry("to_json", "converts any value to a JSON string", "to_json({a: 1, b: ['x', NULL]})",
			`{"a":1,"b":["x",null]}`).alias("json_quote", "array_to_json", "row_to_json").
			addOverload("any -> STRING", writeJSON),
		newEntry("parse_json", "parses a string into a value of type JSON; also written s::JSON",
			`list_extract(parse_json('["a", 2]'), 2)`, "2").
			addFailingOverload("STRING -> JSON", parseJSON),
		newEntry("try_parse_json", "like parse_json, but returns NULL for invalid JSON; "+
			"also written TRY_CAST(s AS JSON)", "try_parse_json('{')", "NULL").
			addOverload("STRING -> JSON", tryParseJSON),
		newEntry("json_order", "binary sort key for a JSON value; booleans sort first, then numbers, strings, "+
			"arrays and objects", "json_order(parse_json('9')) < json_order(parse_json('10'))", "true").
			addOverload("JSON -> BYTES",
				unaryKernel(bytesIn, bytesOut, func(v []byte) []byte { return vec.AppendJSONOrder(nil, v) })),
		newEntry("json_object", "builds a JSON object from alternating keys and values",
			"json_object('a', 1, 'b', 'x')", `{"a":1,"b":"x"}`).
			addNullOverload("any… -> STRING", writeObject).markCanFail().setResultType(objectType).
			addNullOverload(" -> STRING", writeObject),
		newEntry("json_array", "builds a JSON array from the arguments", "json_array(1, 'x', NULL)", `[1,"x",null]`).
			addNullOverload("any… -> STRING", writeArray).addNullOverload(" -> STRING", writeArray),
	}
}

func scalarJSON(v []byte) (string, error) {
	if v == nil || v[0] == '{' || v[0] == '[' || v[0] == 'n' { // only the JSON literal null starts with 'n'
		return "", errNull
	}
	return string(v), nil
}

// addPathOverloads adds two overloads of a JSON function: one for the whole document and one that
// takes a path.
func addPathOverloads(e *Entry, result string, run kernel) *Entry {
	return e.addOverload("STRING -> "+result, run).addFailingOverload("STRING, STRING -> "+result, run).
		setArgumentCheck(checkOnePath)
}

// pathType returns the result type of json_extract, which is a list if the path is a constant with
// a wildcard.
func pathType(args []Arg) (types.Type, error) {
	if s, ok := constantText(args[1]); ok {
		if p, err := parseJSONPath(s); err == nil && p.many {
			return types.ListOf(types.STRING), nil
		}
	}
	return types.STRING, nil
}

func checkPath(args []Arg) (int, error) {
	if s, ok := constantText(args[1]); ok {
		_, err := parseJSONPath(s)
		return 1, err
	}
	return 0, nil
}

func checkOnePath(args []Arg) (int, error) {
	if len(args) < 2 {
		return 0, nil
	}
	if s, ok := constantText(args[1]); ok {
		p, err := parseJSONPath(s)
		if err == nil && p.many {
			err = errWildcard
		}
		return 1, err
	}
	return 0, nil
}

var errWildcard = errors.New("a wildcard is only supported in a constant path passed to json_extract or " +
	"json_extract_string")

// path returns a function that parses the path argument of a row. The function caches the most
// recent path. If the call has no path argument, the path refers to the whole document.
func (c *kernelCall) path() func(i int) (*jsonPath, error) {
	switch {
	case len(c.args) < 2:
		return func(int) (*jsonPath, error) { return &jsonPath{}, nil }
	case c.args[1].Arr.DataType().ID() == arrow.INT64:
		at := intIn(c.args[1])
		p := &jsonPath{steps: []jsonStep{{kind: stepIndex}}}
		return func(i int) (*jsonPath, error) {
			p.steps[0].index = at(i)
			return p, nil
		}
	}
	texts := textIn(c.args[1])
	return func(i int) (*jsonPath, error) {
		s := texts(i)
		if c.memo.path == nil || c.memo.pattern != s {
			s = strings.Clone(s) // copy, because the cached path outlives the batch that owns s
			p, err := parseJSONPath(s)
			if err != nil {
				return nil, err
			}
			if p.many && c.t.Kind != types.List {
				return nil, errWildcard
			}
			c.memo.path, c.memo.pattern = &p, s
		}
		return c.memo.path, nil
	}
}

// jsonOrNull returns s without surrounding whitespace. It returns errNull if s is not valid JSON,
// so that one malformed line does not fail the query.
func jsonOrNull(s []byte) ([]byte, error) {
	v, _ := text.TrimJSON(s)
	if v == nil {
		return nil, errNull
	}
	return v, nil
}

// jsonAt builds a kernel that applies f to the value at the path. If the path does not exist, f
// receives nil.
func jsonAt[R any](r resultWriter[R], f func(v []byte) (R, error)) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		docs, path := bytesIn(c.args[0]), c.path()
		return mapRows(c, r(c), func(i int) (R, error) {
			var none R
			p, err := path(i)
			if err != nil {
				return none, err
			}
			doc, err := jsonOrNull(docs(i))
			if err != nil {
				return none, err
			}
			return f(p.first(doc))
		})
	}
}

// appendJSONPlain appends a JSON string unquoted and any other value as minified JSON.
func appendJSONPlain(dst, v []byte) []byte {
	if v[0] == '"' {
		return text.AppendJSONText(dst, v)
	}
	return text.AppendMinifiedJSON(dst, v)
}

// extractJSON builds the kernel for json_extract. If the plain flag is set, JSON null becomes NULL.
func extractJSON(form func(dst, v []byte) []byte, plain bool) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		docs, path := bytesIn(c.args[0]), c.path()
		find := func(i int) (*jsonPath, []byte, error) {
			p, err := path(i)
			if err != nil {
				return nil, nil, err
			}
			doc, err := jsonOrNull(docs(i))
			return p, doc, err
		}
		var buf []byte
		if c.t.Kind == types.List {
			return textLists(c, func(b *vec.ViewBuilder, i int) error {
				p, doc, err := find(i)
				if err != nil {
					return err
				}
				p.find(doc, func(v []byte) bool {
					if plain && v[0] == 'n' {
						b.AppendNull()
					} else {
						buf = form(buf[:0], v)
						b.Append(buf)
					}
					return true
				})
				return nil
			})
		}
		return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
			p, doc, err := find(i)
			if err != nil {
				return nil, err
			}
			v := p.first(doc)
			if v == nil || plain && v[0] == 'n' {
				return nil, errNull
			}
			buf = form(buf[:0], v)
			return buf, nil
		})
	}
}

func containsJSON(c *kernelCall) (arrow.Array, error) {
	big, small := bytesIn(c.args[0]), bytesIn(c.args[1])
	search := jsonSearch{env: c.env}
	return mapRows(c, boolOut(c), func(i int) (bool, error) {
		b, err := jsonOrNull(big(i))
		if err != nil {
			return false, err
		}
		s, err := jsonOrNull(small(i))
		return err == nil && search.contains(b, s), err
	})
}

// writeJSON is the kernel that encodes each value as JSON.
func writeJSON(c *kernelCall) (arrow.Array, error) {
	if types.IsJSON(c.args[0].Arr.DataType()) {
		return unaryKernel(bytesIn, bytesOut, func(v []byte) []byte { return text.AppendMinifiedJSON(nil, v) })(c)
	}
	print, mask := c.printer(c.args[0].Arr, true), c.args[0].Mask()
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) (_ []byte, err error) {
		buf, err = print(buf[:0], i&mask)
		return buf, err
	})
}

func objectType(args []Arg) (types.Type, error) {
	if len(args)%2 != 0 {
		return types.Type{}, errors.New("json_object requires alternating keys and values")
	}
	for i := 0; i < len(args); i += 2 {
		if t := args[i].T; t.Kind != types.String {
			return t, fmt.Errorf("json_object keys must be STRING, not %s", t)
		}
	}
	return types.STRING, nil
}

// printers returns a function for each argument that appends its value as JSON.
func (c *kernelCall) printers() []func(dst []byte, i int) ([]byte, error) {
	out := make([]func(dst []byte, i int) ([]byte, error), len(c.args))
	for k, a := range c.args {
		out[k] = c.printer(a.Arr, true)
	}
	return out
}

func writeObject(c *kernelCall) (arrow.Array, error) {
	var buf []byte
	print := c.printers()
	return mapRowsExceptNull(c, nil, bytesOut(c), func(i int) (_ []byte, err error) {
		buf = append(buf[:0], '{')
		for k := 0; k+1 < len(c.args); k += 2 {
			key, value := c.args[k], c.args[k+1]
			if key.Arr.IsNull(i & key.Mask()) {
				return nil, errors.New("json_object keys cannot be NULL")
			}
			if k > 0 {
				buf = append(buf, ',')
			}
			if buf, err = print[k](buf, i&key.Mask()); err != nil {
				return nil, err
			}
			if buf, err = print[k+1](append(buf, ':'), i&value.Mask()); err != nil {
				return nil, err
			}
		}
		buf = append(buf, '}')
		return buf, nil
	})
}

func writeArray(c *kernelCall) (arrow.Array, error) {
	var buf []byte
	print := c.printers()
	return mapRowsExceptNull(c, nil, bytesOut(c), func(i int) (_ []byte, err error) {
		buf = append(buf[:0], '[')
		for k, a := range c.args {
			if k > 0 {
				buf = append(buf, ',')
			}
			if buf, err = print[k](buf, i&a.Mask()); err != nil {
				return nil, err
			}
		}
		buf = append(buf, ']')
		return buf, nil
	})
}

// textLists builds a column of string lists. f appends the elements of row i.
func textLists(c *kernelCall, f func(b *vec.ViewBuilder, i int) error) (arrow.Array, error) {
	b := vec.NewViewBuilder(c.mem, c.t.Elem.Arrow(), c.n)
	defer b.Release()
	nulls, offs, null := vec.NewNulls(c.mem, c.n), make([]int32, 1, c.n+1), c.anyNull()
	defer nulls.Release()
	for i := range c.n {
		if c.env.IsStopped() {
			return nil, ErrStopped
		}
		err := errNull
		if null == nil || !null(i) {
			err = f(b, i)
		}
		if errors.Is(err, errNull) {
			nulls.Set(i)
		} else if err != nil {
			return nil, &RowError{Row: i, Err: err}
		}
		offs = append(offs, int32(b.Len()))
	}
	elems := b.Finish()
	defer elems.Release()
	return vec.NewList(c.mem, elems, offs, &nulls), nil
}

func jsonKeys(c *kernelCall) (arrow.Array, error) {
	docs, path := bytesIn(c.args[0]), c.path()
	return textLists(c, func(b *vec.ViewBuilder, i int) error {
		p, err := path(i)
		if err != nil {
			return err
		}
		doc, err := jsonOrNull(docs(i))
		if err != nil {
			return err
		}
		v := p.first(doc)
		if v == nil {
			return errNull
		}
		eachJSON(v, func(key, _ []byte) bool {
			if key != nil {
				b.Append(text.AppendJSONText(nil, key))
			}
			return true
		})
		return nil
	})
}
