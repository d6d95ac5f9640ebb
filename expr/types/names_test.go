package types_test

import (
	"testing"

	"github.com/rainsql/rainsql/expr/types"
)

// TestNamesOfFields checks that a STRUCT type round-trips with any field name, and that names are
// quoted only when necessary.
func TestNamesOfFields(t *testing.T) {
	for name, want := range map[string]string{
		"a": "a", "Z_9": "Z_9", "azAZ": "azAZ", "_": "_", "a0": "a0", "0a": `"0a"`, "a-b": `"a-b"`, "a:b": `"a:b"`,
		"": `""`, "é": `"é"`, `a"b`: `"a""b"`, "a b": `"a b"`, "a,b>": `"a,b>"`, "{": `"{"`, "@": `"@"`, "a[": `"a["`,
	} {
		s := types.StructOf(types.Field{Name: name, Type: types.INT},
			types.Field{Name: "last", Type: types.ListOf(types.STRING)})
		if got := s.String(); got != "STRUCT<"+want+" INT, last LIST<STRING>>" {
			t.Errorf("%q is written %s", name, got)
		}
		if back, err := types.Parse(s.String()); err != nil || !back.Equal(s) {
			t.Errorf("%s is read as %s, %v", s, back, err)
		}
	}
}
