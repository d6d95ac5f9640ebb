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

// spilledWindow is the rows of a window on disk, divided by the hash of their partition. Each part is worked on alone, and the results are
// merged by the position of the rows.
type spilledWindow struct {
	rows     *rowstore.Partitions
	spec     dag.Window // of the parts: with a position
	numbered bool       // the position is a last column that the input does not have
	next     int64      // position
	results  sorter.Runs
}

func (a *spilledWindow) close() error {
	if a == nil {
		return nil
	}
	return errors.Join(a.rows.Close(), a.results.Close())
}

// resultBytesPerRow is what a row takes beside its columns: the sort, partitions, peers and frames.
const resultBytesPerRow = 16 + 7*4

// memoryNeeded is the memory that it takes to compute, with the columns twice, one at a time, and about what the results take.
func (w *Window) memoryNeeded() int64 {
	return 2*w.buffer.Bytes() + int64(w.buffer.Len())*int64(resultBytesPerRow+8*len(w.spec.Items))
}

// spillIfShort is called after each batch. Where memory is short, all rows go to disk.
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
	w.aside = &spilledWindow{rows: rows, spec: *w.spec}
	if w.spec.Position == nil {
		last := len(w.buffer.Chunks()[0])
		w.aside.numbered, w.aside.spec.Position = true, &last
	}
	w.aside.results = sorter.NewRuns(w.env, w.account, positionKey(&w.aside.spec))
	for _, cols := range w.buffer.Chunks() {
		if err := w.spillRows(&op.Batch{Cols: cols, Rows: cols[0].Len()}); err != nil {
			return err
		}
	}
	w.buffer.Release()
	return w.account.Set(0)
}

// spillRows writes rows to disk.
func (w *Window) spillRows(b *op.Batch) error {
	a := w.aside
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

// finishSpilled computes the windows part by part, and yields the rows in order.
func (w *Window) finishSpilled(ctx context.Context, out op.Output) error {
	a := w.aside
	for i := range rowstore.PartitionCount {
		if a.rows.IsEmpty(i) {
			continue
		}
		if err := a.results.Write(func(put func(*op.Batch) error) error { return w.finishPartition(ctx, i, put) }); err != nil {
			return err
		}
	}
	if a.numbered {
		out = op.DropColumn(out, *a.spec.Position)
	}
	return a.results.EmitMerged(ctx, out)
}

func (w *Window) finishPartition(ctx context.Context, i int, put func(*op.Batch) error) (err error) {
	part := New(&w.aside.spec)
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
	if err := w.aside.rows.EachBatch(i, func(b *op.Batch) (op.Flow, error) { return part.Push(ctx, 0, b, nil) }); err != nil {
		return err
	}
	if part.aside != nil {
		endReload() // its rows are on disk again, and each of its parts is a reload of its own
	}
	return part.Finish(ctx, 0, op.OutputFunc(put))
}
