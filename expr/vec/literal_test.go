package vec

import (
	"math"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// TestLiteralsOfTypes checks that FromLiteral accepts each value for its own type and rejects it
// for other types.
func TestLiteralsOfTypes(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	all := []types.Type{
		types.BOOL, types.INT8, types.INT16, types.INT32, types.INT, types.FLOAT32, types.FLOAT, types.DecimalOf(5, 2),
		types.DATE, types.TIMESTAMP, types.DATETIME, types.INTERVAL, types.STRING, types.JSON, types.BYTES,
		types.ListOf(types.INT), types.StructOf(types.Field{Name: "a", Type: types.INT}),
	}
	for _, c := range []struct {
		value any
		of    []types.Type
	}{
		{true, all[:1]},
		{int64(math.MinInt8), all[1:5]}, {int64(math.MaxInt8), all[1:5]}, {int64(math.MaxInt8 + 1), all[2:5]},
		{int64(math.MinInt8 - 1), all[2:5]},
		{int64(math.MaxInt16), all[2:5]}, {int64(math.MaxInt16 + 1), all[3:5]}, {int64(math.MinInt32), all[3:5]},
		{int64(math.MaxInt32 + 1), all[4:5]}, {int64(math.MinInt64), all[4:5]},
		{1.5, all[5:7]}, {decimal128.FromI64(150), all[7:8]}, {arrow.Date32(1), all[8:9]},
		{arrow.Timestamp(1), all[9:11]}, {arrow.MonthDayNanoInterval{Days: 1}, all[11:12]},
		{"x", all[12:14]}, {[]byte("x"), all[14:15]}, {[]any{int64(1)}, all[15:]}, {[]any{int64(1), nil}, all[15:16]},
		{[]any{}, all[15:16]}, {[]any{"x"}, nil}, {7, nil},
	} {
		for _, typ := range all {
			fits := false
			for _, of := range c.of {
				fits = fits || of.Equal(typ)
			}
			a, err := FromLiteral(mem, c.value, typ, 2)
			if (err == nil) != fits {
				t.Errorf("%T %v as %s: %v", c.value, c.value, typ, err)
			}
			if err != nil {
				continue
			}
			if a.Len() != 2 || a.NullN() != 0 || !HasLayoutOf(a.DataType(), typ) || Comparer(a, a)(0, 1) != 0 {
				t.Errorf("%v as %s is %v", c.value, typ, a)
			}
			a.Release()
		}
	}
}
