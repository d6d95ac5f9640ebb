package operators_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// TestJoinOnDisk compares in-memory joins with joins that start spilling early or late in their
// input.
func TestJoinOnDisk(t *testing.T) {
	r, rounds := rand.New(rand.NewPCG(7, 8)), 6
	if testing.Short() {
		rounds = 1
	}
	for _, d := range domains() {
		for range rounds {
			mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
			sides := [2]*op.Batch{joinSide(t, r, mem, d, r.IntN(120)), joinSide(t, r, mem, d, r.IntN(120))}
			all := []types.Type{types.INT, d.t, d.t, d.t}
			keys := [][]int{{0}, {1}, {0, 1}, {2, 1}}[r.IntN(4)]
			spec := &dag.Join{ProbeTypes: all, BuildTypes: all, Probe: keys, Build: keys}
			for range keys {
				spec.NullSafe = append(spec.NullSafe, r.IntN(2) == 0)
			}
			if r.IntN(2) == 0 {
				spec.Residual = &dag.Expr{
					Expr: call(t, "<", &expr.Column{ID: 3, Name: "c3", T: d.t},
						&expr.Column{ID: 7, Name: "c7", T: d.t}),
				}
			}
			for _, kind := range []dag.JoinKind{
				dag.InnerJoin, dag.LeftJoin, dag.RightJoin, dag.FullJoin, dag.SemiJoin, dag.AntiJoin, dag.MarkJoin,
			} {
				spec.Kind, spec.Out = kind, []int{0, 1, 2, 3, 4}
				if kind.Pairs() {
					spec.Out = []int{0, 1, 2, 3, 4, 5, 6, 7}
				} else if kind != dag.MarkJoin {
					spec.Out = spec.Out[:4]
				}
				want := inOrder(runJoin(t, mem, spec, sides, 0))
				for _, at := range []int64{1, 20_000, 40_000} {
					if got := inOrder(runJoin(t, mem, spec, sides, at)); !slices.Equal(got, want) {
						t.Fatalf("%s of %d and %d rows of %s, on disk from %d bytes on:\n%v\nwant\n%v",
							dag.Describe(spec), sides[0].Rows, sides[1].Rows, d.t, at, got, want)
					}
				}
			}
			sides[0].Release()
			sides[1].Release()
			mem.AssertSize(t, 0)
		}
	}
}

func inOrder(rows [][]any) []string {
	out := make([]string, len(rows))
	for i, r := range rows {
		out[i] = fmt.Sprint(r)
	}
	slices.Sort(out)
	return out
}
