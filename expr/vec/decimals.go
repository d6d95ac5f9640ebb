package vec

import (
	"math"
	"math/big"

	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/text"
)

// IsSmall reports whether n fits in an int64.
func IsSmall(n decimal128.Num) bool { return n.HighBits() == int64(n.LowBits())>>63 }

// AddDecimals returns x + y. It reports false if the magnitude of the sum needs more than 127 bits.
func AddDecimals(x, y decimal128.Num) (decimal128.Num, bool) {
	s := x.Add(y)
	return s, (x.HighBits()^s.HighBits())&(y.HighBits()^s.HighBits()) >= 0 && s != decimal128.New(math.MinInt64, 0)
}

// DecimalToFloat returns the float64 nearest to x at the given scale.
func DecimalToFloat(x decimal128.Num, scale int) float64 {
	if n := int64(x.LowBits()); IsSmall(x) && scale <= 22 && n >= -1<<53 && n <= 1<<53 {
		return float64(n) / pow10[scale] // both operands are exact, so this rounds only once
	}
	v, ok := text.ParseFloat(text.AppendDecimal(nil, x, scale))
	if !ok {
		return x.ToFloat64(int32(scale))
	}
	return v
}

// DecimalQuotient returns the float64 nearest to x / y. Converting the operands to float64 first
// can be off by one unit in the last place, which makes ties such as 0.35 / 10 round incorrectly.
func DecimalQuotient(x decimal128.Num, scaleX int, y decimal128.Num, scaleY int) float64 {
	const most = 15 // decimal digits that a float64 represents exactly
	if up, down := max(0, scaleY-scaleX), max(0, scaleX-scaleY); up <= most && down <= most &&
		IsSmall(x) && IsSmall(y) {
		a, b := float64(int64(x.LowBits()))*pow10[up], float64(int64(y.LowBits()))*pow10[down]
		if math.Abs(a) < 1<<53 && math.Abs(b) < 1<<53 {
			return a / b // both operands are exact, so this rounds only once
		}
	}
	if y.Sign() == 0 {
		return DecimalToFloat(x, scaleX) / 0
	}
	a, b := x.BigInt(), y.BigInt()
	a.Mul(a, decimal128.GetScaleMultiplier(max(0, scaleY-scaleX)).BigInt())
	b.Mul(b, decimal128.GetScaleMultiplier(max(0, scaleX-scaleY)).BigInt())
	q, _ := new(big.Rat).SetFrac(a, b).Float64()
	return q
}

var pow10 = [...]float64{
	1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11,
	1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22,
}
