package sqldriver_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log"
	"math"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/sqldriver"
)

func Example() {
	dir, err := os.MkdirTemp("", "store")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	db, err := sql.Open("rainsql", dir+"?memory_limit=256MB")
	if err != nil {
		log.Panic(err)
	}
	defer db.Close()
	if _, err := db.Exec("CREATE TABLE stock (fruit TEXT PRIMARY KEY, amount INT)"); err != nil {
		log.Panic(err)
	}
	if _, err := db.Exec("INSERT INTO stock VALUES (?, ?), (?, ?)", "apple", 3, "pear", 4); err != nil {
		log.Panic(err)
	}
	var total int
	if err := db.QueryRow("SELECT sum(amount) FROM stock WHERE amount > $least", sql.Named("least", 1)).
		Scan(&total); err != nil {
		log.Panic(err)
	}
	fmt.Println(total)
	// Output: 7
}

func open(t *testing.T, dir string) *sql.DB {
	t.Helper()
	db, err := sql.Open("rainsql", dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	return db
}

type runner interface {
	ExecContext(context.Context, string, ...any) (sql.Result, error)
	QueryRowContext(context.Context, string, ...any) *sql.Row
}

// exec returns the number of affected rows.
func exec(t *testing.T, r runner, query string, args ...any) int64 {
	t.Helper()
	result, err := r.ExecContext(t.Context(), query, args...)
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	n, _ := result.RowsAffected()
	return n
}

func expect(t *testing.T, r runner, want any, query string, args ...any) {
	t.Helper()
	var got any
	if err := r.QueryRowContext(t.Context(), query, args...).Scan(&got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%s with %v: got %#v, %v; want %#v", query, args, got, err, want)
	}
}

func TestValuesRoundTrip(t *testing.T) {
	db := open(t, "")
	at := time.Date(2026, 3, 1, 10, 0, 0, 123456000, time.UTC)
	for _, v := range []any{
		nil, true, int64(math.MinInt64), 0.1, math.Inf(-1), "", `'; DROP TABLE t; -- ? $1 \`, "a\x00é", []byte{},
		[]byte{0, 0xff, '\\', 'x'}, at,
	} {
		expect(t, db, v, "SELECT ?", v)
	}
	expect(t, db, at, "SELECT ?", at.In(time.FixedZone("", 3600)))
	expect(t, db, "18446744073709551615", "SELECT ?", uint64(math.MaxUint64))
	expect(t, db, at.Add(-90*time.Minute), "SELECT ? + ?", at, -90*time.Minute)
	expect(t, db, int64(8), "SELECT 5 -?", -3)
	expect(t, db, int64(3), "SELECT $b - $a", sql.Named("a", 1), sql.Named("b", 4))
	expect(t, db, "1.50", "SELECT 1.50::DECIMAL(4, 2)")
	expect(t, db, time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC), "SELECT DATE '2026-03-01'")
	expect(t, db, `[{"a":1}]`, "SELECT [{a: 1}]")
	expect(t, db, int64(2), "SELECT count(*) FROM (FROM range(9) LIMIT ?)", 2)
}

func TestTablesSurviveReopening(t *testing.T) {
	dir := t.TempDir()
	db := open(t, dir)
	exec(t, db, "CREATE TABLE t (id INT PRIMARY KEY, name TEXT)")
	inserted := exec(t, db, "INSERT INTO t VALUES (?, ?), (2, 'b'), (3, 'c')", 1, "it's")
	updated := exec(t, db, "UPDATE t SET name = upper(name) WHERE id < ?", 3)
	if inserted != 3 || updated != 2 {
		t.Errorf("inserted %d rows and updated %d", inserted, updated)
	}
	exec(t, db, "CREATE VIEW v AS SELECT id FROM t WHERE name = ? AND id < ?", "IT'S", 9)
	db.Close()
	expect(t, open(t, dir), int64(1), "FROM v")
}

func TestConnectionKeepsItsSession(t *testing.T) {
	db := open(t, t.TempDir()+"?timezone=Asia/Tokyo")
	conn, err := db.Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	exec(t, conn, "CREATE TEMP TABLE scratch AS SELECT ? AS n", 4)
	exec(t, conn, "LET doubled = (SELECT n * ? FROM scratch)", 2)
	expect(t, conn, int64(8), "FROM doubled")
	expect(t, conn, int64(9), "SELECT hour(?)", time.Unix(0, 0))
	if _, err := db.Exec("FROM scratch"); err == nil {
		t.Error("another connection can read the temporary table")
	}
}

func TestTransactions(t *testing.T) {
	db := open(t, t.TempDir())
	exec(t, db, "CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)")
	for _, tt := range []struct {
		query           string
		readOnly, fails bool
		rollback        error
	}{
		{query: "FROM t"},
		{query: "INSERT INTO t VALUES (1)", fails: true},
		{query: "DELETE FROM t", readOnly: true, fails: true},
		{query: "INSERT INTO t VALUES (2)", rollback: sqldriver.ErrNotUndone},
		{query: "INSERT INTO t VALUES (3) RETURNING id", rollback: sqldriver.ErrNotUndone},
	} {
		tx, err := db.BeginTx(t.Context(), &sql.TxOptions{ReadOnly: tt.readOnly})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := tx.Exec(tt.query); (err != nil) != tt.fails {
			t.Errorf("%s: %v", tt.query, err)
		}
		if err := tx.Rollback(); !errors.Is(err, tt.rollback) {
			t.Errorf("rollback after %s: %v", tt.query, err)
		}
	}
	expect(t, db, int64(6), "SELECT sum(id)::INT FROM t")
	if _, err := db.BeginTx(t.Context(), &sql.TxOptions{Isolation: sql.LevelSerializable}); err == nil {
		t.Error("a serializable transaction was accepted")
	}
}

func TestErrors(t *testing.T) {
	db := open(t, "")
	if _, err := sql.Open("rainsql", "?no_such_setting=1"); err == nil {
		t.Error("an unknown setting was accepted")
	}
	if _, err := db.Exec("SELECT $a", sql.Named("b", 1)); err == nil || !strings.Contains(err.Error(), "$b") {
		t.Errorf("unknown name: %v", err)
	}
	if _, err := db.Exec("SELECT CAST(IF(n < 500000, '1', 'x') AS INT) FROM range(500001) AS r (n)"); err == nil {
		t.Error("Exec ignored an error in a late row")
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	rows, err := db.QueryContext(ctx, "FROM range(1000000000000)")
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	for rows.Next() {
		cancel()
	}
	if !errors.Is(rows.Err(), context.Canceled) {
		t.Errorf("after cancellation: %v", rows.Err())
	}
}
