package functions

import (
	"bytes"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// CompareOp is a comparison operator.
type CompareOp uint8

// The comparison operators.
const (
	OpEq CompareOp = iota
	OpNe
	OpLt
	OpLe
	OpGt
	OpGe
	OpNull
	OpNotNull
)

// CompareOps maps function names to comparison operators.
var CompareOps = map[string]CompareOp{
	"=": OpEq, "<>": OpNe, "<": OpLt, "<=": OpLe, ">": OpGt, ">=": OpGe, "is_null": OpNull, "is_not_null": OpNotNull,
}

// Holds reports whether the result of a three-way comparison satisfies op.
func (op CompareOp) Holds(c int) bool {
	switch op {
	case OpEq:
		return c == 0
	case OpNe:
		return c != 0
	case OpLt:
		return c < 0
	case OpLe:
		return c <= 0
	case OpGt:
		return c > 0
	}
	return c >= 0
}

// Mirror returns the equivalent operator for swapped operands.
func (op CompareOp) Mirror() CompareOp {
	return [...]CompareOp{OpEq: OpEq, OpNe: OpNe, OpLt: OpGt, OpLe: OpGe, OpGt: OpLt, OpGe: OpLe}[op]
}

// outcomes returns a bit set of the comparison results that satisfy op: bit 0 for less, bit 1 for
// equal and bit 2 for greater.
func (op CompareOp) outcomes() uint {
	return [...]uint{OpEq: 2, OpNe: 5, OpLt: 1, OpLe: 3, OpGt: 4, OpGe: 6}[op]
}

// compareKernel builds the kernel for a comparison. Both operands have the same logical type,
// except that DECIMALs may differ in scale.
func compareKernel(op CompareOp) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		b := vec.NewBools(c.mem, c.n)
		c.nullsOf(&b.Nulls)
		x, y := c.args[0], c.args[1]
		bits, set := b.Bits(), op.outcomes()
		switch x.Arr.DataType().ID() {
		case arrow.INT8:
			compareInts(fixed[int8](x), fixed[int8](y), c.n, set, bits)
		case arrow.INT16:
			compareInts(fixed[int16](x), fixed[int16](y), c.n, set, bits)
		case arrow.INT32, arrow.DATE32:
			compareInts(fixed[int32](x), fixed[int32](y), c.n, set, bits)
		case arrow.INT64, arrow.TIMESTAMP:
			compareInts(fixed[int64](x), fixed[int64](y), c.n, set, bits)
		default:
			f, mx, my := vec.Comparer(x.Arr, y.Arr), x.Mask(), y.Mask()
			if (op == OpEq || op == OpNe) && vec.IsText(x.Arr.DataType()) && vec.IsText(y.Arr.DataType()) {
				f = textEquality(x, y)
			}
			for i := range c.n {
				bits[i>>3] |= byte(set>>uint(1+f(i&mx, i&my))&1) << (i & 7)
			}
		}
		return b.Finish(), nil
	}
}

func compareInts[T int8 | int16 | int32 | int64](x, y column[T], n int, set uint, bits []byte) {
	from := 0
	if x.mask != 0 && y.mask == 0 {
		from = compareWithConstant(x.v[:n], int64(y.v[0]), set, bits)
	}
	for i := from; i < n; i++ {
		p, q := x.at(i), y.at(i)
		c := uint(1)
		if p > q {
			c = 2
		}
		if p < q {
			c = 0
		}
		bits[i>>3] |= byte(set>>c&1) << (i & 7)
	}
}

// compareWithConstant compares rows in groups of eight, one result byte at a time, and returns the
// number of rows compared. The "set" argument is the result of CompareOp.outcomes.
func compareWithConstant[T int8 | int16 | int32 | int64](vals []T, k int64, set uint, bits []byte) int {
	// Every comparison can be expressed as a test for whether the value is inside, or outside, a
	// range that includes k.
	var negate byte
	if set&2 == 0 {
		set, negate = ^set, 0xff
	}
	low, high := k, k
	if set&1 != 0 {
		low = math.MinInt64
	}
	if set&4 != 0 {
		high = math.MaxInt64
	}
	start, width := uint64(low), uint64(high)-uint64(low)
	in := func(v T) (bit byte) {
		if uint64(v)-start <= width {
			bit = 1
		}
		return bit
	}
	for i := range bits[:len(vals)/8] {
		v := (*[8]T)(vals[8*i:])
		bits[i] = negate ^ (in(v[0]) | in(v[1])<<1 | in(v[2])<<2 | in(v[3])<<3 |
			in(v[4])<<4 | in(v[5])<<5 | in(v[6])<<6 | in(v[7])<<7)
	}
	return len(vals) &^ 7
}

// textEquality returns a function that returns 0 for equal strings and 1 otherwise. It does not
// order them.
func textEquality(x, y Vector) func(i, j int) int {
	a, b := vec.Strings(x.Arr), vec.Strings(y.Arr)
	if y.IsConstant {
		eq := a.EqualTo(b.At(0))
		return func(i, _ int) int {
			if eq.At(i) {
				return 0
			}
			return 1
		}
	}
	return func(i, j int) int {
		if bytes.Equal(a.At(i), b.At(j)) {
			return 0
		}
		return 1
	}
}

// distinctKernel implements IS [NOT] DISTINCT FROM, which treats NULL as an ordinary value.
func distinctKernel(want bool) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		b := vec.NewBools(c.mem, c.n)
		x, y := c.args[0], c.args[1]
		f, mx, my := vec.Comparer(x.Arr, y.Arr), x.Mask(), y.Mask()
		for i := range c.n {
			if (f(i&mx, i&my) != 0) == want {
				b.SetTrue(i)
			}
		}
		return b.Finish(), nil
	}
}

// nullKernel implements IS [NOT] NULL.
func nullKernel(want bool) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		b := vec.NewBools(c.mem, c.n)
		valid, mask := vec.ValidityOf(c.args[0].Arr), c.args[0].Mask()
		if valid.None() && want {
			return b.Finish(), nil
		}
		for i := range c.n {
			if valid.Null(i&mask) == want {
				b.SetTrue(i)
			}
		}
		return b.Finish(), nil
	}
}

func notKernel(c *kernelCall) (arrow.Array, error) {
	b := vec.NewBools(c.mem, c.n)
	c.nullsOf(&b.Nulls)
	x, mask := vec.BoolsOf(c.args[0].Arr), c.args[0].Mask()
	from := 0
	if bits, ok := x.Bits(); ok && mask != 0 {
		out := b.Bits()
		for i, v := range bits[:c.n/8] {
			out[i] = ^v
		}
		from = c.n &^ 7
	}
	for i := from; i < c.n; i++ {
		if !x.At(i & mask) {
			b.SetTrue(i)
		}
	}
	return b.Finish(), nil
}

// IntegerBound detects a comparison of an integer with a DECIMAL constant. It returns the index of
// the constant and an equivalent integer bound, so that x > 1.5 can be evaluated as x > 1.
func (op CompareOp) IntegerBound(args []Arg) (at int, bound int64, ok bool) {
	if op >= OpNull || len(args) != 2 {
		return 0, 0, false
	}
	if at = 1; args[0].IsLiteral {
		at, op = 0, op.Mirror()
	}
	v, ok := args[at].Value.(decimal128.Num)
	if !ok || args[at].T.Kind != types.Decimal || !args[1-at].T.IsInt() {
		return 0, 0, false
	}
	scale := args[at].T.Scale
	q, rest := v.Div(decimal128.GetScaleMultiplier(scale))
	switch {
	case rest.Sign() == 0:
	case op == OpLt || op == OpGe: // x < 1.5 becomes x < 2
		q = roundUp.drop(v, scale)
	case op == OpLe || op == OpGt: // x <= 1.5 becomes x <= 1
		q = roundDown.drop(v, scale)
	default:
		return 0, 0, false // x = 1.5 is never true; leave it to the DECIMAL comparison
	}
	return at, int64(q.LowBits()), vec.IsSmall(q)
}
