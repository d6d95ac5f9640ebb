package incremental

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// A clock is a Clock node in the epoch's plan. The node is incomplete until the windows that use it
// have been converted.
type clock struct {
	node  *logical.Clock
	index int // position in Description.Clocks

	// These conditions detect late rows. A row counts as late if it is late for all windows, or for
	// at least one other operator. Otherwise those other operators would drop rows without
	// reporting them.
	lateForWindows, lateForOthers []expr.Expr
}

// addClock adds a node that records statistics about the rows of a stream.
func (c *converter) addClock(r *relation, n logical.Clock, info Clock) *clock {
	kind := "count"
	if info.Event {
		kind = "clock"
	}
	info.Notes = fmt.Sprint(kind, len(c.info.Clocks)+1)
	n.Input, n.Notes.Path, n.Notes.Options.Format = r.node, c.epoch.NotesPrefix+info.Notes, "arrow"
	r.node, c.info.Clocks = &n, append(c.info.Clocks, info)
	return &clock{node: &n, index: len(c.info.Clocks) - 1}
}

// countRead adds a node that counts the rows read from a source, unless an EVENT TIME clause will
// count them.
func (c *converter) countRead(r relation, byEventTime bool) relation {
	if r.uncounted = byEventTime; c.cfg.CountRows && !byEventTime {
		c.addClock(&r, logical.Clock{}, Clock{Read: 1})
	}
	return r
}

// countUsed counts the rows that have passed the filters. It must be called before adding any
// operator, other than a filter, that can change the number of rows.
func (c *converter) countUsed(r relation) relation {
	if !c.cfg.CountRows || !r.stream || r.counted {
		return r
	}
	var n logical.Clock
	if i := slices.IndexFunc(r.cols, func(col logical.Column) bool { return col.ID == r.event }); i >= 0 {
		n.Time = &r.cols[i]
	}
	counter := c.addClock(&r, n, Clock{Used: true})
	r.counted, r.counters = true, append(slices.Clip(r.counters), counter)
	return r
}

func (c *converter) convertClock(n *logical.Clock, d demand) relation {
	d.counted = true
	r := c.asStream(c.convert(n.Input, d), false)
	info, node := Clock{EventTime: *n.Settings, Event: true, KeepsLate: n.Into != nil, source: n}, *n
	if r.uncounted || r.counted { // rows may have multiplied since the scan, so count them here
		info.Read = 1
	}
	for _, old := range r.counters {
		c.info.Clocks[old.index].Read, c.info.Clocks[old.index].Used = -1, false
	}
	for _, old := range r.clocks {
		c.info.Clocks[old.index].Superseded = true
	}
	node.Most = latestPossibleNow(c.epoch.Time).Add(info.Ahead).UnixMicro()
	if n.Into != nil {
		node.Into = c.addTarget(*n.Into, false, "append")
	}
	added := c.addClock(&r, node, info)
	r.timeline = timeline{event: n.Time.ID, clocks: []*clock{added}}
	// If the event time was inferred from a window, only that window may drop late rows.
	r.marks = []mark{
		{id: r.event, of: watermarkRef, clocks: r.clocks, exact: n.Settings.Notice == "", lineage: []int{r.event}},
	}
	return r
}

// latestPossibleNow returns the current time. In time zones east of UTC, it returns the local
// wall-clock time interpreted as UTC, which is later. This is needed because logs often contain
// local times without a zone, which are read as UTC.
func latestPossibleNow(now time.Time) time.Time {
	_, east := now.Zone()
	return now.Add(time.Duration(max(0, east)) * time.Second)
}

// canClose reports whether the groups of a window over r become final as time passes.
func canClose(w *logical.TimeWindow, r relation) bool {
	return w != nil && r.stream && r.weight == nil && r.order == nil &&
		(w.Step > 0 || w.LastEnd != nil && len(r.clocks) > 0)
}

// closeWindows returns the windows that close in this epoch. It also makes the clocks of r report a
// row as late if all of its windows have closed.
func (c *converter) closeWindows(r relation, w *logical.TimeWindow) *logical.Closing {
	if w.Step > 0 {
		return c.closingByClock(w.Step)
	}
	c.info.Closes = true
	watermark := c.epoch.LateBefore
	c.reportLateRows(r.clocks, r.counters, true, func(eventTime expr.Expr) expr.Expr {
		return expr.MustCall("<=", replaceColumn(w.LastEnd, eventTime), integer(watermark))
	})
	closing := &logical.Closing{After: c.epoch.PreviousWatermark, Until: c.epoch.Watermark}
	if c.epoch.Last {
		closing.Until = math.MaxInt64
	}
	return closing
}

// reportLateRows makes clocks separate and count the rows that an operator cannot use. isLate
// returns the condition for a late row.
func (c *converter) reportLateRows(
	clocks, counters []*clock, isWindow bool, isLate func(eventTime expr.Expr) expr.Expr,
) {
	c.info.BoundsOthers = c.info.BoundsOthers || !isWindow
	for _, k := range slices.Concat(clocks, counters) {
		k.node.Windowed = true
	}
	for _, k := range clocks {
		if notice := k.node.Settings.Notice; notice != "" {
			c.addNotice(notice)
		}
		if c.epoch.LateBefore == NoWatermark {
			continue
		}
		at := k.node.Time.Ref()
		if isWindow {
			k.lateForWindows = append(k.lateForWindows, isLate(at))
		} else {
			k.lateForOthers = append(k.lateForOthers, isLate(at))
		}
		reasons := slices.Clip(k.lateForOthers)
		if len(k.lateForWindows) > 0 {
			reasons = append(reasons, combine(k.lateForWindows, false))
		}
		k.node.Late = &expr.Logic{Args: []expr.Expr{isNotNull(at), combine(reasons, true)}}
	}
}

// combine joins one or more conditions with AND or OR.
func combine(conds []expr.Expr, or bool) expr.Expr {
	if len(conds) == 1 {
		return conds[0]
	}
	return &expr.Logic{Or: or, Args: slices.Clone(conds)}
}

func isNotNull(e expr.Expr) expr.Expr { return expr.MustCall("not", expr.MustCall("is_null", e)) }
