package logical

import (
	"fmt"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// A continuous query is planned anew for each epoch, as a bounded query over the rows that its sources have got since the one before. The nodes and fields here
// are its needs beyond that.

// Clock notes how far the event time of a stream has come, and lets rows that came too late go their own way.
type Clock struct {
	Input Node
	Time  *Column   // the event time; nil: rows are only counted
	File  *Column   // _file, where it can still be read: each file has a time of its own
	Late  expr.Expr // true of rows of which all windows have closed, else false; nil: no row is late
	Notes Target    // gets a row for each file: ClockSchema
	Into  *Target   // gets the late rows and those without a time, the columns Cols under Names; nil: they are only counted
	Cols  []Column
	Names []string
	// Windowed says that the rows go into windows of the event time: a row without a time is in none.
	Windowed bool
	// Most is the greatest event time that moves the clock, in microseconds since 1970: later ones are errors of the clock that made them.
	Most int64
}

// ClockSchema is the schema of a Clock's notes about a file: the latest event time up to Clock.Most, how many rows came, how many of these late or, if they
// go into windows, without a time, how many had a time after Clock.Most, and the latest of those times.
func ClockSchema() types.Schema {
	return types.Schema{
		{Name: "file", Type: types.STRING}, {Name: "latest", Type: types.TIMESTAMP}, {Name: "rows", Type: types.INT}, {Name: "late", Type: types.INT},
		{Name: "untimed", Type: types.INT}, {Name: "ahead", Type: types.INT}, {Name: "furthest", Type: types.TIMESTAMP},
	}
}

// Columns implements Node.
func (n *Clock) Columns() []Column { return n.Input.Columns() }

// Inputs implements Node.
func (n *Clock) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Clock) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

// Schema is the schema of the late rows.
func (n *Clock) Schema() types.Schema { return schemaOf(n.Cols, n.Names) }

// UnusedRows is the condition of rows that are in no open window; nil: there are none.
func (n *Clock) UnusedRows() expr.Expr {
	if !n.Windowed || n.Time == nil {
		return n.Late
	}
	untimed := expr.MustCall("is_null", n.Time.Ref())
	if n.Late == nil {
		return untimed
	}
	return &expr.Logic{Or: true, Args: []expr.Expr{untimed, n.Late}}
}

// NotesQuery is the aggregate that makes the notes.
func (n *Clock) NotesQuery() *Aggregate {
	schema := ClockSchema()
	file := Item{Column: Column{ID: -1, Name: schema[0].Name, Type: types.STRING}, Expr: expr.Constant("")}
	if n.File != nil {
		file.Expr = n.File.Ref()
	}
	agg := &Aggregate{Keys: []Item{file}}
	none := expr.Constant(false)
	time, timely, late, untimed, ahead := expr.Expr(expr.Null(types.TIMESTAMP)), expr.Expr(none), expr.Expr(none), expr.Expr(none), expr.Expr(none)
	if n.Late != nil {
		late = n.Late
	}
	if n.Time != nil {
		time = n.Time.Ref()
		most := expr.Constant(arrow.Timestamp(n.Most))
		timely, ahead = expr.MustCall("<=", time, most), expr.MustCall(">", time, most)
		if n.Windowed {
			untimed = expr.MustCall("is_null", time)
		}
	}
	for i, a := range []struct {
		fn    string
		args  []expr.Expr
		where expr.Expr
	}{{"max", []expr.Expr{time}, timely}, {"count", nil, nil}, {"count", nil, late}, {"count", nil, untimed}, {"count", nil, ahead}, {"max", []expr.Expr{time}, ahead}} {
		call := expr.MustAggregate(a.fn, a.where, a.args...)
		agg.Aggs = append(agg.Aggs, AggItem{Column: Column{ID: -2 - i, Name: schema[i+1].Name, Type: call.T}, Call: call})
	}
	return agg
}

func (n *Clock) describe() string {
	if n.Time == nil {
		return "count rows"
	}
	s := "clock of " + n.Time.Name
	if n.Late != nil {
		s += ", late where " + expr.String(n.Late)
	}
	if n.Into != nil {
		s += fmt.Sprintf(" into '%s' (%s)", n.Into.Path, n.Into.Options.Format)
	}
	return s
}

// Resume has the places for the states that an aggregate over a stream keeps of its groups from epoch to epoch.
type Resume struct {
	From bool   // it has something from the epoch before
	Rows bool   // that is from an earlier version, which kept the rows of aggregates that are not Splittable
	At   Target // the state of the epoch before, and the place for that of the next
	// End is the key, by ID, at which a group's window ends. Groups whose windows have ended by Until, in microseconds since 1970, are finished: they are
	// yielded, and forgotten. 0: no group is ever finished. All are yielded in each epoch, and kept.
	End   int
	Until int64
}

func (r *Resume) describe() string {
	switch {
	case r == nil:
		return ""
	case r.End == 0:
		return ", kept up to date"
	}
	return ", each window once it has closed"
}

// Reads implements PassThrough.
func (n *Clock) Reads() []Column {
	cols := slices.Clone(n.Cols)
	for _, c := range []*Column{n.Time, n.File} {
		if c != nil {
			cols = append(cols, *c)
		}
	}
	return cols
}

func (n *Clock) mapExprs(f func(expr.Expr) expr.Expr) Node {
	if n.Late == nil {
		return n
	}
	c := *n
	c.Late = f(n.Late)
	return &c
}
