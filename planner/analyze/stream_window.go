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

// Windows over a stream are computed like windows over bounded input, but they also close. An
// event-time window closes when the watermark passes its end, and a processing-time window closes
// when the system clock does.

// A closingWindow is the window that determines when the groups of a stream are final.
type closingWindow struct {
	end    int    // column ID of window_end
	until  int64  // windows that end by this time, in µs, are closed
	window []int  // see streamFlow.window
	text   string // the window call in normalized form
}

// isArrivalTime reports whether e is a call of proc_time.
func isArrivalTime(e ast.Expr) bool {
	c, ok := e.(*ast.Call)
	return ok && strings.EqualFold(c.Name.Text, "proc_time")
}

// bindWindowTime binds the time argument of an event-time window function.
func (b *exprBinder) bindWindowTime(c *ast.Call, name string) expr.Expr {
	a, f, at := b.a, b.table.flow, c.Args[0]
	switch {
	case isArrivalTime(at) && f.kind != unbounded:
		a.errorf(at, "use a timestamp column instead", "%s(proc_time(), …) requires a stream", name)
		return nil
	case f.kind == windowed:
		a.reportUnsupported(c, name+"() over the results of another window")
		return nil
	case f.kind == unbounded && name == "session":
		a.reportUnsupported(c, "session() over a stream")
		return nil
	case isArrivalTime(at):
		return timestampLiteral(a.epoch.Time.UnixMicro())
	}
	ts := b.bind(at)
	if ts == nil || f.kind != unbounded {
		return ts
	}
	if f.event == 0 && ts.Type().IsTemporal() {
		return a.useWindowTime(b.table, at, ts)
	}
	if f.event == 0 {
		a.errorf(at, "declare it after the source: … FOLLOW EVENT TIME "+a.nodeText(at)+" WATERMARK 5s",
			"%s() over a stream requires an event time column, but this argument has type %s", name, ts.Type())
		return nil
	}
	if col, ok := ts.(*expr.Column); !ok || col.ID != f.event {
		a.errorf(at, "use the EVENT TIME column here, or add EVENT TIME after the verb that computes this value",
			"%s() over a stream must use the event time column", name)
		return nil
	}
	return ts
}

// shortDuration formats a duration given in microseconds, omitting trailing zero units.
func shortDuration(us int64) string {
	text := (time.Duration(us) * time.Microsecond).String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

func timestampLiteral(us int64) expr.Expr { return expr.Constant(arrow.Timestamp(us)) }

// setWindowClose records when the windows of a stream close, and filters out rows whose windows are
// already closed.
func (a *Analyzer) setWindowClose(
	t *boundTable, g *aggregateContext, c *ast.Call, name string, d [2]int64, start, end logical.Column,
	math *windowMath,
) bool {
	if t.flow.kind != unbounded {
		return true
	}
	g.closes = &closingWindow{
		end: end.ID, until: a.epoch.windowsClosedUntil(a.epoch.Watermark), window: []int{start.ID, end.ID},
	}
	of := t.flow.time
	if isArrivalTime(c.Args[0]) {
		of = "proc_time()"
	}
	g.closes.text = name + "(" + of
	for _, us := range d[:len(c.Args)-1] {
		g.closes.text += ", " + shortDuration(us)
	}
	g.closes.text += ")"
	step := d[0]
	if name == "cumulate" {
		g.closes.window = []int{end.ID} // cumulative windows share their start
	}
	if name != "tumble" {
		step = d[1]
	}
	if math.onCalendar {
		step = 15 * 60 * 1_000_000 // all time zone offsets are multiples of 15 minutes
	}
	if isArrivalTime(c.Args[0]) {
		g.closes.until = a.epoch.windowsClosedUntil(a.epoch.Time.UnixMicro())
		if s := a.useStream(); s.Step == 0 || step < s.Step {
			s.Step = step
		}
		return true
	}
	a.noteWindowed(t.flow)
	if a.epoch.Watermark == NoWatermark {
		return true
	}
	t.node = &logical.Filter{Input: t.node, Cond: expr.MustCall(">", end.Ref(), timestampLiteral(a.epoch.Watermark))}
	last := d[0] // a row's last window starts at a multiple of this
	if name == "hop" {
		last = d[1]
	}
	a.defineLateRows(t.flow.clocks, func(time expr.Expr) expr.Expr {
		ends := expr.MustCall("+", floorToMultiple(expr.MustCall("epoch_us",
			math.windowedTime(mustCast(time, types.TIMESTAMP))), last), expr.Constant(d[0]))
		if math.onCalendar {
			ends = expr.MustCall("epoch_us", math.timeFromMicros(ends))
		}
		return &expr.Logic{
			Args: []expr.Expr{
				not(expr.MustCall("is_null", time)), expr.MustCall("<=", ends, expr.Constant(a.epoch.Watermark)),
			},
		}
	})
	return true
}
