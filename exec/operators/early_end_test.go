package operators_test

import (
	"context"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
	"github.com/rainsql/rainsql/exec/operators/join"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// firstBatchOnly counts batches and returns Enough for each one.
type firstBatchOnly struct{ batches int }

func (o *firstBatchOnly) Push(context.Context, *op.Batch) (op.Flow, error) {
	o.batches++
	return op.Enough, nil
}

// An operator emits no more batches after its output returns Enough, whether its rows are in memory
// or on disk. Otherwise a LIMIT would wait for all rows.
func TestOperatorsStopAtEnough(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	few, equal, many := differentRows(mem, 60, 60), differentRows(mem, 400, 1), differentRows(mem, 20_000, 20_000)
	defer few.Release()
	defer equal.Release()
	defer many.Release()
	check := func(name string, o op.Operator, spillAt int64, inputs ...*op.Batch) {
		t.Helper()
		out, most := &firstBatchOnly{}, 1
		if strings.HasPrefix(name, "aggregate") { // one batch from memory and one from disk
			most = 2
		}
		env := &op.Env{Alloc: mem, Memory: op.NewMemory(0), Eval: &expr.Env{}, SpillAt: spillAt}
		if err := runOperator(t.Context(), o, env, inputs, out); err != nil || out.batches == 0 || out.batches > most {
			t.Errorf("%s, on disk from %d bytes on: %d batches, %v", name, spillAt, out.batches, err)
		}
	}
	for _, maker := range everyOperator(t, domains()[2], asItIs) {
		if strings.HasPrefix(maker.name, "aggregate") && !strings.HasSuffix(maker.name, "steps") ||
			maker.name == "sort" || maker.name == "window" {
			check(maker.name, maker.make(), 1, few)
		}
	}
	all := []types.Type{types.INT, types.STRING, types.STRING, types.STRING}
	join := func(kind dag.JoinKind) op.Operator {
		return join.New(&dag.Join{
			Kind: kind, ProbeTypes: all, BuildTypes: all, Probe: []int{0}, Build: []int{0}, NullSafe: []bool{false},
			Out: []int{0, 4},
		}, true)
	}
	check("a join with many partners", join(dag.InnerJoin), 0, equal, equal)
	check("a join with many rows without a partner", join(dag.RightJoin), 0, &op.Batch{}, many)
	check("a join", join(dag.InnerJoin), 1, few, few)
	check("unnest", operators.NewUnnest(call(t, "range", expr.Constant(int64(100))), []int{0}), 0, few)
}
