package incremental

import (
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// convertWindow converts window functions. The cond argument is the filter that follows them, or
// nil. If that filter keeps only the first rows of each partition, the result may omit the other
// rows.
func (c *converter) convertWindow(n *logical.Window, d demand, cond expr.Expr) relation {
	below := demand{order: d.order || dependsOnTies(n), updating: d.updating || !n.Asof, appends: d.appends && n.Asof}
	r := c.countUsed(c.convert(n.Input, below))
	if r = c.repeatable(r, n, below); !r.stream || n.Asof && r.asof || r.isClosedBy(n.Partition) {
		return c.perEpoch(withoutOutrankedGroups(r, n, cond), n)
	}
	if out, ok := c.windowByTime(r, n, d, cond); ok {
		return out
	}
	limit, ties := rankLimit(n, cond)
	switch {
	case limit > 0 || r.weight != nil:
	case n.StartsSessions:
		c.warnOfGrowth("the session window", "declare EVENT TIME, and do not use EMIT ON CHANGE or EMIT EVERY")
	default:
		c.warnOfGrowth("the window function "+n.Items[0].Text(),
			"declare EVENT TIME, and use that column in ascending ORDER BY with a frame that ends at the current row")
	}
	// When rows are numbered in arrival order, a row's number never changes.
	appendOnly := r.weight == nil && r.order == nil && len(n.Order) == 0 &&
		!slices.ContainsFunc(n.Items, func(it logical.WindowItem) bool { return it.Fn != "row_number" })
	ordered := c.inArrivalOrder(r)
	in := ordered.input(n.Partition)
	what := logical.Describe(n)
	switch in.Limit, in.Ties = limit, ties; {
	case ties:
		in.Order = n.Order
	case limit > 0:
		in.Order = slices.Concat(n.Order, in.Order)
		if r.weight == nil {
			sorted := ordered
			sorted.order = in.Order
			in.Node = bestRowsOfEpoch(sorted, n.Partition, limit, appendOnly)
		}
	}
	if limit > 0 {
		what = fmt.Sprintf("%s, first %d", what, limit)
	}
	c.storeInput(&in, what)
	body := withInput(n, &logical.Feed{Out: in.Cols})
	node := &logical.Stateful{
		Rule: logical.Recompute, From: []logical.StateInput{in}, Out: body.Columns(), Body: body, What: what,
		Keeps: keptRows(in),
	}
	if slices.ContainsFunc(n.Items, func(it logical.WindowItem) bool { return it.Agg != nil }) {
		// Store the output, because a floating-point aggregate can round differently when it is
		// recomputed.
		c.storeOutput(node, n.Partition)
	}
	out := c.output(node, !appendOnly)
	if out.cols, out.order = n.Columns(), ordered.order; appendOnly {
		out.timeline, out.updating = r.timeline, r.updating
		return sortedPerEpoch(out, d.order)
	}
	if !d.order {
		out.order = nil
	}
	return out
}

// storeOutput makes a Recompute node store its output. The keys argument lists the output columns
// that hold the node's keys.
func (c *converter) storeOutput(n *logical.Stateful, keys []logical.Column) {
	s := c.info.States[len(c.info.States)-1]
	s.What, s.Columns = "the result of "+s.What, columnList(n.Out)
	n.OutputState, n.OutputKeys = c.newState(s), keys
}

// convertFilter converts a filter. A filter on row_number() or rank() bounds the state of the
// window below it.
func (c *converter) convertFilter(n *logical.Filter, d demand) relation {
	return c.filter(c.convertFiltered(n.Input, d.passedOn(), n.Cond), n.Cond, d)
}

// convertFiltered converts a node whose rows are needed only if they satisfy cond.
func (c *converter) convertFiltered(n logical.Node, d demand, cond expr.Expr) relation {
	switch n := n.(type) {
	case *logical.Window:
		return c.convertWindow(n, d, cond)
	case *logical.Project:
		below := inlined(cond, n)
		if _, ok := n.Input.(*logical.Window); ok {
			return c.project(c.convertFiltered(n.Input, d, below), n, d)
		}
	}
	return c.convert(n, d)
}

// rankLimit returns the greatest row number or rank computed by n that can satisfy cond, or 0 if
// cond sets no such limit. The ties result is true if rows that tie with the last row also satisfy
// cond.
func rankLimit(n *logical.Window, cond expr.Expr) (limit int64, ties bool) {
	only := func(fns ...string) bool {
		return !slices.ContainsFunc(n.Items, func(it logical.WindowItem) bool { return !slices.Contains(fns, it.Fn) })
	}
	if cond == nil || !only("row_number", "rank", "dense_rank") {
		return 0, false
	}
	for _, part := range logical.Conjuncts(cond) {
		id, most := upperLimitOf(part)
		at := slices.IndexFunc(n.Items, func(it logical.WindowItem) bool { return it.ID == id })
		if at >= 0 && most > 0 && (n.Items[at].Fn == "row_number" || only("rank")) {
			return most, n.Items[at].Fn == "rank"
		}
	}
	return 0, false
}

// upperLimitOf matches a condition that bounds a column from above by an integer constant. It
// returns the column's ID and the greatest value that passes. For any other condition, the ID is 0.
func upperLimitOf(cond expr.Expr) (id int, limit int64) {
	call, ok := cond.(*expr.Call)
	if !ok || len(call.Args) != 2 {
		return 0, 0
	}
	fn, left, right := call.Fn, call.Args[0], call.Args[1]
	if _, ok := left.(*expr.Literal); ok && fn != "=" {
		fn = mirrored[fn]
	}
	if _, ok := left.(*expr.Literal); ok {
		left, right = right, left
	}
	column, isColumn := left.(*expr.Column)
	literal, isLiteral := right.(*expr.Literal)
	if !isColumn || !isLiteral {
		return 0, 0
	}
	switch most, ok := literal.Value.(int64); {
	case ok && (fn == "<=" || fn == "="):
		return column.ID, most
	case ok && fn == "<":
		return column.ID, most - 1
	}
	return 0, 0
}
