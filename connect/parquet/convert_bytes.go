package parquet

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// bytesTo is like recast.FromBytes but returns a *valueError.
func bytesTo[R vec.FixedWidth](
	mem memory.Allocator, a arrow.Array, t types.Type, f func([]byte) (R, bool),
) (arrow.Array, error) {
	out, err := recast.FromBytes(mem, a, t, f)
	return out, asValueError(err)
}

func asValueError(err error) error {
	if e, ok := errors.AsType[*recast.Error](err); ok {
		return &valueError{row: e.Row, msg: e.Msg}
	}
	return err
}

const (
	julianOf1970 = 2_440_588
	microsPerDay = 86_400_000_000
)

// timestampOf96 decodes an INT96 timestamp, as written by Impala and old versions of Spark. It
// consists of the nanoseconds since midnight and a Julian day number.
func timestampOf96(b []byte) (arrow.Timestamp, bool) {
	if len(b) != 12 {
		return 0, false
	}
	nanos := int64(binary.LittleEndian.Uint64(b))
	days := int64(int32(binary.LittleEndian.Uint32(b[8:]))) - julianOf1970
	us, _ := nanosToMicros(nanos)
	whole := days * microsPerDay // this overflows beyond about 292,000 years, which is checked below
	if days > math.MaxInt64/microsPerDay || days < math.MinInt64/microsPerDay {
		return 0, false
	}
	sum := whole + us
	return arrow.Timestamp(sum), (us >= 0) == (sum >= whole)
}

// intervalOf decodes an interval that is stored as unsigned months, days and milliseconds.
func intervalOf(b []byte) (arrow.MonthDayNanoInterval, bool) {
	if len(b) != 12 {
		return arrow.MonthDayNanoInterval{}, false
	}
	months, days := binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint32(b[4:])
	millis := binary.LittleEndian.Uint32(b[8:])
	return arrow.MonthDayNanoInterval{
		Months: int32(months), Days: int32(days), Nanoseconds: int64(millis) * 1_000_000,
	}, months <= math.MaxInt32 && days <= math.MaxInt32
}
