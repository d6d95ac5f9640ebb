package analyze

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// joinSides places the subqueries of a join condition in the plan. A subquery that reads only one
// side is computed on that side before the join, so its value can be a join key. A subquery that
// reads both sides is computed on the joined rows, which is correct only for an inner join.
type joinSides struct {
	join *logical.Join
	// These deferred functions attach the subqueries that read both sides.
	after      []func(*boundTable) bool
	results    map[int]bool // IDs of the result columns of the deferred subqueries
	conditions []expr.Expr  // conditions that read the results of the deferred subqueries
}

// allPairs returns a relation with the columns of both sides, which a subquery can read.
func (s *joinSides) allPairs() *boundTable {
	return &boundTable{node: &logical.Join{Kind: logical.InnerJoin, Left: s.join.Left, Right: s.join.Right}}
}

// attach adds a subquery to the appropriate side, using j to join it to the outer rows.
func (s *joinSides) attach(a *Analyzer, at ast.Node, in boundSubquery, j *logical.Join) bool {
	var reads []int
	for _, c := range in.used {
		reads = append(reads, c.ID)
	}
	for _, e := range logical.Exprs(j) { // add the columns that the left operand of IN reads
		reads = append(reads, slices.DeleteFunc(expr.Columns(e), func(id int) bool {
			return a.isOuterColumn(id) || logical.HasColumn(in.table.node, id)
		})...)
	}
	for _, side := range []*logical.Node{&s.join.Left, &s.join.Right} {
		if !slices.ContainsFunc(reads, func(id int) bool { return !logical.HasColumn(*side, id) }) {
			t := &boundTable{node: *side}
			ok := a.attachSubquery(at, t, in, j)
			*side = t.node
			return ok
		}
	}
	if s.join.Kind != logical.InnerJoin {
		a.errorf(at, "", "a subquery in the ON condition of a %s join cannot use columns from both sides", s.join.Kind)
		return false
	}
	if s.results == nil {
		s.results = map[int]bool{}
	}
	for _, c := range in.table.node.Columns() {
		s.results[c.ID] = true
	}
	if j.Mark != nil {
		s.results[j.Mark.ID] = true
	}
	s.after = append(s.after, func(t *boundTable) bool { return a.attachSubquery(at, t, in, j) })
	return true
}

// deferCondition reports whether cond can only be checked after the join and, if so, saves it for
// later. The receiver may be nil.
func (s *joinSides) deferCondition(cond expr.Expr) bool {
	if s == nil || len(s.after) == 0 ||
		!slices.ContainsFunc(expr.Columns(cond), func(id int) bool { return s.results[id] }) {
		return false
	}
	s.conditions = append(s.conditions, cond)
	return true
}

// filterPairs applies the deferred conditions to the joined rows.
func (s *joinSides) filterPairs(t *boundTable) bool {
	for _, attach := range s.after {
		if !attach(t) {
			return false
		}
	}
	for _, cond := range s.conditions {
		t.node = &logical.Filter{Input: t.node, Cond: cond}
	}
	return true
}
