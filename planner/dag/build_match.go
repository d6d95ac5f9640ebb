package dag

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/dag/rowpattern"
	"github.com/rainsql/rainsql/planner/logical"
)

func (b *builder) buildMatch(n *logical.Match) *stageOutput {
	s, keys := b.buildPartitioned(n.Input, n.Partition)
	spec := &Match{Partition: keys, Order: b.sortKeys(s, n.Order), Search: n.Search, Passed: b.positions(s, n.Passed)}
	if s.hasPosition {
		last := len(s.cols) - 1
		spec.Position = &last
	}
	if n.Time != nil {
		at := b.positionOf(s, n.Time.ID, n.Time.Name)
		spec.Time = &at
	}
	if st := n.Stream; st != nil {
		spec.Stream = &MatchStream{Progress: b.positions(s, st.Progress), Bound: st.Bound, Last: st.Last, Keep: st.Keep}
	}
	terms, rows := &stageOutput{}, &stageOutput{cols: append(slices.Clip(s.cols), n.Classifier)}
	for _, t := range n.Terms {
		term := MatchTerm{Term: t.Term}
		if t.Term.Kind == rowpattern.Value {
			term.Column = b.positionOf(s, t.Arg.ID, t.Arg.Name)
		} else if t.Agg != nil {
			term.Agg = &Agg{t.Agg.Rewrite(func(e expr.Expr) expr.Expr { return b.bindColumns(rows, e).Expr })}
		}
		spec.Terms, terms.cols = append(spec.Terms, term), append(terms.cols, t.Column)
	}
	for _, cond := range n.Conditions {
		spec.Conditions = append(spec.Conditions, b.bindColumns(terms, cond))
	}
	for _, m := range n.Measures {
		spec.Measures = append(spec.Measures, b.bindColumns(terms, m.Expr))
	}
	s.addOperator(spec)
	s.cols, s.inFile, s.hasPosition = n.Columns(), false, false
	for _, c := range s.cols {
		spec.Names = append(spec.Names, c.Name)
	}
	return s
}
