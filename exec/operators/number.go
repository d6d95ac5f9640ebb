package operators

import (
	"context"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// Number appends two INT columns: a constant epoch, and a number that increases with each row. The
// upper bits of that number identify the row's split or the task, so tasks never produce the same
// number.
type Number struct {
	op.Base
	env        *op.Env
	epoch, row int64
	bySplit    bool
}

// NewNumber returns a Number operator for one task of an epoch. If bySplit is set, the rows are
// numbered in source order, as in the Position operator.
func NewNumber(epoch int64, task int, bySplit bool) *Number {
	return &Number{epoch: epoch, row: int64(task) << rowBits, bySplit: bySplit}
}

// Open implements op.Operator.
func (n *Number) Open(_ context.Context, env *op.Env) error {
	n.env = env
	return nil
}

// Push implements op.Operator.
func (n *Number) Push(ctx context.Context, _ int, b *op.Batch, out op.Output) (op.Flow, error) {
	epochs, err := vec.FromLiteral(n.env.Alloc, n.epoch, types.INT, b.Rows)
	if err != nil {
		return op.Enough, err
	}
	defer epochs.Release()
	if split := int64(b.Split); n.bySplit && split != n.row>>rowBits {
		n.row = split << rowBits
	}
	rows := vec.Sequence(n.env.Alloc, n.row, b.Rows)
	defer rows.Release()
	n.row += int64(b.Rows)
	next := *b
	next.Cols = append(b.Cols[:len(b.Cols):len(b.Cols)], epochs, rows)
	return out.Push(ctx, &next)
}

// Discard drops its input.
type Discard struct{ op.Base }

// Push implements op.Operator. It returns op.Enough, which does not stop a stateful operator from
// updating its state.
func (Discard) Push(context.Context, int, *op.Batch, op.Output) (op.Flow, error) {
	return op.Enough, nil
}
