package aggregates

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/vec"
)

// groupedRows holds the rows of all groups. For group g, order[bounds[g]:bounds[g+1]] holds the row
// indexes into cols. They are sorted if the call has an ORDER BY, and in input order otherwise.
type groupedRows struct {
	mem    memory.Allocator
	cols   []arrow.Array
	order  []int32
	bounds []int32
}

func (c *groupedRows) groups() int        { return len(c.bounds) - 1 }
func (c *groupedRows) rows(g int) []int32 { return c.order[c.bounds[g]:c.bounds[g+1]] }

// A resultFunc computes the result of each group from its rows.
type resultFunc func(c *groupedRows) (arrow.Array, error)

// A collector buffers all input rows, for aggregates that need a whole group to compute a result.
type collector struct {
	call   *Call
	finish resultFunc
	mem    memory.Allocator
	result *vec.MeteredAllocator // allocator for results; its memory stays reserved until Release
	n      int
	of     vec.ZeroedSlice[uint32] // group of each row
	chunks [][]arrow.Array
	held   int64 // total size of chunks, cached because there may be many
}

func newCollector(c *Call, finish resultFunc, mem memory.Allocator) *collector {
	return &collector{call: c, finish: finish, mem: mem, result: vec.NewMeteredAllocator(mem, c.Fn)}
}

func (c *collector) Resize(n int) { c.n = max(c.n, n) }

func (c *collector) Update(groups []uint32, args []arrow.Array) error {
	if err := checkInputs(c.call, args); err != nil {
		return err
	}
	if len(groups) == 0 {
		return nil
	}
	chunk := make([]arrow.Array, 0, len(args))
	for _, a := range args {
		own, err := vec.Compact(c.mem, a)
		if err != nil {
			vec.ReleaseAll(chunk)
			return err
		}
		chunk = append(chunk, own)
	}
	for _, a := range chunk {
		c.held += vec.Bytes(a)
	}
	c.chunks = append(c.chunks, chunk)
	before := len(c.of.V)
	c.of.Resize(c.mem, before+len(groups))
	copy(c.of.V[before:], groups)
	return nil
}

// gather concatenates the chunks and orders the rows by group. The caller must release the result.
func (c *collector) gather(sorted bool) (*groupedRows, error) {
	out := &groupedRows{mem: c.mem, bounds: make([]int32, c.n+1), order: make([]int32, len(c.of.V))}
	in := c.call.Inputs
	for k := range in {
		var col arrow.Array
		var err error
		if len(c.chunks) == 0 {
			col, err = vec.FromLiteral(c.mem, nil, in[k], 0)
		} else {
			parts := make([]arrow.Array, len(c.chunks))
			for i, chunk := range c.chunks {
				parts[i] = chunk[k]
			}
			col, err = vec.Concat(c.mem, parts)
		}
		if err != nil {
			out.release()
			return nil, err
		}
		out.cols = append(out.cols, col)
	}
	for _, g := range c.of.V {
		out.bounds[g+1]++
	}
	for g := range c.n {
		out.bounds[g+1] += out.bounds[g]
	}
	next := slices.Clone(out.bounds)
	for row, g := range c.of.V {
		out.order[next[g]] = int32(row)
		next[g]++
	}
	if sorted && len(c.call.OrderBy) > 0 {
		out.sort(len(c.call.Args), c.call.OrderBy)
	}
	return out, nil
}

func (c *groupedRows) release() { vec.ReleaseAll(c.cols) }

// sort sorts the rows of each group by the key columns, which start at the given column index.
func (c *groupedRows) sort(from int, keys []vec.SortOrder) {
	compare := vec.NewComparator(c.cols[from:], c.cols[from:], keys)
	for g := range c.groups() {
		slices.SortStableFunc(c.rows(g), func(a, b int32) int { return compare(int(a), int(b)) })
	}
}

func (c *collector) Result() (arrow.Array, error) {
	all, err := c.gather(true)
	if err != nil {
		return nil, err
	}
	defer all.release()
	c.result.ReturnAll()
	all.mem = c.result
	out, err := c.finish(all)
	if short := c.result.Err(); short != nil {
		if err == nil {
			out.Release()
		}
		return nil, short
	}
	return out, err
}

func (c *collector) State() ([]arrow.Array, error) {
	all, err := c.gather(false)
	if err != nil {
		return nil, err
	}
	defer all.release()
	list, err := rowLists(c.call, all)
	if err != nil {
		return nil, err
	}
	return []arrow.Array{list}, nil
}

// rowLists returns the rows of each group as a LIST of STRUCTs.
func rowLists(call *Call, all *groupedRows) (arrow.Array, error) {
	fields := make([]arrow.Array, 0, len(all.cols))
	defer func() { vec.ReleaseAll(fields) }()
	var shape []arrow.Field
	for i, f := range call.rowType().Fields {
		a, err := vec.Take(all.mem, all.cols[i], all.order)
		if err != nil {
			return nil, err
		}
		fields = append(fields, a)
		shape = append(shape, arrow.Field{Name: f.Name, Type: a.DataType(), Nullable: true})
	}
	rows := vec.NewStruct(arrow.StructOf(shape...), len(all.order), fields, nil)
	defer rows.Release()
	return vec.NewList(all.mem, rows, all.bounds, nil), nil
}

// unpackRows is the inverse of rowLists. It returns the columns and the group of each row.
func unpackRows(groups []uint32, state []arrow.Array, width int) ([]arrow.Array, []uint32, error) {
	if err := checkStates(state, arrow.LIST); err != nil {
		return nil, nil, err
	}
	l := state[0].(*array.List)
	s, ok := l.ListValues().(*array.Struct)
	if !ok || s.NumField() != width {
		return nil, nil, errStates
	}
	var of []uint32
	var first, last int64
	for i, g := range groups {
		from, to := l.ValueOffsets(i)
		if i == 0 {
			first = from
		}
		last = to
		for range to - from {
			of = append(of, g)
		}
	}
	cols := make([]arrow.Array, width)
	for i := range cols {
		cols[i] = array.NewSlice(s.Field(i), first, last)
	}
	return cols, of, nil
}

func (c *collector) Merge(groups []uint32, state []arrow.Array) error {
	cols, of, err := unpackRows(groups, state, len(c.call.Inputs))
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(cols)
	return c.Update(of, cols)
}

func (c *collector) Bytes() int64 {
	return c.of.Bytes() + c.held
}

func (c *collector) Release() {
	for _, chunk := range c.chunks {
		vec.ReleaseAll(chunk)
	}
	c.of.Release(c.mem)
	c.chunks, c.held = nil, 0
	c.result.ReturnAll()
}
