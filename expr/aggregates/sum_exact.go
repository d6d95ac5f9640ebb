package aggregates

import (
	"fmt"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/expr/vec/simd"
	"github.com/rainsql/rainsql/internal/errkind"
)

// exactSums sums INTs and DECIMALs in 128 bits. The sum of group g is high[g]·2⁶⁴ + low[g]. Nearly
// all sums fit in 64 bits, so the high slice is not allocated until the first overflow.
type exactSums struct {
	valueTally
	sum    types.Type // type of the sum in the state
	low    vec.ZeroedSlice[int64]
	high   vec.ZeroedSlice[int64] // empty if the upper 64 bits of every sum are 0
	over   bool                   // a sum has overflowed 128 bits
	result func(s *exactSums) (arrow.Array, error)
}

var errSum = errkind.OutOfRange.New("the sum overflows 128 bits: cast the values to FLOAT")

func newExactSums(
	c *Call, mem memory.Allocator, counted bool, result func(s *exactSums) (arrow.Array, error),
) *exactSums {
	return &exactSums{sum: sumStates(c)[0], valueTally: valueTally{mem: mem, counted: counted}, result: result}
}

func (s *exactSums) Resize(n int) {
	s.resize(n)
	if n > len(s.low.V) {
		s.low.Resize(s.mem, n)
		if len(s.high.V) > 0 {
			s.high.Resize(s.mem, n)
		}
	}
}

func (s *exactSums) add(g uint32, v int64) {
	old := s.low.V[g]
	sum := old + v
	s.low.V[g] = sum
	if (old^sum)&(v^sum) < 0 {
		s.carry(g, v>>63|1)
	}
}

func (s *exactSums) addDecimal(g uint32, v decimal128.Num) {
	low := int64(v.LowBits())
	s.add(g, low)
	if high := v.HighBits() - low>>63; high != 0 {
		s.carry(g, high)
	}
}

// carry adds v to the upper 64 bits of group g's sum.
func (s *exactSums) carry(g uint32, v int64) {
	if len(s.high.V) == 0 {
		s.high.Resize(s.mem, len(s.low.V))
	}
	old := s.high.V[g]
	sum := old + v
	s.high.V[g] = sum
	s.over = s.over || (old^sum)&(v^sum) < 0 || sum == math.MinInt64
}

func (s *exactSums) num(g int) decimal128.Num {
	low := s.low.V[g]
	high := low >> 63
	if len(s.high.V) > 0 {
		high += s.high.V[g]
	}
	return decimal128.New(high, uint64(low))
}

// Update implements Accumulator.
func (s *exactSums) Update(groups []uint32, args []arrow.Array) error {
	valid := vec.ValidityOf(args[0])
	switch args[0].DataType().ID() {
	case arrow.INT64:
		s.addInts(groups, vec.Values[int64](args[0]), valid)
	case arrow.DECIMAL128:
		s.addDecimals(groups, args[0], valid)
	case arrow.NULL:
		return nil
	default:
		return fmt.Errorf("cannot sum a column of Arrow type %s", args[0].DataType())
	}
	s.valueTally.add(groups, valid)
	return nil
}

func (s *exactSums) addInts(groups []uint32, vals []int64, valid vec.Validity) {
	if valid.None() && len(groups) > 0 && (len(s.low.V) == 1 || vec.AllSame(groups)) {
		high, low := simd.Sum(vals[:len(groups)])
		s.addDecimal(groups[0], decimal128.New(high>>32, uint64(high)<<32).Add(decimal128.FromI64(low)))
		return
	}
	if valid.None() {
		for from := 0; from < len(groups); {
			at := from + addInts(s.low.V, groups[from:], vals[from:])
			if at < len(groups) {
				s.carry(groups[at], vals[at]>>63|1)
			}
			from = at + 1
		}
		return
	}
	for i, g := range groups {
		s.add(g, vals[i]&-int64(valid.Bit(i)))
	}
}

// addInts adds vals to the sums until one overflows 64 bits. It returns the index of that value, or
// len(groups) if there is no overflow. The loop is kept short so that the CPU can overlap the cache
// misses of many iterations.
func addInts(sums []int64, groups []uint32, vals []int64) int {
	vals = vals[:len(groups)]
	for i, g := range groups {
		old, v := sums[g], vals[i]
		sum := old + v
		sums[g] = sum
		if (old^sum)&(v^sum) < 0 {
			return i
		}
	}
	return len(groups)
}

func (s *exactSums) addDecimals(groups []uint32, a arrow.Array, valid vec.Validity) {
	vals := vec.Values[decimal128.Num](a)
	if valid.None() {
		for from := 0; from < len(groups); {
			at := from + addSmall(s.low.V, groups[from:], vals[from:])
			if at < len(groups) {
				s.addDecimal(groups[at], vals[at])
			}
			from = at + 1
		}
		return
	}
	for from := 0; from < len(groups); {
		at := addSmallOrNull(s.low.V, groups, vals, valid, from)
		if at < len(groups) {
			s.addDecimal(groups[at], vals[at])
		}
		from = at + 1
	}
}

// addSmallOrNull is like addSmall, but starts at the given index and treats NULL as 0. It never
// stops at a NULL.
func addSmallOrNull(sums []int64, groups []uint32, vals []decimal128.Num, valid vec.Validity, from int) int {
	vals = vals[:len(groups)]
	for i := from; i < len(groups); i++ {
		mask := -int64(valid.Bit(i))
		v, old := int64(vals[i].LowBits())&mask, sums[groups[i]]
		sum := old + v
		if (old^sum)&(v^sum) < 0 || vals[i].HighBits()&mask != v>>63 {
			return i
		}
		sums[groups[i]] = sum
	}
	return len(groups)
}

// addSmall adds vals to the sums until a value or sum does not fit in 64 bits. It returns the index
// of that value, or len(groups) if all of them fit.
func addSmall(sums []int64, groups []uint32, vals []decimal128.Num) int {
	vals = vals[:len(groups)]
	for i, g := range groups {
		v := int64(vals[i].LowBits())
		old := sums[g]
		sum := old + v
		if (old^sum)&(v^sum) < 0 || vals[i].HighBits() != v>>63 {
			return i
		}
		sums[g] = sum
	}
	return len(groups)
}

// Merge implements Accumulator.
func (s *exactSums) Merge(groups []uint32, state []arrow.Array) error {
	if err := s.checkSums(state, arrow.DECIMAL128); err != nil {
		return err
	}
	valid := vec.ValidityOf(state[0])
	s.addDecimals(groups, state[0], valid)
	s.merge(groups, valid, state[len(state)-1])
	return nil
}

// isDecimal reports whether all sums fit in the maximum DECIMAL precision.
func (s *exactSums) isDecimal() bool {
	for g, high := range s.high.V {
		if high != 0 && !s.num(g).FitsInPrecision(types.MaxPrecision) {
			return false
		}
	}
	return !s.over
}

// State implements Accumulator.
func (s *exactSums) State() ([]arrow.Array, error) {
	if s.over {
		return nil, errSum
	}
	return append([]arrow.Array{s.decimals(s.sum)}, s.state()...), nil
}

// decimals returns the sums as a column of the given DECIMAL type.
func (s *exactSums) decimals(t types.Type) arrow.Array {
	b := vec.NewUnclearedBuilder[decimal128.Num](s.mem, t.Arrow(), s.groups)
	sums := b.Values
	for g := range sums {
		sums[g] = s.num(g)
	}
	s.markEmptyGroups(&b.Nulls)
	return b.Finish()
}

// Result implements Accumulator.
func (s *exactSums) Result() (arrow.Array, error) { return s.result(s) }

// Bytes implements Accumulator.
func (s *exactSums) Bytes() int64 { return s.low.Bytes() + s.high.Bytes() + s.bytes() }

// Release implements Accumulator.
func (s *exactSums) Release() {
	s.release()
	s.low.Release(s.mem)
	s.high.Release(s.mem)
}
