package parquet

import (
	"encoding/binary"
	"math"
	"math/big"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
)

// TestTimestampOf96 compares INT96 timestamps with exact arithmetic, up to the limits of 64-bit
// microseconds.
func TestTimestampOf96(t *testing.T) {
	const lastDay = math.MaxInt64 / microsPerDay
	for _, day := range []int64{
		0, 1, -1, 20_454, -719_162, lastDay - 1, lastDay, lastDay + 1, -lastDay, 1 - lastDay, -lastDay - 2,
		math.MaxInt32 - julianOf1970, math.MinInt32 - julianOf1970,
	} {
		for _, nanos := range []int64{
			0, 1, 999, 1000, 1001, -1, -1000, -1001, 86_399_999_999_999, 14_454_775_807_000, 14_454_775_808_000,
		} {
			b := binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64(nil, uint64(nanos)),
				uint32(int32(day+julianOf1970)))
			us := new(big.Int).Div(big.NewInt(nanos), big.NewInt(1000)) // rounds down
			want := us.Add(us, new(big.Int).Mul(big.NewInt(day), big.NewInt(microsPerDay)))
			got, ok := timestampOf96(b)
			if ok != want.IsInt64() || ok && int64(got) != want.Int64() {
				t.Errorf("day %d and %d ns: %d, %t, not %s", day, nanos, got, ok, want)
			}
		}
	}
	if _, ok := timestampOf96(make([]byte, 11)); ok {
		t.Error("11 bytes are a time")
	}
}

func TestIntervalOf(t *testing.T) {
	for _, c := range []struct {
		months, days, millis uint32
		want                 arrow.MonthDayNanoInterval
		ok                   bool
	}{
		{1, 2, 3, arrow.MonthDayNanoInterval{Months: 1, Days: 2, Nanoseconds: 3_000_000}, true},
		{math.MaxInt32, math.MaxInt32, math.MaxUint32, arrow.MonthDayNanoInterval{
			Months: math.MaxInt32, Days: math.MaxInt32, Nanoseconds: math.MaxUint32 * 1_000_000,
		}, true},
		{math.MaxInt32 + 1, 0, 0, arrow.MonthDayNanoInterval{}, false},
		{0, math.MaxInt32 + 1, 0, arrow.MonthDayNanoInterval{}, false},
	} {
		var b []byte
		for _, n := range []uint32{c.months, c.days, c.millis} {
			b = binary.LittleEndian.AppendUint32(b, n)
		}
		if got, ok := intervalOf(b); ok != c.ok || ok && got != c.want {
			t.Errorf("%x: %v, %t", b, got, ok)
		}
	}
	if _, ok := intervalOf(make([]byte, 13)); ok {
		t.Error("13 bytes are an interval")
	}
}
