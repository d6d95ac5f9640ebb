package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
)

// A RowReceiver receives the result rows of a query. It borrows the columns and may stop the query
// by returning Enough. If it blocks, the query waits.
type RowReceiver func(ctx context.Context, cols []arrow.Array, rows int) (op.Flow, error)

// ResultSink passes selected columns to the caller of the query.
type ResultSink struct {
	op.Base
	columns []int
	to      RowReceiver
	env     *op.Env
}

// NewResultSink returns an operator that passes the given columns to a RowReceiver.
func NewResultSink(columns []int, to RowReceiver) *ResultSink {
	return &ResultSink{columns: columns, to: to}
}

// Open implements op.Operator.
func (r *ResultSink) Open(_ context.Context, env *op.Env) error {
	r.env = env
	return nil
}

// Push implements op.Operator.
func (r *ResultSink) Push(ctx context.Context, _ int, b *op.Batch, _ op.Output) (op.Flow, error) {
	cols, err := b.DenseColumns(r.env.Alloc, r.columns)
	if err != nil {
		return op.Enough, err
	}
	defer vec.ReleaseAll(cols)
	return r.to(ctx, cols, b.Len())
}
