package engine_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
)

// rankedRow is a row in TestTopRows. Negative values represent NULL.
type rankedRow struct{ id, n, day int }

// TestTopRows runs repeated top-k queries in one session over a stored file with many splits, using
// ascending, descending and unordered columns. The cached value ranges of the splits must not
// change any result, even after an append.
func TestTopRows(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	store, err := sdfs.Open(t.Context(), Store(disks.New()).Store)
	if err != nil {
		t.Fatal(err)
	}
	for _, order := range []string{"rising", "falling", "mixed"} {
		var rows []rankedRow
		name := order + ".csv"
		add := func(text string, mode sdfs.Mode) {
			for range 250 {
				id := len(rows)
				row := rankedRow{
					id, map[string]int{"rising": id, "falling": 5000 - id, "mixed": r.IntN(5000)}[order], r.IntN(300),
				}
				n := fmt.Sprint(row.n)
				if r.IntN(9) == 0 {
					row.n, n = -1, ""
				}
				rows = append(rows, row)
				text += fmt.Sprintf("%d,%s,2026-%02d-%02d\n", id, n, 1+row.day/28, 1+row.day%28)
			}
			put(t, store.Store, name, text, mode)
		}
		e := engine.New(engine.Config{Files: store.Store, Parallelism: 2, SplitBytes: 700})
		s := e.NewSession(nil)
		add("id,n,day\n", sdfs.Replace)
		for round := range 12 {
			if round == 6 {
				add("", sdfs.Append)
			}
			column, desc, least, k := []string{"n", "day", "id"}[r.IntN(3)], r.IntN(2) == 0,
				r.IntN(2)*r.IntN(230), 1+r.IntN(12)
			value := func(row rankedRow) int { return map[string]int{"n": row.n, "day": row.day, "id": row.id}[column] }
			want := slices.DeleteFunc(slices.Clone(rows), func(row rankedRow) bool { return row.id < least })
			slices.SortFunc(want, func(a, b rankedRow) int {
				x, y := value(a), value(b)
				switch {
				case x == y:
					return cmp.Compare(a.id, b.id)
				case x < 0 || y < 0: // NULL is last
					return cmp.Compare(y, x)
				case desc:
					return cmp.Compare(y, x)
				}
				return cmp.Compare(x, y)
			})
			text := fmt.Sprintf("FROM '%s' FILTER id >= %d SORT %s%s, id LIMIT %d TRANSFORM id",
				name, least, column, map[bool]string{true: " DESC"}[desc], k)
			answer := "id\n"
			for _, row := range want[:k] {
				answer += fmt.Sprintln(row.id)
			}
			out := &recorder{}
			if err := s.Run(t.Context(), "test.rql", text, out); err != nil || out.String() != answer {
				t.Errorf("%s, round %d: %s\n%s--- not\n%s%v", order, round, text, out, answer, err)
			}
		}
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	}
	if err := store.Close(); err != nil {
		t.Error(err)
	}
}
