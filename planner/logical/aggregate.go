package logical

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
)

// An AggItem is an aggregate call and its output column.
type AggItem struct {
	Column
	Call *expr.AggCall
}

// Aggregate groups rows by its keys and computes aggregates. Without keys, it produces exactly one
// row, even for empty input. Its columns are the keys followed by the aggregates.
//
// The Partial field allows the aggregate to be computed in two phases, before and after an
// exchange. ValuesFirst means that the rows are first grouped by the arguments of the DISTINCT
// aggregates. Stream is set for an aggregate over a stream.
type Aggregate struct {
	Input       Node
	Keys        []Item
	Aggs        []AggItem
	Partial     bool
	ValuesFirst bool
	Stream      *StreamGroups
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
	c.Keys, c.Stream = mapItems(n.Keys, f), n.Stream.mapExprs(f)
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
	return s
}

// HasMergeableStates reports whether the aggregate can be computed in phases, by building partial
// states and merging them later.
func (n *Aggregate) HasMergeableStates() bool {
	return !slices.ContainsFunc(n.Aggs, func(a AggItem) bool {
		return !a.Call.HasMergeableStates() || a.Call.Ordered()
	})
}

// SameValues reports whether a and b are both DISTINCT with the same arguments and filter, or are
// both not DISTINCT.
func SameValues(a, b *expr.AggCall) bool {
	if !a.Distinct || !b.Distinct {
		return a.Distinct == b.Distinct
	}
	return slices.EqualFunc(a.Args, b.Args, expr.Equal) && expr.Equal(a.Filter, b.Filter)
}

// DistinctBranches partitions the aggregates into groups according to SameValues and returns one
// aggregate from each group.
func (n *Aggregate) DistinctBranches() []*expr.AggCall { return n.FirstDistinctBranches(len(n.Aggs)) }

// FirstDistinctBranches is like DistinctBranches, but returns at most limit results. Finding all of
// them takes quadratic time.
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

// WithoutDistinct returns a copy of n with DISTINCT removed from every aggregate, for input that is
// already deduplicated.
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
