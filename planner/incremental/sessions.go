package incremental

import (
	"math"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// closingSessions converts an aggregate over session windows. Each epoch builds sessions from
// chunks of its own rows, and merges those sessions with any open sessions that they overlap. ok is
// false if the sessions cannot close, and the caller must then convert the aggregate like any
// other.
func (c *converter) closingSessions(n *logical.Aggregate, d demand) (_ relation, ok bool) {
	steps := sessionSteps(n)
	if steps == nil {
		return relation{}, false
	}
	first := steps[0].(*logical.Window)
	r := c.countUsed(c.convertWindowInput(first.Input, demand{order: true, updating: true}))
	m, ok := r.usableMark(first.Order[0].Column.Ref())
	if !ok || c.emitsEarly {
		r.marks = nil // do not wait for the watermark, because the result includes the open sessions
		c.alreadyConverted[first.Input] = r
		return r, false
	}
	if r = c.enforce(r, m); isOrdered(n) {
		r = c.inArrivalOrder(r)
		n = withOrder(n, r.order)
	}
	p := c.partial(nil, n)
	partial := c.sessionSlots(r, n, steps, p)
	if partial == nil {
		partial = inChunks(r, "aggregate "+n.Stream.What, func(chunk relation) logical.Node {
			for _, step := range steps {
				if project, ok := step.(*logical.Project); ok {
					chunk = chunk.project(project.Items)
				} else {
					chunk = c.perEpoch(chunk, step)
				}
			}
			p = c.partial(chunk.node, n)
			return p
		})
	}
	s := n.Stream.Session
	var start, end logical.Column
	keys := slices.DeleteFunc(keyColumns(n), func(k logical.Column) bool {
		switch k.ID {
		case s.Start:
			start = k
		case s.End:
			end = k
		default:
			return false
		}
		return true
	})
	closing := c.closing(m.of) // a row at the very end of a session still extends it
	open := isOpen(end.Ref(), closing)
	sessions := relation{node: partial, cols: p.Columns(), stream: true, order: []logical.SortKey{{Column: start}}}
	out := c.output(c.carry(sessions, carrier{
		state: State{What: "aggregate " + n.Stream.What, Types: n.Stream.Types, Window: s.Text},
		keeps: "one row per session, until it closes", keys: keys, timer: &end, closing: closing,
		prepare: func(feed logical.Node) logical.Node {
			return inPhase(p, logical.Combine, c.mergeOverlapping(feed, keys, start, end))
		},
		output: func(merged logical.Node) logical.Node {
			return inPhase(p, logical.Final, &logical.Filter{Input: merged, Cond: expr.MustCall("not", open)})
		},
		keep: func(merged logical.Node) logical.Node { return &logical.Filter{Input: merged, Cond: open} },
	}), false)
	out.marks, out.closed = []mark{guaranteedMark(end.ID, m.of)}, []int{end.ID}
	for _, k := range slices.Concat([]logical.Column{end}, keys) {
		out.order = append(out.order, logical.SortKey{Column: k})
	}
	return sortedPerEpoch(out, d.order), true
}

// sessionSlots computes partial sessions without sorting the rows. It divides time into slots whose
// length is the session gap. The rows of a key within one slot belong to the same session, so a
// hash aggregate can combine them. The result has the columns of p. It is nil if an aggregate needs
// the order of the rows or the bounds of their session.
func (c *converter) sessionSlots(
	r relation, n *logical.Aggregate, steps []logical.Node, p *logical.AggregatePhase,
) logical.Node {
	if !n.HasMergeableStates() || isOrdered(n) {
		return nil
	}
	var bounds []logical.AggItem // the first and the last time of a session
	for _, step := range slices.Backward(steps) {
		if slices.ContainsFunc(logical.Exprs(step), expr.Volatile) {
			return nil
		}
		if project, ok := step.(*logical.Project); ok {
			n = logical.MapExprs(n, func(e expr.Expr) expr.Expr { return inlined(e, project) }).(*logical.Aggregate)
		} else if bounds == nil {
			for _, it := range step.(*logical.Window).Items {
				if it.Agg == nil || it.Agg.Fn != "min" && it.Agg.Fn != "max" {
					return nil
				}
				bounds = append(bounds, logical.AggItem{Column: it.Column, Call: it.Agg})
			}
		}
	}
	time, session := steps[0].(*logical.Window).Order[0].Column, n.Stream.Session
	micros := expr.MustCall("epoch_us", time.Ref())
	// The % operator truncates toward zero, so the slots on both sides of zero get the same number.
	// A second key, the sign, separates them.
	slot := &logical.Aggregate{Aggs: slices.Clone(n.Aggs), Keys: []logical.Item{
		{
			Column: c.newColumn("slot", types.INT),
			Expr:   expr.MustCall("-", micros, expr.MustCall("%", micros, integer(session.Gap))),
		},
		{Column: c.newColumn("sign", types.INT), Expr: expr.MustCall("&", micros, integer(math.MinInt64))},
	}}
	states := slices.Clone(p.States)
	for _, b := range bounds { // the state of min or max is its result
		b.Call = expr.MustAggregate(b.Call.Fn, nil, time.Ref())
		slot.Aggs, states = append(slot.Aggs, b), append(states, b.Column)
	}
	items := slices.Clone(n.Keys)
	for i, k := range n.Keys {
		if k.ID != session.Start && k.ID != session.End {
			slot.Keys, items[i].Expr = append(slot.Keys, k), k.Ref()
		} else if !readsOnly(k.Expr, states[len(p.States):]) {
			return nil
		}
	}
	if slices.ContainsFunc(logical.Exprs(slot), func(e expr.Expr) bool { return !readsOnly(e, r.cols) }) {
		return nil
	}
	partial := c.partial(r.node, slot)
	partial.States = states
	return &logical.Project{Input: partial, Items: append(items, passed(p.States)...)}
}

// readsOnly reports whether e reads no columns other than the given ones.
func readsOnly(e expr.Expr, cols []logical.Column) bool {
	return !slices.ContainsFunc(expr.Columns(e), func(id int) bool { return !hasColumn(cols, logical.Column{ID: id}) })
}

// sessionSteps returns the nodes that assign the rows of n to sessions, from the bottom up. It
// returns nil if n has no session window, or if there are other operators in between.
func sessionSteps(n *logical.Aggregate) (steps []logical.Node) {
	if n.Stream == nil || n.Stream.Session == nil {
		return nil
	}
	for node := n.Input; ; node = node.Inputs()[0] {
		if extend, ok := node.(*logical.Extend); ok {
			node = extend.Project()
		}
		w, isWindow := node.(*logical.Window)
		if _, isProject := node.(*logical.Project); !isProject && !isWindow {
			return nil
		}
		if steps = slices.Insert(steps, 0, node); isWindow && w.StartsSessions {
			return steps
		}
	}
}

// withOrder gives an explicit ORDER BY to the calls that depend on the order of their input, so
// that their states can be merged in any order.
func withOrder(n *logical.Aggregate, order []logical.SortKey) *logical.Aggregate {
	out := *n
	out.Aggs = slices.Clone(n.Aggs)
	for i, a := range n.Aggs {
		if a.Call.Ordered() {
			call := *a.Call
			for _, k := range order {
				call.OrderBy = append(slices.Clip(call.OrderBy), expr.SortKey{Expr: k.Column.Ref()})
			}
			out.Aggs[i].Call = &call
		}
	}
	return &out
}

// mergeOverlapping merges a key's sessions that overlap or touch, by giving them the same start and
// end.
func (c *converter) mergeOverlapping(
	sessions logical.Node, keys []logical.Column, start, end logical.Column,
) logical.Node {
	cols, order := sessions.Columns(), []logical.SortKey{{Column: start}}
	node := sessions
	maximum := func(col logical.Column, partition []logical.Column, last logical.Bound) logical.Column {
		it := logical.WindowItem{
			Column: c.newColumn(col.Name, col.Type), Agg: expr.MustAggregate("max", nil, col.Ref()),
			Frame: logical.Frame{Unit: "rows", Start: logical.Bound{Kind: logical.UnboundedPreceding}, End: last},
		}
		node = &logical.Window{Input: node, Partition: partition, Order: order, Items: []logical.WindowItem{it}}
		return it.Column
	}
	earlierEnd := maximum(end, keys, logical.Bound{Kind: logical.Preceding, Offset: 1})
	overlaps := []expr.When{{If: expr.MustCall("<=", start.Ref(), earlierEnd.Ref()), Then: expr.Null(start.Type)}}
	newStart := logical.Item{
		Column: c.newColumn(start.Name, start.Type), Expr: expr.MustBuild(expr.NewCase(overlaps, start.Ref())),
	}
	node = &logical.Project{Input: node, Items: append(passed(cols), newStart)}
	mergedStart := maximum(newStart.Column, keys, logical.Bound{Kind: logical.CurrentRow})
	mergedEnd := maximum(end, append(slices.Clip(keys), mergedStart), logical.Bound{Kind: logical.UnboundedFollowing})
	items := passed(cols)
	for i, it := range items {
		switch it.ID {
		case start.ID:
			items[i].Expr = mergedStart.Ref()
		case end.ID:
			items[i].Expr = mergedEnd.Ref()
		}
	}
	return &logical.Project{Input: node, Items: items}
}
