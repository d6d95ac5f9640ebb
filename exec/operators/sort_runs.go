package operators

import (
	"context"
	"errors"
	"io"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/merge"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/spill"
	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// sortedRuns are rows on disk: several runs, each in order.
type sortedRuns struct {
	env     *op.Env
	keys    []dag.SortKey
	account *op.Account
	file    *spill.File // nil: there are none
	all     []sortedRun
}

// sortedRun is a part of the file.
type sortedRun struct{ from, to int64 }

const (
	runBatchRows  = 128 << 10 // bytes of a batch: a merge holds one of each run
	maxMergedRuns = 128       // that are merged at once
)

// add writes the given rows of cols, which have so many bytes in all, as the next run.
func (r *sortedRuns) add(cols []arrow.Array, rows []int32, bytes int64) error {
	return r.writeRun(func(put func(*op.Batch) error) error {
		src := &op.Batch{Cols: cols, Split: -1}
		step := int(max(16, min(vec.MaxBatchRows, runBatchRows*int64(len(rows))/max(bytes, 1))))
		for from := 0; from < len(rows); from += step {
			b, err := src.Take(r.env.Alloc, rows[from:min(from+step, len(rows))])
			if err != nil {
				return err
			}
			err = put(b)
			b.Release()
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// writeRun makes a run of the batches that fill puts.
func (r *sortedRuns) writeRun(fill func(put func(*op.Batch) error) error) (err error) {
	if r.file == nil {
		if r.file, err = spill.New(); err != nil {
			r.file = nil
			return err
		}
	}
	from := r.file.Size()
	if err := fill(func(b *op.Batch) error { return r.file.Append(r.env.Alloc, spill.BatchTag{}, b) }); err != nil {
		return err
	}
	r.all = append(r.all, sortedRun{from, r.file.Size()})
	r.account.Spill(r.file.Size() - from)
	return nil
}

// mergeRuns calls f with the rows of some runs in order, until it has enough.
func (r *sortedRuns) mergeRuns(ctx context.Context, of []sortedRun, f func(*op.Batch) (op.Flow, error)) error {
	at := append([]sortedRun(nil), of...)
	m := merge.New(len(at), r.keys, r.env.Alloc, func(_ context.Context, p int) (b *op.Batch, err error) {
		if at[p].from < at[p].to {
			_, b, at[p].from, err = r.file.Read(r.env.Alloc, at[p].from)
		}
		return b, err
	})
	defer m.Close()
	for {
		turns.Of(ctx).Yield(ctx)
		if err := context.Cause(ctx); err != nil {
			return err
		}
		b, err := m.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		flow, err := f(b)
		b.Release()
		if err != nil || flow == op.Enough {
			return err
		}
	}
}

// emitMerged yields all rows in order. Where there are very many runs, some are merged into one first.
func (r *sortedRuns) emitMerged(ctx context.Context, out op.Output) error {
	for len(r.all) > maxMergedRuns {
		first := r.all[:maxMergedRuns]
		r.all = r.all[maxMergedRuns:]
		err := r.writeRun(func(put func(*op.Batch) error) error {
			return r.mergeRuns(ctx, first, func(b *op.Batch) (op.Flow, error) { return op.More, put(b) })
		})
		if err != nil {
			return err
		}
		last := len(r.all) - 1 // the new run has the first rows, which go first where others are equal
		r.all = append([]sortedRun{r.all[last]}, r.all[:last]...)
	}
	return r.mergeRuns(ctx, r.all, func(b *op.Batch) (op.Flow, error) { return out.Push(ctx, b) })
}

func (r *sortedRuns) close() error {
	if r.file == nil {
		return nil
	}
	err := r.file.Close()
	r.file = nil
	return err
}
