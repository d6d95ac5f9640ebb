package operators_test

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/dag"
)

// Keys that call random() cannot be recomputed, so their rows are never spilled.
func TestRandomKeysStayInMemory(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	b := differentRows(mem, 2000, 2000)
	defer b.Release()
	count, err := expr.NewAgg("count", nil, false, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	key := call(t, "floor", call(t, "*", call(t, "random"), expr.Constant(100.0)))
	o := operators.NewAggregate(&dag.Aggregate{
		Mode: dag.Whole, Keys: []dag.Expr{{Expr: key}}, Aggs: []dag.Agg{{AggCall: count}},
	})
	out := &collect{}
	if err := runOperator(t.Context(), o, &op.Env{
		Alloc: mem, Memory: op.NewMemory(0), Eval: &expr.Env{}, SpillAt: 1,
	}, []*op.Batch{b}, &chosenRows{out}); err != nil {
		t.Fatal(err)
	}
	rows, seen := int64(0), map[any]bool{}
	for _, r := range out.rows {
		if seen[r[0]] {
			t.Errorf("two groups have the key %v", r[0])
		}
		seen[r[0]] = true
		rows += r[1].(int64)
	}
	if rows != 2000 || len(seen) < 90 {
		t.Errorf("%d rows in %d groups", rows, len(seen))
	}
}
