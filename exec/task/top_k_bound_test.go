package task

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators/join"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// chain returns a stage in which each operator reads the previous one.
func chain(specs ...dag.Spec) *dag.Stage {
	st := &dag.Stage{Tasks: 1, Ops: []dag.Op{{Spec: specs[0]}}}
	for i, s := range specs[1:] {
		st.Ops = append(st.Ops, dag.Op{Spec: s, Inputs: []int{i}})
	}
	return st
}

// Top-k and join bounds apply only to a scan's stored columns, not to added position columns.
func TestBoundsOfStoredColumns(t *testing.T) {
	scan := &dag.Scan{Stored: one, Columns: []connect.Column{{Index: 0}, {Index: -1, Pseudo: connect.PseudoLine}}}
	top := func(column int) dag.Spec { return &dag.TopK{Keys: []dag.SortKey{{Column: column}}, Count: 1} }
	joinOn := func(column int) dag.Spec {
		return &dag.Join{Kind: dag.InnerJoin, Probe: []int{column}, NullSafe: []bool{false}}
	}
	first := &dag.Project{Exprs: []dag.Expr{{Expr: &expr.Column{T: types.INT}}}}
	for name, tc := range map[string]struct {
		stage      *dag.Stage
		conditions int
	}{
		"a top-k":             {chain(scan, &dag.Position{}, top(0)), 1},
		"by the position":     {chain(scan, &dag.Position{}, top(2)), 0},
		"behind a projection": {chain(scan, first, &dag.Position{}, top(1)), 0},
		"a join":              {chain(scan, &dag.Position{}, joinOn(0)), 2},
		"on the line":         {chain(scan, joinOn(1)), 0},
		"on the position":     {chain(scan, &dag.Position{}, joinOn(2)), 0},
	} {
		r := &execution{
			bounds: map[operatorID]*connect.Bound{}, keys: map[operatorID][]*join.KeyBounds{},
			awaitsKeys: map[operatorID]bool{},
		}
		if where, _ := r.boundConditions(tc.stage, 0, scan); len(where) != tc.conditions {
			t.Errorf("%s: %+v", name, where)
		}
	}
}

// An initial bound is computed only if the operators before the top-k are deterministic.
func TestRandomRowsGiveNoBound(t *testing.T) {
	random := &dag.Expr{
		Expr: &expr.Call{
			Fn: "<", T: types.BOOL, Args: []expr.Expr{&expr.Call{Fn: "random", T: types.FLOAT}, expr.Constant(0.5)},
		},
	}
	top := &dag.TopK{Keys: []dag.SortKey{{Desc: true}}, Count: 1}
	for name, tc := range map[string]struct {
		middle []dag.Spec
		filter *dag.Expr
		reads  int64
	}{
		"all rows":         {nil, nil, 17},
		"a filter":         {[]dag.Spec{&dag.Filter{Cond: *random}}, nil, 16},
		"that of the scan": {nil, random, 16},
	} {
		g, src := pipeline(1, append(tc.middle, top), toCaller), &numbers{splits: 16}
		g.Stages[0].Ops[0].Spec.(*dag.Scan).Filter = tc.filter
		rt := runtimeFor(t, opener{source: src}, func(int64, int) (op.Flow, error) { return op.More, nil })
		if _, err := RunGraph(t.Context(), g, rt, &Stats{}); err != nil || src.opened.Load() != tc.reads {
			t.Errorf("%s: %d splits are read, %v", name, src.opened.Load(), err)
		}
	}
}

// learningSource records the last learned range and reports a known range for every column.
type learningSource struct {
	connect.Source
	learned [3]int64 // rows, minimum, maximum
}

func (*learningSource) Schema() types.Schema {
	return types.Schema{
		{Name: "n", Type: types.INT}, {Name: "at", Type: types.TIMESTAMP}, {Name: "s", Type: types.STRING},
	}
}

func (*learningSource) LearnsRanges() bool { return true }

func (s *learningSource) LearnRange(_ connect.Split, _, rows int, least, most int64) {
	s.learned = [3]int64{int64(rows), least, most}
}

func (*learningSource) KnownRange(connect.Split, int) (least, most int64, ok bool) {
	return 0, 0, false
}

// A source learns the value range of an integer or time column from all batches of a split. It
// learns nothing if its reader may skip rows.
func TestLearnedRanges(t *testing.T) {
	for name, tc := range map[string]struct {
		key    connect.Column
		oneOf  []connect.OneOf
		learns bool
	}{
		"numbers":   {connect.Column{Index: 0}, nil, true},
		"times":     {connect.Column{Index: 1}, nil, true},
		"texts":     {connect.Column{Index: 2}, nil, false},
		"a field":   {connect.Column{Index: 0, Path: []string{"a"}}, nil, false},
		"some rows": {connect.Column{Index: 0}, []connect.OneOf{{Index: 2, Values: []string{"x"}}}, false},
	} {
		src := &learningSource{}
		q := &splitQueue{
			source: src, topK: &topKBound{column: tc.key},
			scan: connect.Scan{Columns: []connect.Column{tc.key}, OneOf: tc.oneOf},
		}
		l := q.newRangeLearner()
		if (l != nil) != tc.learns {
			t.Errorf("%s: it learns: %t", name, l != nil)
		}
		if l == nil {
			continue
		}
		for _, values := range [][]int64{{5, 9}, {3, 4, 6}} {
			b := array.NewInt64Builder(memory.DefaultAllocator)
			b.AppendValues(values, nil)
			l.add(&connect.Batch{Rows: len(values), Columns: []arrow.Array{b.NewArray()}})
		}
		if l.end(connect.Split{}); src.learned != [3]int64{5, 3, 9} {
			t.Errorf("%s: %v", name, src.learned)
		}
	}
}
