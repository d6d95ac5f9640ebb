package incremental

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// filter applies a condition to r. If the condition uses now() and the rows are part of a current
// result, rows enter and leave that result as time passes.
func (c *converter) filter(r relation, cond expr.Expr, d demand) relation {
	r, n := withArrivalTime(c, r, &logical.Filter{Cond: cond})
	if !r.stream || !usesClock(cond) || !c.followsClock(r, d) {
		r = c.repeatable(r, n, d)
		return r.with(withInput(n, r.node))
	}
	for _, part := range logical.Conjuncts(n.Cond) {
		limit, ok := timeLimitOf(part)
		switch {
		case ok && r.stream:
			r = c.hold(r, limit, part)
		case usesClock(part):
			r = c.filter(c.whole(r, "the condition on now() is evaluated for all rows in every epoch"), part, d)
		default:
			r = c.filter(r, part, d)
		}
	}
	return r
}

// A timeLimit is a comparison of a row's value with a bound that increases with the current time.
type timeLimit struct {
	value, bound expr.Expr
	fn           string // <, <=, > or >=
}

var mirrored = map[string]string{"<": ">", "<=": ">=", ">": "<", ">=": "<="}

func timeLimitOf(cond expr.Expr) (l timeLimit, ok bool) {
	call, ok := cond.(*expr.Call)
	if !ok || mirrored[call.Fn] == "" {
		return l, false
	}
	l = timeLimit{call.Args[0], call.Args[1], call.Fn}
	if usesClock(l.value) {
		l = timeLimit{l.bound, l.value, mirrored[l.fn]}
	}
	return l, growsWithTime(l.bound) && !expr.ChangesBetweenQueries(l.value) && l.value.Type().Equal(l.bound.Type())
}

// growsWithTime reports whether e reads no column and does not decrease as time passes.
func growsWithTime(e expr.Expr) bool {
	isConstant := func(e expr.Expr) bool {
		l, ok := e.(*expr.Literal)
		return ok && l.Value != nil
	}
	switch e := e.(type) {
	case *expr.Cast:
		return e.T.IsTemporal() && e.Arg.Type().IsTemporal() && growsWithTime(e.Arg)
	case *expr.Call:
		varying := slices.IndexFunc(e.Args, func(arg expr.Expr) bool { return !isConstant(arg) })
		if varying < 0 ||
			slices.ContainsFunc(e.Args[varying+1:], func(arg expr.Expr) bool { return !isConstant(arg) }) {
			return isClockCall(e)
		}
		switch e.Fn {
		case "+", "date_trunc", "time_bucket", "epoch", "epoch_ms", "epoch_us":
			return growsWithTime(e.Args[varying])
		case "-":
			return varying == 0 && e.T.Kind != types.Interval && growsWithTime(e.Args[0])
		}
	}
	return false
}

// hold keeps each row of r until the time limit's bound has moved past the row's value.
func (c *converter) hold(r relation, l timeLimit, cond expr.Expr) relation {
	r = c.countUsed(r)
	cols := r.cols
	r, keys := c.compute(r, []expr.Expr{l.value})
	r.node = &logical.Filter{Input: r.node, Cond: isNotNull(keys[0].Ref())}
	in := r.input(keys)
	in.Order = nil
	what := "filter " + expr.String(cond)
	c.storeInput(&in, what)
	n := &logical.Stateful{
		Rule: logical.Hold, From: []logical.StateInput{in}, Out: in.Cols, Bound: l.bound, What: what,
		Retract: l.fn == ">" || l.fn == ">=", Inclusive: l.fn == ">" || l.fn == "<=",
		Keeps: "rows, until the condition becomes true",
	}
	if n.Retract {
		n.Keeps = "rows, until the condition becomes false"
	}
	c.info.Ticks = true
	out := c.output(n, n.Retract || r.weight != nil)
	out.cols, out.order, out.updating = cols, r.order, out.updating || r.updating
	return out
}
