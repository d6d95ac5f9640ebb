package optimize

import (
	"context"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// markJoins turns the mark join of EXISTS or IN into a semi join if a filter keeps only the marked
// rows, and into an anti join if it keeps only the unmarked rows. NOT IN remains a mark join,
// because its mark may be NULL.
func markJoins(ctx context.Context, plan *logical.Sink) *logical.Sink {
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		f, ok := n.(*logical.Filter)
		if !ok {
			return n
		}
		j, ok := f.Input.(*logical.Join)
		if !ok || j.Kind != logical.MarkJoin {
			return n
		}
		var rest []expr.Expr
		kind := logical.MarkJoin
		for _, c := range logical.Conjuncts(f.Cond) {
			switch {
			case kind == logical.MarkJoin && isMark(c, j):
				kind = logical.SemiJoin
			case kind == logical.MarkJoin && !j.In && isNotMark(c, j):
				kind = logical.AntiJoin
			default:
				rest = append(rest, c)
			}
		}
		if kind == logical.MarkJoin {
			return n
		}
		out := *j
		out.Kind, out.Mark, out.In = kind, nil, false
		// Parent nodes may still read the mark, which now has the same value for all rows.
		mark := logical.Item{Column: *j.Mark, Expr: expr.Constant(kind == logical.SemiJoin)}
		return filterUnlessEmpty(&logical.Extend{Input: &out, Items: []logical.Item{mark}}, rest)
	})
}

func isMark(e expr.Expr, j *logical.Join) bool {
	c, ok := e.(*expr.Column)
	return ok && c.ID == j.Mark.ID
}

func isNotMark(e expr.Expr, j *logical.Join) bool {
	c, ok := e.(*expr.Call)
	return ok && c.Fn == "not" && isMark(c.Args[0], j)
}
