package types_test

import (
	"slices"
	"testing"

	"github.com/rainsql/rainsql/expr/types"
)

// schemaOf parses a schema written in the syntax of STRUCT fields.
func schemaOf(t *testing.T, fields string) types.Schema {
	t.Helper()
	typ, err := types.Parse("STRUCT<" + fields + ">")
	if err != nil {
		t.Fatal(err)
	}
	return typ.Fields
}

// TestEqual checks that types and schemas are equal only if their names, order and nested types all
// match.
func TestEqual(t *testing.T) {
	all := []string{
		"", "a INT", "a INT8", "A INT", "b INT", "a INT, b INT", "b INT, a INT", "a DECIMAL(5,2)", "a DECIMAL(6,2)",
		"a DECIMAL(5,3)", "a LIST<INT>", "a LIST<INT8>", "a LIST<LIST<INT>>",
		"a STRUCT<x INT>", "a STRUCT<y INT>", "a STRUCT<x DATE>", "a STRUCT<x INT, y INT>", "a STRUCT<>",
	}
	for _, a := range all {
		for _, b := range all {
			x, y := schemaOf(t, a), schemaOf(t, b)
			if x.Equal(y) != (a == b) || types.StructOf(x...).Equal(types.StructOf(y...)) != (a == b) {
				t.Errorf("%q and %q: %v, %v", a, b, x.Equal(y), types.StructOf(x...).Equal(types.StructOf(y...)))
			}
		}
	}
}

// TestIndex checks that an exact match takes precedence over a case-insensitive one, and that
// ambiguity is detected.
func TestIndex(t *testing.T) {
	s := schemaOf(t, "id INT, Id INT, Name INT, x INT, x INT, Y INT, y INT, Y INT")
	for name, want := range map[string]struct {
		at            int
		ok, ambiguous bool
	}{
		"id": {0, true, false}, "Id": {1, true, false}, "ID": {0, true, true}, "name": {2, true, false},
		"x": {3, true, true}, "X": {3, true, true}, "y": {6, true, false}, "Y": {5, true, true},
		"z": {-1, false, false}, "": {-1, false, false},
	} {
		if i, ok, ambiguous := s.Index(name); i != want.at || ok != want.ok || ambiguous != want.ambiguous {
			t.Errorf("%q: %d, %v, %v, want %v", name, i, ok, ambiguous, want)
		}
	}
}

// TestOlderTypes checks that DATETIME and JSON, at any nesting depth, are replaced with the types
// used by older rainsql versions. Other types must be unchanged.
func TestOlderTypes(t *testing.T) {
	s := schemaOf(t, "a DATETIME, b JSON, c LIST<STRUCT<d DATETIME, e JSON, f DATE>>, g TIMESTAMP, h DECIMAL(5,2)")
	for got, want := range map[string]string{
		types.StructOf(s.WithTimestamps()...).String():     "a TIMESTAMP, b JSON, c LIST<STRUCT<d TIMESTAMP, e JSON, f DATE>>, g TIMESTAMP, h DECIMAL(5,2)",
		types.StructOf(s.WithStringsForJSON()...).String(): "a DATETIME, b STRING, c LIST<STRUCT<d DATETIME, e STRING, f DATE>>, g TIMESTAMP, h DECIMAL(5,2)",
	} {
		if got != "STRUCT<"+want+">" {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// TestFieldSources checks that fields are matched by name if no field would be dropped, and
// otherwise by position.
func TestFieldSources(t *testing.T) {
	for _, tt := range []struct {
		from, to string
		at       []int
		ok       bool
	}{
		{"a INT, b INT", "a INT, b INT", []int{0, 1}, true}, {"a INT, b INT", "b INT, a INT", []int{1, 0}, true},
		{"a INT, b INT", "b INT, x INT, a INT", []int{1, -1, 0}, true},
		{"a INT, b INT", "b INT, x INT", []int{0, 1}, true}, {"a INT", "x INT", []int{0}, true},
		{"a INT, b INT", "a INT", nil, false}, {"a INT", "x INT, y INT", nil, false}, {"", "x INT", []int{-1}, true},
		{"a INT", "", nil, false},
	} {
		at, ok := types.FieldSources(types.StructOf(schemaOf(t, tt.from)...), types.StructOf(schemaOf(t, tt.to)...))
		if ok != tt.ok || ok && !slices.Equal(at, tt.at) {
			t.Errorf("from %q to %q: %v, %v", tt.from, tt.to, at, ok)
		}
	}
}

// TestKinds checks the type predicates, such as IsNumeric and IsTemporal.
func TestKinds(t *testing.T) {
	for text, want := range map[string]string{
		"NULL": "", "BOOL": "", "INT8": "int numeric", "INT16": "int numeric", "INT32": "int numeric",
		"INT": "int numeric", "FLOAT32": "float numeric", "FLOAT": "float numeric", "DECIMAL(3,1)": "numeric",
		"STRING": "", "BYTES": "", "DATE": "temporal", "TIMESTAMP": "temporal clock", "DATETIME": "temporal clock",
		"INTERVAL": "", "JSON": "", "LIST<INT>": "nested", "STRUCT<a INT>": "nested",
	} {
		typ := schemaOf(t, "a "+text)[0].Type
		got := ""
		for _, is := range []struct {
			yes  bool
			name string
		}{
			{typ.IsInt(), "int"}, {typ.IsFloat(), "float"}, {typ.IsNumeric(), "numeric"},
			{typ.IsTemporal(), "temporal"}, {typ.HasClock(), "clock"}, {typ.IsNested(), "nested"},
		} {
			if is.yes {
				if got != "" {
					got += " "
				}
				got += is.name
			}
		}
		if got != want {
			t.Errorf("%s: %q, not %q", text, got, want)
		}
	}
}
