package optimize

import (
	"context"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// InZone applies a session's time zone to the expressions in a plan, because the servers that run
// the plan do not have the session. It must be called before any rule.
func InZone(plan *logical.Sink, zone string) *logical.Sink {
	out := *transformPlan(context.Background(), plan, func(n logical.Node) logical.Node {
		return logical.MapExprs(n, func(e expr.Expr) expr.Expr { return expr.InZone(e, zone) })
	})
	out.Beside = make([]*logical.Sink, len(plan.Beside))
	for i, more := range plan.Beside {
		out.Beside[i] = InZone(more, zone)
	}
	return &out
}
