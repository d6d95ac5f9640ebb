package arrowipc

import (
	"errors"
	"fmt"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// A converter builds an array from fixed-width values whose layout differs from the engine's.
type converter func(mem memory.Allocator, r fieldRows) (arrow.Array, error)

// convertValues converts each value with f, which returns false if the value is out of range.
func convertValues[T any, R vec.FixedWidth](
	mem memory.Allocator, r fieldRows, t types.Type, f func(T) (R, bool),
) (arrow.Array, error) {
	out := vec.NewFixedBuilder[R](mem, t.Arrow(), r.len())
	out.Nulls = r.markNulls(mem)
	if r.len() == 0 {
		return out.Finish(), nil
	}
	for i, v := range recast.Slice[T](r.b[0].Bytes())[r.from:r.to] {
		if r.isNull(r.from + i) {
			continue
		}
		x, ok := f(v)
		if !ok {
			out.Release()
			return nil, &valueError{row: i, msg: fmt.Sprintf("value %v is out of range for type %s", v, t)}
		}
		out.Values[i] = x
	}
	return out.Finish(), nil
}

func widen[T, R int16 | int32 | int64 | uint8 | uint16 | uint32](
	mem memory.Allocator, r fieldRows,
) (arrow.Array, error) {
	return convertValues(mem, r, r.f.typ, func(v T) (R, bool) { return R(v), true })
}

func unsignedToDecimal(mem memory.Allocator, r fieldRows) (arrow.Array, error) {
	return convertValues(mem, r, r.f.typ, func(v uint64) (decimal128.Num, bool) { return decimal128.FromU64(v), true })
}

func intToDecimal[T int32 | int64](mem memory.Allocator, r fieldRows) (arrow.Array, error) {
	return convertValues(mem, r, r.f.typ, func(v T) (decimal128.Num, bool) {
		return decimal128.FromI64(int64(v)), true
	})
}

// wideToDecimal converts 256-bit decimals. The upper 128 bits of each value must be the sign
// extension of the lower bits.
func wideToDecimal(mem memory.Allocator, r fieldRows) (arrow.Array, error) {
	return convertValues(mem, r, r.f.typ, func(v [4]uint64) (decimal128.Num, bool) {
		sign := uint64(int64(v[1]) >> 63)
		return decimal128.New(int64(v[1]), v[0]), v[2] == sign && v[3] == sign
	})
}

func halfToFloat(mem memory.Allocator, r fieldRows) (arrow.Array, error) {
	return convertValues(mem, r, r.f.typ, func(v uint16) (float32, bool) { return recast.HalfFloat(v), true })
}

func millisToDays(mem memory.Allocator, r fieldRows) (arrow.Array, error) {
	return convertValues(mem, r, r.f.typ, func(v int64) (arrow.Date32, bool) {
		d := floorDiv(v, 86_400_000)
		return arrow.Date32(d), d == int64(int32(d))
	})
}

func floorDiv(a, b int64) int64 {
	q := a / b
	if a%b < 0 {
		q--
	}
	return q
}

// toMicros converts a count of units to microseconds, rounding down.
func toMicros(unit int16, v int64) (int64, bool) {
	switch unit {
	case unitSecond:
		return v * 1_000_000, v*1_000_000/1_000_000 == v
	case unitMilli:
		return v * 1000, v*1000/1000 == v
	case unitNano:
		return floorDiv(v, 1000), true
	}
	return v, true
}

func timestamps(unit int16) converter {
	return func(mem memory.Allocator, r fieldRows) (arrow.Array, error) {
		return convertValues(mem, r, r.f.typ, func(v int64) (arrow.Timestamp, bool) {
			us, ok := toMicros(unit, v)
			return arrow.Timestamp(us), ok
		})
	}
}

// timesOfDay returns a converter that formats times of day as strings.
func timesOfDay[T int32 | int64](unit int16) converter {
	return func(mem memory.Allocator, r fieldRows) (arrow.Array, error) {
		us, err := convertValues(mem, r, types.INT, func(v T) (int64, bool) {
			us, ok := toMicros(unit, int64(v))
			return us, ok && us >= 0 && us <= 86_400_000_000
		})
		if bad := (*valueError)(nil); errors.As(err, &bad) {
			// INT is only an intermediate type, so do not name it in the error.
			bad.msg = fmt.Sprintf("value %v is out of range for a time of day",
				recast.Slice[T](r.b[0].Bytes())[r.from+bad.row])
		}
		if err != nil {
			return nil, err
		}
		defer us.Release()
		return recast.FormatTimesOfDay(mem, us), nil
	}
}

func durations(unit int16) converter {
	return func(mem memory.Allocator, r fieldRows) (arrow.Array, error) {
		scale := [...]int64{1_000_000_000, 1_000_000, 1000, 1}[unit]
		return convertValues(mem, r, r.f.typ, func(v int64) (arrow.MonthDayNanoInterval, bool) {
			return arrow.MonthDayNanoInterval{Nanoseconds: v * scale}, v <= math.MaxInt64/scale &&
				v >= math.MinInt64/scale
		})
	}
}

func monthIntervals(mem memory.Allocator, r fieldRows) (arrow.Array, error) {
	return convertValues(mem, r, r.f.typ, func(v int32) (arrow.MonthDayNanoInterval, bool) {
		return arrow.MonthDayNanoInterval{Months: v}, true
	})
}

func dayIntervals(mem memory.Allocator, r fieldRows) (arrow.Array, error) {
	return convertValues(mem, r, r.f.typ, func(v [2]int32) (arrow.MonthDayNanoInterval, bool) {
		return arrow.MonthDayNanoInterval{Days: v[0], Nanoseconds: int64(v[1]) * 1_000_000}, true
	})
}

// asBytes converts fixed-size binary values to views.
func asBytes(mem memory.Allocator, r fieldRows) (arrow.Array, error) {
	w := r.f.width
	heads := memory.NewResizableBuffer(mem)
	heads.Resize(r.len() * 16)
	vals := recast.Slice[recast.View](heads.Bytes())
	if r.len()*w > math.MaxInt32 {
		heads.Release()
		return nil, fmt.Errorf("column %q has more than 2 GB in %d rows", r.f.name, r.len())
	}
	data := memory.SliceBuffer(r.b[0], r.from*w, r.len()*w)
	defer data.Release()
	for i := range vals {
		if r.isNull(r.from + i) {
			vals[i] = recast.View{}
			continue
		}
		vals[i] = recast.ViewOf(data.Bytes()[i*w:(i+1)*w], 0, int32(i*w))
	}
	return r.newArray(mem, types.BYTES, heads, data), nil
}

func asUUID(mem memory.Allocator, r fieldRows) (arrow.Array, error) {
	b, err := asBytes(mem, r)
	if err != nil {
		return nil, err
	}
	defer b.Release()
	out, err := recast.FormatUUIDs(mem, b)
	return out, asBadRow(err)
}
