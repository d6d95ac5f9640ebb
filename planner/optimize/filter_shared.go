package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// filterShared filters a shared table to drop the rows that all of its readers would discard. If
// one reader requires year = 2001 and the other year = 2002, the table gets the filter year = 2001
// OR year = 2002. There is one such filter for each column, so that each can be pushed down
// separately.
func filterShared(ctx context.Context, plan *logical.Sink) *logical.Sink {
	readers := map[int][]expr.Expr{} // each reader's safe conditions, by shared table ID
	addReaders := func(root logical.Node) {
		filters := map[logical.Node]expr.Expr{}
		logical.Walk(root, func(n logical.Node) {
			switch n := n.(type) {
			case *logical.Filter:
				filters[n.Input] = n.Cond
			case *logical.SharedScan:
				readers[n.ID] = append(readers[n.ID], conditionOnTable(n, filters[n]))
				delete(filters, n)
			}
		})
	}
	addReaders(plan.Input)
	out, sizes, unfiltered := *plan, logical.NewSizes(plan), map[int]float64{}
	out.Shared = slices.Clone(plan.Shared)
	for i, sh := range slices.Backward(plan.Shared) { // visit readers before the tables they read
		if list := readers[sh.ID]; len(list) <= maxFilteredReaders && ctx.Err() == nil {
			if conds := conditionsByColumn(list); len(conds) > 0 {
				unfiltered[sh.ID] = sizes.Rows(sh.Input)
				out.Shared[i] = &logical.Shared{ID: sh.ID, Name: sh.Name, Input: pushConditions(sh.Input, conds)}
			}
		}
		addReaders(out.Shared[i].Input)
	}
	return transformPlan(ctx, &out, func(n logical.Node) logical.Node {
		s, ok := n.(*logical.SharedScan)
		if !ok || unfiltered[s.ID] == 0 {
			return n
		}
		scan := *s
		scan.UnfilteredRows = unfiltered[s.ID]
		return &scan
	})
}

// These limits keep the derived filters small.
const (
	maxFilteredReaders    = 16
	maxFilteredConditions = 16
)

// conditionOnTable returns the safe conjuncts of a reader's filter in terms of the shared table's
// columns. The filter may be nil.
func conditionOnTable(s *logical.SharedScan, filter expr.Expr) expr.Expr {
	if filter == nil || len(logical.Conjuncts(filter)) > maxFilteredConditions {
		return expr.Constant(true)
	}
	by := map[int]expr.Expr{}
	for _, c := range s.Out {
		by[c.ID] = &expr.Column{ID: c.From, Name: c.Name, T: c.Type}
	}
	safe := slices.DeleteFunc(slices.Clone(logical.Conjuncts(filter)), func(c expr.Expr) bool { return !isSafe(c) })
	if len(safe) == 0 {
		return expr.Constant(true)
	}
	return conjunction(replaceInConditions(safe, by))
}

// conditionsByColumn derives, for individual columns, conditions that hold whenever any of the
// alternatives holds.
func conditionsByColumn(alternatives []expr.Expr) (out []expr.Expr) {
	if len(alternatives) < 2 {
		return nil
	}
	ids := expr.Columns(alternatives[0])
	for _, id := range ids[:min(len(ids), maxFilteredConditions)] {
		or, ok := impliedCondition(&expr.Logic{Or: true, Args: alternatives}, map[int]bool{id: true}).(*expr.Logic)
		if !ok {
			continue
		}
		var distinct []expr.Expr
		for _, e := range or.Args {
			if !slices.ContainsFunc(distinct, func(d expr.Expr) bool { return expr.Equal(d, e) }) {
				distinct = append(distinct, e)
			}
		}
		if len(distinct) == 1 {
			out = append(out, logical.Conjuncts(distinct[0])...)
		} else {
			out = append(out, &expr.Logic{Or: true, Args: distinct})
		}
	}
	return out
}
