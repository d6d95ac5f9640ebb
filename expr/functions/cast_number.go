package functions

import (
	"fmt"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/expr/vec/simd"
	"github.com/rainsql/rainsql/internal/errkind"
)

func boolAsInt(v Vector) func(i int) int64 {
	x := boolIn(v)
	return func(i int) int64 {
		if x(i) {
			return 1
		}
		return 0
	}
}

// IntReader returns a function that reads integers of any width from v.
func IntReader(v Vector) func(i int) int64 {
	switch v.Arr.DataType().ID() {
	case arrow.INT8:
		x := fixedIn[int8](v)
		return func(i int) int64 { return int64(x(i)) }
	case arrow.INT16:
		x := fixedIn[int16](v)
		return func(i int) int64 { return int64(x(i)) }
	case arrow.INT32:
		x := fixedIn[int32](v)
		return func(i int) int64 { return int64(x(i)) }
	}
	return fixedIn[int64](v)
}

// wideFloatIn reads a FLOAT32 or FLOAT as a float64.
func wideFloatIn(v Vector) func(i int) float64 {
	if v.Arr.DataType().ID() == arrow.FLOAT32 {
		x := fixedIn[float32](v)
		return func(i int) float64 { return float64(x(i)) }
	}
	return fixedIn[float64](v)
}

// shortFloatIn reads a FLOAT32 as its shortest decimal representation, such as 1.15 instead of
// 1.149999976158142.
func shortFloatIn(v Vector) func(i int) float64 {
	x := fixedIn[float32](v)
	return func(i int) float64 {
		short, _ := text.ParseFloat(text.AppendFloat32(nil, x(i)))
		return short
	}
}

func rangeError(v any, t types.Type) error {
	return &HintError{
		errkind.OutOfRange, fmt.Sprintf("%v is out of range for %s", v, t), "use TRY_CAST to return NULL instead",
	}
}

func fromIntKernel(from, to types.Type, try bool, read argumentReader[int64]) kernel {
	switch to.Kind {
	case types.Bool:
		return unaryKernel(read, boolOut, func(x int64) bool { return x != 0 })
	case types.Int8:
		return conversionKernel(read, fixedOut[int8], try, narrow[int8](to))
	case types.Int16:
		return conversionKernel(read, fixedOut[int16], try, narrow[int16](to))
	case types.Int32:
		return conversionKernel(read, fixedOut[int32], try, narrow[int32](to))
	case types.Int64:
		return widenKernel(from, read)
	case types.Float32:
		return unaryKernel(read, fixedOut[float32], func(x int64) float32 { return float32(x) })
	case types.Float64:
		return floatKernelOf(from)
	case types.Decimal:
		if from.Kind == types.Int64 && to.Scale == 0 && to.Precision >= int64Digits {
			return intsAsDecimals
		}
		return conversionKernel(read, fixedOut[decimal128.Num], try, func(x int64) (decimal128.Num, error) {
			d, ok := Rescale(decimal128.FromI64(x), 0, to.Scale, to.Precision)
			if !ok {
				return d, rangeError(x, to)
			}
			return d, nil
		})
	}
	return nil
}

// int64Digits is the precision of a DECIMAL that holds every INT.
const int64Digits = 19

func intsAsDecimals(c *kernelCall) (arrow.Array, error) {
	b := vec.NewUnclearedBuilder[decimal128.Num](c.mem, c.t.Arrow(), c.n)
	c.nullsOf(&b.Nulls)
	for i, v := range vec.Values[int64](c.args[0].Arr) {
		b.Values[i] = decimal128.New(v>>63, uint64(v))
	}
	return b.Finish(), nil
}

// widenKernel returns the kernel that casts a narrower integer to INT. It uses specialized loops
// because every query over narrow columns needs this cast.
func widenKernel(from types.Type, read argumentReader[int64]) kernel {
	switch from.Kind {
	case types.Int8:
		return widenIntegers[int8]
	case types.Int16:
		return widenIntegers[int16]
	case types.Int32:
		return widenIntegers[int32]
	}
	return unaryKernel(read, intOut, func(x int64) int64 { return x })
}

// floatKernelOf returns the kernel that casts an integer to FLOAT. The / operator applies this cast
// to every integer operand.
func floatKernelOf(from types.Type) kernel {
	switch from.Kind {
	case types.Int8:
		return integersAsFloats[int8]
	case types.Int16:
		return integersAsFloats[int16]
	case types.Int32:
		return integersAsFloats[int32]
	case types.Int64:
		return integersAsFloats[int64]
	}
	return unaryKernel(boolAsInt, floatOut, func(x int64) float64 { return float64(x) })
}

func widenIntegers[T int8 | int16 | int32](c *kernelCall) (arrow.Array, error) {
	b := vec.NewUnclearedBuilder[int64](c.mem, c.t.Arrow(), c.n)
	c.nullsOf(&b.Nulls)
	simd.Widen(b.Values, vec.Values[T](c.args[0].Arr))
	return b.Finish(), nil
}

func integersAsFloats[T int8 | int16 | int32 | int64](c *kernelCall) (arrow.Array, error) {
	b := vec.NewFixedBuilder[float64](c.mem, c.t.Arrow(), c.n)
	c.nullsOf(&b.Nulls)
	for i, x := range vec.Values[T](c.args[0].Arr) {
		b.Values[i] = float64(x)
	}
	return b.Finish(), nil
}

func narrow[T int8 | int16 | int32](to types.Type) func(int64) (T, error) {
	return func(x int64) (T, error) {
		if int64(T(x)) != x {
			return 0, rangeError(x, to)
		}
		return T(x), nil
	}
}

func fromFloatKernel(from, to types.Type, try bool) kernel {
	whole := func(x float64) (int64, error) {
		r := math.RoundToEven(x)
		if !(r >= -1<<63 && r < 1<<63) {
			return 0, rangeError(x, to)
		}
		return int64(r), nil
	}
	switch to.Kind {
	case types.Bool:
		return unaryKernel(wideFloatIn, boolOut, func(x float64) bool { return x != 0 })
	case types.Int8:
		return conversionKernel(wideFloatIn, fixedOut[int8], try, compose(whole, narrow[int8](to)))
	case types.Int16:
		return conversionKernel(wideFloatIn, fixedOut[int16], try, compose(whole, narrow[int16](to)))
	case types.Int32:
		return conversionKernel(wideFloatIn, fixedOut[int32], try, compose(whole, narrow[int32](to)))
	case types.Int64:
		return conversionKernel(wideFloatIn, intOut, try, whole)
	case types.Float32:
		return conversionKernel(wideFloatIn, fixedOut[float32], try, func(x float64) (float32, error) {
			if f := float32(x); !math.IsInf(float64(f), 0) || math.IsInf(x, 0) {
				return f, nil
			}
			return 0, rangeError(x, to)
		})
	case types.Float64:
		return unaryKernel(wideFloatIn, floatOut, func(x float64) float64 { return x })
	case types.Decimal:
		read := wideFloatIn
		if from.Kind == types.Float32 {
			read = shortFloatIn
		}
		return conversionKernel(read, fixedOut[decimal128.Num], try, func(x float64) (decimal128.Num, error) {
			d, ok := floatToDecimal(x, to)
			if !ok {
				return d, rangeError(x, to)
			}
			return d, nil
		})
	}
	return nil
}

func compose[A, B, C any](f func(A) (B, error), g func(B) (C, error)) func(A) (C, error) {
	return func(a A) (C, error) {
		b, err := f(a)
		if err != nil {
			var none C
			return none, err
		}
		return g(b)
	}
}

func fromDecimalKernel(from, to types.Type, try bool) kernel {
	read := fixedIn[decimal128.Num]
	whole := func(x decimal128.Num) (int64, error) {
		d, _ := Rescale(x, from.Scale, 0, types.MaxPrecision)
		if !vec.IsSmall(d) {
			return 0, rangeError(x.ToString(int32(from.Scale)), to)
		}
		return int64(d.LowBits()), nil
	}
	switch to.Kind {
	case types.Bool:
		return unaryKernel(read, boolOut, func(x decimal128.Num) bool { return x.Sign() != 0 })
	case types.Int8:
		return conversionKernel(read, fixedOut[int8], try, compose(whole, narrow[int8](to)))
	case types.Int16:
		return conversionKernel(read, fixedOut[int16], try, compose(whole, narrow[int16](to)))
	case types.Int32:
		return conversionKernel(read, fixedOut[int32], try, compose(whole, narrow[int32](to)))
	case types.Int64:
		return conversionKernel(read, intOut, try, whole)
	case types.Float32:
		return conversionKernel(read, fixedOut[float32], try, func(x decimal128.Num) (float32, error) {
			return float32(vec.DecimalToFloat(x, from.Scale)), nil
		})
	case types.Float64:
		return unaryKernel(read, floatOut, func(x decimal128.Num) float64 { return vec.DecimalToFloat(x, from.Scale) })
	case types.Decimal:
		return conversionKernel(read, fixedOut[decimal128.Num], try, func(x decimal128.Num) (decimal128.Num, error) {
			d, ok := Rescale(x, from.Scale, to.Scale, to.Precision)
			if !ok {
				return d, rangeError(x.ToString(int32(from.Scale)), to)
			}
			return d, nil
		})
	}
	return nil
}
