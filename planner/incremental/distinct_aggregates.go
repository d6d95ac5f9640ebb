package incremental

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// canSplitDistinct reports whether splitDistinct applies to n.
func canSplitDistinct(n *logical.Aggregate) bool {
	const maxBranches = 16
	branches := n.FirstDistinctBranches(maxBranches + 1)
	return len(branches) <= maxBranches && !isOrdered(n) && !isOrdered(n.WithoutDistinct()) &&
		!slices.ContainsFunc(n.Aggs, func(a logical.AggItem) bool {
			return a.Call.Distinct && len(a.Call.OrderBy) > 0
		}) &&
		slices.ContainsFunc(branches, func(call *expr.AggCall) bool { return call.Distinct })
}

// A distinctBranch is a set of DISTINCT calls that are deduplicated by one operator.
type distinctBranch struct {
	on    []logical.Column // the group keys and the arguments
	calls []*expr.AggCall  // the aggregate calls, which differ in their FILTER clauses
	bits  []int64          // the mask bit assigned to each call
}

// splitDistinct moves the deduplication for the DISTINCT calls of n into separate operators, so
// that a new value does not rewrite all values of its group. It returns a union and an aggregate
// without DISTINCT over that union. Each row of the union has a bit mask of the calls that it
// belongs to. The lowest bit represents the calls without DISTINCT.
func (c *converter) splitDistinct(r relation, n *logical.Aggregate) (relation, *logical.Aggregate) {
	r, n = c.withPlainColumns(r, n)
	source, mask := c.share(r, "the rows of a DISTINCT aggregate"), c.newColumn("branch", types.INT)
	source.concurrent = true
	calls := slices.DeleteFunc(n.DistinctBranches(), func(call *expr.AggCall) bool { return !call.Distinct })
	tagged := func(part relation, bits expr.Expr) relation {
		items := []logical.Item{{Column: mask, Expr: bits}}
		for _, col := range r.cols {
			if items = append(items, logical.Item{Column: col, Expr: expr.Null(col.Type)}); hasColumn(part.cols, col) {
				items[len(items)-1].Expr = col.Ref()
			}
		}
		return part.project(items)
	}
	// This branch also creates the groups in which no aggregate call selects any row.
	parts := []relation{tagged(c.readAll(source), integer(1))}
	for _, b := range distinctBranches(r, keyColumns(n), calls) {
		part, on, bits := c.readAll(source), b.on, integer(b.bits[0])
		s := State{What: "the values of " + join(b.calls, expr.AggString) + byText(keyColumns(n))}
		if len(b.calls) > 1 {
			s.Types = typeList(on)
			parts = append(parts, tagged(c.distinctPerCall(part, b, mask, s), mask.Ref()))
			continue
		}
		if filter := b.calls[0].Filter; filter != nil {
			part.node = &logical.Filter{Input: part.node, Cond: filter}
		}
		if len(on) == 0 { // without a key, DISTINCT would produce a row even for empty input
			part, on = tagged(part, bits), []logical.Column{mask}
		}
		s.Types = typeList(on)
		parts = append(parts, tagged(c.distinct(part, on, demand{}, s), bits))
	}
	out := n.WithoutDistinct()
	for i, a := range n.Aggs {
		number := 1 + slices.IndexFunc(calls, func(b *expr.AggCall) bool { return logical.SameValues(a.Call, b) })
		filter := expr.MustCall("<>", expr.MustCall("&", mask.Ref(), integer(1<<number)), integer(0))
		if number == 0 && a.Call.Filter != nil {
			filter = &expr.Logic{Args: []expr.Expr{filter, a.Call.Filter}}
		}
		out.Aggs[i].Call.Filter = filter
	}
	all := c.unionAll(parts, parts[0].cols)
	all.node.(*logical.SetOp).Concurrent = true
	return all, out
}

// distinctBranches assigns DISTINCT calls to branches. If r is append-only, the calls that have the
// same arguments share a branch, so that each value is stored once.
func distinctBranches(r relation, keys []logical.Column, calls []*expr.AggCall) (branches []distinctBranch) {
	for i, call := range calls {
		on := slices.Clip(keys)
		for _, col := range r.cols {
			if !hasColumn(on, col) &&
				slices.ContainsFunc(call.Args, func(e expr.Expr) bool { return expr.Equal(e, col.Ref()) }) {
				on = append(on, col)
			}
		}
		at := slices.IndexFunc(branches, func(b distinctBranch) bool {
			return slices.EqualFunc(b.on, on, func(x, y logical.Column) bool { return x.ID == y.ID })
		})
		if at < 0 || r.weight != nil || len(on) == 0 {
			at, branches = len(branches), append(branches, distinctBranch{on: on})
		}
		b := &branches[at]
		b.calls, b.bits = append(b.calls, call), append(b.bits, 2<<i)
	}
	return branches
}

// distinctPerCall deduplicates an append-only stream for all calls of a branch at once. In each
// result row, the mask column has a bit set for every call that has not seen the row's value
// before.
func (c *converter) distinctPerCall(r relation, b distinctBranch, mask logical.Column, s State) relation {
	bits := integer(0)
	for i, call := range b.calls {
		bit := integer(b.bits[i])
		if call.Filter != nil {
			bit = expr.MustBuild(expr.NewCase([]expr.When{{If: call.Filter, Then: bit}}, integer(0)))
		}
		bits = expr.MustCall("+", bits, bit)
	}
	r.order = nil
	r, expiry := c.expiringKeys(r, b.on, false)
	r = r.project(slices.Concat([]logical.Item{{Column: mask, Expr: bits}}, passed(b.on)))
	r.node = c.partial(&logical.Filter{Input: r.node, Cond: expr.MustCall("<>", mask.Ref(), integer(0))},
		&logical.Aggregate{Keys: passed(r.cols)})
	in := r.input(b.on)
	in.State = c.newState(s)
	n := &logical.Stateful{
		Rule: logical.NewBits, From: []logical.StateInput{in}, Out: in.Cols,
		What: "first row of each " + nameList(b.on) + " that passes each filter", Keeps: "each key",
	}
	c.expireKeys(n, expiry)
	out := c.output(n, false)
	out.updating = true
	return out
}
