package aggregates

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// maxStateNumbers is the size of the largest numericState.
const maxStateNumbers = 5

// A numericState is the state of an aggregate that needs a few numbers per group. The first one is
// the number of rows.
type numericState[T int64 | float64] [maxStateNumbers]T

// A numericAggregate is an aggregate whose arguments and state are all of type T. It ignores the
// rows in which any argument is NULL, and its result for no rows is NULL.
type numericAggregate[T int64 | float64] struct {
	numbers int                                             // how many numbers of the state are used
	ofRow   func(x, y T) numericState[T]                    // y is x if there is only one argument
	merge   func(s *numericState[T], other numericState[T]) // both states have rows
	result  func(s numericState[T]) (v T, ok bool)
}

// configure makes f compute the aggregate. t is the type that corresponds to T.
func (a numericAggregate[T]) configure(f *Function, t types.Type) *Function {
	return f.withGroupState(stateOf(slices.Repeat([]types.Type{t}, a.numbers)...),
		func(c *Call, mem memory.Allocator) (Accumulator, error) { return a.accumulator(c, t, mem), nil })
}

func (a numericAggregate[T]) add(s *numericState[T], other numericState[T]) {
	if s[0] == 0 {
		*s = other
	} else if other[0] != 0 {
		a.merge(s, other)
	}
}

func (a numericAggregate[T]) accumulator(c *Call, t types.Type, mem memory.Allocator) Accumulator {
	f := &stateAccumulator[numericState[T]]{mem: mem}
	f.update = func(s []numericState[T], groups []uint32, args []arrow.Array) error {
		if err := checkInputs(c, args); err != nil {
			return err
		}
		last := args[len(args)-1]
		x, y := vec.Values[T](args[0]), vec.Values[T](last)
		xValid, yValid := vec.ValidityOf(args[0]), vec.ValidityOf(last)
		for i, g := range groups {
			if xValid.Valid(i) && yValid.Valid(i) {
				a.add(&s[g], a.ofRow(x[i], y[i]))
			}
		}
		return nil
	}
	f.merge = func(s []numericState[T], groups []uint32, state []arrow.Array) error {
		if err := checkStates(state, slices.Repeat([]arrow.Type{t.Arrow().ID()}, a.numbers)...); err != nil {
			return err
		}
		columns := make([][]T, len(state))
		for k := range columns {
			columns[k] = vec.Values[T](state[k])
		}
		for i, g := range groups {
			var other numericState[T]
			for k, column := range columns {
				other[k] = column[i]
			}
			a.add(&s[g], other)
		}
		return nil
	}
	f.state = func(mem memory.Allocator, s []numericState[T]) (out []arrow.Array, _ error) {
		for k := range a.numbers {
			out = append(out, perGroup(mem, t, s, func(g numericState[T]) (T, bool) { return g[k], true }))
		}
		return out, nil
	}
	f.result = func(mem memory.Allocator, s []numericState[T]) (arrow.Array, error) {
		return perGroup(mem, c.T, s, func(g numericState[T]) (T, bool) {
			if g[0] <= 0 {
				return 0, false
			}
			return a.result(g)
		}), nil
	}
	return f
}

// addNumbers merges states that consist of sums.
func addNumbers[T int64 | float64](s *numericState[T], other numericState[T]) {
	for k, v := range other {
		s[k] += v
	}
}
