package pgwire_test

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"go.uber.org/goleak"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/server/pgwire"
	"github.com/rainsql/rainsql/server/session"
)

// serve starts a server in a temporary working directory and returns its address.
func serve(t testing.TB) string {
	t.Helper()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("a.csv", []byte("n,s\n1,x\n2,\"<b>\"\n3,\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	e := engine.New(engine.Config{Store: sdfs.Config{Dir: t.TempDir()}})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, end := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- pgwire.Serve(ctx, l, session.Open(e), nil) }()
	t.Cleanup(func() {
		end()
		if err := errors.Join(<-ended, e.Close()); err != nil {
			t.Error(err)
		}
	})
	return l.Addr().String()
}

// connect returns a pgx connection to the server at the given address.
func connect(t testing.TB, at, options string) *pgconn.PgConn {
	t.Helper()
	conn, err := pgconn.Connect(t.Context(), "postgres://me@"+at+"/db?sslmode=disable&"+options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close(context.WithoutCancel(t.Context())) })
	return conn
}

// ask runs text with the simple query protocol. It returns one line for each header, row, command
// tag and error.
func ask(t *testing.T, c *pgconn.PgConn, text string) string {
	t.Helper()
	results := c.Exec(t.Context(), text)
	var lines []string
	for results.NextResult() {
		lines = append(lines, read(results.ResultReader())...)
	}
	err := results.Close()
	var failure *pgconn.PgError
	switch {
	case errors.As(err, &failure):
		lines = append(lines, failure.Code+": "+failure.Message)
	case err != nil:
		t.Fatal(err)
	}
	return strings.Join(lines, "\n")
}

// read returns a result's column names, rows and command tag.
func read(r *pgconn.ResultReader) (lines []string) {
	var names []string
	for _, f := range r.FieldDescriptions() {
		names = append(names, f.Name)
	}
	if names != nil {
		lines = append(lines, strings.Join(names, "|"))
	}
	for r.NextRow() {
		var values []string
		for _, v := range r.Values() {
			if v == nil {
				v = []byte("NULL")
			}
			values = append(values, string(v))
		}
		lines = append(lines, strings.Join(values, "|"))
	}
	if tag, err := r.Close(); err == nil && tag.String() != "" {
		lines = append(lines, tag.String())
	}
	return lines
}

func TestSimpleQueries(t *testing.T) {
	c := connect(t, serve(t), "application_name=test")
	for _, tt := range []struct{ query, want string }{
		{"SELECT * FROM './a.csv'", "n|s\n1|x\n2|<b>\n3|NULL\nSELECT 3"},
		{"", ""},
		{" ; -- nothing\n;", ""},
		{"SELECT 1 AS a; SELECT 2 AS b;", "a\n1\nSELECT 1\nb\n2\nSELECT 1"},
		{"SELECT 1 AS a; SELECT nope; SELECT 3", "a\n1\nSELECT 1\n42703: column \"nope\" does not exist"},
		{"SELECT 1 AS x WHERE false", "x\nSELECT 0"},
		{"SELECT 1 AS x INTO 'b.csv'", "INSERT 0 1"},
		{"CREATE TABLE made AS SELECT 1 AS x; INSERT INTO made VALUES (2), (3); INSERT INTO made SELECT 4; SELECT count(*) AS n FROM made; DROP TABLE made",
			"SELECT 1\nINSERT 0 2\nINSERT 0 1\nn\n4\nSELECT 1\nDROP TABLE"},
		{"LET t = (FROM './a.csv' FILTER n > 1)", "LET"},
		{"SELECT count(*) AS n FROM t", "n\n2\nSELECT 1"},
		{"SHOW application_name", "application_name\ntest\nSHOW"},
		{"SET TimeZone TO 'Europe/Berlin'; SELECT TIMESTAMPTZ '2026-07-01 12:00:00Z' AS t", "SET\nt\n2026-07-01 14:00:00+02\nSELECT 1"},
		{"SET TIME ZONE DEFAULT; SHOW TIME ZONE", "SET\nTimeZone\nUTC\nSHOW"},
		{"SET nope = 1", "42704: unrecognized configuration parameter \"nope\""},
		{"SET parallelism = 1; SHOW parallelism", "SET\nparallelism\n1\nSHOW"},
		{"SELECT s::INT AS n FROM './a.csv'", `22P02: ./a.csv:2: column "s": cannot read 'x' as INT32; use TRY_CAST to return NULL instead`},
		{"LISTEN a; UNLISTEN *; NOTIFY a, 'x'", "LISTEN\nUNLISTEN\nNOTIFY"},
		{"PREPARE p (int, text) AS SELECT n FROM './a.csv' WHERE n = $1 OR s = $2; EXECUTE p(3, 'x'); DEALLOCATE p; EXECUTE p(3, 'x')",
			"PREPARE\nn\n1\n3\nSELECT 2\nDEALLOCATE\n26000: prepared statement \"p\" does not exist"},
		{"DISCARD ALL; SELECT * FROM t", "DISCARD ALL\n42P01: source \"t\" does not exist"},
	} {
		if got := ask(t, c, tt.query); got != tt.want {
			t.Errorf("%s:\n%s\nwant\n%s", tt.query, got, tt.want)
		}
	}
	if c.ParameterStatus("server_version") != pgwire.Version || c.ParameterStatus("TimeZone") != "UTC" ||
		c.ParameterStatus("client_encoding") != "UTF8" {
		t.Error("settings that clients are told are wrong")
	}
}

// Error positions refer to the client's original text, even after parameters are rewritten.
func TestErrorPosition(t *testing.T) {
	c := connect(t, serve(t), "")
	_, err := c.Exec(t.Context(), "SELECT 1; SELECT 'ä', nope FROM './a.csv'").ReadAll()
	var failure *pgconn.PgError
	if !errors.As(err, &failure) || failure.Position != 23 || failure.Code != "42703" ||
		failure.Hint != "available columns: n, s" {
		t.Errorf("%+v", failure)
	}
	_, err = c.Prepare(t.Context(), "", "SELECT $1, $2, nope FROM './a.csv'", nil)
	if !errors.As(err, &failure) || failure.Position != 16 {
		t.Errorf("%+v", failure)
	}
}

func TestTransactions(t *testing.T) {
	c := connect(t, serve(t), "")
	for _, tt := range []struct {
		query, want string
		status      byte
	}{
		{"BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", "BEGIN", 'T'},
		{"SET TimeZone = 'Europe/Berlin'", "SET", 'T'},
		{"SAVEPOINT a", "SAVEPOINT", 'T'},
		{"SELECT nope", `42703: column "nope" does not exist`, 'E'},
		{"SELECT 1", "25P02: current transaction is aborted, commands ignored until end of transaction block", 'E'},
		{"ROLLBACK TO SAVEPOINT a", "ROLLBACK", 'T'},
		{"RELEASE a", "RELEASE", 'T'},
		{"RELEASE a", `3B001: savepoint "a" does not exist`, 'E'},
		{"COMMIT", "ROLLBACK", 'I'},
		{"SHOW TimeZone", "TimeZone\nUTC\nSHOW", 'I'},
		{"START TRANSACTION", "START TRANSACTION", 'T'},
		{"SET LOCAL TimeZone = 'Europe/Berlin'; SHOW TimeZone", "SET\nTimeZone\nEurope/Berlin\nSHOW", 'T'},
		{"SHOW TRANSACTION ISOLATION LEVEL", "transaction_isolation\nread committed\nSHOW", 'T'},
		{"COMMIT AND CHAIN", "COMMIT", 'T'},
		{"SHOW TimeZone", "TimeZone\nUTC\nSHOW", 'T'},
		{"end", "COMMIT", 'I'},
		{"SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL REPEATABLE READ; SHOW transaction_isolation",
			"SET\ntransaction_isolation\nrepeatable read\nSHOW", 'I'},
		{"ROLLBACK", "ROLLBACK", 'I'},
		{"SAVEPOINT a", "25P01: SAVEPOINT can only be used in transaction blocks", 'I'},
		{"BEGIN; SELECT 1 AS x; COMMIT", "BEGIN\nx\n1\nSELECT 1\nCOMMIT", 'I'},
	} {
		if got := ask(t, c, tt.query); got != tt.want || c.TxStatus() != tt.status {
			t.Errorf("%s:\n%s, %c\nwant\n%s, %c", tt.query, got, c.TxStatus(), tt.want, tt.status)
		}
	}
}

func TestCursors(t *testing.T) {
	c := connect(t, serve(t), "")
	for _, tt := range []struct{ query, want string }{
		{"DECLARE c CURSOR FOR SELECT 1", "25P01: DECLARE CURSOR can only be used in transaction blocks"},
		{"DECLARE c CURSOR FOR SELECT 1 AS x; FETCH c", "DECLARE CURSOR\nx\n1\nFETCH 1"},
		{"BEGIN; DECLARE c NO SCROLL CURSOR FOR SELECT n FROM './a.csv'", "BEGIN\nDECLARE CURSOR"},
		{"FETCH FORWARD 2 FROM c", "n\n1\n2\nFETCH 2"},
		{"FETCH c", "n\n3\nFETCH 1"},
		{"FETCH 10 IN c", "n\nFETCH 0"},
		{"CLOSE c; DECLARE \"C\" CURSOR WITH HOLD FOR SELECT n FROM './a.csv'; MOVE 1 FROM \"C\"; COMMIT", "CLOSE CURSOR\nDECLARE CURSOR\nMOVE 1\nCOMMIT"},
		{"FETCH ALL \"C\"", "n\n2\n3\nFETCH 2"},
		{"FETCH BACKWARD 1 FROM \"C\"", "55000: cursor can only scan forward"},
		{"CLOSE ALL", "CLOSE CURSOR ALL"},
		{"FETCH \"C\"", `34000: cursor "C" does not exist`},
	} {
		if got := ask(t, c, tt.query); got != tt.want {
			t.Errorf("%s:\n%s\nwant\n%s", tt.query, got, tt.want)
		}
	}
}

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }
