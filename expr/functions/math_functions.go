package functions

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// mathFunctions returns the less common numeric functions.
func mathFunctions() []*Entry {
	return []*Entry{
		newEntry("div", "integer quotient, truncated toward zero", "div(7, 2)", "3").
			addFailingOverload("INT, INT -> INT", tryBinaryKernel(intIn, intIn, intOut, divInts)).
			addTypedOverload("DECIMAL, DECIMAL -> DECIMAL",
				func([]types.Type) (types.Type, error) { return types.DecimalOf(types.MaxPrecision, 0), nil },
				true, divideDecimals).
			addFailingOverload("FLOAT, FLOAT -> FLOAT",
				tryBinaryKernel(floatIn, floatIn, floatOut, func(x, y float64) (float64, error) {
					q, err := checkedDivide(x, y)
					return math.Trunc(q), err
				})),
		newEntry("lcm", "least common multiple", "lcm(4, 6)", "12").
			addFailingOverload("INT, INT -> INT", tryBinaryKernel(intIn, intIn, intOut, lcm)),
		newEntry("binom", "binomial coefficient: the number of ways to choose k of n items", "binom(5, 2)", "10").
			addFailingOverload("INT, INT -> INT", tryBinaryKernel(intIn, intIn, intOut, binomial)),
		mathEntry("cot", "cotangent of an angle in radians", "round(cot(1), 4)", "0.6421",
			func(x float64) float64 { return 1 / math.Tan(x) }),
		mathEntry("asinh", "inverse hyperbolic sine", "asinh(0)", "0.0", math.Asinh),
		mathEntry("acosh", "inverse hyperbolic cosine", "acosh(1)", "0.0", math.Acosh),
		floatEntry("atanh", "inverse hyperbolic tangent", "atanh(0)", "0.0", requireWithinOne(math.Atanh)),
		mathEntry("gamma", "gamma function, which is (x - 1)! for a positive integer", "gamma(5)", "24.0", math.Gamma),
		mathEntry("lgamma", "natural logarithm of the absolute value of the gamma function", "lgamma(1)", "0.0",
			func(x float64) float64 {
				v, _ := math.Lgamma(math.Max(x, -math.MaxFloat64))
				return v
			}),
		mathEntry("even", "rounds away from zero to an even integer", "even(2.1)", "4.0",
			func(x float64) float64 { return math.Copysign(2*math.Ceil(math.Abs(x)/2), x) }),
		newEntry("signbit", "true if the sign bit is set, as it is for -0.0", "signbit(-1)", "true").
			addOverload("FLOAT -> BOOL", unaryKernel(floatIn, boolOut, math.Signbit)),
		newEntry("width_bucket", "width_bucket(x, low, high, n) is the 1-based number of the bucket of x among n "+
			"equal buckets; 0 or n + 1 if x is outside the range", "width_bucket(5, 0, 20, 10)", "3").
			addFailingOverload("DECIMAL, DECIMAL, DECIMAL, INT -> INT", widthBucket(exactIn)).
			addFailingOverload("FLOAT, FLOAT, FLOAT, INT -> INT", widthBucket(shortestIn)),
	}
}

// exactIn reads a DECIMAL as a fraction.
func exactIn(v Vector) func(i int) *big.Rat {
	x, scale := fixedIn[decimal128.Num](v), v.Arr.DataType().(*arrow.Decimal128Type).Scale
	unit := decimal128.GetScaleMultiplier(int(scale)).BigInt()
	return func(i int) *big.Rat { return new(big.Rat).SetFrac(x(i).BigInt(), unit) }
}

// shortestIn reads a FLOAT as the fraction that its shortest decimal form denotes, or as nil if it
// is not finite.
func shortestIn(v Vector) func(i int) *big.Rat {
	x := floatIn(v)
	return func(i int) *big.Rat {
		r, _ := new(big.Rat).SetString(strconv.FormatFloat(x(i), 'e', -1, 64))
		return r
	}
}

func truncated(r *big.Rat) *big.Int { return new(big.Int).Quo(r.Num(), r.Denom()) }

func divideDecimals(c *kernelCall) (arrow.Array, error) {
	x, y := exactIn(c.args[0]), exactIn(c.args[1])
	return mapRows(c, fixedOut[decimal128.Num](c), func(i int) (decimal128.Num, error) {
		divisor := y(i)
		if divisor.Sign() == 0 {
			return decimal128.Num{}, errZeroDivision
		}
		return c.fitDecimal(truncated(divisor.Quo(x(i), divisor)))
	})
}

// fitDecimal converts unscaled digits to the DECIMAL result type of the call.
func (c *kernelCall) fitDecimal(digits *big.Int) (decimal128.Num, error) {
	d, ok := DecimalFromBig(digits)
	if !ok || !d.FitsInPrecision(int32(c.t.Precision)) {
		return d, errkind.OutOfRange.Errorf("the result is out of range for %s", c.t)
	}
	return d, nil
}

func widthBucket(read argumentReader[*big.Rat]) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		values, lows, highs, counts := read(c.args[0]), read(c.args[1]), read(c.args[2]), intIn(c.args[3])
		return mapRows(c, intOut(c), func(i int) (int64, error) {
			x, low, high, n := values(i), lows(i), highs(i), counts(i)
			switch {
			case x == nil || low == nil || high == nil:
				return 0, errors.New("the value and the bounds must be finite")
			case n < 1 || n == math.MaxInt64:
				return 0, fmt.Errorf("%d is not a valid number of buckets", n)
			case low.Cmp(high) == 0:
				return 0, errors.New("the lower bound cannot equal the upper bound")
			}
			switch x.Quo(x.Sub(x, low), high.Sub(high, low)); {
			case x.Sign() < 0:
				return 0, nil
			case x.Num().Cmp(x.Denom()) >= 0:
				return n + 1, nil
			}
			return truncated(x.Mul(x, low.SetInt64(n))).Int64() + 1, nil
		})
	}
}

func lcm(a, b int64) (int64, error) {
	divisor, err := gcd(a, b)
	if err != nil || divisor == 0 {
		return 0, err
	}
	product, ok := mulInts(a/divisor, b)
	if !ok || product == math.MinInt64 {
		return 0, errOverflow
	}
	return max(product, -product), nil
}

func binomial(n, k int64) (int64, error) {
	if n < 0 || k < 0 {
		return 0, errors.New("the arguments of binom cannot be negative")
	}
	if k > n {
		return 0, nil
	}
	const largestK = 33 // any larger one overflows
	if k = min(k, n-k); k <= largestK {
		if v := new(big.Int).Binomial(n, k); v.IsInt64() {
			return v.Int64(), nil
		}
	}
	return 0, errOverflow
}

// roundHalfEven rounds x to the given number of decimal places, in place.
func roundHalfEven(x *big.Rat, places int64) *big.Rat {
	const most = 400 // beyond the range of FLOAT
	places = max(-most, min(most, places))
	unit := new(big.Rat).SetInt(new(big.Int).Exp(big.NewInt(10), big.NewInt(max(places, -places)), nil))
	if places > 0 {
		unit.Inv(unit)
	}
	x.Quo(x, unit)
	q, r := new(big.Int).DivMod(x.Num(), x.Denom(), new(big.Int))
	if order := r.Lsh(r, 1).Cmp(x.Denom()); order > 0 || order == 0 && q.Bit(0) == 1 {
		q.Add(q, big.NewInt(1))
	}
	return x.Mul(x.SetInt(q), unit)
}

func roundFloatsEven(c *kernelCall) (arrow.Array, error) {
	floats, exact, places := floatIn(c.args[0]), shortestIn(c.args[0]), intIn(c.args[1])
	return mapRows(c, floatOut(c), func(i int) (float64, error) {
		x := exact(i)
		if x == nil {
			return floats(i), nil
		}
		rounded, _ := roundHalfEven(x, places(i)).Float64()
		return rounded, nil
	})
}

func roundDecimalsEven(c *kernelCall) (arrow.Array, error) {
	x, places := exactIn(c.args[0]), intIn(c.args[1])
	unit := new(big.Rat).SetInt(decimal128.GetScaleMultiplier(c.t.Scale).BigInt())
	return mapRows(c, fixedOut[decimal128.Num](c), func(i int) (decimal128.Num, error) {
		rounded := roundHalfEven(x(i), places(i))
		return c.fitDecimal(truncated(rounded.Mul(rounded, unit)))
	})
}

// roundedEvenType has one more integer digit than the argument, and drops the decimal places that a
// constant precision makes zero.
func roundedEvenType(args []Arg) (types.Type, error) {
	t, scale := args[0].T, args[0].T.Scale
	if places, ok := args[1].Value.(int64); ok {
		scale = int(max(0, min(int64(scale), places)))
	}
	return types.DecimalOf(t.Precision-t.Scale+1+scale, scale), nil
}
