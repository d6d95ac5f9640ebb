package expr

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

// decimalSum is the type of a + b and a - b: room for a carry, as in DuckDB.
func decimalSum(args []types.Type) (types.Type, error) {
	a, b := args[0], args[1]
	scale := max(a.Scale, b.Scale)
	return types.DecimalOf(max(a.Precision-a.Scale, b.Precision-b.Scale)+scale+1, scale), nil
}

// decimalProduct is the type of a * b.
func decimalProduct(args []types.Type) (types.Type, error) {
	a, b := args[0], args[1]
	if a.Scale+b.Scale > types.MaxPrecision {
		return types.Type{}, fmt.Errorf("%s * %s needs %d digits after the point, and a DECIMAL has at most %d: CAST one to fewer, or to FLOAT",
			a, b, a.Scale+b.Scale, types.MaxPrecision)
	}
	return types.DecimalOf(a.Precision+b.Precision, a.Scale+b.Scale), nil
}

// decimalRemainder is the type of a % b.
func decimalRemainder(args []types.Type) (types.Type, error) {
	t, _ := types.CommonType(args[0], args[1])
	return t, nil
}

// mulDecimals multiplies exactly; ok is false beyond 127 bits.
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
	return fromBig(new(big.Int).Mul(x.BigInt(), y.BigInt()))
}

func fromBig(v *big.Int) (decimal128.Num, bool) {
	if v.BitLen() > 127 {
		return decimal128.Num{}, false
	}
	return decimal128.FromBigInt(v), true
}

// rescale changes the digits after the point, rounding half away from zero
// where they become fewer. ok is false if the value needs more than precision digits.
func rescale(x decimal128.Num, from, to, precision int) (decimal128.Num, bool) {
	ok := true
	switch {
	case to > from:
		x, ok = mulDecimals(x, decimal128.GetScaleMultiplier(to-from))
	case to < from:
		x = x.ReduceScaleBy(int32(from-to), true)
	}
	return x, ok && x.FitsInPrecision(int32(precision))
}

// decimalKernel makes a kernel of an exact operation. f sees both operands as
// they are, or with wide at the scale of the result; wide takes over where an
// operand does not fit 38 digits at that scale, though the result may. fast, if
// not nil, is tried first.
func decimalKernel(sign string, fast fastDecimals, f func(x, y decimal128.Num) (decimal128.Num, error), wide func(x, y *big.Int) (*big.Int, error)) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		sx, sy := scaleOf(c.args[0].arr), scaleOf(c.args[1].arr)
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
				p, okx = rescale(p, sx, c.t.Scale, types.MaxPrecision)
				q, oky = rescale(q, sy, c.t.Scale, types.MaxPrecision)
			}
			var z decimal128.Num
			var err error
			if okx && oky {
				z, err = f(p, q)
			} else if exact, wideErr := wide(scaledUp(x(i), c.t.Scale-sx), scaledUp(y(i), c.t.Scale-sy)); wideErr != nil {
				err = wideErr
			} else if small, ok := fromBig(exact); ok {
				z = small
			} else {
				z = noDecimal
			}
			if err != nil || z.FitsInPrecision(int32(c.t.Precision)) {
				return z, err
			}
			return p, errkind.OutOfRange.Errorf("%s %s %s: the result does not fit %s: CAST an operand to FLOAT",
				text.AppendDecimal(nil, x(i), sx), sign, text.AppendDecimal(nil, y(i), sy), c.t)
		})
	}
}

// scaledUp is x with so many digits more after the point.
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

func scaleOf(a arrow.Array) int { return int(a.DataType().(*arrow.Decimal128Type).Scale) }

// noDecimal stands for a result beyond every precision: it fits none.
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

// decimalMap makes a kernel of a function of one DECIMAL that keeps its scale.
func decimalMap(f func(decimal128.Num) decimal128.Num) kernel {
	return unaryKernel(fixedIn[decimal128.Num], fixedOut[decimal128.Num], f)
}

// floatToDecimal rounds the shortest decimal form of x, which is the number that was written, half away from zero at the scale of t.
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
