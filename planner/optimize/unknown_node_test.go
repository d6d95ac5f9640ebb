package optimize_test

import (
	"testing"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/planner/optimize"
)

// unknownNode is a node that no rule handles. It implements only logical.Node.
type unknownNode struct{ logical.Node }

func (n *unknownNode) With(in []logical.Node) logical.Node { return &unknownNode{n.Node.With(in)} }

// TestUnknownNodeIsBarrier checks that no rule removes an unknown node, moves a filter below it, or
// prunes a column that it might read, even in a shared table.
func TestUnknownNodeIsBarrier(t *testing.T) {
	column := func(id int) logical.Column { return logical.Column{ID: id, Name: "value", Type: types.INT} }
	read := func(id int) logical.Node {
		return &logical.SharedScan{ID: 1, Out: []logical.SharedColumn{{Column: column(id), From: 1}}}
	}
	for _, cond := range []expr.Expr{
		expr.Constant(false), expr.MustCall(">", column(2).Ref(), expr.Constant(int64(3))),
	} {
		unknown := &unknownNode{&logical.Limit{Input: read(2), Count: 5}}
		plan := optimize.ApplyRules(t.Context(), &logical.Sink{
			Input: &logical.Join{
				Kind: logical.InnerJoin, Left: &logical.Filter{Input: unknown, Cond: cond}, Right: read(3),
			},
			Shared: []*logical.Shared{{ID: 1, Input: &logical.Range{To: 9, Step: 1, Out: []logical.Column{column(1)}}}},
		}, nil, nil)
		var below logical.Node
		logical.Walk(plan.Input, func(n logical.Node) {
			if _, ok := n.(*unknownNode); ok {
				below = n.Inputs()[0]
			}
		})
		if scan, ok := below.(*logical.SharedScan); !ok || len(scan.Out) != 1 ||
			len(plan.Shared[0].Input.Columns()) != 1 {
			t.Errorf("with the condition %s the plan is\n%s", expr.String(cond), logical.String(plan))
		}
	}
}
