package arrowipc

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// reader reads the record batches of a split. It implements connect.Reader.
type reader struct {
	src    *Source
	ctx    context.Context
	scan   connect.Scan
	in     input
	wanted []bool                // which stored columns are requested
	dicts  map[int64]arrow.Array // nil until a file's dictionaries are loaded

	block, lastBlock int   // for a file, the range of blocks left to read
	pos, end         int64 // for a stream, the current and end offsets

	cur   []*fieldData // columns of the current record batch; nil if not requested
	row   int          // next row of the current record batch
	rows  int          // number of rows in the current record batch
	first int64        // row number of the record batch's first row; -1 if not yet known
	at    int          // block index of the current record batch

	expansion *scan.Expansion
	dictBytes map[int64]int64 // for each dictionary, the bytes that it has counted against the expansion limit

	err   error
	stats connect.Stats
	done  bool
}

func newReader(ctx context.Context, s *Source, sc connect.Scan) (*reader, error) {
	if sc.BatchRows <= 0 {
		sc.BatchRows = scan.BatchRows
	}
	r := &reader{src: s, ctx: ctx, scan: sc, wanted: make([]bool, len(s.cols))}
	r.expansion, r.dictBytes = scan.NewExpansion(sc.Alloc), map[int64]int64{}
	if !s.isFile {
		r.dicts = map[int64]arrow.Array{}
	}
	r.in = input{in: s.in, read: &r.stats.Bytes}
	for _, c := range sc.Columns {
		if c.Pseudo != "" {
			continue
		}
		if c.Index < 0 || c.Index >= len(s.cols) {
			return nil, &connect.Error{
				File: s.display, Msg: "the file has changed since the query was planned", Hint: "run the query again",
			}
		}
		if f := s.cols[c.Index]; f.unsupported != "" {
			return nil, &connect.Error{
				File: s.display, Column: s.schema[c.Index].Name, Msg: f.unsupported,
				Hint: "remove the column from the query",
			}
		}
		r.wanted[c.Index] = true
	}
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
			if r.ctx.Err() == nil {
				err = r.src.damaged(err)
			}
			r.err = err
		}
	}()
	defer connect.RecoverPanic(&err, r.src.display)
	for r.row == r.rows {
		if r.ctx.Err() != nil {
			return nil, context.Cause(r.ctx)
		}
		if err := r.nextRecord(); err != nil {
			return nil, err
		}
	}
	return r.batch()
}

// nextRecord loads the next record batch, or returns io.EOF.
func (r *reader) nextRecord() error {
	if r.cur != nil || r.rows > 0 {
		r.first = r.nextFirst()
	}
	r.drop()
	if err := r.expansion.DropRetired(); err != nil {
		return err
	}
	if r.src.isFile {
		return r.nextOfFile()
	}
	for {
		m, err := readMessage(r.in, r.pos)
		if err != nil {
			return err
		}
		if m == nil {
			return io.EOF
		}
		switch m.kind {
		case dictionaryMessage:
			if err := r.addDictionary(m, true); err != nil {
				return err
			}
		case batchMessage:
			h, err := newBatchHead(m, m.header)
			if err == nil {
				err = r.load(h)
			}
			if err != nil {
				return err
			}
		case schemaMessage:
			return errors.New("the schema changes within the stream")
		}
		r.pos = m.next()
		r.in.in.Forget(r.pos)
		if m.kind == batchMessage {
			return nil
		}
	}
}

// nextFirst returns the row number of the first row after the current record batch, or -1 if it is
// unknown.
func (r *reader) nextFirst() int64 {
	if r.first < 0 {
		return -1
	}
	return r.first + int64(r.rows)
}

func (r *reader) nextOfFile() error {
	if r.block == r.lastBlock {
		return io.EOF
	}
	if r.block > 0 && r.first == 0 {
		r.first = -1
	}
	if r.dicts == nil {
		if err := r.loadDictionaries(); err != nil {
			return err
		}
	}
	h, err := r.src.batchHead(r.src.blocks[r.block].off, &r.stats.Bytes)
	if err != nil {
		return err
	}
	r.at = r.block
	r.block++
	return r.load(h)
}

// load reads the requested columns of a record batch.
func (r *reader) load(h *batchHead) error {
	r.rows = int(h.rows)
	if !slices.Contains(r.wanted, true) {
		return nil
	}
	l := &loader{batchHead: h, mem: r.scan.Alloc, dicts: r.dicts, expansion: r.expansion}
	defer l.close()
	defer func() { r.expansion.Retire(l.expanded) }()
	starts, err := l.readBody(r.in, r.src.cols, r.wanted)
	if err != nil {
		return err
	}
	r.cur = make([]*fieldData, len(r.src.cols))
	for i, f := range r.src.cols {
		if !r.wanted[i] {
			continue
		}
		l.at = starts[i]
		if r.cur[i], err = l.load(f, int(h.rows)); err != nil {
			if bad, ok := errors.AsType[*valueError](err); ok {
				return r.locateError(i, bad, 0)
			}
			return err
		}
	}
	return nil
}

// batch returns the next rows of the current record batch.
func (r *reader) batch() (*connect.Batch, error) {
	n := r.rows - r.row
	switch {
	case len(r.scan.Columns) > 0:
		n = min(n, r.scan.BatchRows)
	case !r.scan.Count: // limit the batch size, which bounds the size of any column that the query computes
		n = min(n, 1<<20)
	}
	b := &connect.Batch{Rows: n, Origin: &origin{src: r.src, first: r.first, block: r.at, row: r.row, rows: n}}
	for i, c := range r.scan.Columns {
		a, err := r.column(i, c, n)
		if err != nil {
			b.Release()
			return nil, err
		}
		b.Columns = append(b.Columns, a)
	}
	r.row += n
	r.stats.Rows += int64(n)
	return b, nil
}

func (r *reader) column(ordinal int, c connect.Column, n int) (arrow.Array, error) {
	mem := r.scan.Alloc
	switch c.Pseudo {
	case "":
	case connect.PseudoFile:
		return column.ConstantColumn(mem, ordinal, n, r.src.display), nil
	default:
		first, err := r.firstRow()
		if err != nil {
			return nil, err
		}
		if c.Pseudo == connect.PseudoLine {
			first++
		}
		return column.IntColumn(mem, ordinal, n, func(row int) int64 { return first + int64(r.row+row) }), nil
	}
	a, err := fieldRows{r.cur[c.Index], r.row, r.row + n}.array(mem, true)
	if err == nil && r.src.recast[c.Index] {
		natural := a
		a, err = recast.Cast(mem, natural, r.src.cols[c.Index].typ, r.src.schema[c.Index].Type)
		natural.Release()
	}
	if err = asBadRow(err); err == nil {
		return a, nil
	}
	if bad, ok := errors.AsType[*valueError](err); ok {
		return nil, r.locateError(c.Index, bad, r.row)
	}
	return nil, err
}

// firstRow returns the 0-based row number of the first row in the current record batch.
func (r *reader) firstRow() (int64, error) {
	if r.first < 0 {
		first, err := r.src.firstRow(r.at, &r.stats.Bytes)
		if err != nil {
			return 0, err
		}
		r.first = first
	}
	return r.first, nil
}

func (r *reader) locateError(col int, invalid *valueError, from int) error {
	f := r.src.schema[col]
	e := &connect.Error{
		Column: f.Name, Msg: invalid.msg, Err: invalid,
		Hint: "the data does not match the file's schema: write the file again",
	}
	if r.src.recast[col] {
		e.Hint = "read the column as " + r.src.cols[col].typ.String()
	}
	if first, err := r.firstRow(); err == nil && r.src.cols[col].typ.Kind != types.List {
		e.Line = first + int64(from+invalid.row) + 1
	}
	return e
}

func (r *reader) drop() {
	for _, c := range r.cur {
		c.release()
	}
	r.cur, r.row, r.rows = nil, 0, 0
}

// Stats returns the reader's statistics so far.
func (r *reader) Stats() connect.Stats { return r.stats }

// Close releases the reader's resources.
func (r *reader) Close() error {
	r.done = true
	r.drop()
	r.expansion.Release()
	for id, d := range r.dicts {
		if d != nil {
			d.Release()
		}
		delete(r.dicts, id)
	}
	return nil
}

// origin locates rows by row number, because Arrow files have no lines.
type origin struct {
	src   *Source
	first int64 // row number of the record batch's first row; -1 if unknown
	block int
	row   int // index of the batch's first row within the record batch
	rows  int
}

// Locate returns the file name and the 1-based row number of a row of the batch.
func (o *origin) Locate(row int) (file string, line int64) {
	if row < 0 || row >= o.rows {
		return o.src.display, 0
	}
	first := o.first
	if first < 0 {
		var read int64
		var err error
		if first, err = o.src.firstRow(o.block, &read); err != nil {
			return o.src.display, 0
		}
	}
	return o.src.display, first + int64(o.row+row) + 1
}
