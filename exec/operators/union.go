package operators

import (
	"context"

	"github.com/rainsql/rainsql/exec/op"
)

// Union forwards the rows of all its inputs.
type Union struct{ op.Base }

// NewUnion returns a new Union operator.
func NewUnion() *Union { return &Union{} }

// Push implements op.Operator.
func (*Union) Push(ctx context.Context, _ int, b *op.Batch, out op.Output) (op.Flow, error) {
	next := *b
	next.Origin, next.OriginRows = nil, nil
	return out.Push(ctx, &next)
}
