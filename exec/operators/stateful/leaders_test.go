package stateful

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/planner/dag"
)

func TestLeaderFilterKeepsFirstRowsAndTies(t *testing.T) {
	mem, random := memory.NewCheckedAllocator(memory.NewGoAllocator()), rand.New(rand.NewPCG(1, 2))
	defer mem.AssertSize(t, 0)
	keys, values, even := make([]int64, 600), make([]int64, 600), []int32{}
	for i := range keys {
		if keys[i], values[i] = random.Int64N(1+random.Int64N(40)), random.Int64N(25); i%2 == 0 {
			even = append(even, int32(i))
		}
	}
	b := &op.Batch{Rows: len(keys), Cols: []arrow.Array{intColumn(mem, keys), intColumn(mem, values)}}
	defer b.Release()
	for _, limit := range []int{1, 2, 10, maxLeaders} {
		f := &leaderFilter{limit: limit, keys: []int{0}, order: []dag.SortKey{{Column: 1, Desc: true}}}
		for _, b.Sel = range [][]int32{nil, even} {
			var want []int32
			for i := range b.Len() {
				row, better := b.Row(i), 0
				for k := range b.Len() {
					if other := b.Row(k); keys[other] == keys[row] && values[other] > values[row] {
						better++
					}
				}
				if better < limit {
					want = append(want, row)
				}
			}
			got, err := f.apply(mem, b)
			if err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(got.Sel, want) {
				t.Errorf("limit %d: got rows %v, want %v", limit, got.Sel, want)
			}
		}
	}
}
