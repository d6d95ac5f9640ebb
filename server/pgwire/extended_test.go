package pgwire_test

import (
	"encoding/binary"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

func TestParameters(t *testing.T) {
	c := connect(t, serve(t), "")
	binary8 := func(v uint64) []byte { return binary.BigEndian.AppendUint64(nil, v) }
	for _, tt := range []struct {
		query   string
		oids    []uint32
		formats []int16
		values  [][]byte
		want    string
	}{
		{"SELECT n FROM './a.csv' WHERE n = $1", nil, nil, [][]byte{[]byte("2")}, "n\n2\nSELECT 1"},
		{"SELECT n FROM './a.csv' WHERE n = $1", nil, []int16{1}, [][]byte{binary8(2)}, "n\n2\nSELECT 1"},
		{"SELECT n FROM './a.csv' WHERE n = $1", []uint32{21}, []int16{1}, [][]byte{{0, 2}}, "n\n2\nSELECT 1"},
		{"SELECT n FROM './a.csv' WHERE n <> $1 LIMIT $2", nil, []int16{0, 1}, [][]byte{[]byte("1"), binary8(1)},
			"n\n2\nSELECT 1"},
		{"SELECT n FROM './a.csv' WHERE n = ANY($1)", nil, nil, [][]byte{[]byte("{1,3}")}, "n\n1\n3\nSELECT 2"},
		{"SELECT s FROM './a.csv' WHERE s = ANY($1)", nil, nil, [][]byte{[]byte(`{"x",NULL}`)}, "s\nx\nSELECT 1"},
		{"SELECT $1::INT + 1 AS x, $2 AS y", nil, nil, [][]byte{[]byte("41"), nil}, "x|y\n42|NULL\nSELECT 1"},
		{"SELECT $1::INT + 1 AS x", nil, nil, [][]byte{[]byte("a")},
			"x\n22P02: cannot read 'a' as INT32; use TRY_CAST to return NULL instead"},
		{"SELECT DATE '2026-01-01' = $1 AS x", nil, nil, [][]byte{[]byte("2026-01-01 +01")}, "x\nt\nSELECT 1"},
		{"SELECT $2 AS x, $1 AS y", []uint32{25, 1184}, nil, [][]byte{[]byte("1"), []byte("2026-01-01 10:00:00+01")},
			"x|y\n2026-01-01 09:00:00+00|1\nSELECT 1"},
	} {
		r := c.ExecParams(t.Context(), tt.query, tt.values, tt.oids, tt.formats, nil)
		lines := read(r)
		_, err := r.Close()
		if failure, ok := errors.AsType[*pgconn.PgError](err); ok {
			lines = append(lines, failure.Code+": "+failure.Message)
		}
		if got := strings.Join(lines, "\n"); got != tt.want {
			t.Errorf("%s:\n%s\nwant\n%s", tt.query, got, tt.want)
		}
	}
}

// A prepared statement reports its columns and parameter types, and can be run repeatedly in either
// format.
func TestPrepared(t *testing.T) {
	c := connect(t, serve(t), "")
	st, err := c.Prepare(t.Context(), "p", "SELECT n, s FROM './a.csv' WHERE n > $1 AND s LIKE $2 LIMIT $3", nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(st.ParamOIDs) != 3 || st.ParamOIDs[0] != 20 || st.ParamOIDs[1] != 25 || st.ParamOIDs[2] != 20 ||
		len(st.Fields) != 2 || st.Fields[0].DataTypeOID != 20 || st.Fields[1].DataTypeOID != 25 {
		t.Errorf("%v, %v", st.ParamOIDs, st.Fields)
	}
	for _, format := range []int16{0, 1, 0} {
		r := c.ExecPrepared(t.Context(), "p", [][]byte{[]byte("0"), []byte("x%"), []byte("5")}, nil,
			[]int16{format}).Read()
		if want := []string{"1", "\x00\x00\x00\x00\x00\x00\x00\x01"}[format]; r.Err != nil || len(r.Rows) != 1 ||
			string(r.Rows[0][0]) != want {
			t.Errorf("%d: %q, %v", format, r.Rows, r.Err)
		}
	}
	for query, columns := range map[string]int{
		"SHOW search_path": 1, "SHOW FILES": 5, "EXPLAIN SELECT $1": 1, "BEGIN": 0, "": 0,
		"SELECT 1 AS x INTO 'x.csv'": 0,
	} {
		if st, err := c.Prepare(t.Context(), "", query, nil); err != nil || len(st.Fields) != columns {
			t.Errorf("%q: %+v, %v", query, st, err)
		}
	}
	if _, err := c.Prepare(t.Context(), "p", "SELECT 1", nil); err == nil {
		t.Error("a name was given twice")
	}
}

// If the types inferred from a file's first rows turn out to be wrong, the client is asked to
// prepare the statement again. PostgreSQL does the same when a table changes.
func TestMisleadingRows(t *testing.T) {
	c := connect(t, serve(t), "")
	if err := os.WriteFile("late.csv", []byte("n\n"+strings.Repeat("12345678\n", 1_000_000)+"x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const query = "SELECT n FROM './late.csv' WHERE n <> '12345678' OR $1"
	for i, want := range []string{"0A000", ""} {
		st, err := c.Prepare(t.Context(), "", query, nil)
		if err != nil {
			t.Fatal(err)
		}
		r := c.ExecPrepared(t.Context(), "", [][]byte{[]byte("false")}, nil, []int16{1}).Read()
		failure, ok := errors.AsType[*pgconn.PgError](r.Err)
		if ok != (want != "") || ok && failure.Code != want ||
			!ok && (len(r.Rows) != 1 || string(r.Rows[0][0]) != "x") {
			t.Errorf("run %d, %v: %q, %v", i+1, st.Fields, r.Rows, r.Err)
		}
	}
}
