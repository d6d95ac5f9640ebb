package optimize

import (
	"math"
	"math/bits"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// maxSearchedTables limits the number of tables for the exhaustive search. Each additional table
// triples the time, and ten tables take half a millisecond.
const maxSearchedTables = 10

// A tableSet is a bit set of indexes into joinGraph.tables.
type tableSet uint

// A joinLink is a join key that connects two tables.
type joinLink struct {
	a, b tableSet
	key  logical.JoinKey
}

// A joinTree is the cheapest plan found for joining a set of tables.
type joinTree struct {
	left, right tableSet // 0 for a single table
	rows, cost  float64
}

// isMissing reports whether no tree was found for set.
func (t joinTree) isMissing(set tableSet) bool { return t.left == 0 && bits.OnesCount(uint(set)) > 1 }

// cheapestJoins returns the cheapest join tree in which every join has a key, or nil if there is
// none. The cost is based on the rows that the joins read and produce. If inOrder is set, only
// small inputs are joined to the leftmost table, and always on its right, so that its row order is
// preserved.
func (g *joinGraph) cheapestJoins(inOrder bool) logical.Node {
	n := len(g.tables)
	links := g.links()
	trees := make([]joinTree, 1<<n)
	near := make([]tableSet, 1<<n) // for each set, the tables connected to it by a key
	for i, t := range g.tables {
		trees[1<<i] = joinTree{rows: math.Max(1, g.sizes.Rows(t))}
	}
	for _, l := range links {
		near[l.a] |= l.b
		near[l.b] |= l.a
	}
	for all := tableSet(1); all < 1<<n; all++ {
		if bits.OnesCount(uint(all)) < 2 {
			continue
		}
		first := all & -all
		near[all] = near[first] | near[all^first]
		for left := (all - 1) & all; left > 0; left = (left - 1) & all {
			right := all ^ left
			l, r := trees[left], trees[right]
			if left < right || near[left]&right == 0 || l.isMissing(left) || r.isMissing(right) {
				continue
			}
			if inOrder && (left&leftmost != 0 && r.rows > logical.SmallTable ||
				right&leftmost != 0 && l.rows > logical.SmallTable) {
				continue
			}
			t := &trees[all]
			if t.rows == 0 {
				t.rows, t.cost = math.Max(1, l.rows*r.rows/g.distinctKeys(links, left, right)), math.Inf(1)
			}
			// On a tie, prefer the order in which the query lists the tables.
			if cost := l.cost + r.cost + math.Max(l.rows, r.rows) + buildCost*math.Min(l.rows, r.rows) +
				t.rows; cost <= t.cost {
				t.left, t.right, t.cost = left, right, cost
			}
		}
	}
	if trees[1<<n-1].left == 0 {
		return nil
	}
	return g.joinsOfTree(trees, 1<<n-1, inOrder)
}

// buildCost is the cost of a build row relative to a probe row.
const buildCost = 2

// links returns the keys that read exactly one table on each side.
func (g *joinGraph) links() []joinLink {
	var out []joinLink
	for _, k := range g.keys {
		if a, b := g.tablesReadBy(k.Left), g.tablesReadBy(k.Right); a != 0 && b != 0 && a != b {
			out = append(out, joinLink{a, b, k})
		}
	}
	return out
}

func (g *joinGraph) tablesReadBy(e expr.Expr) tableSet {
	for i, t := range g.tables {
		if logical.ReadsOnly(e, t) {
			return 1 << i
		}
	}
	return 0
}

// distinctKeys estimates the number of distinct values of the keys between two sets of tables.
func (g *joinGraph) distinctKeys(links []joinLink, left, right tableSet) float64 {
	var keys []logical.JoinKey
	var l, r tableSet
	for _, k := range links {
		switch {
		case k.a&left != 0 && k.b&right != 0:
			l, r = l|k.a, r|k.b
		case k.b&left != 0 && k.a&right != 0:
			l, r = l|k.b, r|k.a
		default:
			continue
		}
		keys = append(keys, k.key)
	}
	return g.sizes.DistinctKeys(keys, g.tablesIn(l), g.tablesIn(r))
}

func (g *joinGraph) tablesIn(set tableSet) []logical.Node {
	var out []logical.Node
	for i, t := range g.tables {
		if set&(1<<i) != 0 {
			out = append(out, t)
		}
	}
	return out
}

// leftmost is the set that contains only the first table, whose order may have to be preserved.
const leftmost tableSet = 1

// joinsOfTree builds the plan nodes for the best join tree over the given set of tables.
func (g *joinGraph) joinsOfTree(trees []joinTree, all tableSet, inOrder bool) logical.Node {
	t := trees[all]
	if t.left == 0 {
		return g.tables[bits.TrailingZeros(uint(all))]
	}
	left, right := t.right, t.left // start with the order in which the query lists the tables
	turn := trees[left].rows < trees[right].rows
	if inOrder && all&leftmost != 0 {
		turn = right&leftmost != 0
	}
	if turn {
		left, right = right, left
	}
	l := g.joinsOfTree(trees, left, inOrder)
	j := g.newJoin(l, g.joinsOfTree(trees, right, inOrder))
	g.removeConditionsOf(j)
	return j
}
