package operators

import (
	"context"
	"errors"
	"sync"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// spilledWindow is the rows of a window on disk, divided by the hash of their partition. Each part is worked on alone, and the results are
// merged by the position of the rows.
type spilledWindow struct {
	rows     *spilledPartitions
	spec     dag.Window // of the parts: with a position
	numbered bool       // the position is a last column that the input does not have
	next     int64      // position
	results  sortedRuns
}

func (a *spilledWindow) close() error {
	if a == nil {
		return nil
	}
	return errors.Join(a.rows.close(), a.results.close())
}

// resultBytesPerRow is what a row takes beside its columns: the sort, partitions, peers and frames.
const resultBytesPerRow = 16 + 7*4

// memoryNeeded is the memory that it takes to compute, with the columns twice, one at a time, and about what the results take.
func (w *Window) memoryNeeded() int64 {
	return 2*w.buffer.bytes + int64(w.buffer.rows)*int64(resultBytesPerRow+8*len(w.spec.Items))
}

// spillIfShort is called after each batch. Where memory is short, all rows go to disk.
func (w *Window) spillIfShort() error {
	if len(w.spec.Partition) == 0 || w.level > maxPartitionLevel {
		return w.account.Set(w.buffer.bytes)
	}
	if !accountAndCheckSpill(w.env, w.account, w.memoryNeeded()) {
		return nil
	}
	rows, err := newPartitions(w.env, w.account, w.level)
	if err != nil {
		return err
	}
	w.aside = &spilledWindow{rows: rows, spec: *w.spec}
	if w.spec.Position == nil {
		last := len(w.buffer.chunks[0])
		w.aside.numbered, w.aside.spec.Position = true, &last
	}
	w.aside.results = sortedRuns{env: w.env, keys: positionKey(&w.aside.spec), account: w.account}
	for _, cols := range w.buffer.chunks {
		if err := w.spillRows(&op.Batch{Cols: cols, Rows: cols[0].Len()}); err != nil {
			return err
		}
	}
	w.buffer.release()
	return w.account.Set(0)
}

// spillRows writes rows to disk.
func (w *Window) spillRows(b *op.Batch) error {
	a := w.aside
	if a.numbered {
		position := rowNumbers(w.env.Alloc, a.next, b.Rows)
		defer position.Release()
		a.next += int64(b.Rows)
		numbered := *b
		numbered.Cols = append(append([]arrow.Array(nil), b.Cols...), position)
		b = &numbered
	}
	keys, err := denseColumns(w.env, b, w.spec.Partition)
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(keys)
	return a.rows.add(b, keys, func(int) bool { return true })
}

// finishSpilled computes the windows part by part, and yields the rows in order.
func (w *Window) finishSpilled(ctx context.Context, out op.Output) error {
	a := w.aside
	for i := range partitionCount {
		if a.rows.isEmpty(i) {
			continue
		}
		if err := a.results.writeRun(func(put func(*op.Batch) error) error { return w.finishPartition(ctx, i, put) }); err != nil {
			return err
		}
	}
	if a.numbered {
		out = &columnDropper{out, *a.spec.Position}
	}
	return a.results.emitMerged(ctx, out)
}

func (w *Window) finishPartition(ctx context.Context, i int, put func(*op.Batch) error) (err error) {
	part := NewWindow(&w.aside.spec)
	part.level = w.level + 1
	turn := turns.Of(ctx)
	turn.Release()
	endReload, err := w.env.Memory.BeginReload(ctx, part.level > maxPartitionLevel)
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
	if err := w.aside.rows.eachBatch(i, func(b *op.Batch) (op.Flow, error) { return part.Push(ctx, 0, b, nil) }); err != nil {
		return err
	}
	if part.aside != nil {
		endReload() // its rows are on disk again, and each of its parts is a reload of its own
	}
	return part.Finish(ctx, 0, outputFunc(put))
}

// outputFunc is an output that hands batches to a function.
type outputFunc func(*op.Batch) error

// Push implements op.Output.
func (p outputFunc) Push(_ context.Context, b *op.Batch) (op.Flow, error) { return op.More, p(b) }

// columnDropper passes batches on without one of their columns.
type columnDropper struct {
	op.Output
	at int
}

// Push implements op.Output.
func (w *columnDropper) Push(ctx context.Context, b *op.Batch) (op.Flow, error) {
	less := *b
	less.Cols = append(append([]arrow.Array(nil), b.Cols[:w.at]...), b.Cols[w.at+1:]...)
	return w.Output.Push(ctx, &less)
}
