package dag

import (
	"fmt"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// buildResumedAggregate builds an aggregate over a stream. The state from the previous epoch is
// merged with the new rows. The merged state is then both written to a file for the next epoch and
// finalized into the groups to emit. If row order matters, all states are computed and merged in
// one task, earlier states first.
func (b *builder) buildResumedAggregate(n *logical.Aggregate) *stageOutput {
	s := b.aggregateInput(n)
	rows, ordered := n.Resume.Rows &&
		!n.HasMergeableStates(), slices.ContainsFunc(n.Aggs, func(a logical.AggItem) bool { return a.Call.Ordered() })
	if rows || ordered {
		s = b.gatherInOneTask(s)
	}
	if rows {
		s = b.unionKeptStates(n.Resume, s, 1, Edge{Kind: Gather})
	}
	spec := b.newAggregateSpec(s, n)
	tasks, edge := 1, Edge{Kind: Gather}
	if s.stage.Tasks > 1 && len(n.Keys) > 0 {
		tasks, edge = b.cfg.Parallelism, Edge{Kind: Hash, Keys: firstIntegers(len(n.Keys))}
	}
	if s = b.aggregatePartially(s, n, spec); !rows {
		s = b.unionKeptStates(n.Resume, s, tasks, edge)
	}
	s.addOperator(spec.forStates(n, Combine))
	s = b.writeKeptState(s, n.Resume)
	s.addOperator(spec.forStates(n, Final))
	s.cols = n.Columns()
	return s
}

// unionKeptStates unions the saved state of an aggregate with the new rows in s.
func (b *builder) unionKeptStates(r *logical.Resume, s *stageOutput, tasks int, e Edge) *stageOutput {
	schema := keptSchema(s.cols)
	if !r.From {
		return b.addExchange(s, tasks, e)
	}
	scan := &Scan{
		Path: r.At.Path, Options: r.At.Options, Stored: schema, Columns: []connect.Column{},
		Names: schema.Names(), Kept: true,
	}
	for i := range schema {
		scan.Columns = append(scan.Columns, connect.Column{Index: i})
	}
	return b.addMultiInput(&Union{InOrder: tasks == 1}, tasks, e, b.buildLeaf(scan, s.cols), s)
}

// keptSchema returns a schema with generated column names, because a query's column names need not
// be unique.
func keptSchema(cols []logical.Column) types.Schema {
	out := make(types.Schema, len(cols))
	for i, c := range cols {
		out[i] = types.Field{Name: fmt.Sprint("c", i), Type: c.Type}
	}
	return out
}

// writeKeptState writes the state for the next epoch and passes on the groups that this epoch
// emits.
func (b *builder) writeKeptState(s *stageOutput, r *logical.Resume) *stageOutput {
	edge := Edge{Kind: Gather}
	if s.stage.Tasks == 1 {
		edge.Kind = Forward
	}
	to := b.addEdge(s, b.newStage(1), edge)
	if r.End != 0 {
		to.addOperator(&Filter{Cond: b.compareWindowEnd(to, r, ">")})
	}
	to.addOperator(&Sink{
		Path: r.At.Path, Options: r.At.Options, Columns: firstIntegers(len(s.cols)), Schema: keptSchema(s.cols),
	})
	s = b.addExchange(s, s.stage.Tasks, Edge{Kind: Forward})
	if r.End != 0 {
		s.addOperator(&Filter{Cond: b.compareWindowEnd(s, r, "<=")})
	}
	return s
}

// compareWindowEnd returns a comparison of the window end with r.Until, the time up to which
// windows are closed.
func (b *builder) compareWindowEnd(s *stageOutput, r *logical.Resume, op string) Expr {
	at := b.positionOf(s, r.End, "window_end")
	return Expr{
		expr.MustCall(op, &expr.Column{ID: at, Name: s.cols[at].Name, T: s.cols[at].Type},
			expr.Constant(arrow.Timestamp(r.Until))),
	}
}

// buildClock records a stream's event times in a side branch and separates out the late rows. Rows
// with a NULL time are passed through. They belong to no window, but a TEE INTO before the window
// may still write them.
func (b *builder) buildClock(n *logical.Clock) *stageOutput {
	s := b.buildWithPosition(n.Input)
	if s.hasPosition {
		s = b.gatherInOneTask(s)
	}
	b.writeClockNotes(s, n)
	if unused := n.UnusedRows(); n.Into != nil && unused != nil {
		to := b.addEdge(s, b.newStage(s.stage.Tasks), Edge{Kind: Forward})
		to.addOperator(&Filter{Cond: b.bindColumns(to, unused)})
		to = b.gatherInOneTask(to)
		to.addOperator(b.newSink(to, n.Into, "", n.Cols, n.Schema()))
	}
	s = b.addExchange(s, s.stage.Tasks, Edge{Kind: Forward})
	if n.Late == nil {
		return s
	}
	return s.addOperator(&Filter{Cond: Expr{expr.MustBuild(expr.NewNot(b.bindColumns(s, n.Late).Expr))}})
}

// writeClockNotes writes the clock's progress to its state file.
func (b *builder) writeClockNotes(s *stageOutput, n *logical.Clock) {
	agg := n.NotesQuery()
	s = b.addEdge(s, b.newStage(s.stage.Tasks), Edge{Kind: Forward})
	if spec := b.newAggregateSpec(s, agg); s.stage.Tasks == 1 {
		s.addOperator(spec)
	} else {
		s = b.addExchange(b.aggregatePartially(s, agg, spec), 1, Edge{Kind: Gather})
		s.addOperator(spec.forStates(agg, Final))
	}
	schema := logical.ClockSchema()
	s.addOperator(&Sink{
		Path: n.Notes.Path, Options: n.Notes.Options, Columns: firstIntegers(len(schema)), Schema: schema,
	})
}
