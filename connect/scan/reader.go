package scan

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// reader reads one split. It implements connect.Reader.
type reader struct {
	src   *Source
	ctx   context.Context
	scan  connect.Scan
	slots []int // for each requested column, its index in r.set; -1 for a pseudo-column
	chunkReader
	walker    Walker
	set       *column.ColumnSet
	text      column.ChunkText
	spans     *column.Spans
	starts    []uint32 // start of each row in the batch
	lines     []int64  // line number of each row in the batch, if needed
	rows      int64
	fault     error // a parse error, returned after the rows that precede it
	blockRows int   // capacity of r.spans, in rows
	rejected  connect.RejectCounter
	closed    bool
	stats     connect.Stats // final statistics, set by Close
}

// maxBlockSpans limits the number of fields located per block, which matters for wide files.
const maxBlockSpans = 128 << 10

func newReader(ctx context.Context, s *Source, split connect.Split, end int64, scan connect.Scan) (*reader, error) {
	if scan.BatchRows <= 0 {
		scan.BatchRows = BatchRows
	}
	r := &reader{src: s, ctx: ctx, scan: scan, slots: make([]int, len(scan.Columns))}
	wanted, err := s.wantedColumns(scan.Columns, r.slots)
	if err != nil {
		return nil, err
	}
	if s.Format.Nested != nil {
		r.walker = s.Format.Nested(wanted, scan.All)
	} else {
		cols := make([]int, len(wanted))
		for i, c := range wanted {
			cols[i] = c.From.Index
		}
		r.walker = s.Walker(cols, scan.All)
	}
	if s.Sifts {
		if texts := requiredTexts(scan); len(texts) > 0 {
			r.walker.(RowFilter).FilterRows(texts)
		}
	}
	pool := s.pools.Of(scan.Alloc)
	fields, how := make(types.Schema, len(wanted)), make([]column.ColumnDetails, len(wanted))
	values := 0
	for i, c := range wanted {
		fields[i], how[i] = c.Field, c.How
		values += c.Field.Type.ValuesPerRow()
	}
	// The chunk size does not bound the batch size, because missing values take no space in the
	// file.
	r.scan.BatchRows = min(scan.BatchRows, vec.RowsPerBatch(values))
	r.blockRows = min(column.BlockRows, r.scan.BatchRows, max(1, maxBlockSpans/max(1, len(wanted))))
	r.spans = column.NewShortSpans(len(wanted), r.blockRows)
	if scan.Reject != nil {
		r.spans.Reject = r.reject
	}
	var nested func(int) column.Converter
	if n, ok := r.walker.(NestedWalker); ok {
		nested = func(at int) column.Converter { return n.Column(at, pool) }
	}
	r.set = column.NewColumnSet(pool, fields, how, s.Policy, nested)
	r.text = column.ChunkText{
		Unescape: s.Unescape, Line: r.lineOf, RawBytes: s.RawBytes || s.Probe, CheckedJSON: s.CheckedJSON,
	}
	r.chunkReader = newChunks(ctx, s, split, end, pool, scan)
	if w, ok := r.walker.(MeteredWalker); ok {
		w.SetBudget(r.budget)
	}
	return r, nil
}

// wantedColumns returns the distinct columns that a scan requests, in file order. It sets slots[i]
// to the index of columns[i] in the result, or to -1 for a pseudo-column.
func (s *Source) wantedColumns(columns []connect.Column, slots []int) (list []WantedColumn, err error) {
	for _, c := range columns {
		if c.Pseudo != "" {
			continue
		}
		if t, ok := c.TypeIn(s.Format.Schema); !ok || !s.CanReadFields() && !t.Equal(s.Format.Schema[c.Index].Type) {
			return nil, &connect.Error{
				File: s.Display, Msg: "the file has changed since the query was planned", Hint: "run the query again",
			}
		}
		list = append(list, WantedColumn{From: c})
	}
	slices.SortStableFunc(list, func(a, b WantedColumn) int { return a.From.Index - b.From.Index })
	all := list
	list = list[:0]
	for _, w := range all {
		if find(list, w.From) < 0 {
			list = append(list, w)
		}
	}
	for i := range list {
		w := &list[i]
		stored := s.Format.Schema[w.From.Index].Name
		if s.How != nil {
			w.How = s.How[w.From.Index]
		}
		w.How.Null, w.How.Zone = s.Null, s.Zone
		w.Field.Name = stored
		w.Field.Type, _ = w.From.TypeIn(s.Format.Schema)
		if len(w.From.Path) > 0 {
			w.Field.Name += "." + strings.Join(w.From.Path, ".")
			w.How.Within = stored
		}
	}
	for i, c := range columns {
		if slots[i] = -1; c.Pseudo == "" {
			slots[i] = find(list, c)
		}
	}
	return list, nil
}

// find returns the index of column c in the list, or -1 if it is absent. The list must be in file
// order.
func find(list []WantedColumn, c connect.Column) int {
	at, _ := slices.BinarySearchFunc(list, c.Index, func(w WantedColumn, index int) int { return w.From.Index - index })
	for ; at < len(list) && list[at].From.Index == c.Index; at++ {
		if list[at].From.Equal(c) {
			return at
		}
	}
	return -1
}

// Next returns the next batch.
func (r *reader) Next() (*connect.Batch, error) {
	for {
		if r.closed {
			return nil, io.EOF
		}
		if r.fault != nil {
			return nil, r.fault
		}
		if err := r.ensureChunk(); err != nil {
			if !errors.Is(err, io.EOF) {
				r.fault = err
			}
			return nil, err
		}
		b, err := r.fill()
		if err != nil {
			r.fault = connect.WithFile(err, r.src.Display)
			r.set.Release(&r.text)
		}
		if b != nil {
			return b, nil
		}
		if r.fault == nil && r.rejected.TakeIfDue() {
			return &connect.Batch{}, nil
		}
	}
}

// ensureChunk loads a chunk that contains the start of a row, unless one is already loaded. It
// returns io.EOF at the end of the split.
func (r *reader) ensureChunk() error {
	for r.buf == nil {
		c, err := r.load()
		if err != nil {
			return err
		}
		begun := r.walker.Begin(c)
		if begun.Start < 0 {
			r.skipChunk(begun.InQuote)
			continue
		}
		r.begin(begun.Start)
		r.text.Buffer, r.text.Data, r.text.High = r.buf, c.Data, begun.High
	}
	return nil
}

// fill builds a batch from the current chunk, and drops the chunk once it is exhausted.
func (r *reader) fill() (*connect.Batch, error) {
	if len(r.scan.Columns) == 0 {
		return r.count()
	}
	more := true
	for more && r.fault == nil && r.set.Rows() < r.scan.BatchRows {
		var err error
		more, err = r.walker.Rows(r.spans, min(r.blockRows, r.scan.BatchRows-r.set.Rows()), r.splitEnd())
		r.fault = r.locateFault(err)
		if r.spans.Rows == 0 {
			continue
		}
		r.reserve()
		if err := r.set.Append(&r.text, r.spans); err != nil {
			return nil, err
		}
		r.starts = append(r.starts, r.spans.Starts[:r.spans.Rows]...)
	}
	var b *connect.Batch
	if r.set.Rows() > 0 {
		b = r.batch()
	}
	if !more {
		return b, r.drop(r.walker.At())
	}
	return b, nil
}

// reserve preallocates the columns for the rest of the chunk, estimating the row count from the
// first block of the batch.
func (r *reader) reserve() {
	if r.set.Rows() > 0 {
		return
	}
	first := int(r.spans.Starts[0])
	perRow := max(1, (r.walker.At()-first)/r.spans.Rows)
	rest := max(0, min(r.splitEnd(), len(r.text.Data))-first)
	r.set.Reserve(min(r.scan.BatchRows, max(r.spans.Rows, rest/perRow*9/8+16)))
	if r.starts == nil {
		r.starts = make([]uint32, 0, min(r.scan.BatchRows, rest/perRow*9/8+16))
	}
}

// count counts the rows in the chunk without converting them.
func (r *reader) count() (*connect.Batch, error) {
	n, err := r.walker.Count(r.spans, r.splitEnd())
	r.fault = r.locateFault(err)
	r.rows += int64(n)
	err = nil // a parse error is saved and returned after the preceding rows
	if r.fault == nil {
		err = r.drop(r.walker.At())
	}
	if n == 0 {
		return nil, err
	}
	return &connect.Batch{Rows: n}, err
}

// reject implements column.Spans.Reject.
func (r *reader) reject(start int, reason connect.Error) {
	line, _, _ := bytes.Cut(r.text.Data[start:], newline)
	if w, ok := r.walker.(RowTexts); ok {
		line = w.RowText(start, &reason)
	}
	row := connect.Reject{
		File: r.src.Display, Line: r.lineOf(start), Offset: r.base + int64(start), Text: line, Reason: reason.Reason(),
	}
	r.rejected.Add(row)
	r.scan.Reject(row)
}

// locateFault adds the file and line to a walker's error.
func (r *reader) locateFault(err error) error {
	f, ok := errors.AsType[*Fault](err)
	if !ok {
		return err
	}
	e := f.Err
	e.File, e.Line = r.src.Display, r.lineOf(f.At)
	return &e
}

// batch returns the columns built so far as a batch.
func (r *reader) batch() *connect.Batch {
	n := r.set.Rows()
	stored := r.set.Finish(&r.text)
	defer func() {
		for _, c := range stored {
			c.Release()
		}
	}()
	if r.wantLines {
		r.lines = make([]int64, n)
		for i, at := range r.starts {
			r.advanceLines(r.base + int64(at))
			r.lines[i] = r.linesBefore + 1
		}
	}
	o := &origin{src: r.src, base: r.base, starts: r.starts}
	if r.src.in.Size() < 0 {
		o.lines = r.lines
	}
	b := &connect.Batch{Columns: make([]arrow.Array, len(r.slots)), Rows: n, Origin: o}
	for i, slot := range r.slots {
		if slot >= 0 {
			stored[slot].Retain()
			b.Columns[i] = stored[slot]
			continue
		}
		b.Columns[i] = r.pseudoColumn(r.scan.Columns[i].Pseudo, i, n)
	}
	r.rows += int64(n)
	r.starts, r.lines = nil, nil
	return b
}

func (r *reader) pseudoColumn(p connect.Pseudo, ordinal, n int) arrow.Array {
	switch p {
	case connect.PseudoLine:
		return column.IntColumn(r.scan.Alloc, ordinal, n, func(row int) int64 { return r.lines[row] })
	case connect.PseudoOffset:
		return column.IntColumn(r.scan.Alloc, ordinal, n, func(row int) int64 { return r.base + int64(r.starts[row]) })
	}
	return column.ConstantColumn(r.scan.Alloc, ordinal, n, r.src.Display)
}

// lineOf returns the line number at an offset in the chunk, for error messages.
func (r *reader) lineOf(at int) int64 {
	off := r.base + int64(at)
	if r.wantLines && off >= r.linesAt {
		return r.linesBefore + int64(bytes.Count(r.data[r.linesAt-r.base:at], newline)) + 1
	}
	if r.src.in.Size() < 0 {
		return 0
	}
	return r.src.Line(off)
}

// Stats reports what has been read so far.
func (r *reader) Stats() connect.Stats {
	if r.closed {
		return r.stats
	}
	packed, _ := r.src.compressedProgress()
	return connect.Stats{
		Bytes:   min(r.pos, r.end) - r.from,
		Rows:    r.rows,
		Skipped: r.spans.Skipped + r.set.Skipped,
		Nulled:  r.spans.Nulled + r.set.Nulled,
		Packed:  packed,
	}
}

// Close releases the reader's resources.
func (r *reader) Close() error {
	if r.closed {
		return nil
	}
	r.stats = r.Stats()
	r.closed = true
	r.set.Release(&r.text)
	r.walker.Close()
	r.spans.Recycle()
	r.chunkReader.close()
	return nil
}
