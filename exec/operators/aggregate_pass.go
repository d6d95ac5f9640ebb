package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
)

// passedRowsBeforeRetry is the number of rows after which a partial aggregation tries grouping
// again.
const passedRowsBeforeRetry = 16 * maxPartialGroups

// If nearly all of the first trialRows keys are unique, a partial aggregation stops grouping
// without waiting for a full table. Such keys may still repeat in a longer cycle, so it tries again
// after only passedRowsAfterTrial rows.
const (
	trialRows            = 1 << 14
	passedRowsAfterTrial = 2 * maxPartialGroups
)

// flushIfDue is called after a partial aggregation has grouped the given number of rows. It emits
// the groups if the table is full or grouping removes too few rows.
func (a *Aggregate) flushIfDue(ctx context.Context, rows int, out op.Output) error {
	a.rows += rows
	groups, endsTrial := a.table.Len(), !a.isTried && a.rows >= trialRows
	a.isTried = a.isTried || endsTrial
	switch {
	case groups >= maxPartialGroups ||
		rowstore.AccountAndCheckSpill(a.env, a.account, a.groupBytes()+a.scratchBytes()):
		if groups > a.rows/4*3 {
			a.passed = passedRowsBeforeRetry
		}
	case endsTrial && groups > a.rows-a.rows/16:
		a.passed = passedRowsAfterTrial
	default:
		return nil
	}
	a.rows = 0
	return a.flush(ctx, out)
}

// emitRowsAsGroups emits each row as its own group. The next step merges groups anyway, so when few
// rows share a key, grouping them here would only double the work. It takes ownership of the key
// columns.
func (a *Aggregate) emitRowsAsGroups(
	ctx context.Context, b *op.Batch, keys []arrow.Array, out op.Output,
) (op.Flow, error) {
	cols := keys
	defer func() { vec.ReleaseAll(cols) }()
	a.passed -= b.Len()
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
