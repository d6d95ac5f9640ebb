package functions

import (
	"fmt"
	"math"
	"math/big"
	"math/bits"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// decimalSum returns the result type of a + b and a - b. As in DuckDB, it has an extra digit for
// the carry.
func decimalSum(args []types.Type) (types.Type, error) {
	a, b := args[0], args[1]
	scale := max(a.Scale, b.Scale)
	return types.DecimalOf(max(a.Precision-a.Scale, b.Precision-b.Scale)+scale+1, scale), nil
}

// decimalProduct returns the result type of a * b.
func decimalProduct(args []types.Type) (types.Type, error) {
	a, b := args[0], args[1]
	if a.Scale+b.Scale > types.MaxPrecision {
		return types.Type{}, fmt.Errorf("%s * %s needs %d decimal places, but a DECIMAL has at most %d: "+
			"cast an operand to a smaller scale or to FLOAT",
			a, b, a.Scale+b.Scale, types.MaxPrecision)
	}
	return types.DecimalOf(a.Precision+b.Precision, a.Scale+b.Scale), nil
}

// decimalRemainder returns the result type of a % b.
func decimalRemainder(args []types.Type) (types.Type, error) {
	t, _ := types.CommonType(args[0], args[1])
	return t, nil
}

// mulDecimals multiplies x and y exactly. It reports false if the product needs more than 127 bits.
func mulDecimals(x, y decimal128.Num) (decimal128.Num, bool) {
	if vec.IsSmall(x) && vec.IsSmall(y) {
		a, b := int64(x.LowBits()), int64(y.LowBits())
		hi, lo := bits.Mul64(absInt(a), absInt(b))
		n := decimal128.New(int64(hi), lo)
		if (a < 0) != (b < 0) {
			n = n.Negate()
		}
		return n, true
	}
	return DecimalFromBig(new(big.Int).Mul(x.BigInt(), y.BigInt()))
}

// DecimalFromBig converts v, and reports whether it fits in 128 bits.
func DecimalFromBig(v *big.Int) (decimal128.Num, bool) {
	if v.BitLen() > 127 {
		return decimal128.Num{}, false
	}
	return decimal128.FromBigInt(v), true
}

// Rescale converts x from one scale to another, rounding half away from zero. It reports false if
// the result exceeds the given precision.
func Rescale(x decimal128.Num, from, to, precision int) (decimal128.Num, bool) {
	ok := true
	switch {
	case to > from:
		x, ok = mulDecimals(x, decimal128.GetScaleMultiplier(to-from))
	case to < from:
		x = x.ReduceScaleBy(int32(from-to), true)
	}
	return x, ok && x.FitsInPrecision(int32(precision))
}

// decimalKernel builds a kernel for an exact DECIMAL operation. The optional "fast" callback is
// tried first on the whole batch. If it is nil or fails, f computes each row.
//
// If the "wide" callback is not nil, the operands are converted to the result's scale before f is
// called. When a rescaled operand exceeds 38 digits, that callback computes the row instead,
// because the result may still fit.
func decimalKernel(
	sign string, fast fastDecimals, f func(x, y decimal128.Num) (decimal128.Num, error),
	wide func(x, y *big.Int) (*big.Int, error),
) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		sx, sy := ScaleOf(c.args[0].Arr), ScaleOf(c.args[1].Arr)
		if fast != nil {
			b := vec.NewFixedBuilder[decimal128.Num](c.mem, c.t.Arrow(), c.n)
			left, right := fixed[decimal128.Num](c.args[0]), fixed[decimal128.Num](c.args[1])
			if fast(b.Values, &left, &right, [2]int{sx, sy}, c.t) {
				c.nullsOf(&b.Nulls)
				return b.Finish(), nil
			}
			b.Release()
		}
		x, y := fixedIn[decimal128.Num](c.args[0]), fixedIn[decimal128.Num](c.args[1])
		return mapRows(c, fixedOut[decimal128.Num](c), func(i int) (decimal128.Num, error) {
			p, q := x(i), y(i)
			okx, oky := true, true
			if wide != nil {
				p, okx = Rescale(p, sx, c.t.Scale, types.MaxPrecision)
				q, oky = Rescale(q, sy, c.t.Scale, types.MaxPrecision)
			}
			var z decimal128.Num
			var err error
			if okx && oky {
				z, err = f(p, q)
			} else if exact, wideErr := wide(scaledUp(x(i), c.t.Scale-sx),
				scaledUp(y(i), c.t.Scale-sy)); wideErr != nil {
				err = wideErr
			} else if small, ok := DecimalFromBig(exact); ok {
				z = small
			} else {
				z = noDecimal
			}
			if err != nil || z.FitsInPrecision(int32(c.t.Precision)) {
				return z, err
			}
			return p, errkind.OutOfRange.Errorf("%s %s %s: the result is out of range for %s: cast an operand to FLOAT",
				text.AppendDecimal(nil, x(i), sx), sign, text.AppendDecimal(nil, y(i), sy), c.t)
		})
	}
}

// scaledUp returns x multiplied by 10^digits.
func scaledUp(x decimal128.Num, digits int) *big.Int {
	v := x.BigInt()
	return v.Mul(v, decimal128.GetScaleMultiplier(digits).BigInt())
}

func addBig(x, y *big.Int) (*big.Int, error) { return x.Add(x, y), nil }
func subBig(x, y *big.Int) (*big.Int, error) { return x.Sub(x, y), nil }
func modBig(x, y *big.Int) (*big.Int, error) {
	if y.Sign() == 0 {
		return nil, errZeroDivision
	}
	return x.Rem(x, y), nil
}

// ScaleOf returns the scale of a DECIMAL column.
func ScaleOf(a arrow.Array) int { return int(a.DataType().(*arrow.Decimal128Type).Scale) }

// noDecimal is a sentinel for a result that overflowed. It is too large for any DECIMAL precision.
var noDecimal = decimal128.New(math.MaxInt64, math.MaxUint64)

func addDecimal(x, y decimal128.Num) (decimal128.Num, error) {
	if z, ok := vec.AddDecimals(x, y); ok {
		return z, nil
	}
	return noDecimal, nil
}

func subDecimal(x, y decimal128.Num) (decimal128.Num, error) { return addDecimal(x, y.Negate()) }

func mulDecimal(x, y decimal128.Num) (decimal128.Num, error) {
	if z, ok := mulDecimals(x, y); ok {
		return z, nil
	}
	return noDecimal, nil
}

func modDecimal(x, y decimal128.Num) (decimal128.Num, error) {
	if y.Sign() == 0 {
		return x, errZeroDivision
	}
	_, rest := x.Div(y)
	return rest, nil
}

// decimalMap builds a kernel for a unary DECIMAL function that preserves the scale.
func decimalMap(f func(decimal128.Num) decimal128.Num) kernel {
	return unaryKernel(fixedIn[decimal128.Num], fixedOut[decimal128.Num], f)
}

// floatToDecimal converts x to the DECIMAL type t. It rounds the shortest decimal representation of
// x half away from zero.
func floatToDecimal(x float64, t types.Type) (decimal128.Num, bool) {
	if math.IsNaN(x) || math.IsInf(x, 0) {
		return decimal128.Num{}, false
	}
	if y, _, ok := scaled(x, t.Scale); ok {
		d := decimal128.FromI64(int64(math.Round(y)))
		return d, d.FitsInPrecision(int32(t.Precision))
	}
	return text.ParseDecimal(text.AppendFloat(nil, x), t.Precision, t.Scale)
}

// A fastDecimals function computes all rows of a batch, including NULL ones, assuming that the
// operands fit in 64 bits. The scales argument holds the scales of x and y. The function returns
// false if an operand is too large or a result does not fit in t, in which case the batch is
// recomputed on the slow path.
type fastDecimals func(z []decimal128.Num, x, y *column[decimal128.Num], scales [2]int, t types.Type) bool

// addSmall returns the 64-bit fast path for addition, or for subtraction if sign is -1.
func addSmall(sign int64) fastDecimals {
	return func(z []decimal128.Num, x, y *column[decimal128.Num], scales [2]int, t types.Type) bool {
		const mostDigits = 18 // 10^18 fits in 64 bits
		dx, dy := t.Scale-scales[0], t.Scale-scales[1]
		if min(dx, dy) < 0 || max(dx, dy) > mostDigits {
			return false
		}
		mx, my := int64(decimal128.GetScaleMultiplier(dx).LowBits()), int64(decimal128.GetScaleMultiplier(dy).LowBits())
		mostX, mostY, most := math.MaxInt64/2/mx, math.MaxInt64/2/my, int64(math.MaxInt64)
		if t.Precision <= mostDigits {
			most = int64(decimal128.GetScaleMultiplier(t.Precision).LowBits()) - 1
		}
		my *= sign
		xs, ys, xMask, yMask := x.v, y.v, x.mask, y.mask
		for i := range z {
			p, q := &xs[i&xMask], &ys[i&yMask]
			a, b := int64(p.LowBits()), int64(q.LowBits())
			if p.HighBits() != a>>63 || q.HighBits() != b>>63 || a > mostX || a < -mostX || b > mostY || b < -mostY {
				return false
			}
			s := a*mx + b*my
			if s > most || s < -most {
				return false
			}
			z[i] = decimal128.New(s>>63, uint64(s))
		}
		return true
	}
}

// mulSmall is the fast path for multiplying 64-bit operands.
func mulSmall(z []decimal128.Num, x, y *column[decimal128.Num], _ [2]int, t types.Type) bool {
	var upper int64 // bitwise OR of the magnitudes of the results' upper halves
	xs, ys, xMask, yMask := x.v, y.v, x.mask, y.mask
	for i := range z {
		p, q := &xs[i&xMask], &ys[i&yMask]
		a, b := int64(p.LowBits()), int64(q.LowBits())
		if p.HighBits() != a>>63 || q.HighBits() != b>>63 {
			return false
		}
		hi, lo := bits.Mul64(uint64(a), uint64(b))
		h := int64(hi) - a>>63&b - b>>63&a // convert the unsigned product to a signed one
		z[i] = decimal128.New(h, lo)
		upper |= h ^ h>>63
	}
	if upper < decimal128.GetScaleMultiplier(t.Precision).HighBits() {
		return true
	}
	for _, n := range z {
		if !n.FitsInPrecision(int32(t.Precision)) {
			return false
		}
	}
	return true
}

// DecimalQuotient divides a DECIMAL by a DECIMAL, an INT or a constant. For compatibility with all
// server versions, the expression tree casts both operands to FLOAT. This overload uses the exact
// operands instead and rounds only once.
var DecimalQuotient = &Overload{run: func(c *kernelCall) (arrow.Array, error) {
	x, y := decimalsOf(c.args[0]), decimalsOf(c.args[1])
	sx, sy := exactScale(c.args[0]), exactScale(c.args[1])
	return mapRows(c, floatOut(c), func(i int) (float64, error) { return vec.DecimalQuotient(x(i), sx, y(i), sy), nil })
}}

func decimalsOf(v Vector) func(i int) decimal128.Num {
	if v.Arr.DataType().ID() == arrow.DECIMAL128 {
		return fixedIn[decimal128.Num](v)
	}
	x := IntReader(v)
	return func(i int) decimal128.Num { return decimal128.FromI64(x(i)) }
}

func exactScale(v Vector) int {
	if v.Arr.DataType().ID() == arrow.DECIMAL128 {
		return ScaleOf(v.Arr)
	}
	return 0
}
