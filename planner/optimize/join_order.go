package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// joinOrder reorders inner joins of three or more tables by searching for the cheapest join tree.
// If there are too many tables, or they are not all connected by keys, it greedily adds the
// connected table that yields the fewest estimated rows. A join whose condition can fail is not
// moved, because the condition would then be evaluated on different rows.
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
	return j.Kind == logical.InnerJoin && j.Out == nil && hasSafeConditions(j)
}

// A joinGraph is a set of joined tables and the conditions between them.
type joinGraph struct {
	sizes   *logical.Sizes
	tables  []logical.Node
	keys    []logical.JoinKey
	classes equalColumns // nil unless implied keys were added
	rest    []expr.Expr
}

// add flattens a tree of joins into g.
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

// keepTreeShape rebuilds the join tree n in its original shape from the rewritten tables in g.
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

// maxReorderedTables limits the number of tables that are reordered, because each greedy step tries
// every remaining table.
const maxReorderedTables = 100

// joinGreedily builds a join tree from g. It searches exhaustively if there are few tables, and is
// greedy otherwise.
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

// keepsOrder reports whether all tables except the leftmost are small, in which case the result
// must keep the leftmost table's order.
func (g *joinGraph) keepsOrder() bool {
	return !slices.ContainsFunc(g.tables[1:], func(t logical.Node) bool { return g.sizes.Rows(t) > logical.SmallTable })
}

// firstTable returns the table to start with: the leftmost if its order must be kept, and otherwise
// the smallest.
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

// joinNextTable joins the current tree with the best remaining table. It returns that table's index
// and the join.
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

// connectedTables returns the indexes of the tables that a key connects to the given columns.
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

// newJoin returns a join of left and right with all the conditions that apply to them.
func (g *joinGraph) newJoin(left, right logical.Node) *logical.Join {
	return g.joinWithColumns(left, columnsOf(left), right)
}

// joinWithColumns is like newJoin, but takes the precomputed column set of the left input.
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
		case inBoth(k.Left) && inBoth(k.Right): // one side of the key spans both inputs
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

// removeConditionsOf removes from g the conditions that j already applies.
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

// readsOnlyOrNothing reports whether every column that e reads is in ids.
func readsOnlyOrNothing(e expr.Expr, ids map[int]bool) bool {
	for _, id := range expr.Columns(e) {
		if !ids[id] {
			return false
		}
	}
	return true
}
