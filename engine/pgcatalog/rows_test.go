package pgcatalog

import (
	"slices"
	"testing"

	"github.com/rainsql/rainsql/expr/types"
)

// someTables is a Source with an empty table, a table of unknown size and a view.
type someTables struct{ noTables }

func (someTables) UserTables(bool) ([]UserTable, error) {
	return []UserTable{
		{Name: "empty"}, {Name: "far", Bytes: -1, Rows: -1}, {Name: "few", Definition: "SELECT 1", Bytes: 9},
	}, nil
}

// As in PostgreSQL, only tables have statistics, and only views have rules and definitions.
func TestTablesAndViews(t *testing.T) {
	tables, _ := someTables{}.UserTables(false)
	numberTables(tables)
	s := &session{Client: otherClient, tables: tables}
	for _, tc := range []struct {
		catalog, column string
		want            []any
	}{
		{"pg_catalog.pg_stat_user_tables", "relname", []any{"empty", "far"}},
		{"pg_catalog.pg_rewrite", "ev_class", []any{tables[2].oid}},
		{"pg_catalog.pg_rewrite", "ev_action", []any{"SELECT 1"}},
		{"pg_catalog.rainsql_view_texts", "definition", []any{"SELECT 1"}},
		{"information_schema.views", "table_name", []any{"few"}},
	} {
		var got []any
		for _, r := range rowsOf[tc.catalog](s) {
			got = append(got, r[tc.column])
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s.%s: %v, not %v", tc.catalog, tc.column, got, tc.want)
		}
	}
	if rule := ruleRows(s)[0]; rule["oid"] == rule["ev_class"] {
		t.Error("a rule has the oid of its view")
	}
}

// pg_class lists each catalog table under the correct schema.
func TestSchemasOfCatalogs(t *testing.T) {
	got := map[any]any{}
	for _, r := range classRows(&session{Client: otherClient, tables: nil}) {
		got[r["relname"]] = r["relnamespace"]
	}
	if got["pg_class"] != catalogOID || got["columns"] != informationOID {
		t.Errorf("pg_class is in %v, columns in %v", got["pg_class"], got["columns"])
	}
}

// information_schema numbers columns from 1.
func TestPositionsOfColumns(t *testing.T) {
	r := (&session{Client: otherClient, tables: nil}).newColumnRow("public", "t", 0,
		types.Field{Name: "n", Type: types.INT})
	if r["ordinal_position"] != 1 || r["dtd_identifier"] != "1" {
		t.Error(r)
	}
}
