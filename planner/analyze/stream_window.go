package analyze

import (
	"strings"
	"time"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// Windows over a stream are computed like windows over bounded input, but they also close. An
// event-time window closes when the watermark passes its end, and a processing-time window closes
// when the system clock does.

// isArrivalTime reports whether e is a call of proc_time.
func isArrivalTime(e ast.Expr) bool {
	c, ok := e.(*ast.Call)
	return ok && strings.EqualFold(c.Name.Text, "proc_time")
}

// bindWindowTime binds the time argument of an event-time window function.
func (b *exprBinder) bindWindowTime(c *ast.Call, name string) expr.Expr {
	a, f, at := b.a, b.table.flow, c.Args[0]
	if isArrivalTime(at) && f.kind == bounded {
		a.errorf(at, "use a timestamp column instead", "%s(proc_time(), …) requires a stream", name)
		return nil
	}
	ts := b.bind(at)
	if ts == nil || f.kind != sourceRows || name == "session" || isArrivalTime(at) {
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

// noteTimeWindow records the window of an aggregate over a stream, so that its groups can close.
func (a *Analyzer) noteTimeWindow(
	t *boundTable, g *aggregateContext, c *ast.Call, name string, d [2]int64, start, end logical.Column,
	math *windowMath,
) bool {
	byArrival := isArrivalTime(c.Args[0])
	if t.flow.kind != sourceRows && !byArrival {
		return true
	}
	w := &logical.TimeWindow{
		Start: start.ID, End: end.ID, SharedStart: name == "cumulate", Text: name + "(" + t.flow.time,
	}
	if g.closes = w; byArrival {
		w.Text = name + "(proc_time()"
	}
	for _, us := range d[:len(c.Args)-1] {
		w.Text += ", " + shortDuration(us)
	}
	w.Text += ")"
	switch {
	case byArrival && math.onCalendar:
		w.Step = 15 * 60 * 1_000_000 // all time zone offsets are multiples of 15 minutes
	case byArrival && name == "tumble":
		w.Step = d[0]
	case byArrival:
		w.Step = d[1]
	default:
		last := d[0] // a row's last window starts at a multiple of this duration
		if name == "hop" {
			last = d[1]
		}
		at := math.windowedTime(&expr.Column{ID: logical.EventTimeID, Name: t.flow.time, T: types.TIMESTAMP})
		w.LastEnd = expr.MustCall("+", floorToMultiple(expr.MustCall("epoch_us", at), last), expr.Constant(d[0]))
		if math.onCalendar {
			w.LastEnd = expr.MustCall("epoch_us", math.timeFromMicros(w.LastEnd))
		}
	}
	return true
}

// checkEmit checks the EMIT clause of an aggregate over a stream. window is nil if the aggregate
// has no window that can close.
func (a *Analyzer) checkEmit(t *boundTable, emit *ast.Emit, window *logical.TimeWindow) {
	switch {
	case emit == nil || t.flow.kind == bounded:
	case !strings.EqualFold(emit.On, "CLOSE"):
		a.report(errkind.Unsupported, emit, "", "only EMIT ON CLOSE is supported")
	case window == nil && t.flow.kind == derivedRows:
		a.errorf(emit, "remove EMIT to get an updating result",
			"EMIT ON CLOSE is not supported after an aggregate or a join of two streams")
	case window == nil:
		a.errorf(emit, "group by tumble(), hop() or cumulate(), or remove EMIT to get an updating result",
			"EMIT ON CLOSE requires a window")
	default:
		window.MustClose = true
	}
}
