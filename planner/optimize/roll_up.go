package optimize

import (
	"context"
	"math/bits"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// rollUp computes each grouping set from the states of the next finer one. Without this rule, every
// input row is repeated once for each set.
func rollUp(ctx context.Context, plan *logical.Sink) *logical.Sink {
	r := &rollUpPlanner{columnAllocator: columnAllocator{plan: plan}}
	for _, sh := range plan.Shared {
		r.lastShared = max(r.lastShared, sh.ID)
	}
	sizes := logical.NewSizes(plan)
	rewrite := func(n logical.Node) logical.Node {
		agg, ok := n.(*logical.Aggregate)
		if !ok || ctx.Err() != nil {
			return n
		}
		if g := findGroupingSets(ctx, agg); g != nil && g.isWorthRollingUp(sizes) {
			return r.unionOfSets(g)
		}
		return n
	}
	for _, sh := range plan.Shared {
		input := logical.Transform(sh.Input, rewrite) // the rewrite first appends the shared tables that this one reads
		r.shared = append(r.shared, &logical.Shared{ID: sh.ID, Name: sh.Name, Input: input})
	}
	out := *plan
	out.Input = logical.Transform(plan.Input, rewrite)
	if r.last == 0 {
		return plan
	}
	out.Shared = r.shared
	return pruneColumns(ctx, &out)
}

// Each grouping set adds stages to the plan, so their number is limited. A keySet has maxSetKeys
// bits.
const (
	maxRolledUpSets = 16
	maxSetKeys      = 64
)

// A keySet is a bit set of indexes into groupingSets.keys.
type keySet uint64

func (s keySet) pick(cols []logical.Column) (out []logical.Column) {
	for i, c := range cols {
		if s&(1<<i) != 0 {
			out = append(out, c)
		}
	}
	return out
}

// groupingSets describes an aggregate whose input is repeated once for each grouping set.
type groupingSets struct {
	agg   *logical.Aggregate
	input logical.Node   // the rows before they are repeated
	keys  []logical.Item // the keys of all sets, as expressions over input
	sets  []groupingSet  // sorted by number of keys, descending
}

type groupingSet struct {
	keys keySet
	// values has one element for each key of the aggregate. Each element is a constant, or a column
	// whose ID is an index into groupingSets.keys.
	values []expr.Expr
}

// findGroupingSets matches an aggregate that is grouped by the element of a constant list, and by
// keys that are computed from it. It returns nil for any other aggregate.
func findGroupingSets(ctx context.Context, agg *logical.Aggregate) *groupingSets {
	project, ok := agg.Input.(*logical.Project)
	if !ok {
		return nil
	}
	repeat, ok := project.Input.(*logical.Unnest)
	if !ok || repeat.Element.Type.Kind != types.Int64 {
		return nil
	}
	list, err := expr.Fold(ctx, repeat.List)
	numbers, ok := list.(*expr.Literal)
	if err != nil || !ok || slices.ContainsFunc(logical.Exprs(project), expr.Volatile) {
		return nil
	}
	computed, setColumn := map[int]expr.Expr{}, map[int]bool{repeat.Element.ID: true}
	for _, it := range project.Items {
		computed[it.ID] = it.Expr
	}
	agg = logical.MapExprs(agg, func(e expr.Expr) expr.Expr { return replaceColumns(e, computed) }).(*logical.Aggregate)
	elements, _ := numbers.Value.([]any)
	if len(elements) < 2 || len(elements) > maxRolledUpSets || len(agg.Keys) > maxSetKeys ||
		!slices.ContainsFunc(agg.Keys, func(k logical.Item) bool { return expr.Equal(k.Expr, repeat.Element.Ref()) }) ||
		slices.ContainsFunc(logical.Exprs(&logical.Aggregate{Aggs: agg.Aggs}),
			func(e expr.Expr) bool { return readsAny(e, setColumn) }) {
		return nil
	}
	g := &groupingSets{agg: agg, input: repeat.Input}
	for i, number := range elements {
		if number != int64(i) || !g.addSet(ctx, map[int]expr.Expr{repeat.Element.ID: expr.Constant(number)}) {
			return nil
		}
	}
	slices.SortStableFunc(g.sets, func(a, b groupingSet) int {
		return bits.OnesCount64(uint64(b.keys)) - bits.OnesCount64(uint64(a.keys))
	})
	return g
}

// addSet adds the grouping set with the given set number, and reports whether it succeeded.
func (g *groupingSets) addSet(ctx context.Context, number map[int]expr.Expr) bool {
	var set groupingSet
	for _, k := range g.agg.Keys {
		value, err := expr.Fold(ctx, replaceColumns(k.Expr, number))
		if err != nil || !value.Type().Equal(k.Type) {
			return false
		}
		if _, isConstant := value.(*expr.Literal); !isConstant {
			at := slices.IndexFunc(g.keys, func(other logical.Item) bool { return expr.Equal(other.Expr, value) })
			if at < 0 {
				at, g.keys = len(g.keys), append(g.keys, logical.Item{Column: k.Column, Expr: value})
			}
			set.keys |= 1 << at
			value = &expr.Column{ID: at}
		}
		set.values = append(set.values, value)
	}
	g.sets = append(g.sets, set)
	return len(g.keys) <= maxSetKeys
}

// isWorthRollingUp reports whether it pays to group by all keys together first. That is the case if
// the query needs that grouping anyway, or if it has few groups and their states cannot overflow.
func (g *groupingSets) isWorthRollingUp(sizes *logical.Sizes) bool {
	if len(g.keys) == 0 || !canSplitIntoPhases(withInput(g.agg, g.input).(*logical.Aggregate), sizes) {
		return false
	}
	const minRowsPerGroup = 20
	return bits.OnesCount64(uint64(g.sets[0].keys)) == len(g.keys) || !slices.ContainsFunc(g.agg.Aggs, canOverflow) &&
		minRowsPerGroup*sizes.Rows(&logical.Aggregate{Input: g.input, Keys: g.keys}) < sizes.Rows(g.input)
}

type rollUpPlanner struct {
	columnAllocator
	shared     []*logical.Shared
	lastShared int
}

// A rollUpLevel is a shared table that holds the aggregate states for one grouping set.
type rollUpLevel struct {
	keys   keySet
	table  *logical.Shared
	cols   []logical.Column // indexed like groupingSets.keys; valid only for the keys in the set
	states []logical.Column
}

// unionOfSets returns a node that is equivalent to g.agg.
func (r *rollUpPlanner) unionOfSets(g *groupingSets) logical.Node {
	keys := slices.Clone(g.keys)
	for i, k := range keys {
		keys[i].Column = r.newColumn(k.Name, k.Type)
	}
	partial := r.partialPhase(g.input, keys, g.agg.Aggs)
	levels := []rollUpLevel{r.addLevel(g, partial, 1<<len(keys)-1, columnsOfItems(keys), partial.States)}
	union := &logical.SetOp{Kind: logical.UnionAll, Out: g.agg.Columns(), Concurrent: true}
	for i, set := range g.sets {
		var finer rollUpLevel
		for _, l := range levels {
			if set.keys&^l.keys == 0 {
				finer = l
			}
		}
		input, cols, states := r.readLevel(finer)
		if set.keys != finer.keys && slices.ContainsFunc(g.sets[i+1:], func(s groupingSet) bool {
			return s.keys&^set.keys == 0
		}) && set.keys != 0 {
			finer = r.addLevel(g, input, set.keys, cols, states)
			levels = append(levels, finer)
			input, cols, states = r.readLevel(finer)
		}
		part := r.resultsOfSet(g, set, input, cols, states, set.keys == finer.keys)
		union.Parts, union.Cols = append(union.Parts, part), append(union.Cols, part.Columns())
	}
	return union
}

// addLevel adds a shared table that merges the states in input by the given keys.
func (r *rollUpPlanner) addLevel(
	g *groupingSets, input logical.Node, keys keySet, cols, states []logical.Column,
) rollUpLevel {
	r.lastShared++
	merged := mergePhase(logical.Combine, input, keys.pick(cols), states, g.agg.Aggs)
	table := &logical.Shared{ID: r.lastShared, Name: "grouping set", Input: merged}
	r.shared = append(r.shared, table)
	return rollUpLevel{keys, table, cols, states}
}

// readLevel returns a new scan of a level, with its keys and states.
func (r *rollUpPlanner) readLevel(l rollUpLevel) (scan *logical.SharedScan, cols, states []logical.Column) {
	scan = &logical.SharedScan{ID: l.table.ID, Name: l.table.Name}
	read := func(from logical.Column) logical.Column {
		c := r.newColumn(from.Name, from.Type)
		scan.Out = append(scan.Out, logical.SharedColumn{Column: c, From: from.ID})
		return c
	}
	cols = make([]logical.Column, len(l.cols))
	for i, c := range l.cols {
		if l.keys&(1<<i) != 0 {
			cols[i] = read(c)
		}
	}
	for _, c := range l.states {
		states = append(states, read(c))
	}
	return scan, cols, states
}

// resultsOfSet returns the rows of one set, with the same column types as g.agg. The isGrouped flag
// indicates that input already has one row for each group of the set.
func (r *rollUpPlanner) resultsOfSet(
	g *groupingSets, set groupingSet, input logical.Node, cols, states []logical.Column, isGrouped bool,
) logical.Node {
	aggs := slices.Clone(g.agg.Aggs)
	for i, a := range aggs {
		aggs[i].Column = r.newColumn(a.Name, a.Type)
	}
	keys := set.keys.pick(cols)
	if len(keys) == 0 { // without a key, an empty input would produce a row
		keys = []logical.Column{r.newColumn("total", types.BOOL)}
		input = &logical.Extend{Input: input, Items: []logical.Item{{Column: keys[0], Expr: expr.Constant(true)}}}
	}
	final := mergePhase(logical.Final, input, keys, states, aggs)
	final.Grouped = isGrouped
	out := &logical.Project{Input: final}
	for i, value := range set.values {
		if key, ok := value.(*expr.Column); ok {
			value = cols[key.ID].Ref()
		}
		k := g.agg.Keys[i]
		out.Items = append(out.Items, logical.Item{Column: r.newColumn(k.Name, k.Type), Expr: value})
	}
	for _, a := range aggs {
		out.Items = append(out.Items, logical.Item{Column: a.Column, Expr: a.Ref()})
	}
	return out
}
