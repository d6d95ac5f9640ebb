package window

import (
	"context"
	"errors"
	"sync"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/internal/sorter"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// A spilledWindow holds a window's rows on disk, partitioned by the hash of their PARTITION BY key.
// Each spill partition is processed separately, and the results are merged by row position.
type spilledWindow struct {
	rows     *rowstore.Partitions
	spec     dag.Window // spec used for the spill partitions; always has a position column
	numbered bool       // a position column was appended to the input
	next     int64      // next position to assign
	results  sorter.Runs
}

func (a *spilledWindow) close() error {
	if a == nil {
		return nil
	}
	return errors.Join(a.rows.Close(), a.results.Close())
}

// resultBytesPerRow is the per-row overhead for sorting, partitions, peers and frames.
const resultBytesPerRow = 16 + 7*4

// memoryNeeded estimates the memory needed to compute the results: up to two copies of the columns,
// plus the per-row overhead and the results.
func (w *Window) memoryNeeded() int64 {
	return 2*w.buffer.Bytes() + int64(w.buffer.Len())*int64(resultBytesPerRow+8*len(w.spec.Items))
}

// spillIfShort is called after each batch. If memory is short, it spills all rows to disk.
func (w *Window) spillIfShort() error {
	if len(w.spec.Partition) == 0 || w.level > rowstore.MaxLevel {
		return w.account.Set(w.buffer.Bytes())
	}
	if !rowstore.AccountAndCheckSpill(w.env, w.account, w.memoryNeeded()) {
		return nil
	}
	rows, err := rowstore.NewPartitions(w.env, w.account, w.level)
	if err != nil {
		return err
	}
	w.spilled = &spilledWindow{rows: rows, spec: *w.spec}
	if w.spec.Position == nil {
		last := len(w.buffer.Chunks()[0])
		w.spilled.numbered, w.spilled.spec.Position = true, &last
	}
	w.spilled.results = sorter.NewRuns(w.env, w.account, positionKey(&w.spilled.spec))
	for _, cols := range w.buffer.Chunks() {
		if err := w.spillRows(&op.Batch{Cols: cols, Rows: cols[0].Len()}); err != nil {
			return err
		}
	}
	w.buffer.Release()
	return w.account.Set(0)
}

func (w *Window) spillRows(b *op.Batch) error {
	a := w.spilled
	if a.numbered {
		position := vec.Sequence(w.env.Alloc, a.next, b.Rows)
		defer position.Release()
		a.next += int64(b.Rows)
		numbered := *b
		numbered.Cols = append(append([]arrow.Array(nil), b.Cols...), position)
		b = &numbered
	}
	keys, err := b.DenseColumns(w.env.Alloc, w.spec.Partition)
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(keys)
	return a.rows.Add(b, keys, func(int) bool { return true })
}

// finishSpilled processes one spill partition at a time and emits the rows in order.
func (w *Window) finishSpilled(ctx context.Context, out op.Output) error {
	a := w.spilled
	for i := range rowstore.PartitionCount {
		if a.rows.IsEmpty(i) {
			continue
		}
		if err := a.results.Write(func(put func(*op.Batch) error) error {
			return w.finishPartition(ctx, i, put)
		}); err != nil {
			return err
		}
	}
	if a.numbered {
		out = op.DropColumn(out, *a.spec.Position)
	}
	return a.results.EmitMerged(ctx, out)
}

func (w *Window) finishPartition(ctx context.Context, i int, put func(*op.Batch) error) (err error) {
	part := New(&w.spilled.spec)
	part.level = w.level + 1
	turn := turns.Of(ctx)
	turn.Release()
	endReload, err := w.env.Memory.BeginReload(ctx, part.level > rowstore.MaxLevel)
	turn.Resume()
	if err != nil {
		return err
	}
	endReload = sync.OnceFunc(endReload)
	defer endReload()
	defer func() { err = errors.Join(err, part.Close()) }()
	if err := part.Open(ctx, w.env); err != nil {
		return err
	}
	if err := w.spilled.rows.EachBatch(i, func(b *op.Batch) (op.Flow, error) {
		return part.Push(ctx, 0, b, nil)
	}); err != nil {
		return err
	}
	if part.spilled != nil {
		endReload() // the partition spilled again, so each subpartition is reloaded separately
	}
	return part.Finish(ctx, 0, op.OutputFunc(put))
}
