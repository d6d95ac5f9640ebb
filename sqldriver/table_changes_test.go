package sqldriver_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCopyStoresTextAsWritten(t *testing.T) {
	db, file := open(t, t.TempDir()), filepath.Join(t.TempDir(), "in.csv")
	for _, tt := range []struct{ columns, text, want string }{
		{"a TEXT, b DECIMAL(30, 9)", "1.50,12345678901234567.123456789\n1e3,1\n",
			"1.50 12345678901234567.123456789,1e3 1.000000000"},
		{"a TEXT, b TEXT", "x,y\nz,w\n", "x y,z w"},
		{"a TEXT, b TEXT", "A,B\nz,w\n", "z w"},
		{"a TEXT, b INT", "name,amount\n007,1\n", "007 1"},
	} {
		if err := os.WriteFile(file, []byte(tt.text), 0o600); err != nil {
			t.Fatal(err)
		}
		exec(t, db, "CREATE OR REPLACE TABLE t ("+tt.columns+"); COPY t FROM '"+file+"'")
		expect(t, db, tt.want, "SELECT string_agg(a || ' ' || b, ',' ORDER BY a) FROM t")
	}
}

func TestShortFormsOfInsert(t *testing.T) {
	db := open(t, t.TempDir())
	exec(t, db, `CREATE TABLE t (id INT PRIMARY KEY, a TEXT, b TEXT DEFAULT 'b');
		INSERT INTO t BY NAME SELECT 'x' AS a, 1 AS id;
		INSERT OR IGNORE INTO t VALUES (1, 'ignored', 'ignored'), (2, 'y', 'kept');
		INSERT OR REPLACE INTO t (id, a) VALUES (2, 'z'), (3, 'w')`)
	expect(t, db, "1xb 2zkept 3wb", "SELECT string_agg(id || a || b, ' ' ORDER BY id) FROM t")
}

func TestRejectedChangesHaveNoEffect(t *testing.T) {
	db := open(t, t.TempDir())
	exec(t, db, `CREATE TABLE t (a INT UNIQUE, b INT UNIQUE);
		CREATE TABLE l (x INT, list INT[] CHECK (len(list_filter(list, x -> x < 0)) = 0)); ALTER TABLE l DROP x`)
	for query, want := range map[string]string{
		"INSERT INTO t VALUES (1, 1), (2, 1), (2, 2) ON CONFLICT DO NOTHING":         "more than one key",
		"INSERT INTO t SELECT i % 300000, i FROM range(300001) AS r (i) RETURNING a": "duplicate key",
		"INSERT INTO l VALUES ([-1])":                                                "check constraint",
	} {
		rows, err := db.Query(query) // an error from Query means that no row was returned
		if err == nil {
			rows.Close()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", query, err)
		}
	}
	expect(t, db, int64(0), "SELECT count(*) FROM t")
}

func TestChangeCommitsIfReturnedRowsAreNotRead(t *testing.T) {
	db := open(t, t.TempDir())
	exec(t, db, "CREATE TABLE t (a INT)")
	expect(t, db, true, "INSERT INTO t FROM range(300000) RETURNING a >= 0")
	if n := exec(t, db, "DELETE FROM t RETURNING a"); n != 300_000 {
		t.Errorf("%d rows were stored", n)
	}
}
