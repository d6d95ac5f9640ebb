package incremental

import (
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// convertEmit converts EMIT ON CLOSE, EMIT ON CHANGE and EMIT EVERY.
func (c *converter) convertEmit(n *logical.Emit, d demand) relation {
	outer := c.emitsEarly
	c.emitsEarly = !n.OnClose
	r := c.countUsed(c.convert(n.Input, d.passedOn()))
	switch c.emitsEarly = outer; {
	case n.OnClose && (r.weight != nil || r.order != nil || !r.stream && r.updating):
		c.err = errCannotClose
	case n.Every > 0 && r.weight != nil:
		return c.throttle(r, n.Every)
	}
	return r
}

// hasWindows reports whether an EMIT clause above n would affect a window in n.
func (c *converter) hasWindows(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Emit:
		return false
	case *logical.SharedScan:
		return c.hasWindows(c.shared[n.ID].Input)
	case *logical.Aggregate:
		if n.Stream != nil && (n.Stream.Window != nil || n.Stream.Session != nil) {
			return true
		}
	}
	return slices.ContainsFunc(n.Inputs(), c.hasWindows)
}

// convertWindowInput converts the input of a window. Early results apply only to the last window of
// a query, because a window needs final input to bound its state.
func (c *converter) convertWindowInput(n logical.Node, d demand) relation {
	defer func(outer bool) { c.emitsEarly = outer }(c.emitsEarly)
	c.emitsEarly = false
	return c.convert(n, d)
}

var errCannotClose = &Error{
	Msg:  "EMIT ON CLOSE cannot be used here, because the rows of the result can still change",
	Hint: "group by a window over the EVENT TIME column of an append-only source, or remove EMIT",
}

// throttle holds back the changes of r until the clock reaches a multiple of the given interval in
// microseconds, and then outputs their net effect.
func (c *converter) throttle(r relation, interval int64) relation {
	now := c.epoch.Time.UnixMicro()
	due := logical.Item{
		Column: c.newColumn("the next update", types.TIMESTAMP),
		Expr:   expr.Constant(arrow.Timestamp(max(0, now-now%interval+interval))),
	}
	n := c.releaseNode(r.project(append(passed(r.cols), due)), due.Column, c.closingByClock(interval),
		"changes, until the next update is due")
	out := c.output(n, true)
	n.Replay, out.cols, out.order = false, r.cols, r.order
	c.info.CannotRebuild = "it uses EMIT EVERY, which does not store the result"
	return c.consolidated(out)
}

// closingByClock returns the range of processing times that end in this epoch. It makes an epoch
// run at each multiple of the step.
func (c *converter) closingByClock(step int64) *logical.Closing {
	c.info.Closes = true
	for other := c.info.Step; other != 0; { // the greatest common divisor
		step, other = other, step%other
	}
	c.info.Step = step
	closing := &logical.Closing{After: NoWatermark, Until: c.epoch.Time.UnixMicro()}
	if !c.epoch.PreviousTime.IsZero() {
		closing.After = c.epoch.PreviousTime.UnixMicro()
	}
	if c.epoch.Last {
		closing.Until = math.MaxInt64
	}
	return closing
}
