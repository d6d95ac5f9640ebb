package analyze

import (
	"slices"
	"testing"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/planner/logical"
)

// postgresPlan plans a query for a PostgreSQL client. The "unknown" argument lists the parameters
// that have no value yet.
func postgresPlan(t *testing.T, src string, unknown ...string) (*logical.Sink, *Analyzer) {
	t.Helper()
	script, err := parser.Parse("test", src)
	if err != nil {
		t.Fatalf("%s: %v", src, err)
	}
	a := New(t.Context(), clusterCatalog{}, &Env{}, nil, src)
	a.Postgres, a.Typed = true, &TypedParameters{Unknown: unknown}
	meaning, _ := a.Check(script.Statements[0])
	if err := a.Err(); err != nil {
		t.Errorf("%s: %v", src, err)
		return nil, a
	}
	return meaning.(*Query).Plan, a
}

// TestPostgresExpressions checks that constant expressions evaluate as they do in PostgreSQL.
func TestPostgresExpressions(t *testing.T) {
	for src, want := range map[string]string{
		"format('%s-%I-%L 5%%', 'a', 'b c', 'd''e')": `a-"b c"-'d''e' 5%`, "format('%I', 'abc')": "abc",
		"format('a')": "a",
		"format('%I %I %I %I', 'select', 'name', 'user', 'int')": `"select" name "user" "int"`,
		"quote_ident('order')":            `"order"`,
		`format('{"a": %s, "b": {}}', 1)`: `{"a": 1, "b": {}}`, "format('%s_id {}', 'x')": "x_id {}",
		"format('%s.%I', 'a', NULL)": "NULL", // PostgreSQL raises an error here
		"quote_ident('a_1')":         "a_1", "quote_ident('A\"b')": `"A""b"`, "quote_literal(5)": "'5'",
		"pg_size_pretty(10239)": "10239 bytes", "pg_size_pretty(10240)": "10 kB", "pg_size_pretty(10485760)": "10 MB",
		"pg_size_pretty(10737418240)": "10 GB",
		"array_upper(ARRAY[1, 2], 1)": "2", "array_lower(ARRAY[1, 2], 1)": "1", "array_length(ARRAY[1, 2], 1)": "2",
		"array_length(ARRAY[1, 2], 2)": "NULL", "array_length(ARRAY[]::int[], 1)": "NULL",
		"array_remove(ARRAY[1, 2, 1], 1)": "[2]", "pg_encoding_to_char(6)": "UTF8", "pg_char_to_encoding('utf8')": "6",
		"parse_ident('\"a\".b')": `["a","b"]`, "current_schemas(true)": `["pg_catalog","public"]`,
		"current_schemas(false)": `["public"]`, "current_schema": "public",
		"to_char(DATE '2026-01-02', 'DD.MM.YYYY')": "02.01.2026", "to_date('02.01.2026', 'DD.MM.YYYY')": "2026-01-02",
		"to_char(DATE '2026-01-02', 'FMMonth')": "January",
		`'a_b' LIKE 'a\_b'`:                     "true", `'axb' LIKE 'a\_b'`: "false", `'AxB' ILIKE 'a\_b'`: "false",
		`'A_B' ILIKE 'a\_b'`: "true", "'axb' LIKE 'a_b'": "true",
		"ARRAY[1, 2] = '{1,2}'": "true", `'{1,NULL,3}'::int[]`: "[1,null,3]",
		`'{a,"b c",NULL,"NULL"}'::text[]`: `["a","b c",null,"NULL"]`, "coalesce(NULL::int[], '{}')": "[]",
		"coalesce(ARRAY[1], '{2}')": "[1]",
		"2 = ANY ('{1,2}')":         "true", "3 = ANY ('{1,2}'::int[])": "false", "1 <> ALL (ARRAY[2, 3])": "true",
		"1 < ANY (ARRAY[1, NULL])":  "NULL",
		"json_build_object('a', 1)": `{"a":1}`, "has_table_privilege('t', 'select')": "true",
		"pg_get_userbyid(11)": "unknown (OID=11)", "1.5::numeric": "1.5", "1.25::numeric(5,1)": "1.3",
		"'x'::varchar(5)": "x",
	} {
		plan, _ := postgresPlan(t, "SELECT "+src)
		if plan == nil {
			continue
		}
		value, err := expr.NewCast(plan.Input.(*logical.Project).Items[0].Expr, types.STRING, false)
		if err == nil {
			value, err = expr.Fold(t.Context(), value)
		}
		l, ok := value.(*expr.Literal)
		if err != nil || !ok {
			t.Errorf("%s: %v, %v", src, value, err)
			continue
		}
		got, isText := l.Value.(string)
		if !isText {
			got = "NULL"
		}
		if got != want {
			t.Errorf("%s: %s, want %s", src, got, want)
		}
	}
}

// TestTypesOfParameters checks that the type of a parameter without a value is inferred from its
// context.
func TestTypesOfParameters(t *testing.T) {
	for src, want := range map[string][]string{
		"SELECT n FROM 't.csv' WHERE n = $1 AND k < $2": {"INT",
			"STRING"},
		"SELECT n FROM 't.csv' WHERE at > $1 AND n IN (1, $2)": {"TIMESTAMP",
			"INT"},
		"SELECT n FROM 't.csv' WHERE n = ANY ($1) AND l = $2": {"LIST<INT>",
			"LIST<INT>"},
		"SELECT n FROM 't.csv' LIMIT $1 OFFSET $2": {"INT", "INT"},
		"SELECT $1, $2::date": {"STRING",
			"DATE"},
		"SELECT n + $2 FROM 't.csv' WHERE k = $1": {"STRING",
			"INT"},
		"SELECT n FROM 't.csv' WHERE n = $1 OR k = $1": {"INT",
			"STRING"},
		"WITH m AS (SELECT n FROM 't.csv' WHERE n > $1) SELECT m.n, o.n FROM m, m AS o WHERE m.n < $2": {"INT", "INT"},
	} {
		_, a := postgresPlan(t, src, "1", "2")
		var got []string
		for _, typ := range a.Typed.Types() {
			got = append(got, typ.String())
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", src, got, want)
		}
	}
}
