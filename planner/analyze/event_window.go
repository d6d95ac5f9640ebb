package analyze

import (
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// An event-time window adds two grouping keys to an AGGREGATE, the window's start and end. They are
// computed by rounding down microseconds since the Unix epoch. Rows with a NULL time belong to no
// window.

// eventWindows maps each window function allowed in BY to its usage string.
var eventWindows = map[string]string{
	"tumble": "tumble(time, size)", "hop": "hop(time, size, slide)", "session": "session(time, gap)",
	"cumulate": "cumulate(time, size, step)",
}

const (
	// maxWindowMicros limits window sizes so that 64-bit arithmetic cannot overflow.
	maxWindowMicros = int64(1) << 53
	// maxWindows is the maximum number of windows that one row can belong to.
	maxWindows = 10_000
	// windowBlock is the number of windows generated for a row at a time.
	windowBlock = 100

	microsPerDay = 24 * 60 * 60 * 1_000_000
)

// A sessionKey is a session() call whose windows are computed after the other keys have been bound.
type sessionKey struct {
	at         *ast.Call
	time       expr.Expr
	gap        int64
	start, end logical.Column
}

// bindEventWindow binds an event-time window in BY as two keys, window_start and window_end.
func (a *Analyzer) bindEventWindow(t *boundTable, k *ast.Item, c *ast.Call, g *aggregateContext, out *scope) {
	name := strings.ToLower(c.Name.Text)
	start, end := a.newColumn("window_start", types.TIMESTAMP), a.newColumn("window_end", types.TIMESTAMP)
	second := g.windowed
	ok := a.bindWindowColumns(t, k, c, name, g, &start, &end)
	if second {
		return
	}
	for _, col := range []logical.Column{start, end} {
		key := logical.Item{Column: col, Expr: col.Ref()}
		out.entries = append(out.entries, scopeEntry{name: col.Name, col: key.Column, poison: !ok})
		if ok {
			g.keys = append(g.keys, groupKey{item: key, name: col.Name, text: col.Name, window: true})
		}
	}
}

func (a *Analyzer) bindWindowColumns(
	t *boundTable, k *ast.Item, c *ast.Call, name string, g *aggregateContext, start, end *logical.Column,
) bool {
	b := &exprBinder{a: a, table: t, scope: t.scope, where: "BY"}
	want := strings.Count(eventWindows[name], ",") + 1
	switch {
	case k.Alias != nil:
		a.errorf(k.Alias, "remove AS, and RENAME the columns afterward",
			"%s() cannot have an alias because it produces two columns, window_start and window_end", name)
		return false
	case c.Star || c.Distinct || len(c.OrderBy) > 0 || c.Filter != nil || c.Over != nil || len(c.Args) != want:
		a.errorf(c, "", "invalid call of %s(); expected %s", name, eventWindows[name])
		return false
	case g.windowed:
		a.errorf(c, "use a separate AGGREGATE for each window", "the BY clause can contain only one event-time window")
		return false
	}
	g.windowed = true
	ts := b.bindWindowTime(c, name)
	var d [2]int64
	ok := ts != nil
	for i, arg := range c.Args[1:] {
		var good bool
		d[i], good = b.bindMicroseconds(arg, name)
		ok = ok && good
	}
	if !ok {
		return false
	}
	if !ts.Type().IsTemporal() && ts.Type().Kind != types.Null {
		a.errorf(c.Args[0], "cast it, or parse it with strptime", "%s() requires a TIMESTAMP or DATE, not %s",
			name, ts.Type())
		return false
	}
	m := a.newWindowMath(name, ts.Type(), d, t.flow.kind)
	start.Type, end.Type = m.clock, m.clock
	if !m.onCalendar {
		ts = mustCast(ts, m.clock)
	}
	if name == "session" {
		g.session = &sessionKey{at: c, time: ts, gap: d[0], start: *start, end: *end}
		return true
	}
	return a.unnestWindows(t, c, name, m.windowedTime(ts), d, *start, *end, m) &&
		a.noteTimeWindow(t, g, c, name, d, *start, *end, m)
}

// unnestWindows produces one row for each window that an input row belongs to, with the window's
// start and end.
func (a *Analyzer) unnestWindows(
	t *boundTable, c *ast.Call, name string, ts expr.Expr, d [2]int64, start, end logical.Column, e *windowMath,
) bool {
	switch name {
	case "tumble":
		known := not(expr.MustCall("is_null", ts))
		from := floorToMultiple(expr.MustCall("epoch_us", ts), d[0])
		t.node = extendNode(&logical.Filter{Input: t.node, Cond: known}, []logical.Item{
			{Column: start, Expr: e.timeFromMicros(from)},
			{Column: end, Expr: e.timeFromMicros(expr.MustCall("+", from, expr.Constant(d[0])))},
		})
	case "hop":
		if count := (d[0]-1)/d[1] + 1; count > maxWindows {
			return a.reportTooManyWindows(c, name, count)
		}
		us := expr.MustCall("epoch_us", ts)
		first := expr.MustCall("+", floorToMultiple(expr.MustCall("-", us, expr.Constant(d[0])), d[1]),
			expr.Constant(d[1]))
		at := a.unnestNumbers(t, first, us, d[1], (d[0]-1)/d[1]+1)
		t.node = extendNode(t.node, []logical.Item{
			{Column: start, Expr: e.timeFromMicros(at)},
			{Column: end, Expr: e.timeFromMicros(expr.MustCall("+", at, expr.Constant(d[0])))},
		})
	case "cumulate":
		if d[0]%d[1] != 0 {
			a.errorf(c.Args[2], "", "the size of cumulate() must be a multiple of its step")
			return false
		}
		if d[0]/d[1] > maxWindows {
			return a.reportTooManyWindows(c, name, d[0]/d[1])
		}
		us := expr.MustCall("epoch_us", ts)
		base := floorToMultiple(us, d[0])
		// The first window is aligned with the base, because the window size is a multiple of the
		// step.
		first := expr.MustCall("+", floorToMultiple(us, d[1]), expr.Constant(d[1]))
		last := expr.MustCall("+", base, expr.Constant(d[0]))
		at := a.unnestNumbers(t, first, last, d[1], d[0]/d[1])
		t.node = extendNode(t.node, []logical.Item{
			{Column: start, Expr: e.timeFromMicros(base)},
			{Column: end, Expr: e.timeFromMicros(at)},
		})
	}
	return true
}

func (a *Analyzer) reportTooManyWindows(c *ast.Call, name string, n int64) bool {
	a.errorf(c, "", "%s() would assign each row to %d windows; the limit is %d", name, n, maxWindows)
	return false
}

// unnestNumbers produces one row for each of first, first+step, …, last, and returns a reference to
// that value. The "most" argument is an upper bound on the number of values. The values are
// generated in blocks to keep batches small.
func (a *Analyzer) unnestNumbers(t *boundTable, first, last expr.Expr, step, most int64) expr.Expr {
	if most > windowBlock {
		block := a.newColumn("block", types.INT)
		blocks := expr.MustCall("range", expr.Constant(int64(0)), expr.Constant(most*step),
			expr.Constant(windowBlock*step))
		t.node = &logical.Unnest{Input: t.node, List: blocks, Element: block}
		from := expr.MustCall("+", first, block.Ref())
		to := expr.MustCall("+", from, expr.Constant((windowBlock-1)*step))
		first, last = from, expr.MustCall("least", last, to)
	}
	at := a.newColumn("window", types.INT)
	t.node = &logical.Unnest{
		Input: t.node, List: expr.MustCall("generate_series", first, last, expr.Constant(step)), Element: at,
	}
	return at.Ref()
}

// bindMicroseconds binds a constant duration and returns it in microseconds.
func (b *exprBinder) bindMicroseconds(at ast.Expr, name string) (int64, bool) {
	lit, ok := b.bindConstant(at, "the duration in "+name+"()")
	if !ok {
		return 0, false
	}
	if lit.T.Kind == types.String {
		x := b.castTo(at, lit, types.INTERVAL)
		if lit, ok = x.(*expr.Literal); !ok {
			return 0, false
		}
	}
	iv, ok := lit.Value.(arrow.MonthDayNanoInterval)
	const day = int64(24 * time.Hour / time.Microsecond)
	us := int64(iv.Days)*day + iv.Nanoseconds/1000
	switch {
	case !ok:
		b.a.errorf(at, "write a duration such as 10s, 5m, 1h or 7d",
			"%s() requires a duration here, not %s", name, lit.T)
	case iv.Months != 0:
		b.a.errorf(at, "specify the duration in days, or group BY date_trunc('month', …)",
			"%s() does not support months, which vary in length", name)
	case iv.Nanoseconds%1000 != 0:
		b.a.errorf(at, "", "the duration in %s() must be a multiple of one microsecond", name)
	case us <= 0:
		b.a.errorf(at, "", "the duration in %s() must be greater than 0", name)
	case iv.Days > 1<<20 || us > maxWindowMicros:
		b.a.errorf(at, "", "the duration in %s() must be at most 285 years", name)
	default:
		return us, true
	}
	return 0, false
}

// windowMath builds the expressions for window boundaries.
type windowMath struct {
	clock      types.Type // type of the boundaries: TIMESTAMP or DATETIME
	onCalendar bool       // windows align to midnight in the session's time zone
	days       bool       // every boundary is a midnight
}

// newWindowMath returns the windowMath for a window with the given durations and time column type.
// Windows over a stream always use TIMESTAMP.
func (a *Analyzer) newWindowMath(name string, ts types.Type, d [2]int64, over flowKind) *windowMath {
	m := &windowMath{clock: types.TIMESTAMP, days: d[1]%microsPerDay == 0}
	if ts.Kind == types.Datetime && over != sourceRows {
		m.clock = types.DATETIME
		return m
	}
	m.onCalendar = name != "session" && d[0]%microsPerDay == 0 && a.Zoned != nil && a.Zoned()
	return m
}

// windowedTime returns the value used to assign windows. For calendar windows, that is the local
// time in the session's time zone.
func (m *windowMath) windowedTime(ts expr.Expr) expr.Expr {
	if m.onCalendar {
		return mustCast(mustCast(ts, types.TIMESTAMP), types.DATETIME)
	}
	return ts
}

// timeFromMicros converts microseconds since the Unix epoch to a window boundary.
func (m *windowMath) timeFromMicros(us expr.Expr) expr.Expr {
	t := expr.MustCall("make_timestamp", us)
	if m.clock.Kind == types.TIMESTAMP.Kind && !m.onCalendar {
		return t
	}
	t = expr.MustCall("timezone", expr.Constant("UTC"), t)
	if !m.onCalendar {
		return t
	}
	t = mustCast(t, types.TIMESTAMP)
	if m.days { // if midnight occurs twice, use the first
		t = expr.MustCall("date_trunc", expr.Constant("day"), t)
	}
	return t
}

// floorToMultiple rounds x down to a multiple of d.
func floorToMultiple(x expr.Expr, d int64) expr.Expr {
	width := expr.Constant(d)
	rest := expr.MustCall("%", expr.MustCall("+", expr.MustCall("%", x, width), width), width)
	return expr.MustCall("-", x, rest)
}

// numberSessions assigns rows to session windows within each group of the other keys. A row starts
// a new session if it follows the previous row by more than the gap.
func (a *Analyzer) numberSessions(t *boundTable, g *aggregateContext) {
	s := g.session
	e := &windowMath{clock: s.start.Type}
	t.node = &logical.Filter{Input: t.node, Cond: not(expr.MustCall("is_null", s.time))}
	p := &columnMaker{a: a, known: computedBy(t.node)}
	ts := p.columnFor(s.time)
	var by []logical.Column
	for i, k := range g.keys {
		if k.window {
			continue
		}
		col := p.columnFor(k.item.Expr)
		g.keys[i].item.Expr = col.Ref()
		by = append(by, col)
	}
	t.node = extendNode(t.node, p.added.items)
	order := []logical.SortKey{{Column: ts}}
	before := a.newColumn("before", ts.Type)
	t.node = &logical.Window{
		Input: t.node, Partition: by, Order: order, StartsSessions: true,
		Items: []logical.WindowItem{{Column: before, Fn: "lag", Args: []expr.Expr{ts.Ref()}}},
	}
	apart := expr.MustCall(">", expr.MustCall("-", expr.MustCall("epoch_us", ts.Ref()),
		expr.MustCall("epoch_us", before.Ref())), expr.Constant(s.gap))
	begins := expr.MustBuild(expr.NewCase([]expr.When{{If: apart, Then: expr.Constant(int64(1))}},
		expr.Constant(int64(0))))
	began := a.newColumn("begins", types.INT)
	t.node = extendNode(t.node, []logical.Item{{Column: began, Expr: begins}})
	// The frame includes ties, because the two window functions may see tied rows in different
	// orders.
	number := a.newWindowAggregate("sum", began, logical.Frame{
		Unit: "range", Start: logical.Bound{Kind: logical.UnboundedPreceding},
		End: logical.Bound{Kind: logical.CurrentRow},
	})
	whole := logical.Frame{
		Unit: "rows", Start: logical.Bound{Kind: logical.UnboundedPreceding},
		End: logical.Bound{Kind: logical.UnboundedFollowing},
	}
	first := a.newWindowAggregate("min", ts, whole)
	last := a.newWindowAggregate("max", ts, whole)
	t.node = &logical.Window{Input: t.node, Partition: by, Order: order, Items: []logical.WindowItem{number}}
	t.node = &logical.Window{
		Input: t.node, Partition: append(append([]logical.Column(nil), by...), number.Column),
		Items: []logical.WindowItem{first, last},
	}
	t.node = extendNode(t.node, []logical.Item{
		{Column: s.start, Expr: e.timeFromMicros(expr.MustCall("epoch_us", first.Ref()))},
		{Column: s.end,
			Expr: e.timeFromMicros(expr.MustCall("+", expr.MustCall("epoch_us", last.Ref()), expr.Constant(s.gap)))},
	})
}

// newWindowAggregate returns a window item that applies the aggregate fn to col over frame f.
func (a *Analyzer) newWindowAggregate(fn string, col logical.Column, f logical.Frame) logical.WindowItem {
	call := expr.MustAggregate(fn, nil, col.Ref())
	return logical.WindowItem{Column: a.newColumn(expr.AggString(call), call.T), Agg: call, Frame: f}
}
