package functions

import (
	"fmt"
	"math"
	"math/bits"
	"math/rand/v2"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/vec"
)

func numberFunctions() []*Entry {
	return append([]*Entry{
		newEntry("abs", "the number without its sign", "abs(-3)", "3").
			addFailingOverload("INT -> INT", tryUnaryKernel(intIn, intOut, func(x int64) (int64, error) {
				if x < 0 {
					return negInt(x)
				}
				return x, nil
			})).
			addOverload("DECIMAL -> DECIMAL", decimalMap(decimal128.Num.Abs)).
			addOverload("FLOAT -> FLOAT", floatMap(math.Abs)),
		newEntry("sign", "-1, 0 or 1", "sign(-3)", "-1").
			addOverload("INT -> INT", unaryKernel(intIn, intOut, func(x int64) int64 { return int64(signOf(x > 0, x < 0)) })).
			addOverload("DECIMAL -> INT", unaryKernel(fixedIn[decimal128.Num], intOut, func(x decimal128.Num) int64 { return int64(x.Sign()) })).
			addOverload("FLOAT -> INT", unaryKernel(floatIn, intOut, func(x float64) int64 { return int64(signOf(x > 0, x < 0)) })),
		roundingEntry("ceil", "the least whole number, or number of so many digits after the point, that is not below", "ceil(1.2)", "2", roundUp).alias("ceiling"),
		roundingEntry("floor", "the greatest whole number, or number of so many digits after the point, that is not above", "floor(-1.2)", "-2", roundDown),
		roundingEntry("trunc", "the number without its fraction, or cut to so many digits after the point", "trunc(-1.7)", "-1", roundToZero),
		roundingEntry("round", "rounded, half away from zero, to so many digits after the point", "round(2.345, 2)", "2.35", roundNearest),
		floatEntry("sqrt", "square root", "sqrt(2.25)", "1.5", requireNonNegative(math.Sqrt, "square root")),
		mathEntry("cbrt", "cube root", "cbrt(27)", "3.0", math.Cbrt),
		mathEntry("exp", "e to the power of the argument", "exp(0)", "1.0", math.Exp),
		floatEntry("ln", "natural logarithm", "ln(1)", "0.0", requirePositive(ln)),
		floatEntry("log10", "logarithm to base 10", "log(1000)", "3.0", requirePositive(log10)).alias("log").
			addFailingOverload("FLOAT, FLOAT -> FLOAT", tryBinaryKernel(floatIn, floatIn, floatOut, logBase)),
		floatEntry("log2", "logarithm to base 2", "log2(8)", "3.0", requirePositive(math.Log2)),
		newEntry("pow", "the first to the power of the second", "pow(2, 10)", "1024.0").alias("power").
			addOverload("FLOAT, FLOAT -> FLOAT", binaryKernel(floatIn, floatIn, floatOut, math.Pow)),
		newEntry("pi", "3.14159…", "round(pi(), 4)", "3.1416").addOverload(" -> FLOAT", constantKernel(math.Pi)),
		mathEntry("sin", "sine of radians", "sin(0)", "0.0", math.Sin),
		mathEntry("cos", "cosine of radians", "cos(0)", "1.0", math.Cos),
		mathEntry("tan", "tangent of radians", "tan(0)", "0.0", math.Tan),
		floatEntry("asin", "arc sine, in radians", "asin(0)", "0.0", requireWithinOne(math.Asin)),
		floatEntry("acos", "arc cosine, in radians", "acos(1)", "0.0", requireWithinOne(math.Acos)),
		mathEntry("atan", "arc tangent, in radians", "atan(0)", "0.0", math.Atan),
		newEntry("atan2", "the angle of the point (second, first), in radians", "atan2(0, 1)", "0.0").
			addOverload("FLOAT, FLOAT -> FLOAT", binaryKernel(floatIn, floatIn, floatOut, math.Atan2)),
		mathEntry("sinh", "hyperbolic sine", "sinh(0)", "0.0", math.Sinh),
		mathEntry("cosh", "hyperbolic cosine", "cosh(0)", "1.0", math.Cosh),
		mathEntry("tanh", "hyperbolic tangent", "tanh(0)", "0.0", math.Tanh),
		mathEntry("degrees", "radians in degrees", "degrees(0)", "0.0", func(x float64) float64 { return x * 180 / math.Pi }),
		mathEntry("radians", "degrees in radians", "radians(0)", "0.0", func(x float64) float64 { return x * math.Pi / 180 }),
		newEntry("isnan", "whether it is NaN", "isnan('nan'::FLOAT)", "true").addOverload("FLOAT -> BOOL", unaryKernel(floatIn, boolOut, math.IsNaN)),
		newEntry("isinf", "whether it is infinite", "isinf(1 / 0)", "true").addOverload("FLOAT -> BOOL", unaryKernel(floatIn, boolOut, func(x float64) bool { return math.IsInf(x, 0) })),
		newEntry("isfinite", "whether it is neither infinite nor NaN", "isfinite(1.5)", "true").
			addOverload("FLOAT -> BOOL", unaryKernel(floatIn, boolOut, func(x float64) bool { return !math.IsInf(x, 0) && !math.IsNaN(x) })),
		newEntry("gcd", "greatest common divisor", "gcd(12, 18)", "6").addFailingOverload("INT, INT -> INT", tryBinaryKernel(intIn, intIn, intOut, gcd)),
	}, randomEntry())
}

func signOf(above, below bool) int {
	switch {
	case above:
		return 1
	case below:
		return -1
	}
	return 0
}

func floatMap(f func(float64) float64) kernel { return unaryKernel(floatIn, floatOut, f) }

func mathEntry(name, description, example, result string, f func(float64) float64) *Entry {
	return newEntry(name, description, example, result).addOverload("FLOAT -> FLOAT", floatMap(f))
}

func floatEntry(name, description, example, result string, f func(float64) (float64, error)) *Entry {
	return newEntry(name, description, example, result).addFailingOverload("FLOAT -> FLOAT", tryUnaryKernel(floatIn, floatOut, f))
}

func requireNonNegative(f func(float64) float64, what string) func(float64) (float64, error) {
	return func(x float64) (float64, error) {
		if x < 0 {
			return 0, fmt.Errorf("no %s of the negative number %v", what, x)
		}
		return f(x), nil
	}
}

// ln is math.Log, which on amd64 is wrong for subnormal numbers.
func ln(x float64) float64 {
	const smallestNormal, up = 0x1p-1022, 54
	if x < smallestNormal {
		return math.Log(math.Ldexp(x, up)) - up*math.Ln2
	}
	return math.Log(x)
}

func log10(x float64) float64 {
	if x < 0x1p-1022 {
		return ln(x) / math.Ln10
	}
	return math.Log10(x)
}

func requirePositive(f func(float64) float64) func(float64) (float64, error) {
	return func(x float64) (float64, error) {
		if x <= 0 {
			return 0, fmt.Errorf("no logarithm of %v: it takes numbers above zero", x)
		}
		return f(x), nil
	}
}

func requireWithinOne(f func(float64) float64) func(float64) (float64, error) {
	return func(x float64) (float64, error) {
		if x < -1 || x > 1 {
			return 0, fmt.Errorf("%v is outside -1 to 1", x)
		}
		return f(x), nil
	}
}

func logBase(base, x float64) (float64, error) {
	if base <= 0 || x <= 0 || base == 1 {
		return 0, fmt.Errorf("no logarithm of %v to base %v", x, base)
	}
	return ln(x) / ln(base), nil
}

func gcd(a, b int64) (int64, error) {
	x, y := absInt(a), absInt(b)
	for y != 0 {
		x, y = y, x%y
	}
	if x > math.MaxInt64 {
		return 0, errOverflow
	}
	return int64(x), nil
}

func constantKernel(v float64) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		b := vec.NewFixedBuilder[float64](c.mem, c.t.Arrow(), c.n)
		for i := range b.Values {
			b.Values[i] = v
		}
		return b.Finish(), nil
	}
}

func randomEntry() *Entry {
	e := newEntry("random", "a number from 0 up to 1, another in each row", "random() < 1", "true").addOverload(" -> FLOAT", func(c *kernelCall) (arrow.Array, error) {
		b := vec.NewFixedBuilder[float64](c.mem, c.t.Arrow(), c.n)
		for i := range b.Values {
			b.Values[i] = rand.Float64()
		}
		return b.Finish(), nil
	})
	e.Volatile = true
	return e
}

func bitFunctions() []*Entry {
	pairwise := func(f func(x, y int64) int64) kernel { return binaryKernel(intIn, intIn, intOut, f) }
	return []*Entry{
		newEntry("&", "bits set in both", "6 & 3", "2").addOverload("INT, INT -> INT", pairwise(func(x, y int64) int64 { return x & y })),
		newEntry("xor", "bits set in one of both", "xor(6, 3)", "5").addOverload("INT, INT -> INT", pairwise(func(x, y int64) int64 { return x ^ y })),
		newEntry("bit_count", "how many bits are set", "bit_count(7)", "3").addOverload("INT -> INT", unaryKernel(intIn, intOut, func(x int64) int64 { return int64(bits.OnesCount64(uint64(x))) })),
	}
}
