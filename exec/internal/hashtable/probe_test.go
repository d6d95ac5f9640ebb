package hashtable

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestLargeTable compares a table that is large enough for prefetching and for slabs with a map.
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
		for i := range ids {
			ids[i] = rng.IntN(1 << 20)
			if i > 0 && rng.IntN(4) == 0 {
				ids[i] = ids[max(0, i-1-rng.IntN(4*probeBlock))]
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
