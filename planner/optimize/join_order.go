package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// joinOrder reorders inner joins of three tables and more: it searches for the
// cheapest tree. Of many tables, or where not all are connected by keys, it takes
// one after the other, each time the one that leaves the fewest rows, by estimate,
// of those that a key connects with what is there. Joins with a condition that
// can fail stay where they are, as in another place it would meet other rows.
func joinOrder(ctx context.Context, plan *logical.Sink) *logical.Sink {
	sizes := logical.NewSizes(plan)
	var order func(n logical.Node) logical.Node
	order = func(n logical.Node) logical.Node {
		if j, ok := n.(*logical.Join); ok && canReorder(j) && ctx.Err() == nil {
			g := &joinGraph{sizes: sizes}
			g.add(j, order)
			if 2 < len(g.tables) && len(g.tables) <= maxReorderedTables {
				return g.joinGreedily()
			}
			return g.keepTreeShape(j)
		}
		in := n.Inputs()
		if len(in) == 0 {
			return n
		}
		next := make([]logical.Node, len(in))
		changed := false
		for i := range in {
			next[i] = order(in[i])
			changed = changed || next[i] != in[i]
		}
		if !changed {
			return n
		}
		return n.With(next)
	}
	out := *plan
	out.Input = order(plan.Input)
	out.Shared = make([]*logical.Shared, len(plan.Shared))
	for i, sh := range plan.Shared {
		out.Shared[i] = &logical.Shared{ID: sh.ID, Name: sh.Name, Input: order(sh.Input)}
	}
	return &out
}

func canReorder(j *logical.Join) bool {
	if j.Kind != logical.InnerJoin || j.Out != nil {
		return false
	}
	for _, e := range logical.Exprs(j) {
		if expr.CanFail(e) || expr.Volatile(e) {
			return false
		}
	}
	return true
}

// joinGraph is tables that are joined, and the conditions between them.
type joinGraph struct {
	sizes   *logical.Sizes
	tables  []logical.Node
	keys    []logical.JoinKey
	classes equalColumns // of their columns; nil: no keys were added to those of the query
	rest    []expr.Expr
}

// add takes a tree of joins apart.
func (g *joinGraph) add(n logical.Node, rewrite func(logical.Node) logical.Node) {
	j, ok := n.(*logical.Join)
	if !ok || !canReorder(j) {
		g.tables = append(g.tables, rewrite(n))
		return
	}
	g.add(j.Left, rewrite)
	g.add(j.Right, rewrite)
	g.keys = append(g.keys, j.Keys...)
	if j.Residual != nil {
		g.rest = append(g.rest, logical.Conjuncts(j.Residual)...)
	}
}

// keepTreeShape puts the tables, which are in order already, where they stood in a tree of joins.
func (g *joinGraph) keepTreeShape(n logical.Node) logical.Node {
	j, ok := n.(*logical.Join)
	if !ok || !canReorder(j) {
		first := g.tables[0]
		g.tables = g.tables[1:]
		return first
	}
	left, right := g.keepTreeShape(j.Left), g.keepTreeShape(j.Right)
	if left == j.Left && right == j.Right {
		return j
	}
	return j.With([]logical.Node{left, right})
}

// maxReorderedTables bounds the tables that are reordered: each of so many is tried each time.
const maxReorderedTables = 100

// joinGreedily puts the tables together again.
func (g *joinGraph) joinGreedily() logical.Node {
	if len(g.tables) <= maxSearchedTables {
		g.addImpliedKeys()
		if found := g.cheapestJoins(g.keepsOrder()); found != nil {
			return found
		}
	}
	at := g.firstTable()
	have := g.tables[at]
	g.tables = append(g.tables[:at:at], g.tables[at+1:]...)
	for len(g.tables) > 0 {
		at, have = g.joinNextTable(have)
		g.tables = append(g.tables[:at:at], g.tables[at+1:]...)
		g.removeConditionsOf(have.(*logical.Join))
	}
	return have
}

// keepsOrder reports that all tables but the leftmost are small: the rows then keep its order.
func (g *joinGraph) keepsOrder() bool {
	return !slices.ContainsFunc(g.tables[1:], func(t logical.Node) bool { return g.sizes.Rows(t) > logical.SmallTable })
}

// firstTable is the table to begin with: the leftmost where its order counts, else the smallest.
func (g *joinGraph) firstTable() int {
	if g.keepsOrder() {
		return 0
	}
	best := 0
	for i, t := range g.tables {
		if g.sizes.Rows(t) < g.sizes.Rows(g.tables[best]) {
			best = i
		}
	}
	return best
}

// joinNextTable joins the best of the remaining tables to the present join.
func (g *joinGraph) joinNextTable(current logical.Node) (best int, joined *logical.Join) {
	have := columnsOf(current)
	candidates := g.connectedTables(have)
	for i, t := range g.tables {
		if len(candidates) > 0 && !candidates[i] {
			continue
		}
		j := g.joinWithColumns(current, have, t)
		switch connected := len(j.Keys) > 0; {
		case joined == nil, connected && len(joined.Keys) == 0,
			connected == (len(joined.Keys) > 0) && g.sizes.Rows(j) < g.sizes.Rows(joined):
			best, joined = i, j
		}
	}
	return best, joined
}

// connectedTables returns the positions of the tables that a key connects with the given columns.
func (g *joinGraph) connectedTables(have map[int]bool) map[int]bool {
	connected := map[int]bool{}
	for _, k := range g.keys {
		other := k.Right
		if readsOnly(k.Right, have) {
			other = k.Left
		} else if !readsOnly(k.Left, have) {
			continue
		}
		if i := slices.IndexFunc(g.tables, func(t logical.Node) bool { return logical.ReadsOnly(other, t) }); i >= 0 {
			connected[i] = true
		}
	}
	return connected
}

// newJoin makes the join of two tables with all conditions that hold between them.
func (g *joinGraph) newJoin(left, right logical.Node) *logical.Join {
	return g.joinWithColumns(left, columnsOf(left), right)
}

// joinWithColumns is newJoin for a left table whose columns l are already known.
func (g *joinGraph) joinWithColumns(left logical.Node, l map[int]bool, right logical.Node) *logical.Join {
	j := &logical.Join{Kind: logical.InnerJoin, Left: left, Right: right}
	r := columnsOf(right)
	inBoth := func(e expr.Expr) bool {
		if c, ok := e.(*expr.Column); ok {
			return l[c.ID] || r[c.ID]
		}
		return !slices.ContainsFunc(expr.Columns(e), func(id int) bool { return !l[id] && !r[id] })
	}
	var rest []expr.Expr
	seen := map[int]bool{}
	for _, k := range g.keys {
		straight, turned := readsOnly(k.Left, l) && readsOnly(k.Right, r), readsOnly(k.Left, r) && readsOnly(k.Right, l)
		switch {
		case (straight || turned) && g.classes.isRedundant(k, seen):
		case straight:
			j.Keys = append(j.Keys, k)
		case turned:
			j.Keys = append(j.Keys, logical.JoinKey{Left: k.Right, Right: k.Left, NullSafe: k.NullSafe})
		case inBoth(k.Left) && inBoth(k.Right): // one of its sides is now spread over two tables
			rest = append(rest, equation(k))
		}
	}
	for _, e := range g.rest {
		if inBoth(e) {
			rest = append(rest, e)
		}
	}
	if len(rest) > 0 {
		j.Residual = conjunction(rest)
	}
	return j
}

func equation(k logical.JoinKey) expr.Expr {
	if k.NullSafe {
		return expr.MustBuild(expr.NewNot(expr.MustCall("is_distinct", k.Left, k.Right)))
	}
	return &expr.Call{Fn: "=", Args: []expr.Expr{k.Left, k.Right}, T: types.BOOL}
}

// removeConditionsOf forgets the conditions that a join has seen to.
func (g *joinGraph) removeConditionsOf(j *logical.Join) {
	both := columnsOf(j)
	var keys []logical.JoinKey
	for _, k := range g.keys {
		if !readsOnly(k.Left, both) || !readsOnly(k.Right, both) {
			keys = append(keys, k)
		}
	}
	var rest []expr.Expr
	for _, e := range g.rest {
		if !readsOnlyOrNothing(e, both) {
			rest = append(rest, e)
		}
	}
	g.keys, g.rest = keys, rest
}

// readsOnlyOrNothing reports that e reads no columns but those, if any.
func readsOnlyOrNothing(e expr.Expr, ids map[int]bool) bool {
	for _, id := range expr.Columns(e) {
		if !ids[id] {
			return false
		}
	}
	return true
}
