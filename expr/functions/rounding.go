package functions

import (
	"math"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// A roundingMode specifies the direction of rounding.
type roundingMode struct {
	whole func(float64) float64
	// away reports whether an inexact number rounds away from zero. The "half" flag is set if the
	// dropped digits amount to at least half a unit.
	away func(negative, half bool) bool
}

var (
	roundNearest = roundingMode{math.Round, func(_, half bool) bool { return half }}
	roundToZero  = roundingMode{math.Trunc, func(_, _ bool) bool { return false }}
	roundUp      = roundingMode{math.Ceil, func(negative, _ bool) bool { return !negative }}
	roundDown    = roundingMode{math.Floor, func(negative, _ bool) bool { return negative }}
)

// roundingEntry defines a function that rounds to an integer or to a number of decimal places. The
// result type is of the same kind as the argument type.
func roundingEntry(name, description, example, result string, r roundingMode) *Entry {
	return newEntry(name, description, example, result).
		addOverload("INT -> INT", unaryKernel(intIn, intOut, func(x int64) int64 { return x })).
		addTypedOverload("DECIMAL -> DECIMAL", wholeDecimal, false, r.wholeDecimals).
		addOverload("FLOAT -> FLOAT", floatMap(r.whole)).
		addOverload("FLOAT, INT -> FLOAT", binaryKernel(floatIn, intIn, floatOut, r.float)).
		addFailingOverload("INT, INT -> INT", tryBinaryKernel(intIn, intIn, intOut, r.int)).
		addFailingOverload("DECIMAL, INT -> DECIMAL", r.decimals).setResultType(roundedType)
}

// scaled returns y = x * 10^digits. The ok result reports whether the floating-point error in y is
// too small to affect rounding to the nearest integer. The "inner" result reports the same for
// truncation.
func scaled(x float64, digits int) (y float64, inner, ok bool) {
	if digits < 0 || digits >= len(exactPowers) {
		return 0, false, false
	}
	y = float64(x * exactPowers[digits])
	abs := math.Abs(y)
	if !(abs < 1<<49) {
		return 0, false, false
	}
	part, margin := abs-math.Floor(abs), abs*0x1p-50
	return y, part > margin && part < 1-margin, math.Abs(part-0.5) > margin
}

// exactPowers are powers of ten that a float64 represents exactly. Dividing an integer below 2^53
// by one of them yields the float64 nearest to the exact quotient.
var exactPowers = [...]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15}

// float rounds the shortest decimal representation of x. For example, 1.005 rounds to 1.01 even
// though its binary value is slightly below 1.005.
func (r roundingMode) float(x float64, digits int64) float64 {
	if digits == 0 {
		return r.whole(x)
	}
	if x == 0 || math.IsInf(x, 0) || math.IsNaN(x) {
		return x
	}
	const most = 400 // exceeds the decimal exponent range of float64
	n := int(max(-most, min(digits, most)))
	if y, inner, ok := scaled(x, n); ok {
		if math.Round(y)/exactPowers[n] == x {
			return x
		}
		if inner {
			return r.whole(y) / exactPowers[n]
		}
	}
	var buf [32]byte
	shortest := strconv.AppendFloat(buf[:0], math.Abs(x), 'e', -1, 64)
	m, count, first, at := uint64(0), 0, byte(0), 0
	for at = 0; shortest[at] != 'e'; at++ {
		if shortest[at] != '.' {
			count++
		}
	}
	exponent, err := strconv.Atoi(string(shortest[at+1:]))
	if err != nil {
		return x
	}
	kept := exponent + 1 + n // number of leading digits to keep
	if kept >= count {
		return x
	}
	seen := 0
	for _, c := range shortest[:at] {
		switch {
		case c == '.':
			continue
		case seen < kept:
			m = m*10 + uint64(c-'0')
		case seen == kept:
			first = c
		}
		seen++
	}
	if r.away(x < 0, first >= '5') {
		m++
	}
	out, err := strconv.ParseFloat(strconv.FormatUint(m, 10)+"e"+strconv.Itoa(-n), 64)
	if err != nil { // the result overflows float64
		return x
	}
	return math.Copysign(out, x)
}

func (r roundingMode) int(x, digits int64) (int64, error) {
	const most = 18 // 10^18 fits in 64 bits
	if digits >= 0 || x == 0 {
		return x, nil
	}
	if digits < -most {
		if r.away(x < 0, digits == -most-1 && absInt(x) >= 5e18) {
			return 0, errOverflow
		}
		return 0, nil
	}
	unit := int64(1)
	for range -digits {
		unit *= 10
	}
	rest := x % unit
	x -= rest
	if rest == 0 || !r.away(rest < 0, absInt(rest) >= uint64(unit)/2) {
		return x, nil
	}
	if rest < 0 {
		unit = -unit
	}
	sum, ok := addInts(x, unit)
	if !ok {
		return 0, errOverflow
	}
	return sum, nil
}

// drop divides x by 10^digits and rounds the result. The digits argument must be at most 38.
func (r roundingMode) drop(x decimal128.Num, digits int) decimal128.Num {
	if digits == 0 {
		return x
	}
	q, rest := x.Div(decimal128.GetScaleMultiplier(digits))
	if sign := rest.Sign(); sign != 0 && r.away(sign < 0, !rest.Abs().Less(decimal128.GetHalfScaleMultiplier(digits))) {
		q = q.Add(decimal128.FromI64(int64(sign)))
	}
	return q
}

// wholeDecimals is the kernel that rounds a DECIMAL to scale 0.
func (r roundingMode) wholeDecimals(c *kernelCall) (arrow.Array, error) {
	x, scale := fixedIn[decimal128.Num](c.args[0]), ScaleOf(c.args[0].Arr)
	return mapRows(c, fixedOut[decimal128.Num](c), func(i int) (decimal128.Num, error) {
		return r.drop(x(i), scale), nil
	})
}

// wholeDecimal returns the result type DECIMAL(p-s+1, 0), which has an extra digit because rounding
// can carry.
func wholeDecimal(args []types.Type) (types.Type, error) {
	t := args[0]
	if t.Scale == 0 {
		return t, nil
	}
	return types.DecimalOf(t.Precision-t.Scale+1, 0), nil
}

// roundedType returns the result type of rounding a DECIMAL to a number of places. If that number
// is a constant, the scale is reduced to match.
func roundedType(args []Arg) (types.Type, error) {
	t := args[0].T
	if !args[1].IsLiteral {
		return types.DecimalOf(t.Precision+1, t.Scale), nil
	}
	if n, ok := args[1].Value.(int64); ok && n < int64(t.Scale) {
		scale := int(max(n, 0))
		return types.DecimalOf(t.Precision-t.Scale+scale+1, scale), nil
	}
	return t, nil
}

func (r roundingMode) decimals(c *kernelCall) (arrow.Array, error) {
	x, n, scale := fixedIn[decimal128.Num](c.args[0]), intIn(c.args[1]), ScaleOf(c.args[0].Arr)
	return mapRows(c, fixedOut[decimal128.Num](c), func(i int) (decimal128.Num, error) {
		v := x(i)
		var ok bool
		switch drop := int64(scale) - max(n(i), -types.MaxPrecision); {
		case drop <= 0:
			v, ok = Rescale(v, scale, c.t.Scale, c.t.Precision)
		case drop > types.MaxPrecision: // all digits are dropped
			ok = v.Sign() == 0 || !r.away(v.Sign() < 0, false)
			v = decimal128.Num{}
		default:
			v, ok = Rescale(r.drop(v, int(drop)), scale-int(drop), c.t.Scale, c.t.Precision)
		}
		if !ok {
			return v, errkind.OutOfRange.Errorf("the rounded number is out of range for %s", c.t)
		}
		return v, nil
	})
}
