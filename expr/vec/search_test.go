package vec

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/expr/types"
)

// TestRowsContaining uses a small alphabet, so that many false matches span two adjacent strings.
func TestRowsContaining(t *testing.T) {
	mem, rng := checked(t), rand.New(rand.NewPCG(1, 2))
	text := func(n int) string {
		b := make([]byte, n)
		for i := range b {
			b[i] = "abc"[rng.IntN(3)]
		}
		return string(b)
	}
	for range 300 {
		vals, sought := make([]any, 1+rng.IntN(200)), text(rng.IntN(7))
		for i := range vals {
			if rng.IntN(8) > 0 {
				vals[i] = text(rng.IntN(1 << rng.IntN(10)))
			}
		}
		rows := slices.DeleteFunc(RowIndexes(len(vals)), func(int32) bool { return rng.IntN(4) == 0 })
		if rng.IntN(3) == 0 {
			rng.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		}
		var want []int
		for i, row := range rows {
			if s, ok := vals[row].(string); ok && strings.Contains(s, sought) {
				want = append(want, i)
			}
		}
		for name, all := range layouts(t, mem, types.STRING, vals) {
			a, err := Take(mem, all, rows)
			if err != nil {
				t.Fatal(err)
			}
			r := Strings(a)
			got := slices.Collect(r.RowsContaining([]byte(sought), a.Len(), bytes.Index))
			if !slices.Equal(got, want) {
				t.Fatalf("%s: rows with %q are %v, want %v", name, sought, got, want)
			}
			a.Release()
			all.Release()
		}
	}
}
