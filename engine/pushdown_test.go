package engine_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
)

// texts is a handler that records text results.
type texts struct {
	noProgressHandler
	strings.Builder
}

func (t *texts) Text(s string) error {
	t.WriteString(s)
	return nil
}

// A comparison with a constant prunes row groups without changing the result, even with a glob or a
// renamed column.
func TestRowGroupsArePassedOver(t *testing.T) {
	dir := t.TempDir()
	run := func(text string) string {
		t.Helper()
		var out texts
		text = strings.ReplaceAll(text, "%", filepath.ToSlash(dir))
		if err := engine.New(engine.Config{}).NewSession(nil).Run(context.Background(), "test.rql", text,
			&out); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	run("FROM range(1500000) TRANSFORM value AS n, value - value // 10 * 10 AS m, 'x' AS s, value::INT32 AS small INTO '%/a.parquet'; FROM range(10) TRANSFORM value AS n INTO '%/b.parquet'")
	for _, tt := range []struct{ query, pruned, rows string }{
		{"FROM '%/a.parquet' FILTER n >= 1499990", "row groups skipped", "10 rows out"},
		{"FROM '%/a.parquet' FILTER 20 > n AND m = 3 RENAME n AS k FILTER k > 5", "row groups skipped", "1 row out"},
		{"FROM '%/a.parquet' FILTER small < 7", "row groups skipped", "7 rows out"}, // the values are compared as INT
		{"FROM '%/?.parquet' FILTER n < 5", "row groups skipped", "10 rows out"},
		{"FROM '%/a.parquet' FILTER n > 2000000 OR m = 11", "", "0 rows out"},
		{"FROM '%/a.parquet' FILTER n IS NULL", "row groups skipped", "0 rows out"},
		{"FROM '%/a.parquet' EXTEND n + 1 AS n1 FILTER n1 < 4", "", "3 rows out"},
	} {
		got := run("EXPLAIN ANALYZE " + tt.query)
		if !strings.Contains(got, tt.rows) || strings.Contains(got, "skipped by statistics") != (tt.pruned != "") {
			t.Errorf("%s:\n%s", tt.query, got)
		}
	}
}
