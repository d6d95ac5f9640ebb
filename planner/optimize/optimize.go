// Package optimize rewrites logical plans into cheaper, equivalent ones. The optimizer is an
// ordered list of small named rules, each in its own file. Every rule upholds the language's
// guarantee that optimization may remove an error but never introduces one.
//
// A rule rewrites only the node types that it handles explicitly. Any other node is a barrier:
// nothing moves across it, it keeps all its input columns, and it is never removed.
package optimize

import (
	"context"
	"maps"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// A Rule is a named rewrite of a whole plan.
type Rule struct {
	Name  string
	Apply func(context.Context, *logical.Sink) *logical.Sink
}

// boundedRules lists the rules that do not apply to continuous queries. A checkpoint identifies its
// state by the operators of the plan, so a rule that changes them would prevent a job from resuming
// after an upgrade.
var boundedRules = []string{
	"outer-to-inner", "constant-keys", "filter-shared", "delay-outer-joins", "offset-keys", "case-to-filter",
	"dependent-keys", "shifted-sums", "roll-up", "aggregate-early", "push-scalar", "reduce-build", "existence-joins",
}

// DisabledForStreams returns the given set of disabled rules, plus those that apply only to bounded
// queries.
func DisabledForStreams(off map[string]bool) map[string]bool {
	out := map[string]bool{}
	maps.Copy(out, off)
	for _, name := range boundedRules {
		out[name] = true
	}
	return out
}

// Rules returns the rules in the order in which they run.
func Rules() []Rule {
	return []Rule{
		{"inline-shared", inlineShared},
		{"read-again", readAgain},
		{"fold-constants", foldConstants},
		{"bare-columns", bareColumns},
		{"factor-or", factorOr},
		{"push-filters", pushFilters},
		{"outer-to-inner", outerToInner},
		{"constant-keys", constantKeys},
		{"imply-filters", implyFilters},
		{"push-shared", pushShared},
		{"filter-shared", filterShared},
		{"mark-joins", markJoins},
		{"push-semi", pushSemi},
		{"push-scalar", pushScalarSubqueries},
		{"delay-outer-joins", delayOuterJoins},
		{"join-order", joinOrder},
		{"offset-keys", offsetKeys},
		{"reduce-build", reduceBuildSides},
		{"order-conditions", orderConditions},
		{"top-k", topK},
		{"prune-columns", pruneColumns},
		{"existence-joins", existenceJoins},
		{"nested-fields", nestedFields},
		{"case-to-filter", caseToFilter},
		{"dependent-keys", dependentKeys},
		{"shifted-sums", shiftedSums},
		{"roll-up", rollUp},
		{"aggregate-early", aggregateEarly},
		{"common-expressions", commonExpressions},
		{"merge-projects", mergeProjects},
		{"group-values", groupValues},
		{"partial-aggregation", partialAggregation},
	}
}

// ApplyRules applies all rules except those in the given set of disabled rules. If the trace
// callback is not nil, it is called after each rule that changes the plan. Once ctx is done, the
// rules skip their remaining work and the caller must discard the result.
func ApplyRules(
	ctx context.Context, plan *logical.Sink, off map[string]bool, trace func(rule string, plan *logical.Sink),
) *logical.Sink {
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

// ReplaceScans returns a copy of plan in which each scan is replaced by the result of f.
func ReplaceScans(plan *logical.Sink, f func(*logical.Scan) logical.Node) *logical.Sink {
	return transformPlan(context.Background(), plan, func(n logical.Node) logical.Node {
		if s, ok := n.(*logical.Scan); ok {
			return f(s)
		}
		return n
	})
}

// transformPlan applies rewrite bottom-up to every node below the sink and in its shared tables.
// Once ctx is done, it leaves the remaining nodes unchanged.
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

// replaceColumns replaces column references in e with the expressions in replacements, which is
// keyed by column ID.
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
