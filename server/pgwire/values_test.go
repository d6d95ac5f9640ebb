package pgwire_test

import (
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

// valuesFrom is the URL of a PostgreSQL server from which to regenerate testdata/values.tsv, such
// as postgres://me@localhost/postgres.
var valuesFrom = flag.String("values", "", "URL of a PostgreSQL server from which to regenerate testdata/values.tsv")

// Values and their types must match PostgreSQL's in both text and binary format.
func TestValues(t *testing.T) {
	path, err := filepath.Abs("testdata/values.tsv")
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	here := connect(t, serve(t), "options=-c%20TimeZone%3DEurope/Berlin")
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	if *valuesFrom != "" {
		there, err := pgconn.Connect(t.Context(), *valuesFrom)
		if err != nil {
			t.Fatal(err)
		}
		if r := there.Exec(t.Context(), "SET TimeZone = 'Europe/Berlin'"); r.Close() != nil {
			t.Fatal("no time zone")
		}
		for i, line := range lines[1:] {
			fields := strings.Split(line, "\t")
			lines[i+1] = strings.Join(append(fields[:2:2], value(t, there, fields[1])), "\t")
		}
		if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, line := range lines[1:] {
		fields := strings.SplitN(line, "\t", 3)
		if got := value(t, here, fields[0]); len(fields) < 3 || got != fields[2] {
			t.Errorf("%s:\n%s\nwant\n%s", fields[0], got, fields[2])
		}
	}
}

// value returns an expression's type and its value in both formats.
func value(t *testing.T, c *pgconn.PgConn, expression string) string {
	t.Helper()
	expression = strings.ReplaceAll(expression, `\t`, "\t")
	got := make([]string, 2)
	var oid uint32
	for format := range got {
		r := c.ExecParams(t.Context(), "SELECT "+expression+" AS x", nil, nil, nil, []int16{int16(format)}).Read()
		if r.Err != nil {
			return r.Err.Error()
		}
		oid = r.FieldDescriptions[0].DataTypeOID
		got[format] = strings.ReplaceAll(string(r.Rows[0][0]), "\t", `\t`)
		if r.Rows[0][0] == nil {
			got[format] = "NULL"
		} else if format == 1 {
			got[format] = "0x" + hex.EncodeToString(r.Rows[0][0])
		}
	}
	return fmt.Sprintf("%d\t%s", oid, strings.Join(got, "\t"))
}
