package logical

import (
	"fmt"
	"slices"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// Clock records the progress of a stream's event time and separates out late rows.
type Clock struct {
	Input Node
	Time  *Column   // event time column; nil to only count rows
	File  *Column   // the _file column, if available, for tracking time per file
	Late  expr.Expr // condition that is true if all of a row's windows have closed; nil if no row can be late
	Notes Target    // receives one row per file; see ClockSchema
	Into  *Target   // target for late rows and rows without a time; nil to only count them
	Cols  []Column
	Names []string
	// Windowed is set if the rows are assigned to event-time windows. A row with a NULL time then
	// belongs to no window.
	Windowed bool
	// Most is the latest event time that can advance the clock, in microseconds since the Unix
	// epoch. Later times are assumed to come from a faulty clock.
	Most int64

	// Settings holds the EVENT TIME clause. It is nil if the node only counts rows.
	Settings *EventTime
}

// EventTime holds the settings of an EVENT TIME clause.
type EventTime struct {
	Path  string        // path of the source; "" if its files are not tracked separately
	Delay time.Duration // how far the watermark trails the latest event time
	Idle  time.Duration // how long an idle file holds back the watermark
	Ahead time.Duration // how far in the future an event time may be and still advance the watermark
	// Advance makes the watermark follow the system clock once all sources have been idle.
	Advance bool
	// Notice is a message that is shown to the user if this clock closes windows. It is set if the
	// query has no EVENT TIME clause and the event time was inferred from a window.
	Notice string
}

// ClockSchema returns the schema of the statistics that a Clock records for each file:
//   - latest: the latest event time up to Clock.Most
//   - rows: the number of rows
//   - late: the number of late rows
//   - untimed: the number of rows with a NULL time, if the rows are windowed
//   - ahead: the number of rows with a time after Clock.Most
//   - furthest: the latest time among those rows
func ClockSchema() types.Schema {
	return types.Schema{
		{Name: "file", Type: types.STRING}, {Name: "latest", Type: types.TIMESTAMP}, {Name: "rows", Type: types.INT},
		{Name: "late", Type: types.INT},
		{Name: "untimed", Type: types.INT}, {Name: "ahead", Type: types.INT}, {Name: "furthest", Type: types.TIMESTAMP},
	}
}

// Columns implements Node.
func (n *Clock) Columns() []Column { return n.Input.Columns() }

// Inputs implements Node.
func (n *Clock) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Clock) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

// Schema returns the schema of the late rows.
func (n *Clock) Schema() types.Schema { return schemaOf(n.Cols, n.Names) }

// UnusedRows returns a condition that matches the rows that belong to no open window, or nil if
// there can be no such rows.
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

// NotesQuery returns the aggregate that computes the rows written to Notes.
func (n *Clock) NotesQuery() *Aggregate {
	schema := ClockSchema()
	file := Item{Column: Column{ID: -1, Name: schema[0].Name, Type: types.STRING}, Expr: expr.Constant("")}
	if n.File != nil {
		file.Expr = n.File.Ref()
	}
	agg := &Aggregate{Keys: []Item{file}}
	none := expr.Constant(false)
	time, timely, late, untimed, ahead := expr.Expr(expr.Null(types.TIMESTAMP)), expr.Expr(none), expr.Expr(none),
		expr.Expr(none), expr.Expr(none)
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
	}{
		{"max", []expr.Expr{time}, timely}, {"count", nil, nil}, {"count", nil, late}, {"count", nil, untimed},
		{"count", nil, ahead}, {"max", []expr.Expr{time}, ahead},
	} {
		call := expr.MustAggregate(a.fn, a.where, a.args...)
		agg.Aggs = append(agg.Aggs, AggItem{
			Column: Column{ID: -2 - i, Name: schema[i+1].Name, Type: call.T}, Call: call,
		})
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
