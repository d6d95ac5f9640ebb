package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
)

// passedRowsBeforeRetry is the number of rows after which a partial aggregation tries grouping
// again.
const passedRowsBeforeRetry = 16 * maxPartialGroups

// emitRowsAsGroups emits each row as its own group. The next step merges groups anyway, so when few
// rows share a key, grouping them here would only double the work. It takes ownership of the key
// columns.
func (a *Aggregate) emitRowsAsGroups(
	ctx context.Context, b *op.Batch, keys []arrow.Array, out op.Output,
) (op.Flow, error) {
	cols := keys
	defer func() { vec.ReleaseAll(cols) }()
	if a.rows += b.Len(); a.rows > passedRowsBeforeRetry {
		a.passes, a.rows = false, 0
	}
	for i := range a.groups {
		a.groups[i] = uint32(i)
	}
	if err := a.addRows(b, b.Len()); err != nil {
		return op.Enough, b.Locate(err)
	}
	for _, c := range a.calls {
		states, err := c.acc.State()
		if err != nil {
			return op.Enough, err
		}
		cols = append(cols, states...)
		c.acc.Release()
		if c.acc, err = expr.NewAccumulator(c.call, a.env.Alloc); err != nil {
			return op.Enough, err
		}
	}
	return op.More, a.emitInBatches(ctx, b.Len(), out, func(from, to int) []arrow.Array {
		return slicesOf(cols, from, to)
	})
}
