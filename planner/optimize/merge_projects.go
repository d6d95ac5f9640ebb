package optimize

import (
	"context"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// mergeProjects removes identity projections, and merges adjacent projections if no expression
// would be computed twice.
func mergeProjects(ctx context.Context, plan *logical.Sink) *logical.Sink {
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		p, ok := n.(*logical.Project)
		if !ok {
			return n
		}
		if isIdentity(p) {
			return p.Input
		}
		below, ok := p.Input.(*logical.Project)
		if !ok {
			return n
		}
		by := map[int]expr.Expr{}
		for _, it := range below.Items {
			by[it.ID] = it.Expr
		}
		uses := map[int]int{}
		// It is safe to inline an expression into a plain column reference, because the expression
		// is then evaluated on exactly the same rows as before.
		passedOn := map[int]bool{}
		for _, it := range p.Items {
			if c, ok := it.Expr.(*expr.Column); ok {
				passedOn[c.ID] = true
			}
			expr.Walk(it.Expr, func(e expr.Expr) bool {
				if c, ok := e.(*expr.Column); ok {
					uses[c.ID]++
				}
				return true
			})
		}
		for id, e := range by {
			// An unused expression must be kept because it may fail, and one that is used twice
			// must stay shared.
			if _, plain := e.(*expr.Column); !plain && (uses[id] != 1 || !passedOn[id]) {
				return n
			}
		}
		items := make([]logical.Item, len(p.Items))
		for i, it := range p.Items {
			items[i] = logical.Item{Column: it.Column, Expr: replaceColumns(it.Expr, by)}
		}
		return &logical.Project{Input: below.Input, Items: items}
	})
}

// isIdentity reports whether p outputs exactly its input's columns.
func isIdentity(p *logical.Project) bool {
	in := p.Input.Columns()
	if len(in) != len(p.Items) {
		return false
	}
	for i, it := range p.Items {
		if !it.IsPassThrough() || it.ID != in[i].ID {
			return false
		}
	}
	return true
}
