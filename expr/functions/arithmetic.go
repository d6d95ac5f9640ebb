package functions

import (
	"fmt"
	"math"
	"math/bits"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

var (
	errZeroDivision = errkind.DivisionByZero.New("division by zero: divide by nullif(x, 0) to get NULL instead")
	errOverflow     = errkind.OutOfRange.New("the result is out of range for INT (64 bits): " +
		"cast an operand to FLOAT or DECIMAL")
)

// nullsOf marks a row as NULL in b if any of its operands is NULL. Constant NULL operands are
// handled before the kernel runs.
func (c *kernelCall) nullsOf(b *vec.Nulls) {
	for _, a := range c.args {
		if !a.IsConstant {
			b.Merge(vec.ValidityOf(a.Arr))
		}
	}
}

// intKernel builds a kernel for an INT operation. The "fast" callback computes all rows, including
// NULL ones, and reports whether any may have overflowed. Only in that case are the non-NULL rows
// recomputed with the "exact" callback.
func intKernel(
	sign string, fast func(z []int64, x, y *column[int64]) bool, exact func(x, y int64) (int64, bool),
) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		b := vec.NewUnclearedBuilder[int64](c.mem, c.t.Arrow(), c.n)
		x, y := fixed[int64](c.args[0]), fixed[int64](c.args[1])
		c.nullsOf(&b.Nulls)
		if !fast(b.Values, &x, &y) {
			return b.Finish(), nil
		}
		for i := range c.n {
			if b.Null(i) {
				continue
			}
			v, ok := exact(x.at(i), y.at(i))
			if !ok {
				b.Release()
				return nil, &RowError{Row: i, Err: fmt.Errorf("%d %s %d: %w", x.at(i), sign, y.at(i), errOverflow)}
			}
			b.Values[i] = v
		}
		return b.Finish(), nil
	}
}

// The loops below have one version for two columns (or two constants) and another for a column and
// a constant. Separate versions avoid masking the index, so the loops run at memory speed.

func addFast(z []int64, x, y *column[int64]) bool {
	var over int64
	if x.mask == y.mask {
		xv, yv := x.v[:len(z)], y.v[:len(z)]
		for i := range z {
			p, q := xv[i], yv[i]
			s := p + q
			z[i] = s
			over |= (p ^ s) & (q ^ s)
		}
		return over < 0
	}
	v, k := columnAndConstant(x, y)
	for i, p := range v[:len(z)] {
		s := p + k
		z[i] = s
		over |= (p ^ s) & (k ^ s)
	}
	return over < 0
}

// andFast never overflows, so its kernel needs no exact fallback.
func andFast(z []int64, x, y *column[int64]) bool {
	if x.mask == y.mask {
		xv, yv := x.v[:len(z)], y.v[:len(z)]
		for i := range z {
			z[i] = xv[i] & yv[i]
		}
		return false
	}
	v, k := columnAndConstant(x, y)
	for i, p := range v[:len(z)] {
		z[i] = p & k
	}
	return false
}

// columnAndConstant returns the column operand and the constant operand, regardless of their order.
func columnAndConstant[T vec.FixedWidth](x, y *column[T]) (v []T, k T) {
	if x.mask == 0 {
		x, y = y, x
	}
	if len(x.v) == 0 {
		return nil, k
	}
	return x.v, y.v[0]
}

func addInts(x, y int64) (int64, bool) {
	s := x + y
	return s, (x^s)&(y^s) >= 0
}

func subFast(z []int64, x, y *column[int64]) bool {
	var over int64
	switch {
	case x.mask == y.mask:
		xv, yv := x.v[:len(z)], y.v[:len(z)]
		for i := range z {
			p, q := xv[i], yv[i]
			s := p - q
			z[i] = s
			over |= (p ^ q) & (p ^ s)
		}
	case y.mask == 0:
		v, q := columnAndConstant(x, y)
		for i, p := range v[:len(z)] {
			s := p - q
			z[i] = s
			over |= (p ^ q) & (p ^ s)
		}
	default:
		v, p := columnAndConstant(x, y)
		for i, q := range v[:len(z)] {
			s := p - q
			z[i] = s
			over |= (p ^ q) & (p ^ s)
		}
	}
	return over < 0
}

func subInts(x, y int64) (int64, bool) {
	s := x - y
	return s, (x^y)&(x^s) >= 0
}

// mulFast multiplies x and y. It reports a possible overflow if any factor needs more than 32 bits.
func mulFast(z []int64, x, y *column[int64]) bool {
	const half = 1 << 31
	var wide uint64
	if x.mask == y.mask {
		xv, yv := x.v[:len(z)], y.v[:len(z)]
		for i := range z {
			p, q := xv[i], yv[i]
			z[i] = p * q
			wide |= (uint64(p) + half) | (uint64(q) + half)
		}
		return wide>>32 != 0
	}
	v, k := columnAndConstant(x, y)
	wide = uint64(k) + half
	for i, p := range v[:len(z)] {
		z[i] = p * k
		wide |= uint64(p) + half
	}
	return wide>>32 != 0
}

func mulInts(x, y int64) (int64, bool) {
	hi, lo := bits.Mul64(absInt(x), absInt(y))
	if (x < 0) == (y < 0) {
		return int64(lo), hi == 0 && lo <= math.MaxInt64
	}
	return -int64(lo), hi == 0 && lo <= 1<<63
}

// absInt returns the absolute value of x, even for math.MinInt64.
func absInt(x int64) uint64 {
	if x < 0 {
		return -uint64(x)
	}
	return uint64(x)
}

func divInts(x, y int64) (int64, error) {
	switch {
	case y == 0:
		return 0, errZeroDivision
	case x == math.MinInt64 && y == -1:
		return 0, fmt.Errorf("%d // -1: %w", x, errOverflow)
	}
	return x / y, nil
}

// modKernel implements %. It has a fast path for a positive constant divisor, which cannot fail.
func modKernel(c *kernelCall) (arrow.Array, error) {
	x, y := fixed[int64](c.args[0]), fixed[int64](c.args[1])
	if y.mask != 0 || x.mask == 0 || y.Null(0) || y.v[0] <= 0 {
		return modEach(c)
	}
	b := vec.NewUnclearedBuilder[int64](c.mem, c.t.Arrow(), c.n)
	c.nullsOf(&b.Nulls)
	v, k := columnAndConstant(&x, &y)
	modByConstant(b.Values, v[:len(b.Values)], uint64(k))
	return b.Finish(), nil
}

// modByConstant sets z[i] to v[i] % k for a positive k. It multiplies by the reciprocal of k, which
// yields either the exact quotient or the quotient minus one.
func modByConstant(z, v []int64, k uint64) {
	reciprocal := math.MaxUint64 / k
	z = z[:len(v)]
	for i, p := range v {
		sign := p >> 63
		abs := uint64(p ^ sign - sign)
		quotient, _ := bits.Mul64(abs, reciprocal)
		rest := abs - quotient*k
		z[i] = int64(min(rest, rest-k)) ^ sign - sign // rest-k wraps around unless rest >= k
	}
}

var modEach = tryBinaryKernel(intIn, intIn, intOut, modInts)

func modInts(x, y int64) (int64, error) {
	switch y {
	case 0:
		return 0, errZeroDivision
	case -1:
		return 0, nil
	}
	return x % y, nil
}

func divFloats(x, y float64) (float64, error) {
	if y == 0 {
		return 0, errZeroDivision
	}
	return math.Trunc(x / y), nil
}

func modFloats(x, y float64) (float64, error) {
	if y == 0 {
		return 0, errZeroDivision
	}
	return math.Mod(x, y), nil
}

func negInt(x int64) (int64, error) {
	if x == math.MinInt64 {
		return 0, fmt.Errorf("-(%d): %w", x, errOverflow)
	}
	return -x, nil
}

// floatKernel builds a kernel for a FLOAT operation that cannot fail.
func floatKernel(loop func(z []float64, x, y *column[float64])) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		b := vec.NewFixedBuilder[float64](c.mem, c.t.Arrow(), c.n)
		x, y := fixed[float64](c.args[0]), fixed[float64](c.args[1])
		c.nullsOf(&b.Nulls)
		loop(b.Values, &x, &y)
		return b.Finish(), nil
	}
}

func addFloats(z []float64, x, y *column[float64]) {
	if x.mask == y.mask {
		xv, yv := x.v[:len(z)], y.v[:len(z)]
		for i := range z {
			z[i] = xv[i] + yv[i]
		}
		return
	}
	v, k := columnAndConstant(x, y)
	for i, p := range v[:len(z)] {
		z[i] = p + k
	}
}

func mulFloats(z []float64, x, y *column[float64]) {
	if x.mask == y.mask {
		xv, yv := x.v[:len(z)], y.v[:len(z)]
		for i := range z {
			z[i] = xv[i] * yv[i]
		}
		return
	}
	v, k := columnAndConstant(x, y)
	for i, p := range v[:len(z)] {
		z[i] = p * k
	}
}

func subFloats(z []float64, x, y *column[float64]) {
	v, k := columnAndConstant(x, y)
	switch {
	case x.mask == y.mask:
		xv, yv := x.v[:len(z)], y.v[:len(z)]
		for i := range z {
			z[i] = xv[i] - yv[i]
		}
	case y.mask == 0:
		for i, p := range v[:len(z)] {
			z[i] = p - k
		}
	default:
		for i, p := range v[:len(z)] {
			z[i] = k - p
		}
	}
}

func quoFloats(z []float64, x, y *column[float64]) {
	v, k := columnAndConstant(x, y)
	switch {
	case x.mask == y.mask:
		xv, yv := x.v[:len(z)], y.v[:len(z)]
		for i := range z {
			z[i] = xv[i] / yv[i]
		}
	case y.mask == 0:
		for i, p := range v[:len(z)] {
			z[i] = p / k
		}
	default:
		for i, p := range v[:len(z)] {
			z[i] = k / p
		}
	}
}
