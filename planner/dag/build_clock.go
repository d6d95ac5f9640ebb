package dag

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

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
