package parquet

import (
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/connect/parquet/internal/codec"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/types"
)

// leafReading describes how to convert the values of a leaf to a column.
type leafReading struct {
	typ    types.Type
	column func(memory.Allocator) columnReader
	// finish converts an array from the leaf's column reader to the final type, which is given by
	// the typ field. It takes ownership of its input. The field is nil if no conversion is needed.
	finish func(memory.Allocator, arrow.Array) (arrow.Array, error)
}

// readingOf returns the leafReading for a leaf, or an error that explains why the leaf is
// unsupported.
func readingOf(e meta.Element) (leafReading, error) {
	switch e.Physical {
	case meta.Boolean:
		return leafReading{typ: types.BOOL, column: newBools}, nil
	case meta.Int32:
		return readInt32(e)
	case meta.Int64:
		return readInt64(e)
	case meta.Int96:
		return ofBytes(12, types.TIMESTAMP, timestampOf96), nil
	case meta.Float:
		return unconverted[float32](types.FLOAT32), nil
	case meta.Double:
		return unconverted[float64](types.FLOAT), nil
	case meta.ByteArray:
		return readBytes(e, 0)
	}
	if e.Length <= 0 || e.Length > codec.MaxPage {
		return leafReading{}, fmt.Errorf("invalid value size of %d bytes", e.Length)
	}
	return readBytes(e, int(e.Length))
}

func readInt32(e meta.Element) (leafReading, error) {
	switch e.Logical {
	case meta.None, meta.PlainInt32, meta.Unknown:
		return unconverted[int32](types.INT32), nil
	case meta.Int8:
		return converted(types.INT8, narrow[int8]), nil
	case meta.Int16:
		return converted(types.INT16, narrow[int16]), nil
	case meta.Uint8:
		return converted(types.INT16, func(v int32) (int16, bool) { return int16(v), v >= 0 && v <= 0xff }), nil
	case meta.Uint16:
		return converted(types.INT32, func(v int32) (int32, bool) { return v, v >= 0 && v <= 0xffff }), nil
	case meta.Uint32:
		return converted(types.INT, func(v int32) (int64, bool) { return int64(uint32(v)), true }), nil
	case meta.Date:
		return unconverted[int32](types.DATE), nil
	case meta.TimeMillis:
		return timeOfDay(converted(types.INT, func(v int32) (int64, bool) {
			return int64(v) * 1000, inDay(int64(v) * 1000)
		})), nil
	case meta.Decimal:
		t, err := decimalOf(e)
		return widened(t, decimals[int32]), err
	}
	return leafReading{}, unknownType(e, "INT32")
}

func narrow[R int8 | int16](v int32) (R, bool) { return R(v), int32(R(v)) == v }

func readInt64(e meta.Element) (leafReading, error) {
	clock := types.TIMESTAMP
	if e.LocalTime {
		clock = types.DATETIME
	}
	switch e.Logical {
	case meta.None, meta.PlainInt64, meta.Unknown:
		return unconverted[int64](types.INT), nil
	case meta.Uint64:
		return converted(types.DecimalOf(20, 0), func(v int64) (decimal128.Num, bool) {
			return decimal128.FromU64(uint64(v)), true
		}), nil
	case meta.TimeMicros:
		return timeOfDay(converted(types.INT, func(v int64) (int64, bool) { return v, inDay(v) })), nil
	case meta.TimeNanos:
		return timeOfDay(converted(types.INT, func(v int64) (int64, bool) { return v / 1000, inDay(v / 1000) })), nil
	case meta.TimestampMillis:
		return converted(clock, millisToMicros), nil
	case meta.TimestampMicros:
		return unconverted[int64](clock), nil
	case meta.TimestampNanos:
		return converted(clock, nanosToMicros), nil
	case meta.Decimal:
		t, err := decimalOf(e)
		return widened(t, decimals[int64]), err
	}
	return leafReading{}, unknownType(e, "INT64")
}

func millisToMicros(v int64) (int64, bool) { return v * 1000, v*1000/1000 == v }

// nanosToMicros converts nanoseconds to microseconds, rounding toward negative infinity.
func nanosToMicros(v int64) (int64, bool) {
	q := v / 1000
	if v%1000 < 0 {
		q--
	}
	return q, true
}

// inDay reports whether a number of microseconds is a valid time of day. 24:00:00 counts as valid.
func inDay(us int64) bool { return us >= 0 && us <= 86_400_000_000 }

// readBytes returns the leafReading for byte arrays of the given width, or of variable length if
// the width is 0.
func readBytes(e meta.Element, width int) (leafReading, error) {
	switch {
	case e.Logical == meta.String, e.Logical == meta.Enum:
		return texts(types.STRING, width), nil
	case e.Logical == meta.JSON:
		r := texts(types.STRING, width)
		r.typ, r.finish = types.JSON, releasingInput(recast.ToJSON)
		return r, nil
	case e.Logical == meta.None, e.Logical == meta.BSON, e.Logical == meta.Unknown:
		return texts(types.BYTES, width), nil
	case e.Logical == meta.Decimal:
		t, err := decimalOf(e)
		return ofBytes(width, t, recast.ParseBigEndian), err
	case e.Logical == meta.Interval && width == 12:
		return ofBytes(width, types.INTERVAL, intervalOf), nil
	case e.Logical == meta.Float16 && width == 2:
		return ofBytes(width, types.FLOAT32, recast.ParseHalfFloat), nil
	case e.Logical == meta.UUID && width == 16:
		r := texts(types.BYTES, width)
		r.typ = types.UUID
		r.finish = releasingInput(func(mem memory.Allocator, a arrow.Array) (arrow.Array, error) {
			return recast.FormatUUIDs(mem, a)
		})
		return r, nil
	}
	return leafReading{}, unknownType(e, "bytes")
}

func unknownType(e meta.Element, stored string) error {
	if e.Logical == meta.Foreign {
		return fmt.Errorf("type %s is not supported", e.LogicalName)
	}
	return fmt.Errorf("logical type %d is not compatible with %s", e.Logical, stored)
}

func decimalOf(e meta.Element) (types.Type, error) {
	if e.Precision < 1 || e.Precision > types.MaxPrecision || e.Scale < 0 || e.Scale > e.Precision {
		return types.Type{}, fmt.Errorf("DECIMAL(%d,%d) is not supported: the precision must be between 1 and %d, "+
			"and the scale between 0 and the precision", e.Precision, e.Scale, types.MaxPrecision)
	}
	return types.DecimalOf(int(e.Precision), int(e.Scale)), nil
}

// releasingInput takes a function that only borrows its array. It returns a function for
// leafReading.finish that also releases the array.
func releasingInput(
	f func(memory.Allocator, arrow.Array) (arrow.Array, error),
) func(memory.Allocator, arrow.Array) (arrow.Array, error) {
	return func(mem memory.Allocator, a arrow.Array) (arrow.Array, error) {
		defer a.Release()
		return f(mem, a)
	}
}

// timeOfDay changes a leafReading so that it formats microseconds since midnight as the text of
// a TIME.
func timeOfDay(r leafReading) leafReading {
	r.typ = types.TIME
	r.finish = releasingInput(func(mem memory.Allocator, a arrow.Array) (arrow.Array, error) {
		return recast.FormatTimesOfDay(mem, a), nil
	})
	return r
}
