package incremental

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// closingAggregate aggregates an append-only stream whose groups are complete once their time key
// is in the closing range. It outputs each group once, unless the query asks for early results.
func (c *converter) closingAggregate(
	r relation, n *logical.Aggregate, time logical.Column, closing *logical.Closing, s State, d demand,
) relation {
	node := c.fold(r, n, s)
	node.Keeps += ", until its window closes"
	if c.emitsEarly {
		c.expireClosed(&node.From[0], time, closing)
		c.info.CannotRebuild = "it does not store the results of closed windows"
		return c.output(node, true)
	}
	others := slices.DeleteFunc(keyColumns(n), func(k logical.Column) bool { return k.ID == time.ID })
	keys := append([]logical.Column{time}, others...)
	node.From[0].Keys, node.Closing = keys, closing
	out := c.output(node, false)
	for _, k := range keys {
		out.order = append(out.order, logical.SortKey{Column: k})
	}
	return sortedPerEpoch(out, d.order)
}

// windowColumns returns the closed columns and the marks of an aggregate whose windows close. keys
// holds the marks of its keys.
func windowColumns(w *logical.TimeWindow, keys []mark) (closed []int, marks []mark) {
	if closed = []int{w.End}; !w.SharedStart {
		closed = append(closed, w.Start)
	}
	if w.Step > 0 {
		return closed, nil
	}
	// An open window contains a time that is not before the watermark.
	for _, m := range keys {
		if m.id == w.Start || m.id == w.End {
			marks = append(marks, guaranteedMark(m.id, m.of))
		}
	}
	return closed, marks
}

// afterWatermark is a bound for the ends of open windows that holds in any time zone.
func afterWatermark() expr.Expr {
	return expr.MustCall("+", watermarkRef, expr.Constant(arrow.MonthDayNanoInterval{Nanoseconds: 1000}))
}

// windowEndFirst moves the end of a window, which may be nil, to the front of the keys.
func windowEndFirst(keys []logical.Column, w *logical.TimeWindow) []logical.Column {
	at := slices.IndexFunc(keys, func(k logical.Column) bool { return w != nil && k.ID == w.End })
	if at < 0 {
		return keys
	}
	return slices.Concat(keys[at:at+1], keys[:at], keys[at+1:])
}
