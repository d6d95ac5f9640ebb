package multi_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/multi"
)

// columnValues lists the possible values of each column in random files.
var columnValues = map[string][]string{
	"a": {"1", "-7", "12"}, "b": {"x", "yy", "xyz", "two words"}, "c": {"0.5", "-2.25"},
	"d": {"2026-01-31", "1999-12-01"},
}

// randomFile returns CSV or JSON text with a random selection and order of columns, along with its
// rows.
func randomFile(r *rand.Rand, csv bool) (text string, rows []map[string]string) {
	names := []string{"a", "b", "c", "d"}
	r.Shuffle(len(names), func(i, k int) { names[i], names[k] = names[k], names[i] })
	names = names[:1+r.IntN(len(names))]
	if csv {
		text = strings.Join(names, ",") + "\n"
	}
	for range 1 + r.IntN(4) {
		row, cells := map[string]string{}, make([]string, len(names))
		for i, name := range names {
			list := columnValues[name]
			v := list[r.IntN(len(list))]
			row[name], cells[i] = v, v
			if !csv {
				if cells[i] = fmt.Sprintf("%q: %s", name, v); name == "b" || name == "d" {
					cells[i] = fmt.Sprintf("%q: %q", name, v)
				}
			}
		}
		if rows = append(rows, row); csv {
			text += strings.Join(cells, ",") + "\n"
		} else {
			text += "{" + strings.Join(cells, ", ") + "}\n"
		}
	}
	return text, rows
}

// randomText adds a random condition on column b to the scan, and returns the equivalent predicate.
func randomText(r *rand.Rand, index int, scan *connect.Scan) func(b string) bool {
	v := columnValues["b"][r.IntN(len(columnValues["b"]))]
	switch r.IntN(5) {
	case 3:
		scan.Where = []connect.Condition{{Index: index, Op: connect.GreaterEqual, Value: v}}
		return func(b string) bool { return b != null && b >= v }
	case 0:
		scan.Where = []connect.Condition{{Index: index, Op: connect.Equal, Value: v}}
		return func(b string) bool { return b == v }
	case 1:
		scan.Where = []connect.Condition{{Index: index, Op: connect.Contains, Value: v[1:]}}
		return func(b string) bool { return strings.Contains(b, v[1:]) }
	case 2:
		scan.OneOf = []connect.OneOf{{Index: index, Values: []string{v, "xyz"}}}
		return func(b string) bool { return b == v || b == "xyz" }
	}
	return func(string) bool { return true }
}

// TestRandomFiles reads files with different columns as one table, both directly and using the
// metadata from planning. It also checks that a failure to open any file is returned.
func TestRandomFiles(t *testing.T) {
	errOpen := errors.New("cannot be opened")
	r := rand.New(rand.NewPCG(9, 10))
	for n := range 250 {
		files, names, want := map[string]string{}, []string{}, []map[string]string{}
		ending := []string{".csv", ".jsonl"}[n%2]
		for i := range 1 + r.IntN(5) {
			name := fmt.Sprint(i, ending)
			text, rows := randomFile(r, ending == ".csv")
			files[name], names, want = text, append(names, name), append(want, rows...)
		}
		o, calls, failing, live := connect.Options{
			Format: ending[1:], PlanningNotes: connect.PlanningNotes{Canonical: n%4 == 1},
		}, 0, 0, 0
		open := func(ctx context.Context, name string, o connect.Options) (connect.Source, error) {
			if calls++; calls == failing {
				return nil, errOpen
			}
			return opener(files, &live)(ctx, name, o)
		}
		read := func(src connect.Source) error {
			schema := src.Schema()
			scan := connect.Scan{Columns: conntest.Columns(src)}
			fits := func(string) bool { return true }
			if i, ok, _ := schema.Index("b"); ok {
				fits = randomText(r, i, &scan)
			}
			r.Shuffle(len(scan.Columns), func(i, k int) {
				scan.Columns[i], scan.Columns[k] = scan.Columns[k], scan.Columns[i]
			})
			alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
			scan.Alloc = alloc
			got, err := conntest.Scan(src, int64(r.IntN(3)*15), scan)
			if err = errors.Join(err, src.Close()); err != nil {
				return err
			}
			alloc.AssertSize(t, 0)
			if live != 0 {
				t.Errorf("%d: %d files are left open", n, live)
			}
			var rows, all []string
			for _, row := range got.Rows {
				b, text := null, ""
				for i, c := range scan.Columns {
					if text += fmt.Sprint(schema[c.Index].Name, "=", row[i], " "); schema[c.Index].Name == "b" {
						b = row[i]
					}
				}
				if fits(b) {
					rows = append(rows, text)
				}
			}
			for _, row := range want {
				text := ""
				for _, c := range scan.Columns {
					v, ok := row[schema[c.Index].Name]
					if !ok {
						v = null
					}
					text += fmt.Sprint(schema[c.Index].Name, "=", v, " ")
				}
				if b, ok := row["b"]; ok && fits(b) || !ok && fits(null) {
					all = append(all, text)
				}
			}
			if !slices.Equal(rows, all) {
				t.Errorf("%d: %q, %+v:\n%q\nwant\n%q", n, files, scan, rows, all)
			}
			return nil
		}
		planned := func() error {
			src, err := multi.Open(t.Context(), names, o, open)
			if err != nil {
				return err
			}
			schema, metadata := src.Schema(), src.Metadata()
			if err := read(src); err != nil {
				return err
			}
			again, err := multi.OpenWithMetadata(t.Context(), schema, names, metadata, o, open)
			if err != nil {
				return err
			}
			return read(again)
		}
		if err := planned(); err != nil {
			t.Fatalf("%d: %v", n, err)
		}
		if n%10 > 1 {
			continue
		}
		for all := calls; failing < all; {
			calls = 0
			failing++
			if err := planned(); !errors.Is(err, errOpen) && calls >= failing || live != 0 {
				t.Errorf("%d, call %d of %d fails: %v, %d files are left open", n, failing, all, err, live)
			}
		}
	}
}
