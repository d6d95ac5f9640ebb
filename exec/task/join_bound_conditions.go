package task

import (
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/operators/join"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// boundConditions returns the scan conditions whose values are determined at run time. Rows that
// feed a top-k must not sort after its worst row. Rows that probe a join must have keys within the
// range of its build side. The bounds are registered in r for the operators to update. The top-k
// bound, if there is one, is also returned separately as the "first" result.
func (r *execution) boundConditions(st *dag.Stage, at int, s *dag.Scan) (where []connect.Condition, first *topKBound) {
	a, ok := r.nextOperator(downstreamOperator{stage: st, at: at})
	for ; ok && a.stage == st; a, ok = r.nextOperator(a) {
		switch spec := a.stage.Ops[a.at].Spec.(type) {
		case *dag.Position, *dag.Filter:
		case *dag.Project:
			a.from = a.passedColumns(spec)
		case *dag.TopK:
			k := spec.Keys[0]
			column := a.positionOf(k.Column)
			if k.NullsFirst || column < 0 || column >= len(s.Columns) {
				return nil, nil
			}
			b := &connect.Bound{Greatest: k.Desc}
			first = &topKBound{Bound: b, column: s.Columns[column], operator: a.at}
			if p := s.Columns[column].Pseudo; p == connect.PseudoOffset || p == connect.PseudoLine {
				r.bounds[operatorID{st.ID, a.at}] = b
				return nil, first
			}
			if s.Columns[column].Pseudo != "" || !canBeBound(s.Stored[s.Columns[column].Index].Type) {
				return nil, nil
			}
			r.bounds[operatorID{st.ID, a.at}] = b
			op := connect.LessEqual
			if k.Desc {
				op = connect.GreaterEqual
			}
			return []connect.Condition{{Index: s.Columns[column].Index, Op: op, Value: b}}, first
		case *dag.Join:
			where = r.joinChainConditions(a, s)
			r.awaitsKeys[operatorID{st.ID, at}] = len(where) > 0
			return where, nil
		default:
			return nil, nil
		}
	}
	return nil, nil
}

// joinChainConditions returns the scan conditions for a join and for the later joins in the same
// stage that its output rows probe.
func (r *execution) joinChainConditions(a downstreamOperator, s *dag.Scan) (where []connect.Condition) {
	for st, ok := a.stage, true; ok && a.stage == st && len(where) < maxJoinConditions; a, ok = r.nextOperator(a) {
		switch spec := st.Ops[a.at].Spec.(type) {
		case *dag.Filter:
		case *dag.Project:
			a.from = a.passedColumns(spec)
		case *dag.Join:
			where = append(where, r.joinKeyConditions(a, spec, s)...)
			if spec.Kind.KeepsBuild() {
				return where // removing probe rows would add unmatched build rows
			}
			from := make([]int, len(spec.Out))
			for i, at := range spec.Out {
				if from[i] = -1; at < len(spec.ProbeTypes) {
					from[i] = a.positionOf(at)
				}
			}
			a.from = from
		default:
			return where
		}
	}
	return where
}

// maxJoinConditions limits the work that a long chain of joins adds to a scan.
const maxJoinConditions = 16

// joinKeyConditions returns the conditions for the integer keys of a join whose probe side is a
// scan.
func (r *execution) joinKeyConditions(a downstreamOperator, j *dag.Join, s *dag.Scan) (where []connect.Condition) {
	if j.Kind != dag.InnerJoin && j.Kind != dag.SemiJoin && j.Kind != dag.RightJoin {
		return nil // the join emits unmatched probe rows
	}
	at := operatorID{a.stage.ID, a.at}
	for i, k := range j.Probe {
		column := a.positionOf(k)
		if j.NullSafe[i] || column < 0 || column >= len(s.Columns) || s.Columns[column].Pseudo != "" {
			continue
		}
		index := s.Columns[column].Index
		if t := s.Stored[index].Type; !t.IsInt() && !t.IsTemporal() {
			continue
		}
		b := &join.KeyBounds{Key: i, Least: &connect.Bound{Greatest: true}, Most: &connect.Bound{}}
		r.keys[at] = append(r.keys[at], b)
		where = append(where, connect.Condition{Index: index, Op: connect.GreaterEqual, Value: b.Least},
			connect.Condition{Index: index, Op: connect.LessEqual, Value: b.Most})
	}
	return where
}

// canBeBound reports whether TopK can publish a bound for values of type t.
func canBeBound(t types.Type) bool {
	return t.IsInt() || t.IsFloat() || t.IsTemporal() || t.Kind == types.String
}
