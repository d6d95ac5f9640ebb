package operators

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
)

// Filter selects the rows for which a condition is true, without copying them.
type Filter struct {
	op.Base
	cond expr.Expr
	eval *expr.Evaluator
	rows []int32 // scratch buffer for the selection
}

// NewFilter returns an operator that keeps the rows for which the BOOL expression cond is true.
func NewFilter(cond expr.Expr) *Filter { return &Filter{cond: cond} }

// Open implements op.Operator.
func (f *Filter) Open(_ context.Context, env *op.Env) (err error) {
	f.eval, err = expr.NewEvaluator(f.cond, env.Alloc, env.Eval)
	return err
}

// Push implements op.Operator.
func (f *Filter) Push(ctx context.Context, _ int, b *op.Batch, out op.Output) (op.Flow, error) {
	sel, err := f.eval.Filter(b.Input(), b.Sel, vec.Scratch(f.rows, b.Len())[:0])
	if err != nil {
		return op.Enough, b.Locate(err)
	}
	f.rows = sel[:0]
	if len(sel) == 0 {
		return op.More, nil
	}
	next := *b
	if len(sel) < b.Rows {
		next.Sel = slices.Clone(sel) // downstream operators may retain the selection
	}
	return out.Push(ctx, &next)
}

// Close implements op.Operator.
func (f *Filter) Close() error {
	if f.eval != nil {
		f.eval.Close()
		f.eval = nil
	}
	return nil
}
