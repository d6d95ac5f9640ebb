package parquet

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	pseudo "github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/vec"
)

// reader reads the row groups of a split. It implements connect.Reader.
type reader struct {
	src   *Source
	ctx   context.Context
	scan  connect.Scan
	cols  []int // indexes of the stored columns to read, ascending
	slots []int // for each requested column, its index in the cols field; -1 for a pseudo-column
	next  int   // the row groups in [next, end) remain to be read
	end   int
	cur   *groupReader // nil between row groups
	err   error
	stats connect.Stats
	done  bool

	expansion *scan.Expansion
	names     arrow.Array // the cached result of the fileNames method, or nil
}

func newReader(ctx context.Context, s *Source, from, to int, sc connect.Scan) (*reader, error) {
	if sc.BatchRows <= 0 {
		sc.BatchRows = scan.BatchRows
	}
	r := &reader{src: s, ctx: ctx, scan: sc, slots: make([]int, len(sc.Columns)), next: from, end: to}
	r.expansion = scan.NewExpansion(sc.Alloc)
	for _, c := range sc.Columns {
		if c.Pseudo != "" {
			continue
		}
		if c.Index < 0 || c.Index >= len(s.cols) {
			return nil, &connect.Error{
				File: s.display, Msg: "the file has changed since the query was planned", Hint: "run the query again",
			}
		}
		if n := s.cols[c.Index]; n.unsupported != "" {
			return nil, &connect.Error{
				File: s.display, Column: s.schema[c.Index].Name, Msg: n.unsupported,
				Hint: "remove the column from the query",
			}
		}
		r.cols = append(r.cols, c.Index)
	}
	slices.Sort(r.cols)
	r.cols = slices.Compact(r.cols)
	for i, c := range sc.Columns {
		r.slots[i] = -1
		if c.Pseudo == "" {
			r.slots[i], _ = slices.BinarySearch(r.cols, c.Index)
		}
	}
	s.readers.Add(1)
	return r, nil
}

// Next returns the next batch.
func (r *reader) Next() (b *connect.Batch, err error) {
	if r.done {
		return nil, io.EOF
	}
	if r.err != nil {
		return nil, r.err
	}
	defer func() {
		if err != nil && !errors.Is(err, io.EOF) {
			r.err = connect.WithFile(err, r.src.display)
			err = r.err
		}
	}()
	defer connect.RecoverPanic(&err, r.src.display)
	for {
		if r.ctx.Err() != nil {
			return nil, context.Cause(r.ctx)
		}
		if r.cur == nil && r.scan.Extremes && r.next < r.end {
			if b := r.extremesOf(&r.src.groups[r.next]); b != nil {
				r.next++
				return b, nil
			}
		}
		if r.cur == nil {
			if err := r.openGroup(); err != nil {
				return nil, err
			}
		}
		if err := r.expansion.DropRetired(); err != nil {
			return nil, err
		}
		b, err := r.cur.batch()
		if r.cur.left == 0 {
			r.closeGroup()
		}
		if err != nil || b != nil {
			return b, err
		}
	}
}

// openGroup starts the next row group that may contain matching rows, or returns io.EOF.
func (r *reader) openGroup() error {
	for ; r.next < r.end; r.next++ {
		g := &r.src.groups[r.next]
		cur, err := r.newGroup(g)
		if err != nil {
			if _, described := errors.AsType[*connect.Error](err); described {
				return err
			}
			return &connect.Error{Msg: err.Error(), Err: err}
		}
		if cur != nil {
			r.cur = cur
			r.next++
			return nil
		}
		r.stats.Pruned++
	}
	return io.EOF
}

func (r *reader) closeGroup() {
	r.expansion.Release()
	if r.cur != nil {
		r.cur.close()
		r.cur = nil
	}
}

// finish assembles a batch of the requested columns and takes ownership of the stored arrays. The
// batch covers n rows, starting at the given 0-based row number in the file. Of those rows, it
// contains only the ones in the given list, or all of them if the list is nil.
func (r *reader) finish(stored []arrow.Array, first int64, n int, kept []int32) *connect.Batch {
	defer vec.ReleaseAll(stored)
	rows := n
	if kept != nil {
		rows = len(kept)
	}
	b := &connect.Batch{
		Columns: make([]arrow.Array, len(r.slots)), Rows: rows,
		Origin: origin{display: r.src.display, first: first, rows: rows, kept: kept},
	}
	for i, slot := range r.slots {
		if slot >= 0 {
			stored[slot].Retain()
			b.Columns[i] = stored[slot]
			continue
		}
		switch r.scan.Columns[i].Pseudo {
		case connect.PseudoLine:
			b.Columns[i] = pseudo.IntColumn(r.scan.Alloc, i, rows, func(row int) int64 {
				return first + rowAt(kept, row) + 1
			})
		case connect.PseudoOffset:
			b.Columns[i] = pseudo.IntColumn(r.scan.Alloc, i, rows, func(row int) int64 {
				return first + rowAt(kept, row)
			})
		default:
			b.Columns[i] = r.fileNames(i, rows)
		}
	}
	r.stats.Rows += int64(n)
	return b
}

// rowAt returns element i of a list of rows. A nil list means all rows.
func rowAt(rows []int32, i int) int64 {
	if uint(i) < uint(len(rows)) {
		return int64(rows[i])
	}
	return int64(i)
}

// fileNames returns a column that has the file's name in every row. Batches of the same size share
// the column.
func (r *reader) fileNames(ordinal, rows int) arrow.Array {
	if r.names == nil || r.names.Len() != rows {
		r.dropFileNames()
		r.names = pseudo.ConstantColumn(r.scan.Alloc, ordinal, rows, r.src.display)
	}
	r.names.Retain()
	return r.names
}

func (r *reader) dropFileNames() {
	if r.names != nil {
		r.names.Release()
		r.names = nil
	}
}

// Stats returns the reader's statistics so far. The byte count includes pages and read-ahead.
func (r *reader) Stats() connect.Stats { return r.stats }

// Close releases the reader's resources.
func (r *reader) Close() error {
	r.closeGroup()
	r.dropFileNames()
	if !r.done && r.src.readers.Add(-1) == 0 {
		r.src.pools.Trim() // free pooled memory, since a source may stay open for a long time in a multi-file scan
	}
	r.done = true
	return nil
}

// origin locates rows by row number, because Parquet files have no lines.
type origin struct {
	display string
	first   int64
	rows    int
	kept    []int32 // the batch's rows, relative to its first row number; nil if no rows were omitted
}

// Locate returns the file name and the 1-based row number of a row of the batch.
func (o origin) Locate(row int) (file string, line int64) {
	if row < 0 || row >= o.rows {
		return o.display, 0
	}
	return o.display, min(o.first, math.MaxInt64-rowAt(o.kept, o.rows-1)-1) + rowAt(o.kept, row) + 1
}
