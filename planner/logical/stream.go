package logical

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
)

// A continuous query is bound and optimized like a bounded one. The nodes and fields in this file
// record how the query handles time and changes, for use by package incremental.

// FollowTable marks a bounded input whose changes a continuous query follows. Each version of the
// input's files is a complete table. If FromEnd is set, the rows of the first version are skipped.
type FollowTable struct {
	Input   Node
	Path    string
	FromEnd bool
	// Deleted is set if the input is a followed scan of a changelog rather than a bounded table. It
	// is the input column that marks deletions, and is not part of the output. See
	// connector.Table.IsChangelog.
	Deleted *Column
}

// Columns implements Node.
func (n *FollowTable) Columns() []Column {
	if n.Deleted == nil {
		return n.Input.Columns()
	}
	return slices.DeleteFunc(slices.Clone(n.Input.Columns()), func(c Column) bool { return c.ID == n.Deleted.ID })
}

// Inputs implements Node.
func (n *FollowTable) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *FollowTable) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

// Reads implements PassThrough.
func (n *FollowTable) Reads() []Column {
	if n.Deleted == nil {
		return nil
	}
	return []Column{*n.Deleted}
}

func (n *FollowTable) describe() string { return "follow table" }

// Changes converts each change in its input into a row. Its columns are Op, which is 'insert' or
// 'delete', followed by Cols. The deletions of an epoch precede its insertions.
//
// If Key is set, the changes are applied to a table by an upsert. The nodes above then process each
// epoch as a bounded query, and a changing input must have at most one row per key.
type Changes struct {
	Input Node
	Op    Column
	Cols  []Column
	Key   []Column
}

// Values of Changes.Op.
const (
	InsertOp = "insert"
	DeleteOp = "delete"
)

// Columns implements Node.
func (n *Changes) Columns() []Column { return append([]Column{n.Op}, n.Cols...) }

// Inputs implements Node.
func (n *Changes) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Changes) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

func (n *Changes) describe() string { return "changes [" + columnNames(n.Cols) + "]" }

// Emit specifies when the windows in its input produce rows. If OnClose is set, the rows must be
// final. Otherwise open windows are included, and the result changes at most once per interval,
// which the Every field gives in microseconds.
type Emit struct {
	Input   Node
	OnClose bool
	Every   int64
}

// Columns implements Node.
func (n *Emit) Columns() []Column { return n.Input.Columns() }

// Inputs implements Node.
func (n *Emit) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Emit) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

// Reads implements PassThrough.
func (n *Emit) Reads() []Column { return nil }

func (n *Emit) describe() string { return "emit" }

// Number appends two INT columns: the epoch number and the row number within the epoch. Sorting by
// both columns yields the arrival order of the rows. A bounded query has one epoch.
type Number struct {
	Input      Node
	Epoch, Row Column
	EpochValue int64
}

// Columns implements Node.
func (n *Number) Columns() []Column { return append(slices.Clip(n.Input.Columns()), n.Epoch, n.Row) }

// Inputs implements Node.
func (n *Number) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Number) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

// Order returns the sort keys for arrival order, or for reverse arrival order if the desc flag is
// set.
func (n *Number) Order(desc bool) []SortKey {
	return []SortKey{{Column: n.Epoch, Desc: desc}, {Column: n.Row, Desc: desc}}
}

func (n *Number) describe() string { return "number rows in order of arrival" }

// StreamGroups describes an aggregate whose input is a stream. The optimizer does not change the
// groups of such an aggregate, because an edited query may resume with its state.
type StreamGroups struct {
	What    string         // the aggregate calls and keys as written
	Types   string         // the types of the calls, their arguments and the keys
	Window  *TimeWindow    // nil unless the keys include a window that can close
	Session *SessionWindow // nil unless the keys include a session window
}

// A SessionWindow is a session window among the keys of an aggregate.
type SessionWindow struct {
	Text       string // the window call in normalized form
	Start, End int    // IDs of the key columns
	Gap        int64  // in microseconds
}

// NewStreamGroups describes an aggregate. The descriptions are saved in checkpoints.
func NewStreamGroups(n *Aggregate, window *TimeWindow) *StreamGroups {
	var keys, calls, kinds []string
	for _, a := range n.Aggs {
		calls, kinds = append(calls, expr.AggString(a.Call)), append(kinds, a.Call.T.WithoutDomains().String())
		for _, arg := range a.Call.Args {
			kinds = append(kinds, arg.Type().String())
		}
	}
	for _, k := range n.Keys {
		keys, kinds = append(keys, expr.String(k.Expr)), append(kinds, k.Type.WithoutDomains().String())
	}
	what := strings.Join(calls, ", ")
	if len(keys) > 0 {
		what = strings.TrimSpace(what + " BY " + strings.Join(keys, ", "))
	}
	return &StreamGroups{What: what, Types: strings.Join(kinds, ", "), Window: window}
}

// A TimeWindow is a tumble, hop or cumulate window among the keys of an aggregate.
type TimeWindow struct {
	Text       string // the window call in normalized form
	Start, End int    // IDs of the key columns
	// SharedStart is set if windows with different ends have the same start, as for cumulate.
	SharedStart bool
	// WholeDays is set if the size is a number of days. The boundaries then depend on the time
	// zone.
	WholeDays bool
	// Step is the interval between the ends of processing-time windows, in microseconds. It is 0
	// for event-time windows.
	Step int64
	// LastEnd is an expression for the end of a row's last window, in microseconds. It reads a
	// single column, which has the ID EventTimeID and represents the row's event time. LastEnd is
	// nil unless the window is over the event time of source rows.
	LastEnd expr.Expr
	// MustClose is set for EMIT ON CLOSE.
	MustClose bool
}

// EventTimeID is the column ID of the event time in TimeWindow.LastEnd. No real column has this ID.
const EventTimeID = -1

func (g *StreamGroups) mapExprs(f func(expr.Expr) expr.Expr) *StreamGroups {
	if g == nil || g.Window == nil || g.Window.LastEnd == nil {
		return g
	}
	out, window := *g, *g.Window
	window.LastEnd, out.Window = f(window.LastEnd), &window
	return &out
}
