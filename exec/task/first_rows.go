package task

import (
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
	"github.com/rainsql/rainsql/exec/operators/window"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/dag"
)

// A downstreamOperator is an operator downstream of some starting operator. It tracks how its input
// columns map to the columns of the starting operator.
type downstreamOperator struct {
	stage *dag.Stage
	at    int
	from  []int // maps each column to the starting operator's column, or to -1; nil if unchanged
}

// nextOperator returns the operator that consumes the given operator's output. The ok result is
// false if the rows go to several consumers or lose their order.
func (r *execution) nextOperator(a downstreamOperator) (next downstreamOperator, ok bool) {
	for i, o := range a.stage.Ops {
		if slices.Contains(o.Inputs, a.at) {
			return downstreamOperator{a.stage, i, a.from}, true
		}
	}
	if len(a.stage.Outputs) != 1 || a.stage.Outputs[0].Kind != dag.Merge {
		return downstreamOperator{}, false
	}
	for _, st := range r.graph.Stages {
		for i, o := range st.Ops {
			if from, ok := o.Spec.(*dag.Receive); ok && from.Edge == a.stage.Outputs[0].ID {
				return r.nextOperator(downstreamOperator{st, i, a.from})
			}
		}
	}
	return downstreamOperator{}, false
}

// nextButProjections returns the next downstream operator, skipping projections.
func (r *execution) nextButProjections(st *dag.Stage, at int) (downstreamOperator, bool) {
	next, ok := r.nextOperator(downstreamOperator{stage: st, at: at})
	for ok {
		p, isProject := next.stage.Ops[next.at].Spec.(*dag.Project)
		if !isProject {
			return next, true
		}
		next.from = next.passedColumns(p)
		next, ok = r.nextOperator(next)
	}
	return downstreamOperator{}, false
}

// columnOf returns the column of the starting operator that e refers to, or -1.
func (a downstreamOperator) columnOf(e expr.Expr) int {
	c, ok := e.(*expr.Column)
	if !ok {
		return -1
	}
	return a.positionOf(c.ID)
}

func (a downstreamOperator) positionOf(column int) int {
	if a.from == nil {
		return column
	}
	if column >= len(a.from) { // a column added by the Position operator
		return -1
	}
	return a.from[column]
}

// passedColumns maps each output column of a projection to a column of the starting operator, or to
// -1.
func (a downstreamOperator) passedColumns(p *dag.Project) []int {
	from := make([]int, len(p.Exprs))
	for i, e := range p.Exprs {
		from[i] = a.columnOf(e.Expr)
	}
	return from
}

// newSort creates a sort operator. If LIMIT … BY or DISTINCT ON follows, the operator drops
// unneeded rows before sorting.
func (r *execution) newSort(st *dag.Stage, at int, s *dag.Sort) op.Operator {
	sort := operators.NewSort(s.Keys)
	next, ok := r.nextButProjections(st, at)
	if !ok {
		return sort
	}
	d, ok := next.stage.Ops[next.at].Spec.(*dag.Distinct)
	if !ok {
		return sort
	}
	by := make([]int, len(d.Keys))
	for i, k := range d.Keys {
		if by[i] = next.positionOf(k); by[i] < 0 {
			return sort
		}
	}
	return operators.KeepFirstRows(sort, operators.FirstRowsSpec{By: by, Keys: s.Keys, Most: max(d.Most, 1) + d.Skip})
}

// newWindow creates a window operator. If a filter on row_number or rank keeps only the first rows
// of each partition, the operator drops the other rows early.
func (r *execution) newWindow(st *dag.Stage, at int, s *dag.Window) op.Operator {
	w := window.New(s)
	if slices.ContainsFunc(s.Items, func(it dag.WindowItem) bool { return it.Fn != "row_number" && it.Fn != "rank" }) {
		return w
	}
	next, ok := r.nextButProjections(st, at)
	if !ok {
		return w
	}
	f, ok := next.stage.Ops[next.at].Spec.(*dag.Filter)
	if !ok {
		return w
	}
	for _, e := range dag.Conjuncts(f.Cond.Expr) {
		if column, most := upperLimitOf(e); column != nil {
			return operators.KeepFirstRows(w, operators.FirstRowsSpec{
				By: s.Partition, Keys: s.Order, Most: most, Limited: new(next.columnOf(column)),
			})
		}
	}
	return w
}

// upperLimitOf matches a condition that bounds a column from above by an integer constant. It
// returns the column and the greatest value that passes. For any other condition, the returned
// column is nil.
func upperLimitOf(e expr.Expr) (column *expr.Column, limit int64) {
	c, ok := e.(*expr.Call)
	if !ok || len(c.Args) != 2 {
		return nil, 0
	}
	how, ok := dag.ComparisonOf(c.Fn)
	if !ok {
		return nil, 0
	}
	left, right := c.Args[0], c.Args[1]
	if _, ok := left.(*expr.Literal); ok {
		how, left, right = dag.Mirrored(how), right, left
	}
	column, isColumn := left.(*expr.Column)
	lit, isLiteral := right.(*expr.Literal)
	if !isColumn || !isLiteral {
		return nil, 0
	}
	n, ok := lit.Value.(int64)
	switch {
	case !ok:
		return nil, 0
	case how == connect.LessEqual || how == connect.Equal:
		return column, n
	case how == connect.Less:
		return column, n - 1
	}
	return nil, 0
}
