package optimize

import (
	"context"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// foldConstants evaluates constant expressions and removes filters that are always true. It
// replaces a filter that is never true with an empty relation, unless its input has side effects.
// An expression that fails is left unchanged, because it is an error only if a row reaches it.
func foldConstants(ctx context.Context, plan *logical.Sink) *logical.Sink {
	w := writtenTables{shared: map[int]bool{}}
	for _, sh := range plan.Shared {
		w.shared[sh.ID] = w.hasWriter(sh.Input)
	}
	f := &constantFolder{ctx: ctx, plan: plan}
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		switch n := n.(type) {
		case *logical.Filter:
			return f.foldFilter(n, w)
		case *logical.Limit:
			if n.Count == 0 && !w.hasWriter(n.Input) {
				return &logical.Empty{Out: n.Columns()}
			}
		case *logical.SetOp:
			return f.mergeConstantRows(n)
		case *logical.Project:
			items, changed := f.foldItems(n.Items)
			if changed {
				return &logical.Project{Input: n.Input, Items: items}
			}
		case *logical.Aggregate:
			keys, changed := f.foldItems(n.Keys)
			if changed {
				out := *n
				out.Keys = keys
				return &out
			}
		}
		return n
	})
}

// maxFoldedBytes limits how much folding may grow the constants in a plan, since a short call such
// as repeat('x', 60000) becomes a long string. Beyond the limit, expressions are evaluated at run
// time.
const maxFoldedBytes = 8 << 20

type constantFolder struct {
	ctx    context.Context
	plan   *logical.Sink
	lastID int   // highest column ID in use; 0 until computed
	added  int64 // total growth of constants in bytes
}

// writtenTables finds subplans that may have side effects. Such subplans must run even if their
// rows are unused.
type writtenTables struct{ shared map[int]bool }

func (w writtenTables) hasWriter(n logical.Node) bool {
	found := false
	logical.Walk(n, func(n logical.Node) {
		switch n := n.(type) {
		case *logical.Filter, *logical.Project, *logical.Extend, *logical.Distinct, *logical.Sort, *logical.TopK,
			*logical.Limit, *logical.SetOp, *logical.Join, *logical.Window, *logical.Unnest, *logical.Exec,
			*logical.Match:
		case *logical.Aggregate:
			found = found || n.Stream != nil
		case *logical.SharedScan:
			found = found || w.shared[n.ID]
		default: // nodes such as TEE and ASSERT; sources have no side effects
			found = found || len(n.Inputs()) > 0
		}
	})
	return found
}

func (f *constantFolder) foldFilter(n *logical.Filter, w writtenTables) logical.Node {
	cond := f.foldExpr(n.Cond)
	if lit, ok := cond.(*expr.Literal); ok {
		if lit.Value == true {
			return n.Input
		}
		if !w.hasWriter(n.Input) {
			return &logical.Empty{Out: n.Input.Columns()}
		}
	}
	if cond == n.Cond {
		return n
	}
	return &logical.Filter{Input: n.Input, Cond: cond}
}

func (f *constantFolder) foldItems(items []logical.Item) ([]logical.Item, bool) {
	changed := false
	out := make([]logical.Item, len(items))
	for i, it := range items {
		out[i] = it
		out[i].Expr = f.foldExpr(it.Expr)
		changed = changed || out[i].Expr != it.Expr
	}
	return out, changed
}

func (f *constantFolder) foldExpr(e expr.Expr) expr.Expr {
	if _, isColumn := e.(*expr.Column); isColumn || f.added > maxFoldedBytes {
		return e
	}
	out, err := expr.Fold(f.ctx, e)
	if err != nil {
		return e
	}
	if out != e {
		f.added += max(0, logical.ConstantBytes(out)-logical.ConstantBytes(e))
	}
	return out
}
