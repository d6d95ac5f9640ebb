package incremental

import (
	"fmt"
	"math"
	"slices"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// This file converts the operators that depend on the order of rows.

func (c *converter) number(input logical.Node, epoch int64) *logical.Number {
	return &logical.Number{
		Input: input, Epoch: c.newColumn("epoch", types.INT), Row: c.newColumn("row", types.INT), EpochValue: epoch,
	}
}

// inArrivalOrder makes the order of an append-only stream explicit, so that the order is preserved
// when the rows are stored in a state.
func (c *converter) inArrivalOrder(r relation) relation {
	if r.weight == nil && r.order == nil {
		n := c.number(r.node, c.epoch.Number)
		r.node, r.order = n, n.Order(false)
	}
	return r
}

// sortedPerEpoch sorts the rows within each epoch by the sort keys of r. The sorted order then
// becomes their arrival order.
func sortedPerEpoch(r relation, wanted bool) relation {
	if wanted && len(r.order) > 0 {
		r.node = &logical.Sort{Input: r.node, Keys: r.order}
	}
	r.order = nil
	return r
}

func (c *converter) convertNumber(n *logical.Number, d demand) relation {
	r := c.convert(n.Input, demand{order: true, updating: d.updating, appends: true})
	if r.weight != nil || r.order != nil {
		r = c.whole(r, "all rows are renumbered in every epoch")
	}
	number := *n
	if r.stream {
		number.EpochValue = c.epoch.Number
	}
	return c.perEpoch(r, &number)
}

func (c *converter) convertSort(n *logical.Sort, d demand) relation {
	if !d.order {
		return c.convert(n.Input, d)
	}
	r := c.countUsed(c.convert(n.Input, demand{order: true, updating: true}))
	first := n.Keys[0]
	if !r.stream || !first.Desc && r.isClosedBy([]logical.Column{first.Column}) { // windows close in ascending order
		return c.perEpoch(r, n)
	}
	if m, ok := r.usableMark(first.Column.Ref()); ok && !first.Desc {
		r = c.release(r, first.Column, m, true)
		r.order = slices.Concat(n.Keys, r.order[1:])
		return sortedPerEpoch(r, true)
	}
	if !isTotalOrder(n) {
		r = c.inArrivalOrder(r)
	}
	r.order, r.updating, r.closed = slices.Concat(n.Keys, r.order), true, nil
	return r
}

// isTotalOrder reports whether n sorts by the order of arrival, as the plan of a keyed source does.
func isTotalOrder(n *logical.Sort) bool {
	number, ok := n.Input.(*logical.Number)
	return ok && len(n.Keys) == 2 && n.Keys[0].Column.ID == number.Epoch.ID && n.Keys[1].Column.ID == number.Row.ID
}

func (c *converter) convertLimit(n *logical.Limit, d demand) relation {
	ends := d.last && n.Offset == 0 && n.Count >= 0
	r := c.countUsed(c.convert(n.Input, demand{order: true, updating: !ends, appends: ends}))
	switch {
	case !r.stream:
		return c.perEpoch(r, n)
	case ends && !r.updating:
		c.info.Limit = n.Count
		return c.perEpoch(r, &logical.Limit{Input: n.Input, Count: max(0, n.Count-c.epoch.Given)})
	}
	return c.firstRows(r, d, firstRows{
		what: logical.Describe(n), limit: sumOrUnlimited(n.Count, n.Offset),
		body: func(feed logical.Node) logical.Node { return withInput(n, feed) },
	})
}

// sumOrUnlimited returns the sum of a count and an offset, or 0 if there is no limit.
func sumOrUnlimited(count, offset int64) int64 {
	if count < 0 || count > math.MaxInt64-offset || count == math.MaxInt64 {
		return 0
	}
	return max(1, count+offset)
}

// firstRows describes an operator that selects the first rows of each key.
type firstRows struct {
	what  string
	keys  []logical.Column
	limit int64 // number of rows of each key that the result depends on; 0 for all
	body  func(feed logical.Node) logical.Node
}

func (c *converter) firstRows(r relation, d demand, f firstRows) relation {
	// If rows are in arrival order, a later row can never displace one of a key's first rows.
	appendOnly := r.weight == nil && r.order == nil
	r, expiry := c.expiringKeys(r, f.keys, true)
	in := c.inArrivalOrder(r)
	input := in.input(f.keys)
	if input.Limit = f.limit; r.weight == nil && f.limit > 0 {
		input.Node = bestRowsOfEpoch(in, f.keys, f.limit, appendOnly)
	}
	c.storeInput(&input, f.what)
	n := &logical.Stateful{
		Rule: logical.Recompute, From: []logical.StateInput{input}, Out: input.Cols,
		Body: f.body(&logical.Feed{Out: input.Cols}), What: f.what, Keeps: keptRows(input),
	}
	c.expireKeys(n, expiry)
	out := c.output(n, !appendOnly)
	if out.cols, out.order = r.cols, in.order; appendOnly {
		out.timeline, out.updating = r.timeline, r.updating
		return sortedPerEpoch(out, d.order)
	}
	return out
}

// bestRowsOfEpoch drops the rows of an append-only stream that cannot be among the first of their
// key. Bounded operators can do this faster than a stateful operator.
func bestRowsOfEpoch(r relation, keys []logical.Column, limit int64, sorted bool) logical.Node {
	const maxTopK = 100_000
	switch {
	case len(keys) == 0 && limit <= maxTopK:
		return &logical.TopK{Input: r.node, Keys: r.order, Count: limit}
	case len(keys) == 0 || !sorted: // sorting the whole epoch would take more memory than the stateful node
		return r.node
	}
	return &logical.Distinct{Input: r.node, On: keys, Ordered: true, Most: limit}
}

// keptRows describes the state of a Recompute node for EXPLAIN.
func keptRows(in logical.StateInput) string {
	per := perText(in.Keys)
	switch {
	case in.Limit > 0 && in.Weight == nil:
		return fmt.Sprintf("the first %d row(s)%s", in.Limit, per)
	case in.Limit > 0:
		return fmt.Sprintf("all rows; a change reads the first %d%s", in.Limit, per)
	case per != "":
		return "all rows; a change recomputes the rows with the same " + nameList(in.Keys)
	}
	return "all rows; each change recomputes the entire result, because there is no key"
}

func (c *converter) convertDistinct(n *logical.Distinct, d demand) relation {
	r := c.countUsed(c.convert(n.Input, demand{order: n.Ordered, updating: true, appends: d.appends && !d.updating}))
	switch {
	case !r.stream || r.isClosedBy(n.On):
		return c.perEpoch(r, n)
	case !n.Ordered:
		return c.distinct(r, n.On, d, State{What: "BY " + nameList(n.On), Types: typeList(n.On), Importable: true})
	case r.weight == nil && r.order == nil && n.Most <= 1 && n.Skip == 0:
		r, expiry := c.expiringKeys(r, n.On, true)
		out := c.firstRow(c.perEpoch(r, n), n.On, expiry, d, State{What: logical.Describe(n), Types: typeList(n.On)})
		if expiry.of == nil {
			c.warnOfGrowth("the deduplication by "+nameList(n.On),
				"declare EVENT TIME, and add a time_bucket of that column to the keys")
		}
		out.timeline, out.updating = r.timeline, r.updating
		return out
	}
	return c.firstRows(r, d, firstRows{
		what: logical.Describe(n), keys: n.On, limit: sumOrUnlimited(max(n.Most, 1), n.Skip),
		body: func(feed logical.Node) logical.Node { return withInput(n, feed) },
	})
}

// distinct returns the distinct values of the given columns.
func (c *converter) distinct(r relation, on []logical.Column, d demand, s State) relation {
	if r.order = nil; r.weight != nil {
		return c.sumChanges(r, &logical.Aggregate{Keys: passed(on)}, s, false)
	}
	s.Importable = s.Importable && !r.updating
	r, expiry := c.expiringKeys(r, on, false) // DISTINCT keeps late rows, for backward compatibility
	if at := slices.IndexFunc(on, func(col logical.Column) bool { return col.ID == d.timeBound }); at >= 0 {
		r, expiry = c.expiringKeys(r, on[at:at+1], true)
	}
	// A partial aggregate removes most duplicates without holding all keys of the epoch in memory.
	r.node, r.cols = c.partial(r.node, &logical.Aggregate{Keys: passed(on)}), on
	if from, ok := c.epoch.Imports[len(c.info.States)]; ok {
		r.node = c.withImported(r.node, on, from)
	}
	out := c.firstRow(r, on, expiry, d, s)
	out.updating = r.updating || d.timeBound == 0 || expiry.of == nil
	return out
}

// firstRow returns the rows of an append-only stream whose key is new. If an epoch has several
// rows with that key, it returns any one of them.
func (c *converter) firstRow(r relation, keys []logical.Column, expiry keyExpiry, d demand, s State) relation {
	if d.order {
		r = c.inArrivalOrder(r)
	}
	in := r.input(keys)
	in.State, in.Order = c.newState(s), nil
	n := &logical.Stateful{
		Rule: logical.FirstRow, From: []logical.StateInput{in}, Out: in.Cols,
		What: "first row of each " + nameList(keys), Keeps: "each key",
	}
	c.expireKeys(n, expiry)
	out := c.output(n, false)
	out.cols, out.order, out.marks = r.cols, r.order, r.marks
	return sortedPerEpoch(out, true)
}
