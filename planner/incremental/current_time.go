package incremental

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// This file handles the expressions whose value depends on when they are evaluated. Conditions on
// now() that can be maintained without rereading all rows are handled in filter.go.

// usesClock reports whether e depends on the current time. proc_time() does not count, because it
// is the time at which a row arrives.
func usesClock(e expr.Expr) bool { return contains(e, isClockCall) }

func isClockCall(e expr.Expr) bool {
	call, ok := e.(*expr.Call)
	return ok && (call.Fn == "now" || call.Fn == "current_date")
}

// testsClock reports whether e contains a condition on the current time.
func testsClock(e expr.Expr) bool {
	return contains(e, func(x expr.Expr) bool { return x.Type().Kind == types.Bool && usesClock(x) })
}

func contains(e expr.Expr, is func(expr.Expr) bool) (found bool) {
	expr.Walk(e, func(x expr.Expr) bool {
		found = found || is(x)
		return !found
	})
	return found
}

// followsClock reports whether a condition on now() must be checked again for the earlier rows of a
// stream. It is checked only once, on arrival, if the rows go straight to an append-only output.
func (c *converter) followsClock(r relation, d demand) bool {
	return r.weight != nil || !c.epoch.Format1 && (r.updating || d.updating)
}

// repeatable prepares r for evaluating the expressions of n, which may be nondeterministic. It
// converts r to a bounded relation if those expressions must be reevaluated for all rows in every
// epoch. See the package documentation.
func (c *converter) repeatable(r relation, n logical.Node, d demand) relation {
	exprs := logical.Exprs(n)
	switch {
	case r.weight != nil && slices.ContainsFunc(exprs, expr.ChangesBetweenQueries):
		r = c.whole(r, "now() or random() is evaluated for all rows in every epoch")
	case !r.stream || !c.followsClock(r, d):
	case slices.ContainsFunc(exprs, testsClock):
		r = c.whole(r, "the condition on now() is evaluated for all rows in every epoch")
	case slices.ContainsFunc(exprs, usesClock):
		// For backward compatibility, now() means the arrival time in queries such as max(now()) BY
		// host.
		c.addNotice("outside a condition, now() returns each row's arrival time and is not updated later; " +
			"write proc_time() to make that explicit")
	}
	c.noteUnrepeatable(&r, exprs)
	return r
}

func (c *converter) noteUnrepeatable(r *relation, exprs []expr.Expr) {
	if !r.stream {
		r.unstable = r.unstable || slices.ContainsFunc(exprs, expr.ChangesBetweenQueries)
		r.usesClock = r.usesClock || slices.ContainsFunc(exprs, usesClock)
	}
}

// withArrivalTime replaces proc_time() in the expressions of n by a column of r, if r is a changing
// stream. The column is stored, so a row keeps its time until it is updated or deleted.
func withArrivalTime[N logical.Node](c *converter, r relation, n N) (relation, N) {
	if r.weight == nil {
		return r, n
	}
	var arrival logical.Item
	rewritten := logical.MapExprs(n, func(e expr.Expr) expr.Expr {
		return expr.Rewrite(e, func(x expr.Expr) expr.Expr {
			if call, ok := x.(*expr.Call); !ok || call.Fn != "proc_time" {
				return x
			}
			if arrival.Expr == nil {
				arrival = logical.Item{Column: c.newColumn("proc_time()", x.Type()), Expr: x}
			}
			return arrival.Ref()
		})
	})
	if arrival.Expr == nil {
		return r, n
	}
	in := r.input(r.stored())
	in.Order = nil
	c.storeInput(&in, "the rows of proc_time()")
	body := &logical.Project{Input: &logical.Feed{Out: in.Cols}, Items: append(passed(in.Cols), arrival)}
	node := &logical.Stateful{
		Rule: logical.Recompute, From: []logical.StateInput{in}, Body: body, Out: body.Columns(),
		What: "proc_time()", Keeps: "all rows, with their arrival times",
	}
	c.storeOutput(node, in.Keys)
	out := c.output(node, true)
	out.cols, out.order = append(slices.Clip(r.cols), arrival.Column), r.order
	return out, rewritten.(N)
}

// project applies a projection to r.
func (c *converter) project(r relation, n *logical.Project, d demand) relation {
	r, n = withArrivalTime(c, r, n)
	return c.repeatable(r, n, d).project(n.Items)
}
