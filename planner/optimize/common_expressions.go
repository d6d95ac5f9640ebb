package optimize

import (
	"context"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// commonExpressions eliminates common subexpressions among the aggregates of one node. For example,
// sum(a * b) and sum(a * b * c) share a column for a * b. At least one aggregate must evaluate the
// expression for every row, so that the rewrite cannot introduce errors.
func commonExpressions(ctx context.Context, plan *logical.Sink) *logical.Sink {
	next := 0 // highest column ID in use; 0 until computed
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		agg, ok := n.(*logical.Aggregate)
		if !ok || len(agg.Aggs) < 2 || agg.Stream != nil {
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
			it := logical.Item{
				Column: logical.Column{ID: next, Name: expr.String(found), Type: found.Type()}, Expr: found,
			}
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

// maxSharedExpressions limits the number of columns added for one node, and maxColumnsOfShared
// limits the number of expression nodes that are examined.
const (
	maxSharedExpressions = 16
	maxColumnsOfShared   = 400
)

// largestRepeated returns the largest expression that occurs more than once in the aggregates and
// is evaluated unconditionally at least once. It returns nil if there is none.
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

// isArithmetic reports whether e is an arithmetic operation. These are worth sharing and always
// evaluate all their operands.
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

// eachUnconditional calls f for each arithmetic operation in e that is evaluated for every row.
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

// replaceExpr returns a copy of agg in which the expression with the given key is replaced.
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

// greatestColumnID returns the highest column ID in a plan.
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
