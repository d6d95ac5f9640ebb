package engine_test

import (
	"strings"
	"testing"
)

func TestWarningsAboutFilesAndNames(t *testing.T) {
	files := map[string]string{"k.csv": "id\n1\n", "k2.csv.zip": zipArchive(t, "a.csv", "id\n1\n")}
	for _, c := range []struct {
		script, warning string
		times           int
	}{
		{"FROM './k.csv' (sheet = 'May')", "sheet option is ignored", 1},
		{"FROM './k.csv' (member = 'a.csv')", "member option is ignored", 1},
		{"FROM './k2.csv.zip' (member = 'a.csv')", "is ignored", 0},
		{"FROM './*.zip' (member = 'a.csv')", "is ignored", 0},
		{"TRANSFORM 2 AS id INTO 'k.csv' (mode = 'append')", "will shadow the local file", 1},
		{"INSERT INTO 'k.csv' VALUES (2)", "will shadow the local file", 1},
		{"TRANSFORM 2 AS id INTO './k.csv' (mode = 'append')", "will shadow", 0},
		{"TRANSFORM 2 AS id INTO 'other.csv' (mode = 'append')", "will shadow", 0},
		{`SELECT '{"a":1}'::JSON || '{"b":2}'::JSON`, "write jsonb_concat(", 1},
		{`SELECT '{"a":1}'::JSON || 'x'`, "jsonb_concat", 0},
		{"CREATE TABLE t AS SELECT 1 AS n; CREATE VIEW t AS SELECT 2 AS n", "t is now ambiguous", 1},
		{"CREATE VIEW t AS SELECT 1 AS n; CREATE OR REPLACE VIEW t AS SELECT 2 AS n", "ambiguous", 0},
	} {
		if _, notices, err := runOnFiles(t, files, c.script); err != nil ||
			strings.Count(notices, c.warning) != c.times {
			t.Errorf("%s: %q, %v", c.script, notices, err)
		}
	}
}

func TestLocalFileBesideStoredTableInOtherCase(t *testing.T) {
	_, _, e, _ := outside(t)
	wantResult(t, e, "CREATE TABLE Orders AS SELECT 1 AS n; TRANSFORM 2 AS n INTO './orders.csv'", "")
	var h csvAndNotices
	check(t, e.NewSession(nil).Run(t.Context(), "test", "FROM orders", &h))
	if h.rows.String() != "n\n2\n" ||
		!strings.Contains(h.notices.String(), "not to 'Orders.parquet' in the file store") {
		t.Errorf("%q, %q", h.rows.String(), h.notices.String())
	}
}

func TestDroppedTableHasNoRows(t *testing.T) {
	_, _, e, _ := outside(t)
	for _, read := range []string{"FROM t", "FROM T", "FROM 't.parquet'", "SELECT * FROM t"} {
		wantResult(t, e, "CREATE TABLE t AS SELECT 1 AS n; "+read, "n\n1\n")
		for _, script := range []string{"DROP TABLE t; " + read, read} {
			if got, err := ask(t, e, script); got != "" || err == nil {
				t.Errorf("%s: %q, %v", script, got, err)
			}
		}
	}
}
