package op

import (
	"errors"
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
)

// A Batch holds rows in columnar form. A filter sets Sel instead of copying rows. Batches are
// compacted when they cross an exchange.
type Batch struct {
	Cols  []arrow.Array
	Rows  int     // length of the columns
	Sel   []int32 // indexes of the selected rows, ascending; nil selects all
	Split int     // index of the source split that the rows came from, or -1
	// Origin locates a row in its source file, for error messages. It is nil once the rows no
	// longer correspond to source rows. Row i of the batch is row OriginRows[i] of Origin, or row i
	// if OriginRows is nil.
	Origin     connect.Origin
	OriginRows []int32
}

// Len returns the number of selected rows.
func (b *Batch) Len() int {
	if b.Sel != nil {
		return len(b.Sel)
	}
	return b.Rows
}

// Row returns the position in the columns of the i-th selected row.
func (b *Batch) Row(i int) int32 {
	if b.Sel == nil {
		return int32(i)
	}
	return b.Sel[i]
}

// DenseColumns returns the selected rows of the given columns. The caller releases the result.
func (b *Batch) DenseColumns(mem memory.Allocator, columns []int) ([]arrow.Array, error) {
	cols := make([]arrow.Array, 0, len(columns))
	for _, c := range columns {
		a := b.Cols[c]
		if b.Sel == nil {
			a.Retain()
		} else {
			var err error
			if a, err = vec.Take(mem, a, b.Sel); err != nil {
				vec.ReleaseAll(cols)
				return nil, err
			}
		}
		cols = append(cols, a)
	}
	return cols, nil
}

// Input returns the batch as input for an expression.
func (b *Batch) Input() expr.Input { return expr.Input{Cols: b.Cols, Rows: b.Rows} }

// Retain returns a new batch that shares b's columns and can be passed to another goroutine. The
// selection is shared too, so a batch's selection must never be modified.
func (b *Batch) Retain() *Batch {
	c := *b
	c.Cols = append([]arrow.Array(nil), b.Cols...)
	for _, a := range c.Cols {
		vec.PrepareForSharing(a)
		a.Retain()
	}
	return &c
}

// Release releases the columns.
func (b *Batch) Release() {
	vec.ReleaseAll(b.Cols)
	b.Cols = nil
}

// Compact returns the selected rows as a batch without a selection. The caller must release it. If
// only a few rows are selected, their strings are copied too, so that they do not keep whole chunks
// of a file alive.
func (b *Batch) Compact(mem memory.Allocator) (*Batch, error) {
	if b.Sel == nil {
		return b.Retain(), nil
	}
	out, err := b.Take(mem, b.Sel)
	if err != nil || len(b.Sel)*4 > b.Rows {
		return out, err
	}
	for i, c := range out.Cols {
		own, err := vec.Compact(mem, c)
		if err != nil {
			out.Release()
			return nil, err
		}
		c.Release()
		out.Cols[i] = own
	}
	return out, nil
}

// Take returns a new batch with the given rows.
func (b *Batch) Take(mem memory.Allocator, rows []int32) (*Batch, error) {
	out := &Batch{
		Rows: len(rows), Split: b.Split, Origin: b.Origin, OriginRows: b.originOf(rows),
		Cols: make([]arrow.Array, 0, len(b.Cols)),
	}
	for _, c := range b.Cols {
		t, err := vec.Take(mem, c, rows)
		if err != nil {
			out.Release()
			return nil, err
		}
		out.Cols = append(out.Cols, t)
	}
	return out, nil
}

// Gather returns the selected rows of the given columns as a batch without a selection. All other
// columns of the result are nil.
func (b *Batch) Gather(mem memory.Allocator, cols []int) (*Batch, error) {
	out := b.WithColumns(make([]arrow.Array, len(b.Cols)))
	for _, c := range cols {
		var err error
		if out.Cols[c], err = vec.Take(mem, b.Cols[c], b.Sel); err != nil {
			out.Release()
			return nil, err
		}
	}
	return out, nil
}

// Slice returns the selected rows [from, to). The result borrows b's columns.
func (b *Batch) Slice(from, to int) *Batch {
	part := *b
	if b.Sel != nil {
		part.Sel = b.Sel[from:to]
		return &part
	}
	part.Sel = make([]int32, to-from)
	for i := range part.Sel {
		part.Sel[i] = int32(from + i)
	}
	return &part
}

// originOf maps row indexes of b to row indexes of b.Origin.
func (b *Batch) originOf(rows []int32) []int32 {
	if b.Origin == nil || b.OriginRows == nil {
		return rows
	}
	out := make([]int32, len(rows))
	for i, r := range rows {
		out[i] = b.OriginRows[r]
	}
	return out
}

// WithColumns returns a batch of computed columns, which have one row for each selected row of b.
// It takes ownership of the columns.
func (b *Batch) WithColumns(cols []arrow.Array) *Batch {
	out := &Batch{Cols: cols, Rows: b.Len(), Split: b.Split, Origin: b.Origin, OriginRows: b.OriginRows}
	if b.Sel != nil {
		out.OriginRows = b.originOf(b.Sel)
	}
	return out
}

// Locate adds the file name and line number to an error about a row of b, if the row's origin is
// known.
func (b *Batch) Locate(err error) error {
	var re *expr.RowError
	if !errors.As(err, &re) {
		return err
	}
	row := re.Row
	if b.Origin == nil || row < 0 {
		return re.Err
	}
	if b.OriginRows != nil {
		if row >= len(b.OriginRows) {
			return re.Err
		}
		row = int(b.OriginRows[row])
	}
	file, line := b.Origin.Locate(row)
	return fmt.Errorf("%s:%d: %w", file, line, re.Err)
}
