package infer

import (
	"testing"

	"github.com/rainsql/rainsql/expr/types"
)

func typeOf(t *testing.T, text string) types.Type {
	t.Helper()
	typ, err := types.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return typ
}

// TestCommonTypes checks CommonType and CommonJSON with their arguments in both orders. STRUCT
// fields keep the order of the first argument.
func TestCommonTypes(t *testing.T) {
	scalars := []string{"BOOL", "INT", "DECIMAL(38,0)", "FLOAT", "DATE", "TIMESTAMP", "STRING", "BYTES", "INTERVAL"}
	wider := map[[2]string]string{
		{"INT", "DECIMAL(38,0)"}: "DECIMAL(38,0)", {"INT", "FLOAT"}: "FLOAT", {"DATE", "TIMESTAMP"}: "TIMESTAMP",
	}
	// types that JSON represents as strings
	isQuoted := map[string]bool{"DATE": true, "TIMESTAMP": true, "STRING": true, "BYTES": true, "INTERVAL": true}
	for i, a := range scalars {
		for k, b := range scalars {
			text := wider[[2]string{scalars[min(i, k)], scalars[max(i, k)]}]
			switch {
			case a == b:
				text = a
			case text == "":
				text = "STRING"
			}
			json := text
			if a != b && text == "STRING" && (!isQuoted[a] || !isQuoted[b]) {
				json = "JSON"
			}
			if got := CommonType(typeOf(t, a), typeOf(t, b)); got.String() != text {
				t.Errorf("%s and %s: %s, not %s", a, b, got, text)
			}
			if got := CommonJSON(typeOf(t, a), typeOf(t, b)); got.String() != json {
				t.Errorf("%s and %s in JSON: %s, not %s", a, b, got, json)
			}
		}
	}
	for _, c := range []struct{ a, b, text, json string }{
		{"LIST<INT>", "INT", "STRING", "JSON"}, {"STRUCT<x INT>", "STRING", "STRING", "JSON"},
		{"LIST<INT>", "STRUCT<x INT>", "STRING", "JSON"}, {"JSON", "STRING", "STRING", "JSON"},
		{"JSON", "INT", "STRING", "JSON"},
		{"LIST<INT>", "LIST<STRING>", "STRING", "LIST<JSON>"},
		{"LIST<DATE>", "LIST<TIMESTAMP>", "LIST<TIMESTAMP>", "LIST<TIMESTAMP>"},
		{"LIST<LIST<BOOL>>", "LIST<INT>", "STRING", "LIST<JSON>"},
		{"STRUCT<x INT, y DATE>", "STRUCT<x INT, y DATE>", "STRUCT<x INT, y DATE>", "STRUCT<x INT, y DATE>"},
		{"STRUCT<x INT, y DATE>", "STRUCT<y STRING, x BOOL, z INT>", "", "STRUCT<x JSON, y STRING, z INT>"},
	} {
		a, b := typeOf(t, c.a), typeOf(t, c.b)
		if got := CommonJSON(a, b); got.String() != c.json {
			t.Errorf("%s and %s in JSON: %s, not %s", a, b, got, c.json)
		}
		if got := CommonType(a, b); c.text != "" && got.String() != c.text {
			t.Errorf("%s and %s: %s, not %s", a, b, got, c.text)
		}
	}
}

func TestTypeWithValue(t *testing.T) {
	for _, c := range []struct{ typ, value, want string }{
		{"INT", "1.5", "FLOAT"}, {"INT", "9223372036854775808", "DECIMAL(38,0)"}, {"INT", "x", "STRING"},
		{"DATE", "2026-01-31 10:00:00", "TIMESTAMP"}, {"FLOAT", "n/a", "STRING"},
		{"DECIMAL(38,0)", "1.5", "STRING"}, {"DECIMAL(9,2)", "1.555", "STRING"},
		{"DECIMAL(9,2)", "99999999999", "STRING"}, {"BOOL", "1", "STRING"}, {"INTERVAL", "5", "STRING"},
		{"TIMESTAMP", "10:00", "STRING"},
	} {
		if got := TypeWithValue(typeOf(t, c.typ), []byte(c.value)); got.String() != c.want {
			t.Errorf("%s with %s: %s, not %s", c.typ, c.value, got, c.want)
		}
	}
}
