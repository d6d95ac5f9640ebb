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

// flowKind is which rows of a table an epoch brings.
type flowKind uint8

const (
	bounded  flowKind = iota // all, each time
	endless                  // those that are new
	windowed                 // all of the windows that have closed
	kept                     // all, as they are now
)

// streamFlow describes how the rows of a table come, if the statement follows a source.
type streamFlow struct {
	kind   flowKind
	time   string         // the name of that column at EVENT TIME
	event  int            // ID of the column with the event time; 0: there is none
	clocks []string       // that note it
	path   string         // of the source, until rows of others are among them
	file   logical.Column // _file, which goes on behind TRANSFORM: each file has a clock of its own
	window []int          // IDs of columns of which each alone tells a window from the others
	last   bool           // LIMIT has counted the rows: their number must stay

	read     bool     // its rows are counted where it begins
	counted  bool     // it is known how many rows have passed the filters
	counters []string // that count those
}

// hasWindowColumn tells whether one of some columns tells windows apart.
func (f streamFlow) hasWindowColumn(cols []logical.Column) bool {
	return slices.ContainsFunc(cols, func(c logical.Column) bool { return slices.Contains(f.window, c.ID) })
}

// withColumns is the flow of a table whose columns have got other identities.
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

// refuseStream refuses a stream where a table is needed.
func (a *Analyzer) refuseStream(t *boundTable, at ast.Node, what, hint string) bool {
	if t.flow.kind == bounded || t.scope.poison {
		return true
	}
	a.errorf(at, hint, "%s needs all rows of a table, and this one follows a source", what)
	t.scope = &scope{poison: true}
	return false
}

// checkStreamVerb refuses verbs that would need rows which are still to come.
func (a *Analyzer) checkStreamVerb(t *boundTable, v ast.Verb) bool {
	if t.flow.kind == bounded || t.flow.kind == kept || t.scope.poison {
		return true
	}
	msg, hint := "", ""
	switch v.(type) {
	case *ast.Transform, *ast.Extend, *ast.Set, *ast.Drop, *ast.Rename, *ast.As, *ast.Into, *ast.Insert, *ast.Tee, *ast.Parse, *ast.Assert, *ast.EventTime:
		return true
	case *ast.Filter, *ast.SetOp:
	case *ast.Select, *ast.Values, *ast.Aggregate, *ast.Distinct, *ast.Sort, *ast.Limit, *ast.Join, *ast.Unnest,
		*ast.Pivot, *ast.Unpivot, *ast.Sample, *ast.Exec:
		a.countRows(t, true) // further on a row may become several, or none
	default: // it would silently restart in each epoch
		a.report(errkind.Unsupported, v, "", "this verb cannot run on a stream")
		return false
	}
	switch v := v.(type) {
	case *ast.Limit:
		if t.flow.kind == windowed && len(v.Keys) == 0 {
			msg, hint = "LIMIT would count over all windows, which are never all there", "number the rows of each: EXTEND row_number() OVER (PARTITION BY window_end ORDER BY …) AS n FILTER n <= 10"
		}
	case *ast.Sort:
		if t.flow.kind == endless {
			msg, hint = "SORT needs all rows, and a source that is followed has no last one", "sort after AGGREGATE, whose table is kept up to date"
		}
	}
	if msg == "" && t.flow.last {
		msg, hint = "LIMIT stands last in a query that follows a source", "only TRANSFORM, EXTEND, SET, DROP, RENAME and INTO may follow it"
	}
	if msg != "" {
		a.errorf(v, hint, "%s", msg)
	}
	return msg == ""
}

// checkSortOfStream lets windows be sorted one by one: they come in their order.
func (a *Analyzer) checkSortOfStream(t *boundTable, v *ast.Sort, keys []logical.SortKey) {
	if t.flow.kind == windowed && len(keys) > 0 && (keys[0].Desc || !t.flow.hasWindowColumn([]logical.Column{keys[0].Column})) {
		a.errorf(v, "SORT window_end, and then by what else", "SORT would mix rows of different windows, which are never all there")
	}
}

// checkJoinOfStream checks which side of a join follows a source: its rows meet those of the other as they come.
func (a *Analyzer) checkJoinOfStream(t, right *boundTable, v *ast.Join, kind string) bool {
	switch {
	case right.scope.poison || t.scope.poison:
	case right.flow.kind != bounded && t.flow.kind != bounded:
		a.report(errkind.Unsupported, v, "join each with a table, or write one into a file first", "a join of two sources that are followed is not supported yet")
		return false
	case right.flow.kind != bounded:
		a.errorf(v, "begin with the source that is followed, and JOIN the table", "a table cannot be joined with a source that is followed")
		return false
	case t.flow.kind != bounded && t.flow.kind != kept && (kind == "RIGHT" || kind == "FULL"):
		a.errorf(v, "use JOIN or LEFT JOIN", "%s JOIN would have to know that no row is still to come for a row of the table", kind)
		return false
	}
	return true
}

// flowOfSetOp checks a set operation, whose columns are out, and gives the flow of both sides together.
func (a *Analyzer) flowOfSetOp(t, other *boundTable, kind logical.SetKind, out []logical.Column, at ast.Node) streamFlow {
	l, r := t.flow.kind, other.flow.kind
	if (l == bounded || l == kept) && r == bounded {
		return t.flow.withColumns(func(int) int { return 0 })
	}
	if t.flow.counted != other.flow.counted {
		a.countRows(t, true)
		a.countRows(other, true)
	}
	switch {
	case kind != logical.UnionAll:
		a.errorf(at, "UNION ALL puts sources that are followed together", "this set operation needs all rows, and a source that is followed has no last one")
		return streamFlow{}
	case l == windowed || l == kept || r == windowed || r == kept:
		a.errorf(at, "put the sources together first, and AGGREGATE behind UNION ALL", "a UNION cannot take the groups of a source that is followed")
		return streamFlow{}
	case l != r:
		a.errorf(at, "write FOLLOW behind both", "this UNION has one source that is followed, and one that is not")
		return streamFlow{}
	}
	both := streamFlow{
		kind: endless, read: true, counted: t.flow.counted || other.flow.counted,
		clocks: append(slices.Clone(t.flow.clocks), other.flow.clocks...), counters: append(slices.Clone(t.flow.counters), other.flow.counters...),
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

// checkDistinctOfStream is DISTINCT over a stream: a table that is kept up to date, or the rows of each window by themselves.
func (a *Analyzer) checkDistinctOfStream(t *boundTable, v *ast.Distinct, on []logical.Column) bool {
	switch {
	case t.flow.kind == bounded || t.flow.kind == kept || t.scope.poison || t.flow.kind == windowed && t.flow.hasWindowColumn(on):
		return false
	case len(v.On) > 0:
		a.errorf(v, "AGGREGATE first(x) AS x BY "+a.nodeText(v.On[0])+" keeps such a table up to date", "DISTINCT ON needs all rows, and a source that is followed has no last one")
		return false
	}
	agg := &logical.Aggregate{Input: t.node}
	for _, c := range on {
		agg.Keys = append(agg.Keys, logical.Item{Column: c, Expr: c.Ref()})
	}
	a.makeResumable(agg, closingWindow{})
	t.node, t.flow = agg, streamFlow{kind: kept}
	return true
}

// checkWindowOfStream checks the partition of a function OVER the rows of a stream.
func (b *exprBinder) checkWindowOfStream(at ast.Node, partition []expr.Expr) bool {
	f := b.table.flow
	byWindow := slices.ContainsFunc(partition, func(e expr.Expr) bool {
		c, ok := e.(*expr.Column)
		return ok && slices.Contains(f.window, c.ID)
	})
	switch {
	case f.kind == bounded || f.kind == kept || f.kind == windowed && byWindow:
		return true
	case f.kind == windowed:
		b.a.errorf(at, "PARTITION BY window_end, and by what else", "OVER would look at rows of different windows, which are never all there")
	default:
		b.a.errorf(at, "AGGREGATE first, by a window or as a table that is kept up to date", "OVER needs the rows around each row, and a source that is followed has no last one")
	}
	return false
}

// withStreamMode adapts the options of a stream's sink: rows are added, and a table that is kept up to date replaces the one before.
func (a *Analyzer) withStreamMode(t *boundTable, o connect.Options) connect.Options {
	if a.stream != nil && t.flow.kind != kept && strings.EqualFold(o.Mode, "replace") {
		a.stream.Anew = true
	}
	switch {
	case t.flow.kind == bounded || a.epoch.First && o.Mode != "":
	case t.flow.kind == kept:
		if strings.EqualFold(o.Mode, "error") {
			o.Mode = ""
		}
	default:
		o.Mode = "append"
	}
	return o
}

// setFlowAfterAggregate sets the flow of a table after an aggregate of its stream.
func (a *Analyzer) setFlowAfterAggregate(t *boundTable, v *ast.Aggregate, g *aggregateContext, agg *logical.Aggregate) {
	var keys []logical.Column
	for _, k := range agg.Keys {
		if k.IsPassThrough() {
			keys = append(keys, k.Column)
		}
	}
	if v.Emit != nil && t.flow.kind != bounded {
		if !strings.EqualFold(v.Emit.On, "CLOSE") {
			a.reportUnsupported(v.Emit, "EMIT but ON CLOSE")
		} else if g.closes == nil {
			a.errorf(v.Emit, "group by tumble(), hop() or cumulate(), or leave it out: the table is kept up to date", "EMIT ON CLOSE needs a window")
		}
	}
	switch {
	case t.flow.kind == bounded || t.flow.kind == kept:
	case g.closes != nil:
		a.makeResumable(agg, *g.closes)
		t.flow = streamFlow{kind: windowed, window: g.closes.window}
	case t.flow.kind == windowed && t.flow.hasWindowColumn(keys):
		t.flow = streamFlow{kind: windowed, window: slices.DeleteFunc(slices.Clone(t.flow.window), func(id int) bool {
			return !slices.ContainsFunc(keys, func(c logical.Column) bool { return c.ID == id })
		})}
	default:
		a.makeResumable(agg, closingWindow{})
		t.flow = streamFlow{kind: kept}
	}
}
