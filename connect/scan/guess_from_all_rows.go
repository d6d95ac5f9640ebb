package scan

import (
	"context"
	"errors"
	"io"
	"runtime"
	"sync"

	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/expr/types"
)

// A borrowedInput is an Input whose Close does nothing, because the caller owns it.
type borrowedInput struct{ Input }

func (borrowedInput) Close() error { return nil }

// guessAll is like the guess method, but examines all rows of a splittable file in parallel.
func (f *Format) guessAll(ctx context.Context, in Input) ([]infer.ColumnGuess, error) {
	own := *f
	own.How, own.RawBytes = nil, true
	own.Schema = make(types.Schema, len(f.Schema))
	w := &parallelGuess{
		of: f, columns: make([]connect.Column, len(f.Schema)), guesses: make([]infer.ColumnGuess, len(f.Schema)),
	}
	for i, c := range f.Schema {
		own.Schema[i] = types.Field{Name: c.Name, Type: types.BYTES}
		w.columns[i].Index = i
	}
	w.src = NewSource(borrowedInput{in}, own)
	defer w.src.Close() //nolint:errcheck // the caller owns the input
	var err error
	if w.splits, err = w.src.Splits(0); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var all sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), len(w.splits)) {
		all.Go(func() {
			if err := w.run(ctx); err != nil {
				cancel(err)
			}
		})
	}
	all.Wait()
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	return w.guesses, nil
}

// parallelGuess holds the state shared by the goroutines of guessAll.
type parallelGuess struct {
	of      *Format
	src     *Source
	columns []connect.Column
	splits  []connect.Split

	mu      sync.Mutex
	next    int
	guesses []infer.ColumnGuess
}

// open opens the next split, or returns nil if none remain. Splits must be opened in order, because
// later splits wait for the counts of earlier ones.
func (w *parallelGuess) open(ctx context.Context) (connect.Reader, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.next == len(w.splits) {
		return nil, nil //nolint:nilnil // nil means no more splits
	}
	w.next++
	return w.src.Open(ctx, w.splits[w.next-1], connect.Scan{
		Columns: w.columns, BatchRows: 2048, Alloc: memory.DefaultAllocator,
	})
}

func (w *parallelGuess) run(ctx context.Context) error {
	own := make([]infer.ColumnGuess, len(w.guesses))
	for {
		r, err := w.open(ctx)
		if err != nil {
			return err
		}
		if r == nil {
			break
		}
		if err := errors.Join(w.read(r, own), r.Close()); err != nil {
			return err
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range own {
		w.guesses[i].Merge(own[i])
	}
	return nil
}

func (w *parallelGuess) read(r connect.Reader, guesses []infer.ColumnGuess) error {
	for {
		b, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = w.of.addSample(guesses, b, b.Rows, true)
			b.Release()
		}
		if err != nil {
			return err
		}
	}
}

// addSample adds the first n rows of a batch to the column guesses. If allRows is set, it returns
// an error for invalid UTF-8 in a column that could be read another way.
func (f *Format) addSample(guesses []infer.ColumnGuess, b *connect.Batch, n int, allRows bool) error {
	for i := range guesses {
		if row := addColumnSample(&guesses[i], b.Columns[i].(*array.BinaryView), n, f.Null, allRows && f.How != nil &&
			f.How[i].Odd); row >= 0 {
			_, line := b.Origin.Locate(row)
			return &connect.Error{
				Line: line, Column: f.Schema[i].Name, Msg: "text is not valid UTF-8", Err: connect.ErrOdd,
			}
		}
	}
	return nil
}
