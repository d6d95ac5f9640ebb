package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
)

// passedRowsBeforeRetry is after how many rows a first step looks again for rows with the same key.
const passedRowsBeforeRetry = 16 * maxPartialGroups

// emitRowsAsGroups gives out each row as a group of its own. The next step puts them together in any case; to look for rows with the same key here, too, would
// double the work where there are few. It takes keys over.
func (a *Aggregate) emitRowsAsGroups(ctx context.Context, b *op.Batch, keys []arrow.Array, out op.Output) (op.Flow, error) {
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
	return op.More, a.emitInBatches(ctx, b.Len(), out, func(from, to int) []arrow.Array { return slicesOf(cols, from, to) })
}
