package parquet

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// groupReader reads one row group.
type groupReader struct {
	r      *reader
	g      *group
	left   int64 // rows left to read
	rows   int   // maximum rows per batch
	cols   []storedColumn
	filter []int  // indexes in cols of the columns with conditions, which are read first
	keep   []bool // scratch space for readFilter

	dictionary *dictionaryFilter // nil if no further pages can be skipped
}

// storedColumn is a column of the row group.
type storedColumn struct {
	*node
	index  int
	chunks []*chunk // one per leaf
}

// targetBatchElements is the target number of nested column elements per batch. It is far below
// maxSlots, because lists may be much longer than average in one part of a file.
const targetBatchElements = 64 << 10

// newGroup starts reading a row group. It returns nil if no row in the group can satisfy all
// conditions.
func (r *reader) newGroup(g *group) (*groupReader, error) {
	gr := &groupReader{r: r, g: g, left: g.Rows, rows: r.scan.BatchRows}
	byLeaf, where := map[int]*leaf{}, map[int][]connect.Condition{}
	for _, i := range r.cols {
		for _, l := range leavesOf(r.src.cols[i], nil) {
			byLeaf[l.index] = l
		}
	}
	for _, c := range r.scan.Where {
		if c, ok := c.WithBoundValue(); ok && r.src.leafToPrune(c) != nil {
			l := r.src.leafToPrune(c)
			where[l.index] = append(where[l.index], c)
		}
	}
	mem := r.src.pools.Of(r.scan.Alloc)
	chunks, hopeless := map[*leaf]*chunk{}, false
	ahead := max(aheadLeast, min(aheadMost, aheadInAll/max(1, len(byLeaf))))
	err := g.Chunks(func(k int, m *meta.Chunk) error {
		for _, c := range where[k] {
			hopeless = hopeless || r.src.excludesChunk(r.src.leaves[k], c, m)
		}
		if l := byLeaf[k]; l != nil && !hopeless {
			chunks[l] = newChunk(l, mem, m,
				chunkWindow{in: r.src.in, read: &r.stats.Bytes, ahead: ahead, mem: mem}, r.expansion)
			if l.maxRep > 0 {
				gr.rows = min(gr.rows, int(max(1, targetBatchElements/(m.Values/g.Rows+1))))
			}
		}
		return nil
	})
	if err != nil || hopeless {
		return nil, err
	}
	for _, i := range r.cols {
		s := storedColumn{node: r.src.cols[i], index: i}
		for _, l := range leavesOf(s.node, nil) {
			s.chunks = append(s.chunks, chunks[l])
		}
		gr.cols = append(gr.cols, s)
	}
	for _, c := range r.scan.Where {
		if at, ok := slices.BinarySearch(r.cols, c.Index); ok && !slices.Contains(gr.filter, at) {
			gr.filter = append(gr.filter, at)
		}
	}
	// Strings are the most expensive values to read, so they benefit most from earlier conditions.
	slices.SortStableFunc(gr.filter, func(a, b int) int {
		return boolToInt(isText(gr.cols[a].typ)) - boolToInt(isText(gr.cols[b].typ))
	})
	gr.dictionary = gr.newDictionaryFilter()
	if len(gr.cols) == 1 {
		gr.filter = nil // filtering is pointless, since there are no other columns to skip
	}
	return gr, gr.prefetch(chunks)
}

func leavesOf(n *node, to []*leaf) []*leaf {
	if n.leaf != nil {
		return append(to, n.leaf)
	}
	for _, c := range n.children {
		to = leavesOf(c, to)
	}
	return to
}

func (gr *groupReader) prefetch(chunks map[*leaf]*chunk) error {
	all := make([]*chunk, 0, len(chunks))
	for _, c := range chunks {
		if err := codecError(c); err != nil {
			return err
		}
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b *chunk) int { return cmp.Compare(a.pos, b.pos) })
	ws, starts := make([]*chunkWindow, len(all)), make([]int64, len(all))
	for i, c := range all {
		ws[i], starts[i] = &c.win, c.pos
	}
	return prefetch(ws, starts)
}

// batch reads the next batch. It may omit rows that fail the conditions, and returns nil if no row
// remains.
func (gr *groupReader) batch() (*connect.Batch, error) {
	if len(gr.cols) == 0 {
		return gr.count(), nil
	}
	if skipped, err := gr.skipExcludedPage(); skipped || err != nil {
		return nil, err
	}
	n := int(min(int64(gr.rows), gr.left))
	first := gr.g.first + gr.g.Rows - gr.left
	arrs := make([]arrow.Array, len(gr.cols))
	rows, err := gr.readFilter(arrs, n, first)
	if err != nil {
		vec.ReleaseAll(arrs)
		return nil, err
	}
	for i, c := range gr.cols {
		switch {
		case arrs[i] != nil:
		case rows != nil && len(rows) == 0:
			err = gr.locateError(c, c.skip(n), first, nil)
		default:
			arrs[i], err = gr.read(c, n, rows, first)
		}
		if err != nil {
			vec.ReleaseAll(arrs)
			return nil, err
		}
	}
	gr.left -= int64(n)
	if rows != nil && len(rows) == 0 {
		vec.ReleaseAll(arrs)
		return nil, nil
	}
	return gr.r.finish(arrs, first, n, rows), nil
}

// count returns the next batch of a scan that has no stored columns, without reading anything.
func (gr *groupReader) count() *connect.Batch {
	const most = 1 << 20
	n := int(min(most, gr.left))
	switch {
	case len(gr.r.slots) > 0:
		n = min(n, gr.rows)
	case gr.r.scan.Count:
		n = int(min(math.MaxInt, gr.left))
	}
	first := gr.g.first + gr.g.Rows - gr.left
	gr.left -= int64(n)
	return gr.r.finish(nil, first, n, nil)
}

// read consumes the next n rows of a column. It returns only the rows in the given list, or all
// rows if the list is nil.
func (gr *groupReader) read(c storedColumn, n int, rows []int32, first int64) (arrow.Array, error) {
	mem := gr.r.scan.Alloc
	var a arrow.Array
	var err error
	if c.leafOnly() {
		a, err = c.readFlat(mem, n, rows)
	} else if a, err = c.readNested(mem, n); err != nil {
		return nil, gr.locateError(c, err, first, nil)
	} else if rows != nil {
		a, err = takeAndRelease(mem, a, rows)
	}
	if err == nil && gr.r.src.recast[c.index] {
		natural := a
		a, err = recast.Cast(mem, natural, c.typ, gr.r.src.schema[c.index].Type)
		natural.Release()
		err = asValueError(err)
	}
	return a, gr.locateError(c, err, first, rows)
}

func takeAndRelease(mem memory.Allocator, a arrow.Array, rows []int32) (arrow.Array, error) {
	defer a.Release()
	return vec.Take(mem, a, rows)
}

func (c storedColumn) readFlat(mem memory.Allocator, n int, rows []int32) (_ arrow.Array, err error) {
	ch := c.chunks[0]
	if rows == nil {
		ch.col.reserve(n)
		err = ch.readRows(n)
	} else {
		ch.col.reserve(len(rows))
		err = ch.readSelected(n, rows)
	}
	if err != nil {
		return nil, err
	}
	a := ch.col.finish()
	if c.leaf.finish == nil {
		return a, nil
	}
	return c.leaf.finish(mem, a)
}

func (c storedColumn) leafOnly() bool { return c.leaf != nil && !c.leaf.nested }

func (c storedColumn) skip(n int) error {
	if c.leafOnly() {
		c.chunks[0].deferred += n
		return nil
	}
	for _, ch := range c.chunks {
		if err := ch.readNestedRows(n, true); err != nil {
			return err
		}
	}
	return nil
}

// locateError adds the column and the row to an error. If the rows argument is not nil, the row
// number in a *valueError is an index into that slice.
func (gr *groupReader) locateError(c storedColumn, err error, first int64, rows []int32) error {
	if err == nil {
		return nil
	}
	e := &connect.Error{Column: gr.r.src.schema[c.index].Name, Msg: err.Error(), Err: err}
	if m, ok := errors.AsType[*valueError](err); ok {
		e.Line = first + rowAt(rows, m.row) + 1
		e.Hint = "the data does not match the file's schema: write the file again"
		if c.typ.Kind == types.String && c.leafOnly() {
			e.Hint = fmt.Sprintf("use columns = (%q BYTES) to read the raw bytes", e.Column)
		}
		if gr.r.src.recast[c.index] {
			e.Hint = "read the column as " + c.typ.String()
		}
		return e
	}
	if described, ok := errors.AsType[*connect.Error](err); ok {
		e.Msg, e.Hint = described.Msg, described.Hint
	} else if _, ok := errors.AsType[*readError](err); !ok {
		e.Hint = "the file is damaged: copy or export it again"
	}
	return e
}

func (gr *groupReader) close() {
	for _, c := range gr.cols {
		for _, ch := range c.chunks {
			ch.release()
		}
	}
}
