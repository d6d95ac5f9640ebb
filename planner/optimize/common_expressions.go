package optimize

import (
	"context"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// commonExpressions computes once what several aggregates of one node compute:
// sum(a * b) and sum(a * b * c) share a column with a * b. At least one of them must
// compute it for every row, so that no row can fail that did not before.
func commonExpressions(ctx context.Context, plan *logical.Sink) *logical.Sink {
	next := 0 // the last identity of a column; 0: nobody has looked
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		agg, ok := n.(*logical.Aggregate)
		if !ok || len(agg.Aggs) < 2 || agg.Resume != nil {
			return n
		}
		var items []logical.Item
		for len(items) < maxSharedExpressions {
			found := largestRepeated(agg)
			if found == nil {
				break
			}
			if next == 0 {
				next = greatestColumnID(plan)
			}
			next++
			it := logical.Item{Column: logical.Column{ID: next, Name: expr.String(found), Type: found.Type()}, Expr: found}
			items = append(items, it)
			agg = replaceExpr(agg, exprKey(found), it.Ref())
		}
		if len(items) == 0 {
			return n
		}
		p := &logical.Project{Input: agg.Input}
		for _, c := range agg.Input.Columns() {
			p.Items = append(p.Items, logical.Item{Column: c, Expr: c.Ref()})
		}
		p.Items = append(p.Items, items...)
		return agg.With([]logical.Node{p})
	})
}

// maxSharedExpressions bounds the columns that one node gets, and maxColumnsOfShared the expressions that are looked through for them.
const (
	maxSharedExpressions = 16
	maxColumnsOfShared   = 400
)

// largestRepeated finds the largest expression that stands twice in the aggregates, and
// once where every row meets it; nil if there is none.
func largestRepeated(agg *logical.Aggregate) expr.Expr {
	counts, certain := map[string]int{}, map[string]expr.Expr{}
	read := 0
	for _, a := range agg.Aggs {
		for _, arg := range a.Call.Args {
			expr.Walk(arg, func(e expr.Expr) bool {
				if read++; isArithmetic(e) && read <= maxColumnsOfShared {
					counts[exprKey(e)]++
				}
				return read <= maxColumnsOfShared
			})
			if a.Call.Filter == nil {
				eachUnconditional(arg, func(e expr.Expr) { certain[exprKey(e)] = e })
			}
		}
	}
	if read > maxColumnsOfShared {
		return nil
	}
	var best expr.Expr
	name := ""
	for id, e := range certain {
		if counts[id] > 1 && (best == nil || len(id) > len(name) || len(id) == len(name) && id > name) {
			best, name = e, id
		}
	}
	return best
}

// isArithmetic reports arithmetic: it is worth a column, and always reads all its operands.
func isArithmetic(e expr.Expr) bool {
	c, ok := e.(*expr.Call)
	if !ok || expr.Volatile(e) {
		return false
	}
	switch c.Fn {
	case "+", "-", "*", "/", "//", "%":
		return true
	}
	return false
}

// eachUnconditional calls f with the arithmetic in e that is computed whatever a row has.
func eachUnconditional(e expr.Expr, f func(expr.Expr)) {
	if cast, ok := e.(*expr.Cast); ok {
		eachUnconditional(cast.Arg, f)
		return
	}
	if !isArithmetic(e) {
		return
	}
	f(e)
	for _, arg := range e.(*expr.Call).Args {
		eachUnconditional(arg, f)
	}
}

// replaceExpr puts a column in the place of an expression.
func replaceExpr(agg *logical.Aggregate, id string, replacement expr.Expr) *logical.Aggregate {
	out := *agg
	out.Aggs = make([]logical.AggItem, len(agg.Aggs))
	for i, a := range agg.Aggs {
		out.Aggs[i] = logical.AggItem{Column: a.Column, Call: a.Call.Rewrite(func(e expr.Expr) expr.Expr {
			return expr.Rewrite(e, func(x expr.Expr) expr.Expr {
				if isArithmetic(x) && exprKey(x) == id {
					return replacement
				}
				return x
			})
		})}
	}
	return &out
}

// greatestColumnID is the greatest identity that a column of a plan has.
func greatestColumnID(plan *logical.Sink) int {
	last := 0
	for _, root := range planRoots(plan) {
		logical.Walk(root, func(n logical.Node) {
			for _, c := range n.Columns() {
				last = max(last, c.ID)
			}
		})
	}
	return last
}
