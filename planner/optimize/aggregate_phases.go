package optimize

import (
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// minRowsForPhases is the minimum estimated number of input rows for which an aggregate is worth
// splitting into additional phases. Smaller aggregates keep their groups in order of first
// appearance.
const minRowsForPhases = 100_000

// canSplitIntoPhases reports whether agg can be computed from the states of finer groups.
func canSplitIntoPhases(agg *logical.Aggregate, sizes *logical.Sizes) bool {
	return agg.Stream == nil && agg.HasMergeableStates() && sizes.Rows(agg.Input) >= minRowsForPhases &&
		!slices.ContainsFunc(logical.Exprs(agg), expr.Volatile)
}

// canOverflow reports whether the state of an aggregate might overflow for some subset of its rows.
// A sum of floats does not count, because it depends on the order of the rows in any plan.
func canOverflow(a logical.AggItem) bool {
	const countDigits = 19 // number of digits in the largest possible row count
	switch a.Call.Fn {
	case "count", "min", "max":
		return false
	case "sum", "avg":
		t := a.Call.Args[0].Type()
		return !t.IsInt() && !t.IsFloat() && (t.Kind != types.Decimal || t.Precision+countDigits > types.MaxPrecision)
	}
	return true
}

// A columnAllocator creates columns whose IDs are new to a plan.
type columnAllocator struct {
	plan *logical.Sink
	last int // highest column ID in use; 0 until computed
}

func (a *columnAllocator) newColumn(name string, t types.Type) logical.Column {
	if a.last == 0 {
		a.last = greatestColumnID(a.plan)
	}
	a.last++
	return logical.Column{ID: a.last, Name: name, Type: t}
}

// partialPhase returns a node that computes the states of aggs, grouped by keys.
func (a *columnAllocator) partialPhase(
	input logical.Node, keys []logical.Item, aggs []logical.AggItem,
) *logical.AggregatePhase {
	p := &logical.AggregatePhase{Input: input, Phase: logical.Partial, Of: &logical.Aggregate{Keys: keys, Aggs: aggs}}
	for _, agg := range aggs {
		for i, t := range agg.Call.StateTypes() {
			p.States = append(p.States, a.newColumn(fmt.Sprintf("%s state %d", agg.Name, i+1), t))
		}
	}
	return p
}

// mergePhase returns a node that merges the states in its input by the given key columns.
func mergePhase(
	phase logical.Phase, input logical.Node, keys, states []logical.Column, aggs []logical.AggItem,
) *logical.AggregatePhase {
	return &logical.AggregatePhase{
		Input: input, Phase: phase, Of: &logical.Aggregate{Keys: passedItems(keys), Aggs: aggs}, States: states,
		Parallel: true,
	}
}

// passedItems returns items that pass the columns through.
func passedItems(cols []logical.Column) []logical.Item {
	items := make([]logical.Item, len(cols))
	for i, c := range cols {
		items[i] = logical.Item{Column: c, Expr: c.Ref()}
	}
	return items
}

func columnsOfItems(items []logical.Item) []logical.Column {
	return (&logical.Project{Items: items}).Columns()
}
