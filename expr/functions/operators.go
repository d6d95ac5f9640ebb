package functions

import (
	"errors"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/vec"
)

// operators returns the functions that are written as symbols or keywords.
func operators() []*Entry {
	return append(append(arithmetic(), comparisons()...),
		newEntry("not", "logical negation", "not true", "false").addOverload("BOOL -> BOOL", notKernel),
		newEntry("||", "concatenates strings, bytes or lists", "'rain' || 'sql'", "rainsql").
			addOverload("STRING, STRING -> STRING", joinText).
			addOverload("BYTES, BYTES -> BYTES", joinText).
			addOverload("LIST<T>, LIST<T> -> LIST<T>", joinLists).
			addOverload("STRING, any -> STRING", joinAny).addOverload("any, STRING -> STRING", joinAny),
		likeEntry("like", "true if the whole string matches the pattern, in which % matches any sequence of "+
			"characters and _ matches a single character", "'rain' like 'r%n'", "true", false),
		likeEntry("ilike", "case-insensitive LIKE", "'RAIN' ilike 'r%n'", "true", true),
	)
}

func arithmetic() []*Entry {
	return []*Entry{
		newEntry("+", "addition; also adds an interval to a date or timestamp, or a number of days to a date",
			"1 + 2", "3").
			addFailingOverload("INT, INT -> INT", intKernel("+", addFast, addInts)).
			addTypedOverload("DECIMAL, DECIMAL -> DECIMAL", decimalSum, true,
				decimalKernel("+", addSmall(1), addDecimal, addBig)).
			addOverload("FLOAT, FLOAT -> FLOAT", floatKernel(addFloats)).
			addFailingOverload("DATE, INT -> DATE", tryBinaryKernel(dateIn, intIn, dateOut, addDays)).
			addFailingOverload("INT, DATE -> DATE", tryBinaryKernel(intIn, dateIn, dateOut, swapArguments(addDays))).
			addFailingOverload("TIMESTAMP, INTERVAL -> TIMESTAMP", inZone(addToTimestamps)).
			addFailingOverload("INTERVAL, TIMESTAMP -> TIMESTAMP", inZone(func(z *text.Zone) kernel {
				return tryBinaryKernel(intervalIn, stampIn, stampOut, swapArguments(intervalAdder(z)))
			})).
			addFailingOverload("INTERVAL, INTERVAL -> INTERVAL",
				tryBinaryKernel(intervalIn, intervalIn, intervalOut, sumIntervals)).
			addOverload("TIME, INTERVAL -> TIME", binaryKernel(timeIn, intervalIn, timeOut, addToTime)).
			addOverload("INTERVAL, TIME -> TIME",
				swapOperands(binaryKernel(timeIn, intervalIn, timeOut, addToTime))).
			addFailingOverload("DATE, TIME -> DATETIME", tryBinaryKernel(dateIn, timeIn, stampOut, dateAtTime)).
			addFailingOverload("TIME, DATE -> DATETIME",
				tryBinaryKernel(timeIn, dateIn, stampOut, swapArguments(dateAtTime))),
		newEntry("-", "subtraction or negation; subtracting dates returns a number of days, and subtracting "+
			"timestamps returns an interval", "5 - 2", "3").
			addFailingOverload("INT, INT -> INT", intKernel("-", subFast, subInts)).
			addTypedOverload("DECIMAL, DECIMAL -> DECIMAL", decimalSum, true,
				decimalKernel("-", addSmall(-1), subDecimal, subBig)).
			addOverload("FLOAT, FLOAT -> FLOAT", floatKernel(subFloats)).
			addOverload("DATE, DATE -> INT",
				binaryKernel(dateIn, dateIn, intOut, func(a, b arrow.Date32) int64 { return int64(a) - int64(b) })).
			addFailingOverload("DATE, INT -> DATE",
				tryBinaryKernel(dateIn, intIn, dateOut, func(d arrow.Date32, n int64) (arrow.Date32, error) {
					if n == math.MinInt64 {
						return 0, errDateRange
					}
					return addDays(d, -n)
				})).
			addFailingOverload("TIMESTAMP, TIMESTAMP -> INTERVAL",
				tryBinaryKernel(stampIn, stampIn, intervalOut, intervalBetween)).
			addFailingOverload("TIMESTAMP, INTERVAL -> TIMESTAMP", inZone(func(z *text.Zone) kernel {
				return tryBinaryKernel(stampIn, intervalIn, stampOut,
					func(t arrow.Timestamp, v arrow.MonthDayNanoInterval) (arrow.Timestamp, error) {
						return subIn(z, t, v)
					})
			})).
			addFailingOverload("INTERVAL, INTERVAL -> INTERVAL",
				tryBinaryKernel(intervalIn, intervalIn, intervalOut, diffIntervals)).
			addFailingOverload("INT -> INT", tryUnaryKernel(intIn, intOut, negInt)).
			addOverload("DECIMAL -> DECIMAL", decimalMap(decimal128.Num.Negate)).
			addOverload("FLOAT -> FLOAT", unaryKernel(floatIn, floatOut, func(x float64) float64 { return -x })).
			addFailingOverload("INTERVAL -> INTERVAL", tryUnaryKernel(intervalIn, intervalOut, negInterval)).
			addOverload("TIME, TIME -> INTERVAL", binaryKernel(timeIn, timeIn, intervalOut, subtractTimes)).
			addOverload("TIME, INTERVAL -> TIME", binaryKernel(timeIn, intervalIn, timeOut, subtractFromTime)),
		newEntry("*", "multiplication", "6 * 7", "42").
			addFailingOverload("INT, INT -> INT", intKernel("*", mulFast, mulInts)).
			addTypedOverload("DECIMAL, DECIMAL -> DECIMAL", decimalProduct, true,
				decimalKernel("*", mulSmall, mulDecimal, nil)).
			addOverload("FLOAT, FLOAT -> FLOAT", floatKernel(mulFloats)).
			addFailingOverload("INTERVAL, INT -> INTERVAL",
				tryBinaryKernel(intervalIn, intIn, intervalOut, mulInterval)).
			addFailingOverload("INT, INTERVAL -> INTERVAL",
				tryBinaryKernel(intIn, intervalIn, intervalOut, swapArguments(mulInterval))).
			addFailingOverload("INTERVAL, FLOAT -> INTERVAL",
				tryBinaryKernel(intervalIn, floatIn, intervalOut, scaleInterval)).
			addFailingOverload("FLOAT, INTERVAL -> INTERVAL",
				tryBinaryKernel(floatIn, intervalIn, intervalOut, swapArguments(scaleInterval))),
		newEntry("/", "floating-point division; dividing a number by zero returns inf, -inf or nan; also divides an "+
			"interval by a nonzero number", "7 / 2", "3.5").
			addOverload("FLOAT, FLOAT -> FLOAT", floatKernel(quoFloats)).
			addFailingOverload("INTERVAL, FLOAT -> INTERVAL",
				tryBinaryKernel(intervalIn, floatIn, intervalOut, divideInterval)),
		newEntry("//", "integer division, truncated toward zero; dividing by zero is an error", "7 // 2", "3").
			addFailingOverload("INT, INT -> INT", tryBinaryKernel(intIn, intIn, intOut, divInts)).
			addFailingOverload("FLOAT, FLOAT -> FLOAT", tryBinaryKernel(floatIn, floatIn, floatOut, divFloats)),
		newEntry("%", "remainder (modulo), with the sign of the dividend; dividing by zero is an error", "-7 % 3",
			"-1").alias("mod").
			addFailingOverload("INT, INT -> INT", modKernel).
			addTypedOverload("DECIMAL, DECIMAL -> DECIMAL", decimalRemainder, true,
				decimalKernel("%", nil, modDecimal, modBig)).
			addFailingOverload("FLOAT, FLOAT -> FLOAT", tryBinaryKernel(floatIn, floatIn, floatOut, modFloats)),
	}
}

// swapArguments returns f with its two arguments swapped.
func swapArguments[A, B, R any](f func(A, B) (R, error)) func(B, A) (R, error) {
	return func(b B, a A) (R, error) { return f(a, b) }
}

// swapOperands returns a kernel that calls k with its two operands swapped.
func swapOperands(k kernel) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		swapped := *c
		swapped.args = []Vector{c.args[1], c.args[0]}
		return k(&swapped)
	}
}

func comparisons() []*Entry {
	compare := func(name, description, example, result string, alias ...string) *Entry {
		k := compareKernel(CompareOps[name])
		return newEntry(name, description, example, result).alias(alias...).
			addOverload("DECIMAL, DECIMAL -> BOOL", k).addOverload("T, T -> BOOL", k).
			addOverload("JSON, INT -> BOOL", compareJSONKernel(CompareOps[name], jsonWithInt)).
			addOverload("JSON, FLOAT -> BOOL", compareJSONKernel(CompareOps[name], jsonWithFloat))
	}
	return []*Entry{
		compare("=", "equal", "1 = 1.0", "true", "=="),
		compare("<>", "not equal", "'a' <> 'b'", "true", "!="),
		compare("<", "less than", "1 < 2", "true"),
		compare("<=", "less than or equal", "2 <= 2", "true"),
		compare(">", "greater than; NaN is greater than all other numbers", "2 > 1", "true"),
		compare(">=", "greater than or equal", "'b' >= 'a'", "true"),
		newEntry("is_null", "true if the argument is NULL; also written x IS NULL", "is_null(NULL)", "true").
			addNullOverload("any -> BOOL", nullKernel(true)),
		newEntry("is_not_null", "true if the argument is not NULL; also written x IS NOT NULL", "is_not_null(1)",
			"true").addNullOverload("any -> BOOL", nullKernel(false)),
		newEntry("is_distinct", "null-safe inequality, which treats NULL as an ordinary value; "+
			"also written x IS DISTINCT FROM y", "is_distinct(1, NULL)", "true").
			addNullOverload("T, T -> BOOL", distinctKernel(true)),
		newEntry("is_not_distinct", "null-safe equality, which treats NULL as an ordinary value; "+
			"also written x IS NOT DISTINCT FROM y", "is_not_distinct(NULL, NULL)", "true").
			addNullOverload("T, T -> BOOL", distinctKernel(false)),
	}
}

// joinText concatenates two strings directly into the result column, without a temporary buffer.
func joinText(c *kernelCall) (arrow.Array, error) {
	x, y := bytesIn(c.args[0]), bytesIn(c.args[1])
	b := vec.NewViewBuilder(c.mem, c.t.Arrow(), c.n)
	out := rowSink[[2][]byte]{
		put:  func(_ int, v [2][]byte) { b.AppendBoth(v[0], v[1]) },
		null: func(int) { b.AppendNull() }, finish: b.Finish, release: b.Release,
	}
	return mapRows(c, out, func(i int) ([2][]byte, error) {
		v := [2][]byte{x(i), y(i)}
		return v, c.textSizeError(len(v[0]) + len(v[1]))
	})
}

func joinAny(c *kernelCall) (arrow.Array, error) {
	x, y := c.textOf(c.args[0]), c.textOf(c.args[1])
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) (_ []byte, err error) {
		if buf, err = x(buf[:0], i); err == nil {
			buf, err = y(buf, i)
		}
		return buf, err
	})
}

// conditionalFunctions returns the functions that select one of their arguments.
func conditionalFunctions() []*Entry {
	coalesce := newEntry("coalesce", "first non-NULL argument; later arguments are not evaluated",
		"coalesce(NULL, 2, 3)", "2").
		alias("ifnull", "nvl").addNullOverload("T… -> T", nil)
	coalesce.Lazy = true
	choose := newEntry("if", "second argument if the condition is true, otherwise the third",
		"if(1 > 2, 'a', 'b')", "b").
		alias("iff").addNullOverload("BOOL, T, T -> T", nil)
	choose.Lazy = true
	return []*Entry{
		coalesce, choose,
		newEntry("nullif", "NULL if the two arguments are equal, otherwise the first", "nullif(3, 3)", "NULL").
			addNullOverload("T, T -> T", nullIf),
		newEntry("greatest", "largest argument, ignoring NULLs", "greatest(1, 3, 2)", "3").addNullOverload("T… -> T",
			extremeKernel(1)),
		newEntry("least", "smallest argument, ignoring NULLs", "least(1, 3, 2)", "1").addNullOverload("T… -> T",
			extremeKernel(-1)),
	}
}

func nullIf(c *kernelCall) (arrow.Array, error) {
	x, y := c.args[0], c.args[1]
	f, mx, my := vec.Comparer(x.Arr, y.Arr), x.Mask(), y.Mask()
	idx := make([]int32, c.n)
	for i := range idx {
		if idx[i] = int32(i & mx); f(i&mx, i&my) == 0 {
			idx[i] = -1
		}
	}
	return vec.Take(c.mem, x.Arr, idx)
}

// extremeKernel builds the kernel for greatest (sign 1) or least (sign -1).
func extremeKernel(sign int) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		parts := make([]arrow.Array, len(c.args))
		base, total := make([]int32, len(c.args)), int32(0)
		for k, a := range c.args {
			parts[k], base[k] = a.Arr, total
			total += int32(a.Arr.Len())
		}
		all, err := vec.Concat(c.mem, parts)
		if err != nil {
			return nil, err
		}
		defer all.Release()
		f, valid := vec.Comparer(all, all), vec.ValidityOf(all)
		idx := make([]int32, c.n)
		for i := range idx {
			best := int32(-1)
			for k, a := range c.args {
				at := base[k] + int32(i&a.Mask())
				if valid.Valid(int(at)) && (best < 0 || f(int(at), int(best))*sign > 0) {
					best = at
				}
			}
			idx[i] = best
		}
		return vec.Take(c.mem, all, idx)
	}
}

var errDateRange = errors.New("the result is outside the range of DATE and TIMESTAMP")
