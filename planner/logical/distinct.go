package logical

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
)

// SameValues reports whether two aggregates are over the same values, each of them once, or both over all rows.
func SameValues(a, b *expr.AggCall) bool {
	if !a.Distinct || !b.Distinct {
		return a.Distinct == b.Distinct
	}
	return slices.EqualFunc(a.Args, b.Args, expr.Equal) && expr.Equal(a.Filter, b.Filter)
}

// DistinctBranches has one aggregate of each set that is over the same values.
func (n *Aggregate) DistinctBranches() []*expr.AggCall { return n.FirstDistinctBranches(len(n.Aggs)) }

// FirstDistinctBranches returns at most limit of the DistinctBranches; finding all is quadratic.
func (n *Aggregate) FirstDistinctBranches(limit int) []*expr.AggCall {
	var out []*expr.AggCall
	for _, a := range n.Aggs {
		if len(out) == limit {
			break
		}
		if !slices.ContainsFunc(out, func(b *expr.AggCall) bool { return SameValues(a.Call, b) }) {
			out = append(out, a.Call)
		}
	}
	return out
}

// WithoutDistinct is the aggregate over values that each come once.
func (n *Aggregate) WithoutDistinct() *Aggregate {
	out := *n
	out.Aggs = slices.Clone(n.Aggs)
	for i, a := range n.Aggs {
		call := *a.Call
		call.Distinct = false
		out.Aggs[i].Call = &call
	}
	return &out
}
