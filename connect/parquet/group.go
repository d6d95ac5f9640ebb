package parquet

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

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
	filter []int // indexes in cols of the columns with conditions, which are read first
	sole   bool  // rows that fail the conditions may hold arbitrary values in the other columns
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
	gr.sole = !slices.ContainsFunc(r.scan.Where, func(c connect.Condition) bool {
		b, moves := c.Value.(*connect.Bound)
		return !moves || !b.Sole
	})
	if len(gr.filter) == len(gr.cols) {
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

// batch reads the next batch. It returns nil if no row in the batch satisfies the conditions.
func (gr *groupReader) batch() (*connect.Batch, error) {
	if len(gr.cols) == 0 {
		return gr.count(), nil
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
			err = gr.locateError(c, c.skip(n), first)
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
	return gr.r.finish(arrs, first, n), nil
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
	return gr.r.finish(nil, first, n)
}

// maxSelectedRows is the selectivity threshold for reading rows individually. Rows are read
// individually only if the fraction of matching rows in a batch is at most 1/maxSelectedRows.
const maxSelectedRows = 32

// readFilter reads the columns that have conditions. It returns the rows for which the other
// columns are needed, or nil for all rows. It suspends filtering if filtering rarely saves work.
func (gr *groupReader) readFilter(arrs []arrow.Array, n int, first int64) (rows []int32, err error) {
	sifted := &gr.r.src.sifted
	if len(gr.filter) == 0 || !sifted.isWorthwhile() {
		return nil, nil
	}
	where := make([]connect.Condition, 0, len(gr.r.scan.Where))
	for _, c := range gr.r.scan.Where {
		if c, ok := c.WithBoundValue(); ok {
			where = append(where, c)
		}
	}
	if len(where) == 0 {
		return nil, nil
	}
	keep := make([]bool, n)
	for i := range keep {
		keep[i] = true
	}
	for _, at := range gr.filter {
		if arrs[at], err = gr.read(gr.cols[at], n, nil, first); err != nil {
			return nil, err
		}
		for _, c := range where {
			if c.Index == gr.cols[at].index {
				applyCondition(arrs[at], c, keep)
			}
		}
	}
	most := 0
	if gr.sole {
		most = n / maxSelectedRows
	}
	rows = make([]int32, 0, most)
	for i, k := range keep {
		if k && len(rows) == most {
			sifted.record(false)
			return nil, nil
		}
		if k {
			rows = append(rows, int32(i))
		}
	}
	sifted.record(true)
	return rows, nil
}

// read returns the next n rows of a column. If neededRows is not nil, all other rows may be NULL.
func (gr *groupReader) read(c storedColumn, n int, neededRows []int32, first int64) (arrow.Array, error) {
	a, err := c.read(gr, n, neededRows)
	if err == nil && gr.r.src.recast[c.index] {
		natural := a
		a, err = recast.Cast(gr.r.scan.Alloc, natural, c.typ, gr.r.src.schema[c.index].Type)
		natural.Release()
		err = asValueError(err)
	}
	return a, gr.locateError(c, err, first)
}

func (c storedColumn) read(gr *groupReader, n int, neededRows []int32) (arrow.Array, error) {
	mem := gr.r.scan.Alloc
	if !c.leafOnly() {
		return c.readNested(mem, n)
	}
	ch := c.chunks[0]
	ch.col.reserve(n)
	read := func() error { return ch.readRows(n) }
	if neededRows != nil {
		read = func() error { return ch.readSelected(n, neededRows) }
	}
	if err := read(); err != nil {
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
	for _, ch := range c.chunks {
		skip := ch.skipFlat
		if !c.leafOnly() {
			skip = func(n int) error { return ch.readNestedRows(n, true) }
		}
		if err := skip(n); err != nil {
			return err
		}
	}
	return nil
}

func (gr *groupReader) locateError(c storedColumn, err error, first int64) error {
	if err == nil {
		return nil
	}
	e := &connect.Error{Column: gr.r.src.schema[c.index].Name, Msg: err.Error(), Err: err}
	if m, ok := errors.AsType[*valueError](err); ok {
		e.Line = first + int64(m.row) + 1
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
