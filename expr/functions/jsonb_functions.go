package functions

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/vec"
)

// jsonbFunctions returns PostgreSQL's JSON functions, in which a path is a sequence of keys.
func jsonbFunctions() []*Entry {
	set := setJSON(jsonEdit{replaces: true, inserts: true}, keyListPath)
	return []*Entry{
		newEntry("json_typeof", "type of a JSON value: object, array, string, number, boolean or null",
			"json_typeof('1.5')", "number").alias("jsonb_typeof").
			addOverload("STRING -> STRING", jsonAt(textOut, postgresJSONType)),
		newEntry("jsonb_extract_path", "extracts the value at a path that is given as keys and 0-based indexes",
			`jsonb_extract_path('{"a": ["x"]}', 'a', '0')`, `"x"`).
			addOverload("STRING, STRING… -> STRING", extractKeys(false)).
			addOverload("STRING, LIST<STRING> -> STRING", extractKeys(false)),
		newEntry("jsonb_extract_path_text", "like jsonb_extract_path, but returns strings without quotes",
			`jsonb_extract_path_text('{"a": ["x"]}', 'a', '0')`, "x").
			addOverload("STRING, STRING… -> STRING", extractKeys(true)).
			addOverload("STRING, LIST<STRING> -> STRING", extractKeys(true)),
		newEntry("jsonb_set", "like json_set, but the path is a list of keys and indexes, whose parent must exist",
			`jsonb_set('{"a": [1]}', '{a,0}', '2')`, `{"a":[2]}`).
			addFailingOverload("STRING, STRING, STRING -> STRING", set).
			addFailingOverload("STRING, LIST<STRING>, STRING -> STRING", set),
		newEntry("jsonb_contains", "like json_contains, but matches only at the top level; also written a @> b if "+
			"one of them has the type JSON", `jsonb_contains('{"a": {"b": 1}}', '{"b": 1}')`, "false").
			addOverload("STRING, STRING -> BOOL", containsAtTop),
	}
}

func postgresJSONType(v []byte) (string, error) {
	switch kind := jsonTypeOf(v); kind {
	case "VARCHAR":
		return "string", nil
	case "BIGINT", "UBIGINT", "DOUBLE":
		return "number", nil
	default:
		return strings.ToLower(kind), nil
	}
}

// keyStep returns the step for a key, which also selects an array element if it is an integer.
func keyStep(key string) jsonStep {
	if n, err := strconv.ParseInt(key, 10, 32); err == nil {
		return jsonStep{kind: stepEither, key: key, index: n}
	}
	return jsonStep{kind: stepKey, key: key}
}

// keyListPath returns a function that reads the second argument, a list of keys or its text {a,b}.
func keyListPath(c *kernelCall) func(i int) (*jsonPath, error) {
	return func(i int) (*jsonPath, error) {
		var keys []*string
		switch v := vec.ValueAt(c.args[1].Arr, i&c.args[1].Mask()).(type) {
		case string:
			var ok bool
			if keys, ok = text.ParseArray(v); !ok {
				return nil, fmt.Errorf("invalid path '%.60s': write a list of keys such as '{a,0}'", v)
			}
		case []any:
			keys = make([]*string, len(v))
			for k, element := range v {
				if key, ok := element.(string); ok {
					keys[k] = &key
				}
			}
		}
		var p jsonPath
		for _, key := range keys {
			if key == nil {
				return nil, errors.New("the path cannot contain NULL")
			}
			p.steps = append(p.steps, keyStep(*key))
		}
		return &p, nil
	}
}

// keyArgumentsPath returns a function that reads a path from the arguments after the first, which
// are either keys or one list of keys.
func keyArgumentsPath(c *kernelCall) func(i int) (*jsonPath, error) {
	if len(c.args) == 2 && c.args[1].Arr.DataType().ID() == arrow.LIST {
		return keyListPath(c)
	}
	keys := make([]func(int) string, len(c.args)-1)
	for k := range keys {
		keys[k] = textIn(c.args[k+1])
	}
	p := jsonPath{steps: make([]jsonStep, len(keys))}
	return func(i int) (*jsonPath, error) {
		for k, key := range keys {
			p.steps[k] = keyStep(key(i))
		}
		return &p, nil
	}
}

func extractKeys(plain bool) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		docs, paths := bytesIn(c.args[0]), keyArgumentsPath(c)
		return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
			doc, err := jsonOrNull(docs(i))
			if err != nil {
				return nil, err
			}
			p, err := paths(i)
			if err != nil { // the path contains NULL
				return nil, errNull
			}
			switch v := p.first(doc); {
			case v == nil, plain && v[0] == 'n':
				return nil, errNull
			case plain:
				return appendJSONPlain(nil, v), nil
			default:
				return text.AppendMinifiedJSON(nil, v), nil
			}
		})
	}
}

// containsAtTop implements PostgreSQL's @>, in which an array also contains each of its scalars.
func containsAtTop(c *kernelCall) (arrow.Array, error) {
	search := jsonSearch{env: c.env}
	return tryBinaryKernel(bytesIn, bytesIn, boolOut, func(a, b []byte) (bool, error) {
		whole, errA := jsonOrNull(a)
		part, errB := jsonOrNull(b)
		if err := cmp.Or(errA, errB); err != nil {
			return false, err
		}
		if whole[0] == '[' && part[0] != '[' && part[0] != '{' {
			part = slices.Concat([]byte("["), part, []byte("]"))
		}
		return search.within(whole, part), nil
	})(c)
}
