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
		newEntry("abs", "absolute value", "abs(-3)", "3").
			addFailingOverload("INT -> INT", tryUnaryKernel(intIn, intOut, func(x int64) (int64, error) {
				if x < 0 {
					return negInt(x)
				}
				return x, nil
			})).
			addOverload("DECIMAL -> DECIMAL", decimalMap(decimal128.Num.Abs)).
			addOverload("FLOAT -> FLOAT", floatMap(math.Abs)),
		newEntry("sign", "sign of a number: -1, 0 or 1", "sign(-3)", "-1").
			addOverload("INT -> INT",
				unaryKernel(intIn, intOut, func(x int64) int64 { return int64(signOf(x > 0, x < 0)) })).
			addOverload("DECIMAL -> INT",
				unaryKernel(fixedIn[decimal128.Num], intOut, func(x decimal128.Num) int64 { return int64(x.Sign()) })).
			addOverload("FLOAT -> INT",
				unaryKernel(floatIn, intOut, func(x float64) int64 { return int64(signOf(x > 0, x < 0)) })),
		roundingEntry("ceil", "rounds up to the nearest integer, or to the given number of decimal places", "ceil(1.2)",
			"2", roundUp).alias("ceiling"),
		roundingEntry("floor", "rounds down to the nearest integer, or to the given number of decimal places",
			"floor(-1.2)", "-2", roundDown),
		roundingEntry("trunc", "truncates toward zero to an integer, or to the given number of decimal places",
			"trunc(-1.7)", "-1", roundToZero),
		roundingEntry("round", "rounds to the nearest integer, or to the given number of decimal places; "+
			"ties round away from zero", "round(2.345, 2)", "2.35", roundNearest),
		floatEntry("sqrt", "square root", "sqrt(2.25)", "1.5", requireNonNegative(math.Sqrt, "square root")),
		mathEntry("cbrt", "cube root", "cbrt(27)", "3.0", math.Cbrt),
		mathEntry("exp", "exponential function: e raised to the power of the argument", "exp(0)", "1.0", math.Exp),
		floatEntry("ln", "natural logarithm", "ln(1)", "0.0", requirePositive(ln)),
		floatEntry("log10", "base-10 logarithm; log(b, x) is the logarithm of x to base b", "log(1000)", "3.0",
			requirePositive(log10)).alias("log").
			addFailingOverload("FLOAT, FLOAT -> FLOAT", tryBinaryKernel(floatIn, floatIn, floatOut, logBase)),
		floatEntry("log2", "base-2 logarithm", "log2(8)", "3.0", requirePositive(math.Log2)),
		newEntry("pow", "first argument raised to the power of the second (exponentiation)", "pow(2, 10)", "1024.0").
			alias("power").
			addOverload("FLOAT, FLOAT -> FLOAT", binaryKernel(floatIn, floatIn, floatOut, math.Pow)),
		newEntry("factorial", "product of the integers from 1 to n, for n up to 20", "factorial(5)", "120").
			addFailingOverload("INT -> INT", tryUnaryKernel(intIn, intOut, factorial)).setReplaceable(),
		newEntry("pi", "the constant pi (3.14159…)", "round(pi(), 4)", "3.1416").addOverload(" -> FLOAT",
			constantKernel(math.Pi)),
		mathEntry("sin", "sine of an angle in radians", "sin(0)", "0.0", math.Sin),
		mathEntry("cos", "cosine of an angle in radians", "cos(0)", "1.0", math.Cos),
		mathEntry("tan", "tangent of an angle in radians", "tan(0)", "0.0", math.Tan),
		floatEntry("asin", "inverse sine (arcsine), in radians", "asin(0)", "0.0", requireWithinOne(math.Asin)),
		floatEntry("acos", "inverse cosine (arccosine), in radians", "acos(1)", "0.0", requireWithinOne(math.Acos)),
		mathEntry("atan", "inverse tangent (arctangent), in radians", "atan(0)", "0.0", math.Atan),
		newEntry("atan2", "atan2(y, x) is the inverse tangent of y / x: the angle of the point (x, y), in radians",
			"atan2(0, 1)", "0.0").
			addOverload("FLOAT, FLOAT -> FLOAT", binaryKernel(floatIn, floatIn, floatOut, math.Atan2)),
		mathEntry("sinh", "hyperbolic sine", "sinh(0)", "0.0", math.Sinh),
		mathEntry("cosh", "hyperbolic cosine", "cosh(0)", "1.0", math.Cosh),
		mathEntry("tanh", "hyperbolic tangent", "tanh(0)", "0.0", math.Tanh),
		mathEntry("degrees", "converts radians to degrees", "degrees(0)", "0.0",
			func(x float64) float64 { return x * 180 / math.Pi }),
		mathEntry("radians", "converts degrees to radians", "radians(0)", "0.0",
			func(x float64) float64 { return x * math.Pi / 180 }),
		newEntry("isnan", "true if the number is NaN", "isnan('nan'::FLOAT)", "true").addOverload("FLOAT -> BOOL",
			unaryKernel(floatIn, boolOut, math.IsNaN)),
		newEntry("isinf", "true if the number is infinite", "isinf(1 / 0)", "true").addOverload("FLOAT -> BOOL",
			unaryKernel(floatIn, boolOut, func(x float64) bool { return math.IsInf(x, 0) })),
		newEntry("isfinite", "true if the number is neither infinite nor NaN", "isfinite(1.5)", "true").
			addOverload("FLOAT -> BOOL",
				unaryKernel(floatIn, boolOut, func(x float64) bool { return !math.IsInf(x, 0) && !math.IsNaN(x) })),
		newEntry("gcd", "greatest common divisor", "gcd(12, 18)", "6").addFailingOverload("INT, INT -> INT",
			tryBinaryKernel(intIn, intIn, intOut, gcd)),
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
	return newEntry(name, description, example, result).addFailingOverload("FLOAT -> FLOAT",
		tryUnaryKernel(floatIn, floatOut, f))
}

func requireNonNegative(f func(float64) float64, what string) func(float64) (float64, error) {
	return func(x float64) (float64, error) {
		if x < 0 {
			return 0, fmt.Errorf("cannot take the %s of the negative number %v", what, x)
		}
		return f(x), nil
	}
}

// ln wraps math.Log, which returns wrong results for subnormal numbers on amd64.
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
			return 0, fmt.Errorf("cannot take the logarithm of %v: the argument must be positive", x)
		}
		return f(x), nil
	}
}

func requireWithinOne(f func(float64) float64) func(float64) (float64, error) {
	return func(x float64) (float64, error) {
		if x < -1 || x > 1 {
			return 0, fmt.Errorf("%v is outside the range -1 to 1", x)
		}
		return f(x), nil
	}
}

func logBase(base, x float64) (float64, error) {
	if base <= 0 || x <= 0 || base == 1 {
		return 0, fmt.Errorf("cannot take the logarithm of %v to base %v", x, base)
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
	e := newEntry("random", "random number from 0 (inclusive) to 1 (exclusive), generated for each row",
		"random() < 1", "true").addOverload(" -> FLOAT", func(c *kernelCall) (arrow.Array, error) {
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
	return []*Entry{
		newEntry("&", "bitwise AND", "6 & 3", "2").addOverload("INT, INT -> INT",
			intKernel("&", andFast, nil)),
		newEntry("xor", "bitwise exclusive OR (XOR)", "xor(6, 3)", "5").addOverload("INT, INT -> INT",
			binaryKernel(intIn, intIn, intOut, func(x, y int64) int64 { return x ^ y })),
		newEntry("bit_shift_left", "shifts bits to the left; overflow is an error", "bit_shift_left(1, 3)", "8").
			addFailingOverload("INT, INT -> INT", tryBinaryKernel(intIn, intIn, intOut, shiftLeft)).setReplaceable(),
		newEntry("bit_shift_right", "shifts bits to the right, keeping the sign", "bit_shift_right(16, 2)", "4").
			addOverload("INT, INT -> INT", binaryKernel(intIn, intIn, intOut, shiftRight)).setReplaceable(),
		newEntry("bit_count", "number of bits that are set (population count)", "bit_count(7)", "3").
			addOverload("INT -> INT",
				unaryKernel(intIn, intOut, func(x int64) int64 { return int64(bits.OnesCount64(uint64(x))) })),
	}
}

func factorial(n int64) (int64, error) {
	if n < 0 || n > 20 {
		return 0, fmt.Errorf("factorial requires a number from 0 to 20, not %d", n)
	}
	product := int64(1)
	for i := range n {
		product *= i + 1
	}
	return product, nil
}

func shiftLeft(x, n int64) (int64, error) {
	if n < 0 {
		return 0, fmt.Errorf("cannot shift by the negative number %d", n)
	}
	if x<<n>>n != x {
		return 0, errOverflow
	}
	return x << n, nil
}

// shiftRight returns 0 if n is not from 0 to 63, as DuckDB does.
func shiftRight(x, n int64) int64 {
	if n < 0 || n > 63 {
		return 0
	}
	return x >> n
}
