package exchange

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/merge"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/planner/dag"
)

// sortedMerge merges the sorted rows of several tasks.
type sortedMerge struct {
	from []*pipe
	rows *merge.Merge
}

func newSortedMerge(from []*pipe, keys []dag.SortKey, mem memory.Allocator) *sortedMerge {
	o := &sortedMerge{from: from}
	o.rows = merge.New(len(from), keys, mem, o.nextBatch)
	return o
}

func (o *sortedMerge) Next(ctx context.Context) (Message, error) {
	b, err := o.rows.Next(ctx)
	return Message{Batch: b, Split: -1}, err
}

// nextBatch returns the next non-empty batch from producer p.
func (o *sortedMerge) nextBatch(ctx context.Context, p int) (*op.Batch, error) {
	for {
		msg, ok, err := o.from[p].receive(ctx)
		if err != nil || !ok {
			return nil, err
		}
		if msg.Batch != nil && msg.Batch.Rows > 0 {
			return msg.Batch, nil
		}
		msg.Release()
	}
}

func (o *sortedMerge) Stop() {
	for _, p := range o.from {
		p.stop()
	}
	o.rows.Close()
	for _, p := range o.from {
		p.drain()
	}
}
