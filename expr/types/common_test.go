package types

import "testing"

// TestCommonType checks CommonType and ComparisonType. In the test cases, an empty "common" field
// means that there is no common type, and an empty "compared" field means that the comparison type
// equals the common type.
func TestCommonType(t *testing.T) {
	for _, c := range []struct{ a, b, common, compared string }{
		{"INT8", "INT16", "INT16", ""}, {"INT32", "INT", "INT", ""}, {"INT8", "INT8", "INT8", ""},
		{"INT8", "FLOAT32", "FLOAT", ""}, {"FLOAT32", "FLOAT32", "FLOAT32", ""}, {"FLOAT32", "FLOAT", "FLOAT", ""},
		{"DECIMAL(5,2)", "FLOAT32", "FLOAT", ""}, {"DECIMAL(5,2)", "INT8", "DECIMAL(5,2)", ""},
		{"DECIMAL(4,2)", "INT8", "DECIMAL(5,2)", ""}, {"DECIMAL(2,1)", "INT16", "DECIMAL(6,1)", ""},
		{"DECIMAL(2,1)", "INT32", "DECIMAL(11,1)", ""}, {"DECIMAL(2,1)", "INT", "DECIMAL(20,1)", ""},
		{"DECIMAL(5,0)", "DECIMAL(5,5)", "DECIMAL(10,5)", ""},
		{"DECIMAL(38,0)", "DECIMAL(38,38)", "DECIMAL(38,38)", ""},
		{"NULL", "BYTES", "BYTES", ""}, {"NULL", "NULL", "NULL", ""}, {"NULL", "JSON", "JSON", ""},
		{"JSON", "JSON", "JSON", ""}, {"JSON", "INT", "JSON", "STRING"}, {"JSON", "LIST<INT>", "JSON", "STRING"},
		{"DATE", "TIMESTAMP", "TIMESTAMP", ""}, {"DATE", "DATETIME", "DATETIME", ""},
		{"DATETIME", "TIMESTAMP", "TIMESTAMP", ""}, {"DATE", "DATE", "DATE", ""},
		{"INT", "STRING", "", ""}, {"DATE", "INT", "", ""}, {"INTERVAL", "DATE", "", ""}, {"STRING", "BYTES", "", ""},
		{"BOOL", "INT", "", ""}, {"LIST<INT>", "INT", "", ""},
		{"LIST<INT>", "LIST<FLOAT>", "LIST<FLOAT>", ""}, {"LIST<INT>", "LIST<STRING>", "", ""},
		{"LIST<LIST<NULL>>", "LIST<LIST<DATE>>", "LIST<LIST<DATE>>", ""},
		{"STRUCT<a INT>", "STRUCT<a FLOAT>", "STRUCT<a FLOAT>", ""},
		{"STRUCT<a INT, b INT>", "STRUCT<a INT>", "STRUCT<a INT, b INT>", ""},
		{"STRUCT<a INT>", "STRUCT<b INT>", "", ""}, {"STRUCT<a INT>", "STRUCT<a STRING>", "", ""},
		{"STRUCT<>", "STRUCT<b INT>", "STRUCT<b INT>", ""},
		{"STRUCT<a INT, b STRING>", "STRUCT<a INT, b DATE>", "", ""}, {"STRUCT<a INT>", "LIST<INT>", "", ""},
	} {
		a, err := Parse(c.a)
		if err != nil {
			t.Fatal(err)
		}
		b, err := Parse(c.b)
		if err != nil {
			t.Fatal(err)
		}
		if c.compared == "" {
			c.compared = c.common
		}
		for range 2 { // both operand orders
			for i, meet := range []func(a, b Type) (Type, bool){CommonType, ComparisonType} {
				want := []string{c.common, c.compared}[i]
				if got, ok := meet(a, b); ok != (want != "") || ok && got.String() != want {
					t.Errorf("%s and %s: %s, %v; want %q", a, b, got, ok, want)
				}
			}
			a, b = b, a
		}
	}
	behind, _ := Parse("STRUCT<a INT, b INT>")
	before, _ := Parse("STRUCT<c INT, a INT>")
	if got, ok := CommonType(behind, before); !ok || got.String() != "STRUCT<a INT, b INT, c INT>" {
		t.Errorf("fields of both: %s, %v", got, ok)
	}
}
