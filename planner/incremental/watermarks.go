package incremental

import (
	"context"
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// A mark is the watermark of one column of an append-only stream: a lower bound for the values that
// later epochs produce. The bound is a nondecreasing function of the query's watermark.
//
// The mark of a source column holds only if the late rows are dropped. That happens once an
// operator relies on the mark (see enforce), so a query that has no such operator keeps all rows.
type mark struct {
	id int       // ID of the column
	of expr.Expr // the bound, as an expression over watermarkRef

	// clocks holds the clocks that must drop late rows. It is empty if the bound is guaranteed, in
	// which case the column is also never NULL.
	clocks []*clock
	// exact is set if applying the bound expression (the "of" field) to a row's event time yields
	// the column's value. Only then can a clock determine which rows violate the bound.
	exact bool
	// lineage lists the IDs of the columns that this column is derived from, followed by the
	// column's own ID.
	lineage []int
}

var watermarkRef = &expr.Column{ID: logical.EventTimeID, Name: "watermark", T: types.TIMESTAMP}

func guaranteedMark(id int, of expr.Expr) mark { return mark{id: id, of: of, lineage: []int{id}} }

func (m mark) isGuaranteed() bool { return len(m.clocks) == 0 }

// withDependents returns m and the marks of all columns that are derived from m's column, each
// converted to a guaranteed mark.
func (m mark) withDependents(marks []mark) (out []mark) {
	for _, other := range marks {
		if slices.Contains(other.lineage, m.lineage[len(m.lineage)-1]) {
			other.clocks = nil
			out = append(out, other)
		}
	}
	return out
}

// replaceColumn returns an expression with its only column replaced.
func replaceColumn(e, with expr.Expr) expr.Expr {
	return expr.Rewrite(e, func(x expr.Expr) expr.Expr {
		if _, ok := x.(*expr.Column); ok {
			return with
		}
		return x
	})
}

// markBelow returns the mark of e's input column, provided that e is a nondecreasing function of
// that column.
func (t timeline) markBelow(e expr.Expr) (mark, bool) {
	if col := monotonicInput(e); col != nil {
		if at := slices.IndexFunc(t.marks, func(m mark) bool { return m.id == col.ID }); at >= 0 {
			return t.marks[at], true
		}
	}
	return mark{}, false
}

// marksOf returns the watermarks of the columns that a projection computes.
func (t timeline) marksOf(items []logical.Item) (marks []mark) {
	if len(t.marks) == 0 {
		return nil
	}
	for _, it := range items {
		m, ok := t.markBelow(it.Expr)
		if !ok {
			continue
		}
		if _, isCopy := it.Expr.(*expr.Column); !isCopy {
			m.of, m.lineage = replaceColumn(it.Expr, m.of), append(slices.Clip(m.lineage), it.ID)
		}
		m.id = it.ID
		marks = append(marks, m)
	}
	return marks
}

// marksAfterUnnest adds the mark of an ascending series, such as the starts of a row's hop windows.
func (t timeline) marksAfterUnnest(n *logical.Unnest) []mark {
	series, ok := n.List.(*expr.Call)
	if !ok || series.Fn != "generate_series" || len(series.Args) != 3 || !isPositive(series.Args[2]) {
		return t.marks
	}
	marks := t.marksOf([]logical.Item{{Column: n.Element, Expr: series.Args[0]}})
	for i := range marks {
		marks[i].exact = false
	}
	return append(marks, t.marks...)
}

// monotonicInput returns the column that e reads if e is a nondecreasing function of that column,
// and nil otherwise.
func monotonicInput(e expr.Expr) *expr.Column {
	if t := e.Type(); !t.HasClock() && !t.Equal(types.INT) {
		return nil
	}
	switch e := e.(type) {
	case *expr.Column:
		return e
	case *expr.Cast:
		if e.Zone == "" && e.T.HasClock() && e.Arg.Type().HasClock() {
			return monotonicInput(e.Arg)
		}
	case *expr.Call:
		if arg := monotonicArgument(e); arg != nil {
			return monotonicInput(arg)
		}
	}
	return nil
}

// monotonicArgument returns the argument in which a call is nondecreasing, or nil if there is none.
// Adding months to a timestamp does not preserve order, and neither does adding days in a time
// zone.
func monotonicArgument(call *expr.Call) expr.Expr {
	args := call.Args
	switch {
	case len(args) == 1 && (call.Fn == "epoch_us" || call.Fn == "make_timestamp" && call.Zone == ""):
		return args[0]
	case len(args) != 2:
	case isRounding(call):
		return args[1]
	case call.Zone != "":
	case call.Fn == "+" && isFixedDistance(args[0]):
		return args[1]
	case call.Fn == "+" && isFixedDistance(args[1]),
		call.Fn == "-" && (isFixedDistance(args[1]) || isRemainderOf(args[1], args[0])):
		return args[0]
	}
	return nil
}

// isRounding reports whether a call rounds its second argument down.
func isRounding(call *expr.Call) bool {
	if call.Fn != "time_bucket" && call.Fn != "date_trunc" || len(call.Args) != 2 {
		return false
	}
	unit, ok := call.Args[0].(*expr.Literal)
	return ok && unit.Value != nil && call.Zone == ""
}

func isFixedDistance(e expr.Expr) bool {
	l, ok := e.(*expr.Literal)
	if !ok {
		return false
	}
	interval, isInterval := l.Value.(arrow.MonthDayNanoInterval)
	_, isInteger := l.Value.(int64)
	return isInteger || isInterval && interval.Months == 0
}

func isPositive(e expr.Expr) bool {
	l, ok := e.(*expr.Literal)
	if !ok {
		return false
	}
	n, _ := l.Value.(int64)
	return n > 0
}

// isRemainderOf reports whether e is (x % d + d) % d, which window functions subtract from x to
// round it down.
func isRemainderOf(e, x expr.Expr) bool {
	call, ok := e.(*expr.Call)
	if !ok || call.Fn != "%" || !isPositive(call.Args[1]) || !x.Type().Equal(types.INT) {
		return false
	}
	d := call.Args[1]
	return expr.Equal(call.Args[0], expr.MustCall("+", expr.MustCall("%", x, d), d))
}

// usableMark returns the mark of e's input column, provided that e is a nondecreasing function of
// that column and an operator can rely on the mark.
func (r *relation) usableMark(e expr.Expr) (mark, bool) {
	m, ok := r.markBelow(e)
	return m, ok && r.stream && r.weight == nil && r.order == nil && (m.exact || m.isGuaranteed())
}

// markedColumn returns one of cols that has a usable mark, preferring a guaranteed mark.
func (r *relation) markedColumn(cols []logical.Column) (col logical.Column, m mark, ok bool) {
	for _, candidate := range cols {
		if found, usable := r.usableMark(candidate.Ref()); usable &&
			(!ok || found.isGuaranteed() && !m.isGuaranteed()) {
			col, m, ok = candidate, found, true
		}
	}
	return col, m, ok
}

// enforce turns a usable mark of r into a guaranteed one, by dropping the rows that are late or
// have no event time.
func (c *converter) enforce(r relation, m mark) relation {
	if m.isGuaranteed() {
		return r
	}
	col := r.cols[slices.IndexFunc(r.cols, func(col logical.Column) bool { return col.ID == m.id })]
	bound := boundAt(m.of, c.epoch.LateBefore)
	r.node = &logical.Filter{Input: r.node, Cond: atLeast(col.Ref(), bound)}
	c.reportLateRows(m.clocks, r.counters, false, func(eventTime expr.Expr) expr.Expr {
		return expr.MustCall("not", atLeast(replaceColumn(m.of, eventTime), bound))
	})
	r.marks = append(m.withDependents(r.marks), r.marks...) // a column's first watermark takes precedence
	return r
}

// bounds returns the lower bounds for the values of this epoch and for those of later epochs.
func (c *converter) bounds(of expr.Expr) (current, later int64) {
	return boundAt(of, c.epoch.PreviousWatermark), boundAt(of, c.epoch.Watermark)
}

// closing returns the range of values that become final in this epoch.
func (c *converter) closing(of expr.Expr) *logical.Closing {
	c.info.Closes = true
	current, later := c.bounds(of)
	closing := &logical.Closing{After: max(current, NoWatermark+1) - 1, Until: max(later, NoWatermark+1) - 1}
	if c.epoch.Last {
		closing.Until = math.MaxInt64
	}
	return closing
}

// boundAt evaluates the bound of a mark. It returns NoWatermark if there is no bound.
func boundAt(of expr.Expr, watermark int64) int64 {
	if watermark == NoWatermark || of == expr.Expr(watermarkRef) {
		return watermark
	}
	folded, _ := expr.Fold(context.Background(), replaceColumn(of, expr.Constant(arrow.Timestamp(watermark))))
	if l, ok := folded.(*expr.Literal); ok {
		switch v := l.Value.(type) {
		case int64:
			return v
		case arrow.Timestamp:
			return int64(v)
		}
	}
	return NoWatermark
}

// atLeast returns the condition e >= bound, for an integer or a timestamp in microseconds.
func atLeast(e expr.Expr, bound int64) expr.Expr {
	switch {
	case bound == NoWatermark:
		return isNotNull(e)
	case e.Type().HasClock():
		return expr.MustCall(">=", e, &expr.Literal{Value: arrow.Timestamp(bound), T: e.Type()})
	}
	return expr.MustCall(">=", e, integer(bound))
}

// isOpen returns a condition that is true if e is greater than all values that become final in this
// epoch.
func isOpen(e expr.Expr, closing *logical.Closing) expr.Expr {
	switch closing.Until {
	case math.MaxInt64:
		return expr.Constant(false)
	case NoWatermark:
		return isNotNull(e)
	}
	return atLeast(e, closing.Until+1)
}

func least(a, b expr.Expr) expr.Expr {
	if expr.Equal(a, b) {
		return a
	}
	return expr.MustCall("least", a, b)
}

// unionMarks returns the marks of the union of two streams that have the same columns.
func unionMarks(left, right []mark) (out []mark) {
	for _, l := range left {
		at := slices.IndexFunc(right, func(r mark) bool { return r.id == l.id })
		if at < 0 || slices.ContainsFunc(out, func(m mark) bool { return m.id == l.id }) {
			continue
		}
		r := right[at]
		if !expr.Equal(l.of, r.of) && !(l.isGuaranteed() && r.isGuaranteed()) {
			continue
		}
		m := guaranteedMark(l.id, least(l.of, r.of))
		m.clocks, m.exact = union(l.clocks, r.clocks), (l.exact || l.isGuaranteed()) && (r.exact || r.isGuaranteed())
		out = append(out, m)
	}
	return out
}
