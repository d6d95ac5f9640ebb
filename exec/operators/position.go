package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
)

// Position appends an INT column that numbers rows in source order, which makes a parallel sort
// stable. The upper 24 bits are the split, and the lower bits are the row within the split. It
// relies on a task reading the rows of a split consecutively.
type Position struct {
	op.Base
	env   *op.Env
	split int
	row   int64
}

// NewPosition returns a new Position operator.
func NewPosition() *Position { return &Position{split: -1} }

const rowBits = 40

// Open implements op.Operator.
func (p *Position) Open(_ context.Context, env *op.Env) error {
	p.env = env
	return nil
}

// Push implements op.Operator.
func (p *Position) Push(ctx context.Context, _ int, b *op.Batch, out op.Output) (op.Flow, error) {
	if b.Split != p.split {
		p.split, p.row = b.Split, 0
	}
	col := vec.Sequence(p.env.Alloc, int64(b.Split)<<rowBits|p.row, b.Rows)
	defer col.Release()
	p.row += int64(b.Rows)
	next := *b
	next.Cols = append(append([]arrow.Array(nil), b.Cols...), col)
	return out.Push(ctx, &next)
}
