package incremental

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

func (c *converter) convertJoin(n *logical.Join, d demand) relation {
	left, right := c.convertSides(n, d)
	switch {
	case !left.stream && !right.stream:
		return c.boundedOver(n, []relation{left, right}, n.With)
	case c.isLookup(n, left, right, d, n.Kind != logical.RightJoin && n.Kind != logical.FullJoin):
		return c.lookup(n, left, []logical.Node{left.node, right.node})
	case c.isLookup(n, right, left, d, n.Kind == logical.InnerJoin || n.Kind == logical.RightJoin):
		return c.lookup(n, right, []logical.Node{left.node, right.node})
	case !slices.ContainsFunc(logical.Exprs(n), expr.ChangesBetweenQueries):
		ordered := d.order && (n.Ordered || c.isOuterValues(n.Right))
		left, right = c.asStream(left, ordered || d.order && left.updating), c.asStream(right, false)
		if e := expiryOf(n, [2]relation{left, right}); e != (joinExpiry{}) {
			return c.joinStreams(n, c.enforceFor(e, [2]relation{left, right}), e)
		}
		// A subquery must preserve the order of the outer rows, unless those rows are output as
		// soon as they match.
		if ordered && (d.updating || !grows(n) || right.weight != nil) {
			left = c.inArrivalOrder(left)
		}
		return c.joinStreams(n, [2]relation{left, right}, joinExpiry{})
	case n.Kind == logical.InnerJoin && !slices.ContainsFunc(keyExprs(n), expr.ChangesBetweenQueries):
		pairs := *n
		pairs.Residual, pairs.Out = nil, nil
		var r relation
		if c.isLookup(&pairs, left, right, d, true) {
			r = c.lookup(&pairs, left, []logical.Node{left.node, right.node})
		} else {
			r = c.joinStreams(&pairs, [2]relation{c.asStream(left, false), c.asStream(right, false)}, joinExpiry{})
		}
		return c.filter(r, n.Residual, d).project(passed(n.Columns()))
	}
	const reason = "the join's condition on now() or random() is evaluated for all rows in every epoch"
	return c.boundedOver(n, []relation{c.whole(left, reason), c.whole(right, reason)}, n.With)
}

// isOuterValues reports whether the only stream that n reads is the outer values of a correlated
// subquery. A join with those values must preserve the order of the subquery's own rows, which
// matters if the subquery has a LIMIT, for example.
func (c *converter) isOuterValues(n logical.Node) bool {
	s := c.sources(n)
	return !s.streams && len(s.outerRefs) > 0
}

// grows reports whether the result of a join is append-only, meaning that new input rows never
// remove rows from it.
func grows(n *logical.Join) bool { return n.Kind == logical.InnerJoin || n.Kind == logical.SemiJoin }

func keyExprs(n *logical.Join) (exprs []expr.Expr) {
	for _, k := range n.Keys {
		exprs = append(exprs, k.Left, k.Right)
	}
	return exprs
}

func (c *converter) convertSides(n *logical.Join, d demand) (left, right relation) {
	leftSources, rightSources := c.sources(n.Left), c.sources(n.Right)
	below := d.passedOn()
	if leftSources.streams && rightSources.streams {
		below.updating = !below.appends
	}
	convert := func(side logical.Node, other relation, keepOrder bool) relation {
		if c.isLookupFor(side, other) && !(c.sources(side).clock && c.followsClock(other, d)) {
			return c.lookupRows(side)
		}
		d := below
		if d.order = keepOrder; n.Kind == logical.InnerJoin && c.isOuterValues(side) {
			d.timeBound = boundedColumn(n, side)
		}
		r := c.countUsed(c.convert(side, d))
		if !keepOrder {
			r.order = nil
		}
		return r
	}
	keepOrder := d.order && n.Kind != logical.RightJoin && n.Kind != logical.FullJoin
	if !leftSources.streams && n.Kind == logical.InnerJoin {
		right = convert(n.Right, relation{}, false)
		return convert(n.Left, right, false), right
	}
	left = convert(n.Left, relation{}, keepOrder)
	if n.Kind == logical.RightJoin || n.Kind == logical.FullJoin {
		return left, convert(n.Right, relation{}, false)
	}
	return left, convert(n.Right, left, false)
}

// isLookup reports whether the join needs no state, because each epoch can join the rows of a
// stream with the current rows of a table. The perRow flag indicates that each row of the stream
// contributes to the output independently. If the stream has deletions, the table must be constant,
// because a deletion must find the same matches as the insertion did.
func (c *converter) isLookup(n *logical.Join, stream, table relation, d demand, perRow bool) bool {
	if !perRow || !stream.stream || table.stream || table.updating {
		return false
	}
	if c.followsClock(stream, d) && (table.usesClock || slices.ContainsFunc(logical.Exprs(n), usesClock)) {
		return false
	}
	return stream.weight == nil ||
		table.isConstant() && !slices.ContainsFunc(logical.Exprs(n), expr.ChangesBetweenQueries)
}

func (c *converter) lookup(n *logical.Join, stream relation, inputs []logical.Node) relation {
	out := n.With(inputs).(*logical.Join)
	stream.cols = n.Columns()
	out.Out = append(append([]logical.Column{}, stream.cols...), stream.hidden(stream.cols)...)
	stream.node, stream.asof = out, false
	return stream
}

// A joinSide is an input of a join of two streams.
type joinSide struct {
	logical.StateInput
	tag, weight logical.Column // see dag.DeltaJoin
	in          expr.Expr      // this side's operand of an IN comparison, or nil
	expiry      logical.Column // the column that determines when rows expire, if they expire at all
}

func (s *joinSide) feed() logical.Node {
	return &logical.Feed{Out: append(slices.Clip(s.Cols), s.tag, s.weight)}
}

// joinStreams stores both inputs of a join, until their rows expire.
func (c *converter) joinStreams(n *logical.Join, sides [2]relation, e joinExpiry) relation {
	left, right := sides[0], sides[1]
	cols := n.Columns()
	out := relation{order: left.order}
	outCols := append(slices.Clip(cols), out.hidden(cols)...)
	l, r := c.newJoinSide(n, left, outCols, true, e[0]), c.newJoinSide(n, right, outCols, false, e[1])
	var due [2]*logical.Column // see releaseUnmatched
	for i, s := range [2]*joinSide{l, r} {
		if e[i] != nil && outerSides(n)[i] {
			due[i] = new(c.newColumn(s.expiry.Name, s.expiry.Type))
			outCols = append(distinctColumns(slices.Concat(outCols, s.Cols)), *due[i])
		}
	}
	node := &logical.Stateful{
		Rule: logical.DeltaJoin, From: []logical.StateInput{l.StateInput, r.StateInput}, Out: outCols,
		ByExistence: n.Residual == nil && !n.In && n.Kind != logical.SingleJoin, What: logical.Describe(n),
		Keeps: e.describe([2]*joinSide{l, r}),
	}
	if len(l.Keys) == 0 {
		node.Keeps += "; each change scans the entire other input, because there is no join key"
	}
	if left.weight == nil && e[0] == nil && c.sources(n.Left).streams ||
		right.weight == nil && e[1] == nil && c.sources(n.Right).streams {
		c.warnOfGrowth("the "+string(n.Kind)+" join", "declare EVENT TIME on both sides, and add a condition "+
			"such as b.ts BETWEEN a.ts AND a.ts + INTERVAL '1 hour'")
	}
	out = c.output(node, !grows(n) || left.weight != nil || right.weight != nil)
	node.Direct = e.directJoin(n, [2]*joinSide{l, r}, outCols, node.Weight)
	if out.order = left.order; due != [2]*logical.Column{} {
		node.Replay, out = false, c.releaseUnmatched(out, e, due)
	}
	out.cols, out.marks, out.updating = cols, e.marks(n, sides), out.updating || left.updating || right.updating

	body := func(kind logical.JoinKind, probe, build *joinSide, weight expr.Expr) logical.Node {
		j := &logical.Join{
			Kind: kind, Left: probe.feed(), Right: build.feed(), Residual: n.Residual, Mark: n.Mark, In: n.In,
		}
		if n.In {
			j.Keys = []logical.JoinKey{{Left: probe.in, Right: build.in}}
		}
		j.Keys = append(j.Keys, logical.JoinKey{Left: probe.tag.Ref(), Right: build.tag.Ref(), NullSafe: n.In})
		items, available := passed(outCols), j.Columns()
		for i, col := range outCols {
			if !hasColumn(available, col) {
				items[i].Expr = expr.Null(col.Type)
			}
			if unmatched := due[map[*joinSide]int{l: 0, r: 1}[probe]]; kind == logical.AntiJoin && unmatched != nil &&
				col.ID == unmatched.ID {
				items[i].Expr = probe.expiry.Ref()
			}
		}
		return &logical.Project{Input: j, Items: append(items, logical.Item{Column: node.Weight, Expr: weight})}
	}
	switch n.Kind {
	case logical.SemiJoin, logical.AntiJoin, logical.MarkJoin, logical.SingleJoin:
		node.PerLeft = body(n.Kind, l, r, l.weight.Ref())
		return out
	}
	node.Body = body(logical.InnerJoin, l, r, expr.MustCall("*", l.weight.Ref(), r.weight.Ref()))
	if n.Kind == logical.LeftJoin || n.Kind == logical.FullJoin {
		node.PerLeft = body(logical.AntiJoin, l, r, l.weight.Ref())
	}
	if n.Kind == logical.RightJoin || n.Kind == logical.FullJoin {
		node.PerRight = body(logical.AntiJoin, r, l, r.weight.Ref())
	}
	return out
}

// newJoinSide computes the keys of one input and registers its state. The outCols argument lists
// the columns that the join outputs.
func (c *converter) newJoinSide(
	n *logical.Join, r relation, outCols []logical.Column, isLeft bool, x *rowExpiry,
) *joinSide {
	var exprs []expr.Expr
	var nullSafe []bool
	name := "right"
	if isLeft {
		name = "left"
	}
	for _, k := range n.Keys {
		if exprs, nullSafe = append(exprs, k.Right), append(nullSafe, k.NullSafe); isLeft {
			exprs[len(exprs)-1] = k.Left
		}
	}
	r, keys := c.compute(r, exprs)
	var expiry []logical.Column
	if x != nil {
		if at := slices.IndexFunc(exprs, func(key expr.Expr) bool { return key == x.value }); at >= 0 {
			expiry = keys[at : at+1]
		} else {
			r, expiry = c.compute(r, []expr.Expr{x.value})
		}
	}
	s := &joinSide{StateInput: r.input(keys), tag: c.newColumn("tag", types.INT), weight: c.newWeight()}
	var inResidual []int
	if n.Residual != nil {
		inResidual = expr.Columns(n.Residual)
	}
	s.Cols = slices.DeleteFunc(s.Cols, func(col logical.Column) bool {
		return !hasColumn(outCols, col) && !hasColumn(keys, col) && !hasColumn(expiry, col) &&
			!slices.Contains(inResidual, col.ID)
	})
	// with IN, a NULL on the other side affects all rows, whatever their value
	if s.Order, s.NullSafe = nil, nullSafe; n.In {
		s.in, s.Keys, s.NullSafe = keys[0].Ref(), keys[1:], nullSafe[1:]
	}
	c.storeInput(&s.StateInput, "the "+name+" input of "+logical.Describe(n))
	if x != nil {
		s.expiry = expiry[0]
		current, later := c.bounds(x.bound)
		c.expire(&s.StateInput, s.expiry, current, later)
	}
	return s
}
