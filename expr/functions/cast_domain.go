package functions

import (
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// TypeWithText returns the common type of t and a string literal. A TIME or UUID is treated as a
// STRING unless the literal is canonical, because earlier releases read these types as strings.
func TypeWithText(t types.Type, literal string) types.Type {
	if t.Domain == types.NoDomain {
		return t
	}
	if canonical, ok := text.AppendCanonical(nil, t.Domain, []byte(literal)); !ok || string(canonical) != literal {
		return types.STRING
	}
	return t
}

// domainKernel returns the kernel that casts to TIME or UUID, or nil if there is no such cast.
func domainKernel(from, to types.Type, try bool) kernel {
	switch {
	case from.IsPlainString():
		return canonicalKernel(to, try)
	case from.Kind == types.Json:
		return jsonCastKernel(to, try)
	case from.HasClock() && to.Domain == types.TimeDomain:
		return unaryKernel(wallIn, timeOut, func(t arrow.Timestamp) int64 { return inDay(int64(t)) })
	case from.Kind == types.Interval && to.Domain == types.TimeDomain:
		return unaryKernel(intervalIn, timeOut, func(v arrow.MonthDayNanoInterval) int64 { return addToTime(0, v) })
	case from.Kind == types.Bytes && to.Domain == types.UUIDDomain:
		return conversionKernel(bytesIn, uuidOut, try, func(b []byte) (id [16]byte, err error) {
			if len(b) != len(id) {
				return id, fmt.Errorf("a UUID has 16 bytes, not %d", len(b))
			}
			return [16]byte(b), nil
		})
	}
	return nil
}

// canonicalKernel returns the kernel that casts STRING to TIME or UUID.
func canonicalKernel(to types.Type, try bool) kernel {
	if to.Domain == types.TimeDomain {
		return parsingKernel(to, timeOut, try, text.ParseTimeOfDay)
	}
	return parsingKernel(to, uuidOut, try, text.ParseUUID)
}

// printedOut returns the writer of a string column whose values are formatted by the given
// function.
func printedOut[T any](c *kernelCall, print func([]byte, T) []byte) rowSink[T] {
	out := bytesOut(c)
	var buf []byte
	return rowSink[T]{null: out.null, finish: out.finish, release: out.release, put: func(i int, v T) {
		buf = print(buf[:0], v)
		out.put(i, buf)
	}}
}

func timeOut(c *kernelCall) rowSink[int64]    { return printedOut(c, text.AppendTimeOfDay) }
func uuidOut(c *kernelCall) rowSink[[16]byte] { return printedOut(c, text.AppendUUID) }

// timeIn reads a TIME as microseconds since midnight.
func timeIn(v Vector) func(i int) int64 {
	s := bytesIn(v)
	return func(i int) int64 {
		us, _ := text.ParseTimeOfDay(s(i))
		return us
	}
}
