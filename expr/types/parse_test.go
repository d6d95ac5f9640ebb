package types

import (
	"strings"
	"testing"
)

// TestParseErrors checks that each error identifies the invalid part of the input.
func TestParseErrors(t *testing.T) {
	for text, want := range map[string]string{
		"DECIMAL(,2)": "expected a number", "DECIMAL(5,)": "expected a number", "DECIMAL(x,2)": `"x" is not a number`,
		"DECIMAL(99999999999999999999)": "is not a number",
		"":                              `unknown type name ""`, "INTS": `unknown type name "INTS"`,
		"INT x": `unexpected "x" after the type`,
		"INTé":  `unexpected "é" after the type`, "INT{": `unexpected "{" after the type`, "INT(": "expected a number",
		"INT(4)": "INT takes no parameters", "VARCHAR(20": "expected ) after VARCHAR(",
		"DECIMAL(0)": "precision must be from 1 to 38", "DECIMAL(39)": "precision must be from 1 to 38",
		"DECIMAL(3,4)": "DECIMAL(3,4): the precision must be from 1 to 38, and the scale from 0 to the precision",
		"INT[":         "expected ] after [", "LIST<INT": "expected > after LIST<INT",
		"LIST<x>":             `unknown type name "X"`,
		"STRUCT<a INT b INT>": "expected , or > in STRUCT<…", "STRUCT<a INT,>": "expected a field name",
		"STRUCT<a x>": `unknown type name "X"`, `STRUCT<"a INT>`: "expected a field name",
		`STRUCT<"a""`: "expected a field name", "LIST": `unknown type name "LIST"`,
		strings.Repeat("LIST<", 101) + "INT" + strings.Repeat(">", 101):     "nesting depth exceeds the limit of 100",
		strings.Repeat("STRUCT<a ", 101) + "INT" + strings.Repeat(">", 101): "nesting depth exceeds the limit of 100",
	} {
		if got, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %s, %v", text, got, err)
		}
	}
}

// TestParse checks type names from other engines and types at the limits of precision and nesting.
func TestParse(t *testing.T) {
	deepest := strings.Repeat("LIST<", 100) + "INT" + strings.Repeat(">", 100)
	for text, want := range map[string]string{
		"bigint": "INT", " varchar ( 20 ) ": "STRING", "Decimal(38, 38)": "DECIMAL(38,38)",
		"DECIMAL(1)": "DECIMAL(1,0)", "NUMERIC": "DECIMAL(18,3)", "REAL": "FLOAT32", "int[] []": "LIST<LIST<INT>>",
		"STRUCT<>": "STRUCT<>", "STRUCT<azAZ09_ INT>": "STRUCT<azAZ09_ INT>", `STRUCT<""""INT>`: `STRUCT<"""" INT>`,
		`struct<a: INT, "b ""c" text[],d STRUCT<e DATE>>`: `STRUCT<a INT, "b ""c" LIST<STRING>, d STRUCT<e DATE>>`,
		deepest: deepest,
	} {
		if got, err := Parse(text); err != nil || got.String() != want {
			t.Errorf("%s: %s, %v", text, got, err)
		}
	}
}
