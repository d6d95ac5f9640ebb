package pgwire_test

import (
	"encoding/hex"
	"errors"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

func TestCopy(t *testing.T) {
	c := connect(t, serve(t), "")
	const odd = "COPY (SELECT 1 AS a, 'x,\"\\\n' AS b, NULL AS c, '' AS d) TO STDOUT "
	for _, tt := range []struct{ query, want, tag string }{
		{"COPY (SELECT * FROM './a.csv') TO STDOUT", "1\tx\n2\t<b>\n3\t\\N\n", "COPY 3"},
		{"COPY './a.csv' (s, n) TO STDOUT WITH (FORMAT 'csv', HEADER)", "s,n\nx,1\n<b>,2\n,3\n", "COPY 3"},
		{odd, "1\tx,\"\\\\\\n\t\\N\t\n", "COPY 1"},
		{odd + "csv", "1,\"x,\"\"\\\n\",,\"\"\n", "COPY 1"},
		{odd + "WITH CSV HEADER DELIMITER ';' NULL 'nil' QUOTE '|' FORCE QUOTE a",
			"a;b;c;d\n|1|;|x,\"\\\n|;nil;\n", "COPY 1"},
		{"COPY (SELECT 1::int8 AS a, NULL AS b) TO STDOUT (FORMAT binary)",
			"0x5047434f50590aff0d0a0000000000000000000002000000080000000000000001ffffffffffff", "COPY 1"},
		{"COPY (SELECT 1 AS a WHERE false) TO STDOUT WITH BINARY",
			"0x5047434f50590aff0d0a000000000000000000ffff", "COPY 0"},
		{"COPY (SELECT nope) TO STDOUT", "42703", ""},
		{"COPY (SELECT 1) TO STDOUT (FORMAT xml)", "22023", ""},
	} {
		var out strings.Builder
		tag, err := c.CopyTo(t.Context(), &out, tt.query)
		got := out.String()
		if strings.HasPrefix(got, "PGCOPY") {
			got = "0x" + hex.EncodeToString([]byte(got))
		}
		if failure, ok := errors.AsType[*pgconn.PgError](err); ok {
			got = failure.Code
		} else if err != nil {
			t.Fatal(err)
		}
		if got != tt.want || tag.String() != tt.tag {
			t.Errorf("%s:\n%s, %s\nwant\n%s, %s", tt.query, got, tag, tt.want, tt.tag)
		}
	}
}

func TestCopyIn(t *testing.T) {
	c := connect(t, serve(t), "")
	ask(t, c, "CREATE TABLE t AS SELECT 1::int4 AS n, 'old' AS s, 1.5::numeric(5, 2) AS d, timestamptz '2026-01-01 00:00:00+00' AS at, true AS b, array[1]::int8[] AS l")
	for _, tt := range []struct{ query, sent, want string }{
		{"COPY t FROM STDIN", "2\ta\\tb\t2.25\t2026-01-02 00:00:00+01\tf\t{1,2}\n3\t\\N\t\\N\t\\N\t\\N\t\\N\n", "COPY 2"},
		{"COPY t (s, n) FROM STDIN WITH (FORMAT csv, HEADER)", "s,n\r\n\"x,\"\"\ny\",4\r\n\"\",5\n,6", "COPY 3"},
		{"COPY t (n) FROM STDIN (FORMAT binary)", binaryCopy("\x00\x01\x00\x00\x00\x04\x00\x00\x00\x07"), "COPY 1"},
		{"COPY t (n) FROM STDIN", "", "COPY 0"},
		{"COPY t (n) FROM STDIN", "8\nx\n", `22P02: column "n": cannot read 'x' as INT32; use TRY_CAST to return NULL instead`},
		{"COPY t (n) FROM STDIN", "8\t9\n", "22P04: extra data after last expected column: expected 1 columns, found 2"},
		{"COPY t (n) FROM STDIN CSV", "\"8", "22P04: unterminated CSV quoted field"},
		{"COPY t (n) FROM STDIN BINARY", "nothing of the kind, and long enough",
			"22P04: COPY file signature not recognized"},
		{"COPY t (nope) FROM STDIN", "1\n", `42703: column "nope" does not exist in t.parquet`},
	} {
		tag, err := c.CopyFrom(t.Context(), strings.NewReader(tt.sent), tt.query)
		got := tag.String()
		if failure, ok := errors.AsType[*pgconn.PgError](err); ok {
			got = failure.Code + ": " + failure.Message
		} else if err != nil {
			t.Fatal(err)
		}
		if got != tt.want {
			t.Errorf("%s: %s\nwant %s", tt.query, got, tt.want)
		}
	}
	want := "n|s|d|at|b|l\n1|old|1.50|2026-01-01 00:00:00+00|t|{1}\n2|a\tb|2.25|2026-01-01 23:00:00+00|f|{1,2}\n3|NULL|NULL|NULL|NULL|NULL\n" +
		"4|x,\"\ny|NULL|NULL|NULL|NULL\n5||NULL|NULL|NULL|NULL\n6|NULL|NULL|NULL|NULL|NULL\n7|NULL|NULL|NULL|NULL|NULL\nSELECT 7"
	if got := ask(t, c, "SELECT * FROM t ORDER BY n"); got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
	if got := ask(t, c, "SHOW FILES"); strings.Contains(got, "unfinished") {
		t.Error(got)
	}
}

// binaryCopy wraps rows in the binary COPY header and trailer.
func binaryCopy(rows string) string {
	return "PGCOPY\n\xff\r\n\x00" + strings.Repeat("\x00", 8) + rows + "\xff\xff"
}
