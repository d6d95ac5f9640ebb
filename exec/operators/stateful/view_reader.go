package stateful

import (
	"context"
	"io"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// A ViewReader reads the rows of a dag.ViewScan.
type ViewReader struct {
	spec    *dag.ViewScan
	runs    *state.Reader
	cursor  *state.Cursor // nil until the first call of Next
	left    int64         // copies of the current entry that remain to be output
	decoder *emitter
	batch   *op.Batch // set by the decoder
}

// NewViewReader returns a reader that takes ownership of runs.
func NewViewReader(spec *dag.ViewScan, runs *state.Reader, env *op.Env) *ViewReader {
	r := &ViewReader{spec: spec, runs: runs}
	columns := make([]types.Type, len(spec.Schema))
	for i, f := range spec.Schema {
		columns[i] = f.Type
	}
	r.decoder = &emitter{env: env, types: columns, weighted: spec.Weighted, to: op.OutputFunc(r.keepChosen)}
	return r
}

func (r *ViewReader) keepChosen(b *op.Batch) error {
	var cols []arrow.Array
	for _, at := range r.spec.Chosen {
		cols = append(cols, b.Cols[at])
	}
	r.batch = (&op.Batch{Cols: append(cols, b.Cols[len(r.spec.Schema):]...), Rows: b.Rows, Split: -1}).Retain()
	return nil
}

// Next returns the next batch, which the caller must release, or io.EOF.
func (r *ViewReader) Next(ctx context.Context) (_ *op.Batch, err error) {
	if r.cursor == nil {
		if r.cursor, err = r.runs.Cursor(r.spec.State); err != nil {
			return nil, err
		}
		r.cursor.Seek(nil)
	}
	for r.batch = nil; r.batch == nil && err == nil; {
		if r.left == 0 && !r.cursor.Next() {
			if err = r.cursor.Err(); err == nil {
				err = r.decoder.flush(ctx)
			}
			break
		}
		if r.left == 0 {
			r.left = r.cursor.Entry.Weight
		}
		sign := min(1, max(-1, r.left))
		if sign < 0 && !r.spec.Weighted {
			return nil, errMissingRow
		}
		r.left -= sign
		err = r.decoder.add(ctx, r.cursor.Entry.Row(), sign)
	}
	switch {
	case err != nil && r.batch != nil:
		r.batch.Release()
		return nil, err
	case err == nil && r.batch == nil:
		return nil, io.EOF
	}
	return r.batch, err
}

// Close closes the view's files.
func (r *ViewReader) Close() error { return r.runs.Close() }
