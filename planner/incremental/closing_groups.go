package incremental

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// closingAggregate computes a windowed aggregate over an append-only stream. A window is complete
// once its end is in the closing range. It outputs each group once, unless the query asks for early
// results.
func (c *converter) closingAggregate(
	r relation, n *logical.Aggregate, w *logical.TimeWindow, closing *logical.Closing, s State, d demand,
) relation {
	keys := keyColumns(n)
	at := slices.IndexFunc(keys, func(k logical.Column) bool { return k.ID == w.End })
	var node *logical.Stateful
	p := c.partial(r.node, n)
	if states := c.aggregatePanes(r.node, n, p); states != nil {
		node = c.foldStates(c.withoutClosedWindows(states, w, keys[at].Ref()), p, s)
	} else {
		node = c.fold(r.with(c.withoutClosedWindows(r.node, w, n.Keys[at].Expr)), n, s)
	}
	node.Keeps += ", until its window closes"
	if c.emitsEarly {
		c.expireClosed(&node.From[0], keys[at], closing)
		c.info.CannotRebuild = "it does not store the results of closed windows"
		return c.output(node, true)
	}
	keys = slices.Concat(keys[at:at+1], keys[:at], keys[at+1:])
	node.From[0].Keys, node.Closing = keys, closing
	out := c.output(node, false)
	if out.closed = []int{w.End}; !w.SharedStart {
		out.closed = append(out.closed, w.Start)
	}
	for _, k := range keys {
		out.order = append(out.order, logical.SortKey{Column: k})
	}
	out.marks = windowMarks(w, r.marksOf(n.Keys))
	return sortedPerEpoch(out, d.order)
}

// withoutClosedWindows removes the source rows whose window closed before this epoch, given the
// window's end. Only rows that come directly from a source can belong to a closed window.
func (c *converter) withoutClosedWindows(rows logical.Node, w *logical.TimeWindow, end expr.Expr) logical.Node {
	if w.LastEnd == nil || c.epoch.LateBefore == NoWatermark {
		return rows
	}
	return &logical.Filter{Input: rows, Cond: atLeast(end, c.epoch.LateBefore+1)}
}

// windowMarks returns the column watermarks (marks) of an aggregate whose windows close, given the
// marks of its keys.
func windowMarks(w *logical.TimeWindow, keys []mark) (marks []mark) {
	if w.Step > 0 {
		return nil
	}
	// Every open window contains a time at or after the input's bound.
	for _, m := range keys {
		if m.id == w.Start || m.id == w.End {
			marks = append(marks, guaranteedMark(m.id, m.of))
		}
	}
	if w.LastEnd != nil { // this weaker bound also holds for windows that follow a time zone's calendar
		oneMicrosecond := expr.Constant(arrow.MonthDayNanoInterval{Nanoseconds: 1000})
		marks = append(marks, guaranteedMark(w.End, expr.MustCall("+", watermarkRef, oneMicrosecond)))
	}
	return marks
}
