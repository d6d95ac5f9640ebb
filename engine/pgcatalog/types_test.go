package pgcatalog

import (
	"testing"

	"github.com/rainsql/rainsql/expr/types"
)

// The expected names come from PostgreSQL's format_type.
func TestTypeName(t *testing.T) {
	for oid, want := range map[int64]string{
		16: "boolean", 19: "name", 20: "bigint", 22: "int2vector", 26: "oid", 1000: "boolean[]", 1009: "text[]",
		1016: "bigint[]", 1: "???",
	} {
		if got := TypeName(oid); got != want {
			t.Errorf("%d: %q, not %q", oid, got, want)
		}
	}
}

// The typbyval and typispreferred columns match PostgreSQL's pg_type.
func TestFlagsOfTypes(t *testing.T) {
	want := map[any][2]any{"bool": {true, true}, "bytea": {false, false}, "int8": {true, false}, "text": {false, true}}
	for _, r := range typeRows() {
		if flags, ok := want[r["typname"]]; ok && flags == [2]any{r["typbyval"], r["typispreferred"]} {
			delete(want, r["typname"])
		}
	}
	if len(want) > 0 {
		t.Errorf("pg_type lacks %v", want)
	}
}

// A catalog column keeps its PostgreSQL type.
func TestTypeOfCatalogColumn(t *testing.T) {
	for name, want := range map[string][2]int64{"": {20, 8}, "oid": {26, 4}} {
		typ := types.INT
		typ.Catalog = name
		if oid, length, modifier := TypeOID(typ); [2]int64{oid, int64(length)} != want || modifier != -1 {
			t.Errorf("%q: oid %d, length %d, modifier %d", name, oid, length, modifier)
		}
	}
}
