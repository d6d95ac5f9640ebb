// Package optimize rewrites logical plans into equivalent ones that cost less.
// It is an ordered list of small named rules, one a file; each keeps the rule
// of the language that an optimiser may remove an error but never add one.
//
// A rule rewrites only the node types that it names. Any other node is a barrier: nothing moves
// across it, it keeps all its input columns, and it is never removed.
package optimize

import (
	"context"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// Rule is a rewriting of a whole plan.
type Rule struct {
	Name  string
	Apply func(context.Context, *logical.Sink) *logical.Sink
}

// Rules lists the rules in the order in which they run.
func Rules() []Rule {
	return []Rule{
		{"inline-shared", inlineShared},
		{"read-again", readAgain},
		{"fold-constants", foldConstants},
		{"bare-columns", bareColumns},
		{"factor-or", factorOr},
		{"push-filters", pushFilters},
		{"imply-filters", implyFilters},
		{"push-shared", pushShared},
		{"mark-joins", markJoins},
		{"push-semi", pushSemi},
		{"join-order", joinOrder},
		{"order-conditions", orderConditions},
		{"top-k", topK},
		{"prune-columns", pruneColumns},
		{"nested-fields", nestedFields},
		{"common-expressions", commonExpressions},
		{"merge-projects", mergeProjects},
		{"group-values", groupValues},
		{"partial-aggregation", partialAggregation},
	}
}

// ApplyRules applies every rule but those named in off. trace, if not nil, is called
// after each rule that changed the plan. Once ctx has ended rules leave out
// what takes time, and the plan is good for nothing but to be dropped.
func ApplyRules(ctx context.Context, plan *logical.Sink, off map[string]bool, trace func(rule string, plan *logical.Sink)) *logical.Sink {
	for _, r := range Rules() {
		if off[r.Name] || ctx.Err() != nil {
			continue
		}
		next := r.Apply(ctx, plan)
		if trace != nil && logical.String(next) != logical.String(plan) {
			trace(r.Name, next)
		}
		plan = next
	}
	return plan
}

// ReplaceScans puts something else in the place of scans.
func ReplaceScans(plan *logical.Sink, f func(*logical.Scan) logical.Node) *logical.Sink {
	return transformPlan(context.Background(), plan, func(n logical.Node) logical.Node {
		if s, ok := n.(*logical.Scan); ok {
			return f(s)
		}
		return n
	})
}

// transformPlan applies rewrite to every node below the sink and of its shared tables, bottom up.
// Once ctx has ended, it leaves the remaining nodes unchanged.
func transformPlan(ctx context.Context, plan *logical.Sink, rewrite func(logical.Node) logical.Node) *logical.Sink {
	f := func(n logical.Node) logical.Node {
		if ctx.Err() != nil {
			return n
		}
		return rewrite(n)
	}
	out := *plan
	out.Input = logical.Transform(plan.Input, f)
	changed := out.Input != plan.Input
	out.Shared = make([]*logical.Shared, len(plan.Shared))
	for i, sh := range plan.Shared {
		out.Shared[i] = sh
		if input := logical.Transform(sh.Input, f); input != sh.Input {
			changed = true
			out.Shared[i] = &logical.Shared{ID: sh.ID, Name: sh.Name, Input: input}
		}
	}
	if !changed {
		return plan
	}
	return &out
}

// replaceColumns puts expressions in place of columns, by ID.
func replaceColumns(e expr.Expr, replacements map[int]expr.Expr) expr.Expr {
	return expr.Rewrite(e, func(x expr.Expr) expr.Expr {
		if c, ok := x.(*expr.Column); ok {
			if with, ok := replacements[c.ID]; ok {
				return with
			}
		}
		return x
	})
}
