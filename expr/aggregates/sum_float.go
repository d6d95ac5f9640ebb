package aggregates

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// floatSum is a compensated sum (Knuth's TwoSum). Tracking the rounding error makes the result
// nearly independent of the order of the values.
type floatSum struct{ sum, rest float64 }

func (s *floatSum) add(v float64) { s.sum, s.rest = twoSum(s.sum, s.rest, v) }

func twoSum(old, rest, v float64) (sum, more float64) {
	sum = old + v
	added := sum - old
	return sum, rest + ((old - (sum - added)) + (v - added))
}

// addAll adds vals using four independent sums, which breaks the dependency between consecutive
// additions.
func (s *floatSum) addAll(vals []float64) {
	var a, b, c, d, restA, restB, restC, restD float64
	for ; len(vals) >= 4; vals = vals[4:] {
		a, restA = twoSum(a, restA, vals[0])
		b, restB = twoSum(b, restB, vals[1])
		c, restC = twoSum(c, restC, vals[2])
		d, restD = twoSum(d, restD, vals[3])
	}
	for _, v := range vals {
		a, restA = twoSum(a, restA, v)
	}
	for _, part := range []floatSum{{a, restA}, {b, restB}, {c, restC}, {d, restD}} {
		s.merge(part)
	}
}

func (s *floatSum) merge(o floatSum) {
	s.add(o.sum)
	s.rest += o.rest
}

func (s floatSum) value() float64 {
	if v := s.sum + s.rest; v-v == 0 {
		return v
	}
	return s.sum // infinite or NaN; the compensation term of an infinite sum is NaN
}

// floatSums is the accumulator for sum and avg of FLOATs.
type floatSums struct {
	valueTally
	sums   vec.ZeroedSlice[floatSum]
	result func(s *floatSums) arrow.Array
}

func newFloatSums(mem memory.Allocator, counted bool, result func(s *floatSums) arrow.Array) *floatSums {
	return &floatSums{valueTally: valueTally{mem: mem, counted: counted}, result: result}
}

// Resize implements Accumulator.
func (s *floatSums) Resize(n int) {
	s.resize(n)
	if n > len(s.sums.V) {
		s.sums.Resize(s.mem, n)
	}
}

// Update implements Accumulator.
func (s *floatSums) Update(groups []uint32, args []arrow.Array) error {
	if err := checkStates(args, arrow.FLOAT64); err != nil {
		return err
	}
	vals, valid := vec.Values[float64](args[0]), vec.ValidityOf(args[0])
	if valid.None() {
		addFloats(s.sums.V, groups, vals)
	} else {
		for i, g := range groups {
			if valid.Valid(i) {
				s.sums.V[g].add(vals[i])
			}
		}
	}
	s.valueTally.add(groups, valid)
	return nil
}

// addFloats adds each value to its group's sum. The loop is kept short so that the CPU can overlap
// the cache misses of many iterations.
func addFloats(sums []floatSum, groups []uint32, vals []float64) {
	vals = vals[:len(groups)]
	if len(sums) == 1 {
		sums[0].addAll(vals)
		return
	}
	for i, g := range groups {
		sums[g].add(vals[i])
	}
}

// Merge implements Accumulator.
func (s *floatSums) Merge(groups []uint32, state []arrow.Array) error {
	if err := s.checkSums(state, arrow.FLOAT64, arrow.FLOAT64); err != nil {
		return err
	}
	sums, rests, valid := vec.Values[float64](state[0]), vec.Values[float64](state[1]), vec.ValidityOf(state[0])
	for i, g := range groups {
		if valid.Valid(i) {
			s.sums.V[g].merge(floatSum{sums[i], rests[i]})
		}
	}
	s.merge(groups, valid, state[len(state)-1])
	return nil
}

// State implements Accumulator.
func (s *floatSums) State() ([]arrow.Array, error) {
	out := []arrow.Array{
		eachGroup(s.mem, types.FLOAT, s.groups, func(g int) (float64, bool) { return s.sums.V[g].sum, s.has(g) }),
		eachGroup(s.mem, types.FLOAT, s.groups, func(g int) (float64, bool) { return s.sums.V[g].rest, true }),
	}
	return append(out, s.state()...), nil
}

// Result implements Accumulator.
func (s *floatSums) Result() (arrow.Array, error) { return s.result(s), nil }

// Bytes implements Accumulator.
func (s *floatSums) Bytes() int64 {
	return s.sums.Bytes() + s.bytes()
}

// Release implements Accumulator.
func (s *floatSums) Release() {
	s.release()
	s.sums.Release(s.mem)
}
