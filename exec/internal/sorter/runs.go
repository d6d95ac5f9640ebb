package sorter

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

// Runs is the on-disk part of an external merge sort. It stores sorted runs in one temporary file.
type Runs struct {
	env     *op.Env
	keys    []dag.SortKey
	account *op.Account
	file    *spill.File // nil until the first run is written
	all     []sortedRun
}

// NewRuns returns an empty set of runs, ordered by the given keys. The number of bytes written is
// reported to the account.
func NewRuns(env *op.Env, account *op.Account, keys []dag.SortKey) Runs {
	return Runs{env: env, keys: keys, account: account}
}

// IsEmpty reports whether nothing has been written.
func (r *Runs) IsEmpty() bool { return r.file == nil }

// A sortedRun is a byte range of the file.
type sortedRun struct{ from, to int64 }

const (
	runBatchBytes = 128 << 10 // target batch size; a merge holds one batch per run
	maxMergedRuns = 128       // maximum fan-in of a merge
)

// Add writes the given rows of the columns as the next run. The rows must be in sort order, and the
// argument named bytes is their total size.
func (r *Runs) Add(cols []arrow.Array, rows []int32, bytes int64) error {
	return r.Write(func(put func(*op.Batch) error) error {
		src := &op.Batch{Cols: cols, Split: -1}
		step := int(max(16, min(vec.MaxBatchRows, runBatchBytes*int64(len(rows))/max(bytes, 1))))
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

// Write writes a new run. The callback named fill produces the batches in sort order, and passes
// each batch to the function that it receives as an argument.
func (r *Runs) Write(fill func(put func(*op.Batch) error) error) (err error) {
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

// mergeRuns merges the given runs and passes the batches to f, until f returns Enough.
func (r *Runs) mergeRuns(ctx context.Context, of []sortedRun, f func(*op.Batch) (op.Flow, error)) error {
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

// EmitMerged merges all runs and pushes the rows to the output in order. Ties go to the earlier
// run.
func (r *Runs) EmitMerged(ctx context.Context, out op.Output) error {
	for len(r.all) > maxMergedRuns {
		first := r.all[:maxMergedRuns]
		r.all = r.all[maxMergedRuns:]
		err := r.Write(func(put func(*op.Batch) error) error {
			return r.mergeRuns(ctx, first, func(b *op.Batch) (op.Flow, error) { return op.More, put(b) })
		})
		if err != nil {
			return err
		}
		last := len(r.all) - 1 // move the merged run to the front, to keep the sort stable
		r.all = append([]sortedRun{r.all[last]}, r.all[:last]...)
	}
	return r.mergeRuns(ctx, r.all, func(b *op.Batch) (op.Flow, error) { return out.Push(ctx, b) })
}

// Close deletes the file. It is idempotent.
func (r *Runs) Close() error {
	if r.file == nil {
		return nil
	}
	err := r.file.Close()
	r.file = nil
	return err
}
