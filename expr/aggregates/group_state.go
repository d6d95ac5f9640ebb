package aggregates

import (
	"errors"
	"fmt"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/expr/vec/simd"
)

// A stateAccumulator keeps a value of type S for each group. The zero value of S is an empty group.
// Each function field processes all rows or groups in one call.
type stateAccumulator[S any] struct {
	mem    memory.Allocator
	groups vec.ZeroedSlice[S]
	update func(s []S, groups []uint32, args []arrow.Array) error
	merge  func(s []S, groups []uint32, state []arrow.Array) error
	state  func(mem memory.Allocator, s []S) ([]arrow.Array, error)
	result func(mem memory.Allocator, s []S) (arrow.Array, error)
	size   func(s S) int // returns the heap memory that an S references; nil if S has no pointers
}

func (f *stateAccumulator[S]) Resize(n int) {
	switch {
	case n <= len(f.groups.V):
	case f.size == nil:
		f.groups.Resize(f.mem, n)
	default:
		f.groups.V = append(f.groups.V, make([]S, n-len(f.groups.V))...)
	}
}

func (f *stateAccumulator[S]) Update(groups []uint32, args []arrow.Array) error {
	return f.update(f.groups.V, groups, args)
}

func (f *stateAccumulator[S]) Merge(groups []uint32, state []arrow.Array) error {
	return f.merge(f.groups.V, groups, state)
}

func (f *stateAccumulator[S]) State() ([]arrow.Array, error) { return f.state(f.mem, f.groups.V) }
func (f *stateAccumulator[S]) Result() (arrow.Array, error)  { return f.result(f.mem, f.groups.V) }
func (f *stateAccumulator[S]) Release()                      { f.groups.Release(f.mem) }

func (f *stateAccumulator[S]) Bytes() int64 {
	if f.size == nil {
		return f.groups.Bytes()
	}
	var s S
	n := int64(cap(f.groups.V)) * int64(unsafe.Sizeof(s))
	for _, g := range f.groups.V {
		n += int64(f.size(g))
	}
	return n
}

// perGroup builds a fixed-width column with one value per group. The value is NULL if f returns
// false.
func perGroup[T vec.FixedWidth, S any](
	mem memory.Allocator, t types.Type, s []S, f func(S) (v T, ok bool),
) arrow.Array {
	return eachGroup(mem, t, len(s), func(g int) (T, bool) { return f(s[g]) })
}

// eachGroup is like perGroup, but for states that are not stored in a single slice.
func eachGroup[T vec.FixedWidth](mem memory.Allocator, t types.Type, n int, f func(g int) (v T, ok bool)) arrow.Array {
	b := vec.NewFixedBuilder[T](mem, t.Arrow(), n)
	for i := range n {
		v, ok := f(i)
		b.Values[i] = v
		if !ok {
			b.Set(i)
		}
	}
	return b.Finish()
}

// integerColumn returns a copy of the values as an INT column.
func integerColumn(mem memory.Allocator, values []int64) arrow.Array {
	b := vec.NewUnclearedBuilder[int64](mem, types.INT.Arrow(), len(values))
	copy(b.Values, values)
	return b.Finish()
}

var errStates = errors.New("state columns do not match this aggregate")

// checkStates returns an error unless the state columns have the expected Arrow types.
func checkStates(state []arrow.Array, want ...arrow.Type) error {
	if len(state) != len(want) {
		return errStates
	}
	for i, id := range want {
		if state[i].DataType().ID() != id {
			return fmt.Errorf("%w: column %d is %s", errStates, i, state[i].DataType())
		}
	}
	return nil
}

func newCount(_ *Call, mem memory.Allocator) (Accumulator, error) {
	return newCountAccumulator(mem, func(s []int64, groups []uint32, args []arrow.Array) error {
		var all vec.Validity
		if len(args) > 0 {
			all = vec.ValidityOf(args[0])
		}
		countRows(s, groups, all)
		return nil
	}), nil
}

func newCountIf(_ *Call, mem memory.Allocator) (Accumulator, error) {
	return newCountAccumulator(mem, func(s []int64, groups []uint32, args []arrow.Array) error {
		bits, valid := vec.BoolsOf(args[0]), vec.ValidityOf(args[0])
		for i, g := range groups {
			if bits.At(i) && valid.Valid(i) {
				s[g]++
			}
		}
		return nil
	}), nil
}

// newCountAccumulator returns an accumulator whose state is a counter.
func newCountAccumulator(
	mem memory.Allocator, update func(s []int64, groups []uint32, args []arrow.Array) error,
) Accumulator {
	f := &stateAccumulator[int64]{mem: mem, update: update}
	f.merge = func(s []int64, groups []uint32, state []arrow.Array) error {
		if err := checkStates(state, arrow.INT64); err != nil {
			return err
		}
		n := vec.Values[int64](state[0])
		for i, g := range groups {
			s[g] += n[i]
		}
		return nil
	}
	f.result = func(mem memory.Allocator, s []int64) (arrow.Array, error) {
		return integerColumn(mem, s), nil
	}
	f.state = oneState(f.result)
	return f
}

// oneState returns the function that produces the state of an aggregate whose state is the same as
// its result.
func oneState[S any](
	result func(memory.Allocator, []S) (arrow.Array, error),
) func(memory.Allocator, []S) ([]arrow.Array, error) {
	return func(mem memory.Allocator, s []S) ([]arrow.Array, error) {
		a, err := result(mem, s)
		if err != nil {
			return nil, err
		}
		return []arrow.Array{a}, nil
	}
}

// extremeState is the running minimum or maximum of a group.
type extremeState[T any] struct {
	v    T
	seen bool
}

// newExtreme returns the constructor for min (sign -1) or max (sign 1).
func newExtreme(sign int) func(c *Call, mem memory.Allocator) (Accumulator, error) {
	return func(c *Call, mem memory.Allocator) (Accumulator, error) {
		switch c.T.Kind {
		case types.Int8:
			return intExtremeOf[int8](c.T, mem, sign), nil
		case types.Int16:
			return intExtremeOf[int16](c.T, mem, sign), nil
		case types.Int32, types.Date:
			return intExtremeOf[int32](c.T, mem, sign), nil
		case types.Int64, types.Timestamp, types.Datetime:
			return intExtremeOf[int64](c.T, mem, sign), nil
		case types.Float32:
			return extremeOf(c.T, mem, func(a, b float32) bool {
				return vec.CompareFloats(float64(a), float64(b))*sign > 0
			}), nil
		case types.Float64:
			return extremeOf(c.T, mem, func(a, b float64) bool { return vec.CompareFloats(a, b)*sign > 0 }), nil
		case types.Decimal:
			return extremeOf(c.T, mem, func(a, b decimal128.Num) bool { return a.Cmp(b)*sign > 0 }), nil
		}
		return newKeeper(c, keepExtreme(sign), mem), nil
	}
}

// intExtremeOf is like extremeOf, with faster loops for integers without NULLs.
func intExtremeOf[T int8 | int16 | int32 | int64](t types.Type, mem memory.Allocator, sign int) Accumulator {
	var flip T // inverting the bits reverses the order, so a minimum is the maximum of the inverted values
	if sign < 0 {
		flip = -1
	}
	f := extremeOf(t, mem, func(a, b T) bool { return a^flip > b^flip })
	general, id := f.update, t.Arrow().ID()
	f.update = func(s []extremeState[T], groups []uint32, args []arrow.Array) error {
		if len(groups) == 0 || checkStates(args, id) != nil || !vec.ValidityOf(args[0]).None() {
			return general(s, groups, args)
		}
		vals := vec.Values[T](args[0])[:len(groups)]
		if vec.AllSame(groups) {
			least, most := simd.Bounds(vals)
			groups, vals = groups[:1], []T{max(least^flip, most^flip) ^ flip}
		}
		for i, g := range groups {
			b, v := &s[g], vals[i]^flip
			if b.seen {
				v = max(v, b.v^flip)
			}
			b.v, b.seen = v^flip, true
		}
		return nil
	}
	f.merge = f.update
	return f
}

func extremeOf[T vec.FixedWidth](
	t types.Type, mem memory.Allocator, better func(a, b T) bool,
) *stateAccumulator[extremeState[T]] {
	f := &stateAccumulator[extremeState[T]]{mem: mem}
	f.update = func(s []extremeState[T], groups []uint32, args []arrow.Array) error {
		if err := checkStates(args, t.Arrow().ID()); err != nil {
			return err
		}
		vals, valid := vec.Values[T](args[0]), vec.ValidityOf(args[0])
		none := valid.None()
		for i, g := range groups {
			if !none && valid.Null(i) {
				continue
			}
			if b := &s[g]; !b.seen || better(vals[i], b.v) {
				*b = extremeState[T]{vals[i], true}
			}
		}
		return nil
	}
	f.merge = f.update
	f.result = func(mem memory.Allocator, s []extremeState[T]) (arrow.Array, error) {
		return perGroup(mem, t, s, func(b extremeState[T]) (T, bool) { return b.v, b.seen }), nil
	}
	f.state = oneState(f.result)
	return f
}

// newBoolAgg returns the constructor for bool_and, or for bool_or if isOr is set.
func newBoolAgg(isOr bool) func(c *Call, mem memory.Allocator) (Accumulator, error) {
	return func(c *Call, mem memory.Allocator) (Accumulator, error) {
		f := &stateAccumulator[extremeState[bool]]{mem: mem}
		f.update = func(s []extremeState[bool], groups []uint32, args []arrow.Array) error {
			if err := checkStates(args, arrow.BOOL); err != nil {
				return err
			}
			bits, valid := vec.BoolsOf(args[0]), vec.ValidityOf(args[0])
			for i, g := range groups {
				if valid.Null(i) {
					continue
				}
				if b, v := &s[g], bits.At(i); !b.seen || v == isOr {
					*b = extremeState[bool]{v, true}
				}
			}
			return nil
		}
		f.merge = f.update
		f.result = func(mem memory.Allocator, s []extremeState[bool]) (arrow.Array, error) {
			b := vec.NewBools(mem, len(s))
			for i, g := range s {
				if !g.seen {
					b.Set(i)
				} else if g.v {
					b.SetTrue(i)
				}
			}
			return b.Finish(), nil
		}
		f.state = oneState(f.result)
		return f, nil
	}
}

// newProduct returns the accumulator for product, which uses FLOAT arithmetic as DuckDB does.
func newProduct(_ *Call, mem memory.Allocator) (Accumulator, error) {
	f := &stateAccumulator[extremeState[float64]]{mem: mem}
	f.update = func(s []extremeState[float64], groups []uint32, args []arrow.Array) error {
		if err := checkStates(args, arrow.FLOAT64); err != nil {
			return err
		}
		x, valid := vec.Values[float64](args[0]), vec.ValidityOf(args[0])
		for i, g := range groups {
			switch b := &s[g]; {
			case valid.Null(i):
			case b.seen:
				b.v *= x[i]
			default:
				*b = extremeState[float64]{x[i], true}
			}
		}
		return nil
	}
	f.merge = f.update
	f.result = func(mem memory.Allocator, s []extremeState[float64]) (arrow.Array, error) {
		b := vec.NewFixedBuilder[float64](mem, arrow.PrimitiveTypes.Float64, len(s))
		for i, g := range s {
			if b.Values[i] = g.v; !g.seen {
				b.Set(i)
			}
		}
		return b.Finish(), nil
	}
	f.state = oneState(f.result)
	return f, nil
}
