package optimize

import (
	"context"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// InZone puts the time zone of a session into the expressions of a plan, before any rule: the servers that run it know no sessions.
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
