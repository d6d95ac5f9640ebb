package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// flowKind describes which rows of a relation each epoch produces.
type flowKind uint8

const (
	bounded   flowKind = iota // all rows, in every epoch
	unbounded                 // only the new rows
	windowed                  // the rows of windows that have just closed
	updating                  // the complete, updated result
)

// A streamFlow describes how the rows of a relation arrive in a continuous query.
type streamFlow struct {
	kind   flowKind
	time   string         // name of the column given in EVENT TIME
	event  int            // ID of the event time column, or 0
	clocks []string       // state paths of the clocks that track event time
	path   string         // source path; empty once sources are combined
	file   logical.Column // the _file column, kept across TRANSFORM for per-file clocks
	window []int          // IDs of columns that each identify the window
	last   bool           // the flow follows a LIMIT, so the row count must not change

	read     bool     // input rows are already counted at the source
	counted  bool     // rows that pass the filters are already counted
	counters []string // clocks that count the filtered rows
}

// hasWindowColumn reports whether any of cols identifies the window.
func (f streamFlow) hasWindowColumn(cols []logical.Column) bool {
	return slices.ContainsFunc(cols, func(c logical.Column) bool { return slices.Contains(f.window, c.ID) })
}

// withColumns returns a copy of f with its column IDs replaced according to the given mapping.
func (f streamFlow) withColumns(to func(id int) int) streamFlow {
	if f.event != 0 {
		f.event = to(f.event)
	}
	if f.file.ID != 0 {
		f.file.ID = to(f.file.ID)
	}
	window := f.window
	f.window = nil
	for _, id := range window {
		if id = to(id); id != 0 {
			f.window = append(f.window, id)
		}
	}
	return f
}

// requireBounded reports an error and returns false if t is a stream.
func (a *Analyzer) requireBounded(t *boundTable, at ast.Node, what, hint string) bool {
	if t.flow.kind == bounded || t.scope.poison {
		return true
	}
	a.errorf(at, hint, "%s cannot run on an unbounded stream", what)
	t.scope = &scope{poison: true}
	return false
}

// checkStreamVerb rejects verbs that would need rows that have not arrived yet.
func (a *Analyzer) checkStreamVerb(t *boundTable, v ast.Verb) bool {
	if t.flow.kind == bounded || t.flow.kind == updating || t.scope.poison {
		return true
	}
	msg, hint := "", ""
	switch v.(type) {
	case *ast.Transform, *ast.Extend, *ast.Set, *ast.Drop, *ast.Rename, *ast.As, *ast.Into, *ast.Insert, *ast.Tee,
		*ast.Parse, *ast.Assert, *ast.EventTime:
		return true
	case *ast.Filter, *ast.SetOp:
	case *ast.Select, *ast.Values, *ast.Aggregate, *ast.Distinct, *ast.Sort, *ast.Limit, *ast.Join, *ast.Unnest,
		*ast.Pivot, *ast.Unpivot, *ast.Sample, *ast.Exec:
		a.countRows(t, true) // these verbs can change the number of rows
	default: // other verbs would silently restart in each epoch
		a.report(errkind.Unsupported, v, "", "this verb cannot run on a stream")
		return false
	}
	switch v := v.(type) {
	case *ast.Limit:
		if t.flow.kind == windowed && len(v.Keys) == 0 {
			msg, hint = "LIMIT cannot run across the windows of an unbounded stream",
				"limit each window instead: EXTEND row_number() OVER (PARTITION BY window_end ORDER BY …) AS n "+
					"FILTER n <= 10"
		}
	case *ast.Sort:
		if t.flow.kind == unbounded {
			msg, hint = "SORT cannot run on an unbounded stream", "use AGGREGATE first, and sort its updating result"
		}
	}
	if msg == "" && t.flow.last {
		msg, hint = "LIMIT must come last in a continuous query",
			"only TRANSFORM, EXTEND, SET, DROP, RENAME and INTO may follow it"
	}
	if msg != "" {
		a.errorf(v, hint, "%s", msg)
	}
	return msg == ""
}

// checkSortOfStream checks that a SORT of windowed results orders by window first, because windows
// arrive in ascending order and are sorted one at a time.
func (a *Analyzer) checkSortOfStream(t *boundTable, v *ast.Sort, keys []logical.SortKey) {
	if t.flow.kind == windowed && len(keys) > 0 &&
		(keys[0].Desc || !t.flow.hasWindowColumn([]logical.Column{keys[0].Column})) {
		a.errorf(v, "make window_end the first sort key", "SORT cannot run across the windows of an unbounded stream")
	}
}

// checkJoinOfStream checks that only the left side of a join is a stream. Its rows are joined with
// the bounded right side as they arrive.
func (a *Analyzer) checkJoinOfStream(t, right *boundTable, v *ast.Join, kind string) bool {
	switch {
	case right.scope.poison || t.scope.poison:
	case right.flow.kind != bounded && t.flow.kind != bounded:
		a.report(errkind.Unsupported, v, "join each stream with a table, or write one of them to a file first",
			"joining two streams is not supported yet")
		return false
	case right.flow.kind != bounded:
		a.errorf(v, "put the stream in FROM and the table in JOIN", "a stream cannot be the right side of a join")
		return false
	case t.flow.kind != bounded && t.flow.kind != updating && (kind == "RIGHT" || kind == "FULL"):
		a.errorf(v, "use JOIN or LEFT JOIN",
			"%s JOIN cannot run on an unbounded stream, because a matching row could still arrive", kind)
		return false
	}
	return true
}

// flowOfSetOp checks a set operation with the given output columns and returns the combined flow of
// its inputs.
func (a *Analyzer) flowOfSetOp(
	t, other *boundTable, kind logical.SetKind, out []logical.Column, at ast.Node,
) streamFlow {
	l, r := t.flow.kind, other.flow.kind
	if (l == bounded || l == updating) && r == bounded {
		return t.flow.withColumns(func(int) int { return 0 })
	}
	if t.flow.counted != other.flow.counted {
		a.countRows(t, true)
		a.countRows(other, true)
	}
	switch {
	case kind != logical.UnionAll:
		a.errorf(at, "use UNION ALL to combine streams", "this set operation cannot run on an unbounded stream")
		return streamFlow{}
	case l == windowed || l == updating || r == windowed || r == updating:
		a.errorf(at, "combine the streams with UNION ALL first, then AGGREGATE",
			"UNION cannot combine the aggregated results of a stream")
		return streamFlow{}
	case l != r:
		a.errorf(at, "add FOLLOW to both sources", "UNION cannot combine a stream with a bounded source")
		return streamFlow{}
	}
	both := streamFlow{
		kind: unbounded, read: true, counted: t.flow.counted || other.flow.counted,
		clocks:   append(slices.Clone(t.flow.clocks), other.flow.clocks...),
		counters: append(slices.Clone(t.flow.counters), other.flow.counters...),
	}
	if both.time = t.flow.time; other.flow.time != both.time {
		both.time += " or " + other.flow.time
	}
	left, right := t.scope.visible(), other.scope.visible()
	for i, c := range out {
		if t.flow.event != 0 && left[i].col.ID == t.flow.event && right[i].col.ID == other.flow.event {
			both.event = c.ID
		}
	}
	return both
}

// checkDistinctOfStream plans DISTINCT over a stream as an aggregate with an updating result, and
// reports whether it did. It returns false if an ordinary DISTINCT suffices, such as within each
// window.
func (a *Analyzer) checkDistinctOfStream(t *boundTable, v *ast.Distinct, on []logical.Column) bool {
	switch {
	case t.flow.kind == bounded || t.flow.kind == updating || t.scope.poison ||
		t.flow.kind == windowed && t.flow.hasWindowColumn(on):
		return false
	case len(v.On) > 0:
		a.errorf(v, "use AGGREGATE first(x) AS x BY "+a.nodeText(v.On[0])+" to get an updating result",
			"DISTINCT ON cannot run on an unbounded stream")
		return false
	}
	agg := &logical.Aggregate{Input: t.node}
	for _, c := range on {
		agg.Keys = append(agg.Keys, logical.Item{Column: c, Expr: c.Ref()})
	}
	a.makeResumable(agg, closingWindow{})
	t.node, t.flow = agg, streamFlow{kind: updating}
	return true
}

// checkWindowOfStream checks that a window function over a stream is partitioned by event-time
// window.
func (b *exprBinder) checkWindowOfStream(at ast.Node, partition []expr.Expr) bool {
	f := b.table.flow
	byWindow := slices.ContainsFunc(partition, func(e expr.Expr) bool {
		c, ok := e.(*expr.Column)
		return ok && slices.Contains(f.window, c.ID)
	})
	switch {
	case f.kind == bounded || f.kind == updating || f.kind == windowed && byWindow:
		return true
	case f.kind == windowed:
		b.a.errorf(at, "add window_end to PARTITION BY", "OVER cannot run across the windows of an unbounded stream")
	default:
		b.a.errorf(at, "use AGGREGATE first, either by window or as an updating result",
			"OVER cannot run on an unbounded stream")
	}
	return false
}

// withStreamMode sets the write mode for a stream's sink. New rows are appended, whereas an
// updating result replaces the previous result.
func (a *Analyzer) withStreamMode(t *boundTable, o connect.Options) connect.Options {
	if a.stream != nil && t.flow.kind != updating && strings.EqualFold(o.Mode, "replace") {
		a.stream.Anew = true
	}
	switch {
	case t.flow.kind == bounded || a.epoch.First && o.Mode != "":
	case t.flow.kind == updating:
		if strings.EqualFold(o.Mode, "error") {
			o.Mode = ""
		}
	default:
		o.Mode = "append"
	}
	return o
}

// setFlowAfterAggregate updates the flow of t to reflect the aggregate agg.
func (a *Analyzer) setFlowAfterAggregate(t *boundTable, v *ast.Aggregate, g *aggregateContext, agg *logical.Aggregate) {
	var keys []logical.Column
	for _, k := range agg.Keys {
		if k.IsPassThrough() {
			keys = append(keys, k.Column)
		}
	}
	if v.Emit != nil && t.flow.kind != bounded {
		if !strings.EqualFold(v.Emit.On, "CLOSE") {
			a.report(errkind.Unsupported, v.Emit, "", "only EMIT ON CLOSE is supported")
		} else if g.closes == nil {
			a.errorf(v.Emit, "group by tumble(), hop() or cumulate(), or remove EMIT to get an updating result",
				"EMIT ON CLOSE requires a window")
		}
	}
	switch {
	case t.flow.kind == bounded || t.flow.kind == updating:
	case g.closes != nil:
		a.makeResumable(agg, *g.closes)
		t.flow = streamFlow{kind: windowed, window: g.closes.window}
	case t.flow.kind == windowed && t.flow.hasWindowColumn(keys):
		t.flow = streamFlow{kind: windowed, window: slices.DeleteFunc(slices.Clone(t.flow.window), func(id int) bool {
			return !slices.ContainsFunc(keys, func(c logical.Column) bool { return c.ID == id })
		})}
	default:
		a.makeResumable(agg, closingWindow{})
		t.flow = streamFlow{kind: updating}
	}
}
