package aggregates

import (
	"cmp"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// Some aggregates depend only on how often each value occurs. Their state lists each distinct value
// with its count, in order of first occurrence.

// valueCounts returns the type of a state that lists values with their counts.
func valueCounts(c *Call) []types.Type {
	return []types.Type{
		types.ListOf(types.StructOf(types.Field{Name: "c0", Type: c.Inputs[0]},
			types.Field{Name: "times", Type: types.INT})),
	}
}

// A valueCollector is a collector whose state lists values with their counts. A row merged from
// such a state can represent several input rows.
type valueCollector struct {
	*collector
	times []int64 // count for each row; rows past the end of this slice have count 1
}

// newValueCollector returns a collector that uses the pick callback to select the result of each
// group. The callback receives the group's distinct values in ascending order, and is not called
// for an empty group.
func newValueCollector(c *Call, mem memory.Allocator, pick func(values []valueRun) valueRun) *valueCollector {
	v := &valueCollector{}
	v.collector = newCollector(c, func(c *groupedRows) (arrow.Array, error) {
		compare, valid := vec.Comparer(c.cols[0], c.cols[0]), vec.ValidityOf(c.cols[0])
		idx := make([]int32, c.groups())
		for g := range idx {
			idx[g] = -1
			if list := v.runs(c, c.rows(g), compare, valid); len(list) > 0 {
				idx[g] = pick(list).row
			}
		}
		return vec.Take(c.mem, c.cols[0], idx)
	}, mem)
	return v
}

// rowCountOf returns the number of input rows that a stored row represents.
func (v *valueCollector) rowCountOf(row int32) int64 {
	if int(row) < len(v.times) {
		return v.times[row]
	}
	return 1
}

// Merge implements Accumulator.
func (v *valueCollector) Merge(groups []uint32, state []arrow.Array) error {
	cols, of, err := unpackRows(groups, state, 2)
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(cols)
	if cols[1].DataType().ID() != arrow.INT64 || cols[1].NullN() > 0 {
		return errStates
	}
	times := vec.Values[int64](cols[1])
	if slices.ContainsFunc(times, func(n int64) bool { return n < 1 }) {
		return errStates
	}
	for len(v.times) < len(v.of.V) {
		v.times = append(v.times, 1)
	}
	args := make([]arrow.Array, len(v.call.Inputs)) // the other inputs are constants stored in the call
	defer func() { vec.ReleaseAll(args) }()
	args[0] = cols[0]
	args[0].Retain()
	for i := 1; i < len(args); i++ {
		if args[i], err = vec.FromLiteral(v.mem, nil, v.call.Inputs[i], len(of)); err != nil {
			args = args[:i]
			return err
		}
	}
	if err := v.Update(of, args); err != nil {
		return err
	}
	v.times = append(v.times, times...)
	return nil
}

// A valueRun is a distinct value in a group, given by the row of its first occurrence and its
// count.
type valueRun struct {
	row   int32
	times int64
}

// runs returns the distinct non-NULL values of a group in ascending order.
func (v *valueCollector) runs(
	c *groupedRows, rows []int32, compare func(i, j int) int, valid vec.Validity,
) (list []valueRun) {
	// The sort is stable, so a value's first occurrence precedes its duplicates.
	for _, row := range c.values(rows, compare, valid) {
		if n := len(list); n > 0 && compare(int(list[n-1].row), int(row)) == 0 {
			list[n-1].times += v.rowCountOf(row)
			continue
		}
		list = append(list, valueRun{row, v.rowCountOf(row)})
	}
	return list
}

func newMode(c *Call, mem memory.Allocator) (Accumulator, error) {
	return newValueCollector(c, mem, func(values []valueRun) valueRun {
		return slices.MaxFunc(values, func(a, b valueRun) int {
			return cmp.Or(cmp.Compare(a.times, b.times), cmp.Compare(b.row, a.row))
		})
	}), nil
}

// valuesOfRank returns the values at the 0-based positions rank and rank+1. The last value is its
// own successor.
func valuesOfRank(values []valueRun, rank int64) (v, next valueRun) {
	for i, r := range values {
		if rank < r.times {
			if rank+1 < r.times || i+1 == len(values) {
				return r, r
			}
			return r, values[i+1]
		}
		rank -= r.times
	}
	return values[len(values)-1], values[len(values)-1]
}

func count(values []valueRun) (n int64) {
	for _, r := range values {
		n += r.times
	}
	return n
}

// State implements Accumulator.
func (v *valueCollector) State() ([]arrow.Array, error) {
	all, err := v.gather(false)
	if err != nil {
		return nil, err
	}
	defer all.release()
	compare, valid := vec.Comparer(all.cols[0], all.cols[0]), vec.ValidityOf(all.cols[0])
	var order []int32
	var times []int64
	bounds := make([]int32, 1, all.groups()+1)
	for g := range all.groups() {
		list := v.runs(all, all.rows(g), compare, valid)
		slices.SortFunc(list, func(a, b valueRun) int { return int(a.row) - int(b.row) })
		for _, r := range list {
			order, times = append(order, r.row), append(times, r.times)
		}
		bounds = append(bounds, int32(len(order)))
	}
	values, err := vec.Take(v.mem, all.cols[0], order)
	if err != nil {
		return nil, err
	}
	defer values.Release()
	numbers := vec.NewFixedBuilder[int64](v.mem, types.INT.Arrow(), len(times))
	copy(numbers.Values, times)
	counts := numbers.Finish()
	defer counts.Release()
	shape := arrow.StructOf(arrow.Field{Name: "c0", Type: values.DataType(), Nullable: true},
		arrow.Field{Name: "times", Type: counts.DataType(), Nullable: true})
	pairs := vec.NewStruct(shape, len(order), []arrow.Array{values, counts}, nil)
	defer pairs.Release()
	return []arrow.Array{vec.NewList(v.mem, pairs, bounds, nil)}, nil
}

// Bytes implements Accumulator.
func (v *valueCollector) Bytes() int64 { return v.collector.Bytes() + int64(cap(v.times))*8 }

// Release implements Accumulator.
func (v *valueCollector) Release() {
	v.collector.Release()
	v.times = nil
}
