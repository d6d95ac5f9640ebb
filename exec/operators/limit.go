package operators

import (
	"context"

	"github.com/rainsql/rainsql/exec/op"
)

// Limit skips an offset, passes a fixed number of rows, and then returns Enough.
type Limit struct {
	op.Base
	count  int64 // rows left to pass; negative means no limit
	offset int64 // rows left to skip
}

// NewLimit returns an operator that skips the number of rows given by offset and then passes count
// rows, or all remaining rows if count is negative.
func NewLimit(count, offset int64) *Limit { return &Limit{count: count, offset: offset} }

// Push implements op.Operator.
func (l *Limit) Push(ctx context.Context, _ int, b *op.Batch, out op.Output) (op.Flow, error) {
	if l.count == 0 {
		return op.Enough, nil
	}
	n := int64(b.Len())
	if n <= l.offset {
		l.offset -= n
		return op.More, nil
	}
	from := l.offset
	l.offset = 0
	to := n
	if l.count > 0 {
		to = from + min(n-from, l.count)
		l.count -= to - from
	}
	next := *b
	if from > 0 || to < n {
		next.Sel = b.Slice(int(from), int(to)).Sel
	}
	flow, err := out.Push(ctx, &next)
	if l.count == 0 {
		flow = op.Enough
	}
	return flow, err
}
