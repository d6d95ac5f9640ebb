package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// Unnest emits one row per list element, consisting of selected input columns followed by the
// element. NULL and empty lists produce no rows.
type Unnest struct {
	op.Base
	list expr.Expr
	cols []int
	env  *op.Env
	eval *expr.Evaluator
}

// NewUnnest returns an operator that emits the given columns alongside each element of the list.
func NewUnnest(list expr.Expr, cols []int) *Unnest { return &Unnest{list: list, cols: cols} }

// Open implements op.Operator.
func (u *Unnest) Open(_ context.Context, env *op.Env) (err error) {
	u.env = env
	u.eval, err = expr.NewEvaluator(u.list, env.Alloc, env.Eval)
	return err
}

// Push implements op.Operator.
func (u *Unnest) Push(ctx context.Context, _ int, b *op.Batch, out op.Output) (op.Flow, error) {
	col, err := u.eval.Eval(b.Input(), b.Sel)
	if err != nil {
		return op.Enough, b.Locate(err)
	}
	defer col.Release()
	list, ok := col.(*array.List)
	if !ok {
		return op.Enough, errkind.Internal.Errorf("internal: UNNEST of %s", col.DataType())
	}
	var rows, elems []int32
	for i := range list.Len() {
		if list.IsNull(i) {
			continue
		}
		from, to := list.ValueOffsets(i)
		for e := from; e < to; e++ {
			rows, elems = append(rows, b.Row(i)), append(elems, int32(e))
			if len(rows) < u.env.BatchRows() {
				continue
			}
			if flow, err := u.emit(ctx, b, list.ListValues(), rows, elems, out); err != nil || flow == op.Enough {
				return flow, err
			}
			rows, elems = rows[:0], elems[:0]
		}
	}
	return u.emit(ctx, b, list.ListValues(), rows, elems, out)
}

func (u *Unnest) emit(
	ctx context.Context, b *op.Batch, values arrow.Array, rows, elems []int32, out op.Output,
) (op.Flow, error) {
	if len(rows) == 0 {
		return op.More, nil
	}
	turns.Of(ctx).Yield(ctx)
	if ctx.Err() != nil {
		return op.Enough, context.Cause(ctx)
	}
	kept := *b
	kept.Cols = make([]arrow.Array, len(u.cols))
	for i, at := range u.cols {
		kept.Cols[i] = b.Cols[at]
	}
	next, err := kept.Take(u.env.Alloc, rows)
	if err != nil {
		return op.Enough, err
	}
	defer next.Release()
	col, err := vec.Take(u.env.Alloc, values, elems)
	if err != nil {
		return op.Enough, err
	}
	next.Cols = append(next.Cols, col)
	if next.OriginRows != nil { // OriginRows may alias the rows slice, which is reused
		next.OriginRows = append([]int32(nil), next.OriginRows...)
	}
	return out.Push(ctx, next)
}

// Close implements op.Operator.
func (u *Unnest) Close() error {
	if u.eval != nil {
		u.eval.Close()
		u.eval = nil
	}
	return nil
}
