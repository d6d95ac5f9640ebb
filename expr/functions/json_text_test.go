package functions

import (
	"bytes"
	"encoding/json"
	"testing"
	"unicode/utf8"

	"github.com/rainsql/rainsql/expr/text"
)

// FuzzJSON checks that trimJSON accepts the same input as encoding/json, and that no JSON function
// panics on that input.
func FuzzJSON(f *testing.F) {
	for _, s := range []string{
		`{"a":[1,-2.5e3,"x\u00e4\\"],"b":null}`, `[[],{},""]`, `"\ud83d"`, "[1,]", "{", `{"a" :`, "-", "01", " true ",
	} {
		f.Add([]byte(s), "$.a[0]")
		f.Add([]byte(s), "/a/0")
	}
	f.Fuzz(func(t *testing.T, s []byte, path string) {
		v, err := trimJSON(s)
		if (err == nil) != json.Valid(s) &&
			bytes.Count(s, []byte("["))+bytes.Count(s, []byte("{")) < text.MaxJSONDepth {
			t.Fatalf("%q: %v, encoding/json says %v", s, err, json.Valid(s))
		}
		p, pathErr := parseJSONPath(path)
		if err != nil {
			return
		}
		small := text.AppendMinifiedJSON(nil, v)
		var want bytes.Buffer
		if err := json.Compact(&want, v); err != nil || !bytes.Equal(small, want.Bytes()) {
			t.Fatalf("%q: minified %q, want %q, %v", v, small, want.Bytes(), err)
		}
		if !(&jsonSearch{}).contains(v, small) || jsonTypeOf(v) == "" {
			t.Fatalf("%q does not contain itself", v)
		}
		if v[0] == '"' && utf8.Valid(v) {
			var want string
			if err := json.Unmarshal(v, &want); err != nil || string(text.AppendJSONText(nil, v)) != want {
				t.Fatalf("%q: %q, want %q, %v", v, text.AppendJSONText(nil, v), want, err)
			}
		}
		if pathErr != nil {
			return
		}
		p.find(v, func(found []byte) bool {
			if !json.Valid(found) {
				t.Fatalf("%q: %s leads to %q", v, path, found)
			}
			return true
		})
	})
}
