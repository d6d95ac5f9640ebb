package analyze

import (
	"strings"
	"time"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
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
	if t.flow.kind == bounded {
		return true
	}
	w := &logical.TimeWindow{
		Start: start.ID, End: end.ID, SharedStart: name == "cumulate", Text: name + "(" + t.flow.time,
		WholeDays: d[0]%microsPerDay == 0,
	}
	if g.closes = w; byArrival {
		w.Text = name + "(proc_time()"
	} else if t.flow.kind == derivedRows {
		w.Text = name + "(" + a.nodeText(c.Args[0])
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
	case t.flow.kind == sourceRows:
		last := d[0] // the last window that contains a row starts at a multiple of this duration
		if name == "hop" {
			last = d[1]
		}
		at := math.windowedTime(&expr.Column{ID: logical.EventTimeID, Name: t.flow.time, T: types.TIMESTAMP})
		w.LastEnd = expr.MustCall("+", floorToMultiple(expr.MustCall("epoch_us", at), last), expr.Constant(d[0]))
		if last > d[0] { // a row that falls in the gap between two windows is never late
			inWindow := expr.MustCall("<", expr.MustCall("epoch_us", at), w.LastEnd)
			w.LastEnd = expr.MustBuild(expr.NewCase([]expr.When{{If: inWindow, Then: w.LastEnd}},
				expr.Constant(maxWindowMicros)))
		}
		if math.onCalendar {
			w.LastEnd = expr.MustCall("epoch_us", math.timeFromMicros(w.LastEnd))
		}
	}
	return true
}

// bindEmit binds an EMIT clause, which may be nil. It has no effect on a bounded query, whose rows
// are all final.
func (a *Analyzer) bindEmit(t *boundTable, emit *ast.Emit) {
	if emit == nil {
		return
	}
	n := &logical.Emit{Input: t.node, OnClose: emit.On == "CLOSE"}
	if emit.Every != nil {
		before := len(a.diags.List)
		if n.Every = a.bindDuration(emit.Every).Microseconds(); n.Every < 1000 && len(a.diags.List) == before {
			a.errorf(emit.Every, "write EMIT ON CHANGE to get every change", "EMIT EVERY requires at least 1ms")
		}
	}
	if t.flow.kind != bounded && !t.scope.poison {
		t.node = n
	}
}
