package main

import (
	"fmt"
	"testing"

	"github.com/rainsql/rainsql/test/difftest/both"
	"github.com/rainsql/rainsql/test/difftest/gen"
)

// TestParquetForDuckDB copies Parquet files with rainsql and checks that DuckDB reads the same data
// from each copy as from the original.
func TestParquetForDuckDB(t *testing.T) {
	t.Chdir(t.TempDir())
	duck, err := both.OpenDuck()
	if err != nil {
		t.Fatal(err)
	}
	defer duck.Close() //nolint:errcheck // in-memory database
	features, _ := both.Probe()
	compared := 0
	for world := range 10 {
		for _, table := range gen.New(5, uint64(world)<<32, features).Tables(world) {
			if table.File != "parquet" {
				continue
			}
			if err := duck.Load(table, true); err != nil {
				t.Fatal(err)
			}
			from, to := table.Name+".parquet", table.Name+".ours.parquet"
			if a := both.Rain(both.Setup{Parallelism: 2}, fmt.Sprintf("FROM './%s' INTO './%s'",
				from, to)); a.Err != nil {
				t.Fatal(a.Err)
			}
			for _, pair := range [][2]string{{from, to}, {to, from}} {
				a := duck.Query(fmt.Sprintf("SELECT count(*) FROM (SELECT * FROM '%s' EXCEPT ALL SELECT * FROM '%s')",
					pair[0], pair[1]), false)
				if a.Err != nil || a.Rows[0][0] != int64(0) {
					t.Errorf("%s has %v rows that are not in %s: %v", pair[0], a.Rows, pair[1], a.Err)
				}
			}
			if len(table.Rows) > 0 {
				compared++
			}
		}
	}
	if compared < 5 {
		t.Errorf("only %d tables were compared", compared)
	}
}
