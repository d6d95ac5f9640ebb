package formats_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

// randomType returns a random type and a generator of its values in the JSON form that Arrow
// parses.
func randomType(r *rand.Rand, depth int) (types.Type, func() string) {
	many := []int{1, 3, 200, 1 << 30}[r.IntN(4)] // number of distinct values
	n := func() int { return r.IntN(many) }
	switch kind := r.IntN(12); {
	case kind == 0:
		return types.BOOL, func() string { return fmt.Sprint(r.IntN(2) == 0) }
	case kind == 1:
		return types.INT8, func() string { return fmt.Sprint(n()%256 - 128) }
	case kind == 2:
		return types.INT32, func() string { return fmt.Sprint(n() - 100) }
	case kind == 3:
		return types.FLOAT, func() string { return fmt.Sprint(float64(n()) / 8) }
	case kind == 4:
		return types.DecimalOf(12, 2), func() string { return fmt.Sprintf(`"%d.%02d"`, n()-50, r.IntN(100)) }
	case kind == 5:
		return types.DATE, func() string { return fmt.Sprintf(`"20%02d-%02d-%02d"`, n()%100, 1+n()%12, 1+n()%28) }
	case kind == 6:
		return types.TIMESTAMP, func() string { return fmt.Sprint((n() - 3) * 1_000_003) }
	case kind <= 8:
		length := []int{1, 3, 30}[r.IntN(3)]
		return types.STRING, func() string { return fmt.Sprintf(`"%s%d"`, strings.Repeat("é,x ", r.IntN(length)), n()) }
	case kind == 9 && depth > 0:
		elem, value := randomType(r, depth-1)
		return types.ListOf(elem), func() string {
			var list []string
			for range r.IntN(4) {
				list = append(list, orNull(r, value))
			}
			return "[" + strings.Join(list, ",") + "]"
		}
	case kind == 10 && depth > 0:
		a, first := randomType(r, depth-1)
		b, second := randomType(r, depth-1)
		return types.StructOf(types.Field{Name: "a", Type: a}, types.Field{Name: "b c", Type: b}), func() string {
			return fmt.Sprintf(`{"a": %s, "b c": %s}`, orNull(r, first), orNull(r, second))
		}
	}
	return types.INT, func() string { return fmt.Sprint(int64(n()) * 4_000_000_007) }
}

func orNull(r *rand.Rand, value func() string) string {
	if r.IntN(5) == 0 {
		return "null"
	}
	return value()
}

// TestRandomTables writes tables of random types in randomly sized slices of Arrow arrays, and
// reads some of the columns back with other batch sizes.
func TestRandomTables(t *testing.T) {
	r := rand.New(rand.NewPCG(19, 20))
	for n := range 60 {
		format := []string{"parquet", "parquet", "arrow", "arrows", "jsonl", "csv"}[n%6]
		text := format == "jsonl" || format == "csv"
		alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
		rows := []int{0, 1, 7, 64, 65, 1000, 3000}[r.IntN(7)]
		var schema types.Schema
		var cols []arrow.Array
		for i := range 1 + r.IntN(5) {
			depth := 2
			if format == "csv" {
				depth = 0
			}
			typ, value := randomType(r, depth)
			values, run := make([]string, rows), 0
			for j := range values {
				if run--; run > 0 { // generate runs of values and NULLs too
					values[j] = values[j-1]
				} else if values[j] = orNull(r, value); r.IntN(20) == 0 {
					run = r.IntN(200)
				}
			}
			col, _, err := array.FromJSON(alloc, typ.Arrow(), strings.NewReader("["+strings.Join(values, ",")+"]"))
			if err != nil {
				t.Fatalf("%s: %v", typ, err)
			}
			schema, cols = append(schema, types.Field{Name: fmt.Sprint("c", i), Type: typ}), append(cols, col)
		}
		path := filepath.Join(t.TempDir(), "t."+format)
		s, err := formats.NewSink(formats.Local{}, path, path, schema, connect.Options{})
		if err != nil {
			t.Fatal(err)
		}
		for from := 0; from < rows && err == nil; {
			to := min(rows, from+1+r.IntN(rows))
			part := make([]arrow.Array, len(cols))
			for i, c := range cols {
				part[i] = array.NewSlice(c, int64(from), int64(to))
			}
			err = s.Write(part, to-from)
			release(part)
			from = to
		}
		if err := errors.Join(err, s.Commit()); err != nil {
			t.Fatal(err)
		}
		var o connect.Options
		if text {
			o.Columns = schema
		}
		src, err := formats.OpenSource(t.Context(), formats.Local{}, path, path, o)
		if err != nil {
			t.Fatalf("%s of %d rows: %v", format, rows, err)
		}
		some := r.Perm(len(cols))[:1+r.IntN(len(cols))]
		asked := make([]connect.Column, len(some))
		for i, at := range some {
			asked[i].Index = at
		}
		got, err := conntest.Read(src, int64(r.IntN(3)*500), alloc, asked, []int{0, 1 + r.IntN(100), 1024}[r.IntN(3)])
		if err != nil || got.Count != rows {
			t.Errorf("%s, %v: %d rows of %d, %v", format, schema, got.Count, rows, err)
		}
		for i, want := range printed(cols, rows) {
			for k, at := range some {
				if i < len(got.Rows) && got.Rows[i][k] != want[at] {
					t.Fatalf("%s, row %d of %d, %s: %.80q, want %.80q",
						format, i, rows, schema[at].Type, got.Rows[i][k], want[at])
				}
			}
		}
		if i := slices.IndexFunc(got.Rows, func(row []string) bool { return len(row) != len(some) }); i >= 0 {
			t.Errorf("%s: row %d has %d values", format, i, len(got.Rows[i]))
		}
		if err := src.Close(); err != nil {
			t.Error(err)
		}
		readWithFailures(t, path, o, asked, got.Rows, alloc)
		release(cols)
		alloc.AssertSize(t, 0)
	}
}
