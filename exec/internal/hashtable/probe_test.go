package hashtable

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestLargeTable compares a Table with a Go map. The table is large enough to use prefetching and
// slab allocation.
func TestLargeTable(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	table := New(mem, nil)
	defer table.Release()
	rng, want := rand.New(rand.NewPCG(1, 2)), map[int]int32{}
	for len(want) < (singleBlocks+slabBlocks+1)*blockRows {
		ids := make([]int, 1+rng.IntN(1<<rng.IntN(14)))
		numbers := vec.NewFixedBuilder[int64](mem, types.INT.Arrow(), len(ids))
		texts := vec.NewViewBuilder(mem, types.STRING.Arrow(), len(ids))
		hasRuns := rng.IntN(2) == 0
		for i := range ids {
			ids[i] = rng.IntN(1 << 20)
			if i > 0 && rng.IntN(4) == 0 {
				ids[i] = ids[max(0, i-1-rng.IntN(4*probeBlock))]
			}
			if i > 0 && hasRuns && rng.IntN(3) > 0 {
				ids[i] = ids[i-1]
			}
			numbers.Values[i] = int64(ids[i] % 7)
			texts.AppendString(fmt.Sprintf("%0*d", ids[i]%3*10, ids[i]/7))
		}
		keys := []arrow.Array{numbers.Finish(), texts.Finish()}
		found, added := make([]int32, len(ids)), make([]int32, len(ids))
		table.Find(keys, len(ids), found)
		before := int32(len(want))
		if err := table.FindOrInsert(keys, len(ids), added); err != nil {
			t.Fatal(err)
		}
		vec.ReleaseAll(keys)
		for i, id := range ids {
			g, ok := want[id]
			if !ok {
				g = int32(len(want))
				want[id] = g
			}
			if added[i] != g || g < before && found[i] != g || g >= before && found[i] != NotFound {
				t.Fatalf("key %d was found as %d and added as %d, want %d of %d", id, found[i], added[i], g, before)
			}
		}
	}
}

// TestKeysOfRuns checks that a key is restored from the first row of its run. It also checks that
// NULL does not join a run of zeros, even though NULL and zero have the same words.
func TestKeysOfRuns(t *testing.T) {
	const rows, runLength = 3 * wordRows, 6
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	table := New(mem, []arrow.DataType{types.FLOAT.Arrow(), types.INT.Arrow()})
	defer table.Release()
	floats := vec.NewFixedBuilder[float64](mem, types.FLOAT.Arrow(), rows)
	zeros := vec.NewFixedBuilder[int64](mem, types.INT.Arrow(), rows)
	for i := range rows {
		if floats.Values[i] = float64(i / runLength / 2); i/runLength%2 == 1 {
			zeros.Set(i)
		}
	}
	keys, groups := []arrow.Array{floats.Finish(), zeros.Finish()}, make([]uint32, rows)
	defer vec.ReleaseAll(keys)
	if err := errors.Join(table.Insert(keys, rows, groups), table.PrepareKeys()); err != nil {
		t.Fatal(err)
	}
	got := table.Keys(0, table.Len())
	defer vec.ReleaseAll(got)
	for i, g := range groups {
		if int(g) != i/runLength || vec.Values[float64](got[0])[g] != float64(g/2) ||
			got[1].IsNull(int(g)) != (g%2 == 1) {
			t.Fatalf("row %d is in group %d, or that group has the wrong key", i, g)
		}
	}
}
