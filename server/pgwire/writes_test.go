package pgwire_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

func TestReadOnlyTransactions(t *testing.T) {
	at := serve(t)
	ask(t, connect(t, at, ""), "CREATE TABLE t AS SELECT 1 AS a")
	for _, begin := range []string{
		"BEGIN READ ONLY", "BEGIN READ ONLY; COMMIT AND CHAIN", "BEGIN; SET TRANSACTION READ ONLY",
		"BEGIN; SET transaction_read_only = true", "SET default_transaction_read_only = 1",
		"SET TRANSACTION READ ONLY", "BEGIN; BEGIN READ ONLY",
		"BEGIN READ ONLY; SAVEPOINT s; SET TRANSACTION READ WRITE; ROLLBACK TO s",
		"SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY",
	} {
		for _, write := range []string{
			"INSERT INTO t VALUES (2)", "DROP TABLE t", "CREATE VIEW v AS SELECT 1", "COPY t FROM STDIN",
			"FROM t TEE INTO 'u.csv'", "COPY t TO './u.csv'",
		} {
			got := ask(t, connect(t, at, ""), begin+"; "+write)
			if !strings.HasSuffix(got, "25006: cannot write in a read-only transaction") {
				t.Errorf("%s; %s:\n%s", begin, write, got)
			}
		}
	}
	c := connect(t, at, "default_transaction_read_only=on")
	got := ask(t, c, "BEGIN READ WRITE; INSERT INTO t VALUES (2); COMMIT; SELECT sum(a) FROM t")
	if want := "BEGIN\nINSERT 0 1\nCOMMIT\nsum\n3\nSELECT 1"; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestWarnings(t *testing.T) {
	config, err := pgconn.ParseConfig("postgres://me@" + serve(t) + "/db?sslmode=disable&client_min_messages=warning")
	if err != nil {
		t.Fatal(err)
	}
	var warnings []string
	config.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { warnings = append(warnings, n.Message) }
	c, err := pgconn.ConnectConfig(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context()) //nolint:errcheck // the server is about to stop
	for _, tt := range []struct{ query, want string }{
		{"CREATE TABLE t (a int REFERENCES other)", "the foreign key from t to other is not enforced"},
		{"BEGIN; SELECT 1; ROLLBACK", ""},
		{"BEGIN; INSERT INTO t VALUES (1); SAVEPOINT s; ROLLBACK TO s; COMMIT", ""},
		{"BEGIN; INSERT INTO t VALUES (1); ROLLBACK", "ROLLBACK cannot undo writes: the changes of 1 statement remain"},
	} {
		warnings = nil
		if got := ask(t, c, tt.query); strings.Join(warnings, "\n") != tt.want {
			t.Errorf("%s: %s with the warnings %q, want %q", tt.query, got, warnings, tt.want)
		}
	}
}

// The expected results are PostgreSQL's.
func TestStatementsOfTools(t *testing.T) {
	c := connect(t, serve(t), "")
	for _, tt := range []struct{ query, want string }{
		{`CREATE SCHEMA IF NOT EXISTS public`, "CREATE SCHEMA"},
		{`CREATE TABLE "db"."public"."t" (a FLOAT(53), doc jsonb)`, "CREATE TABLE"},
		{`CREATE INDEX i ON t (a DESC)`, "CREATE INDEX"},
		{`CREATE INDEX ON t (b)`, `42703: column "b" does not exist`},
		{`INSERT INTO db.public.t VALUES (1, '{"k": 1}')`, "INSERT 0 1"},
		{`INSERT INTO t VALUES (2, NULL); SELEC 1`, "42601"},
		{`SELECT doc->>'k' AS k FROM db.public.t`, "k\n1\nSELECT 1"},
		{
			`BEGIN; DECLARE c CURSOR FOR SELECT count(*) FROM t; INSERT INTO t VALUES (3, NULL); FETCH c; COMMIT`,
			"BEGIN\nDECLARE CURSOR\nINSERT 0 1\ncount\n1\nFETCH 1\nCOMMIT",
		},
		{`DROP TABLE other.t`, "42P01"},
		{`DROP TABLE "db"."public"."t"`, "DROP TABLE"},
	} {
		if got := ask(t, c, tt.query); !strings.HasPrefix(got, tt.want) {
			t.Errorf("%s:\n%s\nwant\n%s", tt.query, got, tt.want)
		}
	}
}

func TestInsertParametersHaveColumnTypes(t *testing.T) {
	c := connect(t, serve(t), "")
	ask(t, c, "CREATE TABLE t (id bigint, at timestamptz, ok bool)")
	const bigint, timestamptz, boolean = 20, 1184, 16
	for query, want := range map[string][]uint32{
		"INSERT INTO t VALUES ($1, $2, $3)":                 {bigint, timestamptz, boolean},
		"INSERT INTO t (ok, id) VALUES ($2, 1), (NULL, $1)": {bigint, boolean},
		"INSERT INTO t (at) SELECT $1":                      {timestamptz},
	} {
		if st, err := c.Prepare(t.Context(), "", query, nil); err != nil || !slices.Equal(st.ParamOIDs, want) {
			t.Errorf("%s: %+v, %v, want the types %v", query, st, err, want)
		}
	}
}

func TestExactParameters(t *testing.T) {
	c := connect(t, serve(t), "")
	const bytea, date, numericArray = 17, 1082, 1231
	for _, tt := range []struct {
		query  string
		oid    uint32
		format int16
		value  string
	}{
		{`SELECT $1 = '\x61005c62'::bytea`, bytea, 0, `a\000\\b`},
		{"SELECT 12345678901234567.88 <> ALL($1)", numericArray, 0, "{12345678901234567.89,1}"},
	} {
		r := c.ExecParams(t.Context(), tt.query, [][]byte{[]byte(tt.value)}, []uint32{tt.oid},
			[]int16{tt.format}, nil).Read()
		if r.Err != nil || string(r.Rows[0][0]) != "t" {
			t.Errorf("%s with %q: %q, %v", tt.query, tt.value, r.Rows, r.Err)
		}
	}
	infinity := [][]byte{{0x7f, 0xff, 0xff, 0xff}}
	if r := c.ExecParams(t.Context(), "SELECT $1", infinity, []uint32{date}, []int16{1}, nil).Read(); r.Err == nil {
		t.Errorf("an infinite date became %q", r.Rows)
	}
	if _, err := c.Prepare(t.Context(), "p", "SELECT unnest($1)", []uint32{numericArray}); err != nil {
		t.Fatal(err)
	}
	if r := c.ExecPrepared(t.Context(), "p", [][]byte{[]byte("{1.25}")}, nil, nil).Read(); r.Err != nil {
		t.Error(r.Err)
	}
}
