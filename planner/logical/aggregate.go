package logical

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
)

// AggItem is an aggregate and the column it makes.
type AggItem struct {
	Column
	Call *expr.AggCall
}

// Aggregate groups by its keys (none: one group, even of no rows) and computes
// aggregates. Its columns are the keys, then the aggregates. Partial says that
// it may be computed in two steps, before and after an exchange, ValuesFirst that
// rows are grouped by the values of its DISTINCT aggregates before these are
// computed. Resume is that of an aggregate over a stream.
type Aggregate struct {
	Input       Node
	Keys        []Item
	Aggs        []AggItem
	Partial     bool
	ValuesFirst bool
	Resume      *Resume
}

// Columns implements Node.
func (n *Aggregate) Columns() []Column {
	out := itemColumns(n.Keys)
	for _, a := range n.Aggs {
		out = append(out, a.Column)
	}
	return out
}

// Inputs implements Node.
func (n *Aggregate) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Aggregate) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

func (n *Aggregate) mapExprs(f func(expr.Expr) expr.Expr) Node {
	c := *n
	c.Keys = mapItems(n.Keys, f)
	c.Aggs = make([]AggItem, len(n.Aggs))
	for i, a := range n.Aggs {
		c.Aggs[i] = AggItem{Column: a.Column, Call: a.Call.Rewrite(f)}
	}
	return &c
}

func (n *Aggregate) describe() string {
	s := "aggregate"
	if n.Partial {
		s += " in two steps"
	}
	if n.ValuesFirst {
		s += " values first:"
	}
	var aggs []string
	for _, a := range n.Aggs {
		aggs = append(aggs, withAlias(expr.AggString(a.Call), a.Name))
	}
	if len(aggs) > 0 {
		s += " " + strings.Join(aggs, ", ")
	}
	if len(n.Keys) > 0 {
		s += " by " + itemList(n.Keys)
	}
	return s + n.Resume.describe()
}

// HasMergeableStates reports whether the aggregate can be computed in steps: the first makes states, and later ones put states together.
func (n *Aggregate) HasMergeableStates() bool {
	return !slices.ContainsFunc(n.Aggs, func(a AggItem) bool { return !a.Call.HasMergeableStates() || a.Call.Ordered() })
}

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
