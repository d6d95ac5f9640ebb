package functions

import (
	"errors"
	"fmt"
	"math"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestCastCanFail casts the minimum, maximum and some intermediate values of each type to every
// other type. CastCanFail must be accurate because the optimizer moves casts that cannot fail ahead
// of conditions.
func TestCastCanFail(t *testing.T) {
	digits := func(n int) []any {
		most := decimal128.GetMaxValue(int32(n))
		return []any{most, most.Negate(), decimal128.FromI64(5), decimal128.FromI64(0)}
	}
	values := []struct {
		t    types.Type
		some []any
	}{
		{types.BOOL, []any{true, false}},
		{types.INT8, []any{int64(-128), int64(127), int64(0)}},
		{types.INT32, []any{int64(math.MinInt32), int64(math.MaxInt32)}},
		{types.INT, []any{int64(math.MinInt64), int64(math.MaxInt64), int64(1)}},
		{types.FLOAT32, []any{math.Inf(1), math.NaN(), float64(math.MaxFloat32), 0.5}},
		{types.FLOAT, []any{math.MaxFloat64, math.Inf(-1), math.NaN(), 0.5}},
		{types.DecimalOf(1, 1), digits(1)}, {types.DecimalOf(3, 0), digits(3)}, {types.DecimalOf(5, 2), digits(5)},
		{types.DecimalOf(4, 2), digits(4)}, {types.DecimalOf(20, 1), digits(20)}, {types.DecimalOf(38, 10), digits(38)},
		{types.DATE, []any{arrow.Date32(-719528), arrow.Date32(0), arrow.Date32(2932896)}},
		{types.TIMESTAMP, []any{arrow.Timestamp(-62135596800000000), arrow.Timestamp(253402300799999999)}},
		{types.STRING, []any{"", "x", "7"}},
		{types.ListOf(types.INT), []any{[]any{int64(math.MaxInt64), nil}, []any{}}},
		{types.ListOf(types.INT8), []any{[]any{int64(-128)}}}, {types.ListOf(types.STRING), []any{[]any{"x"}}},
		{types.StructOf(types.Field{Name: "a", Type: types.INT}), []any{[]any{int64(math.MaxInt64)}}},
		{types.StructOf(types.Field{Name: "a", Type: types.INT8}), []any{[]any{int64(-1)}}},
	}
	mem := checked(t)
	safe, failing := 0, 0
	for _, from := range values {
		for _, to := range values {
			if CheckCast(from.t, to.t) != nil {
				continue
			}
			failed := ""
			for _, v := range from.some {
				a, err := vec.FromLiteral(mem, v, from.t, 1)
				if err != nil {
					t.Fatalf("%v as %s: %v", v, from.t, err)
				}
				out, err := Cast(mem, a, from.t, to.t, false, "")
				if a.Release(); err != nil {
					failed = fmt.Sprintf("%v: %v", v, err)
					continue
				}
				out.Release()
			}
			can := CastCanFail(from.t, to.t)
			switch {
			case failed != "" && !can:
				t.Errorf("%s to %s fails for %s", from.t, to.t, failed)
			case failed != "":
				failing++
			case !can:
				safe++
			case from.t.Kind != types.Decimal || to.t.Kind == types.Decimal:
				// CastCanFail is deliberately conservative for casts from DECIMAL to INT or
				// FLOAT32.
				t.Errorf("%s to %s never fails", from.t, to.t)
			}
		}
	}
	if safe < 50 || failing < 50 {
		t.Errorf("%d casts are safe, %d fail", safe, failing)
	}
}

// TestRowsOfFailedCasts checks that the error for a list element refers to the row that contains
// the element.
func TestRowsOfFailedCasts(t *testing.T) {
	mem := checked(t)
	wide := func(n ...int64) (list []any) {
		list = []any{}
		for _, n := range n {
			list = append(list, n)
		}
		return list
	}
	for want, rows := range [][]any{
		{wide(300), wide(1)}, {wide(1, 2), wide(300)}, {wide(1), wide(), wide(2, 300, 3), wide(300)},
		{nil, wide(), wide(7), wide(300)}, {wide(), wide(), wide(), wide(), wide(1, 300)},
	} {
		parts := make([]arrow.Array, len(rows))
		for i, row := range rows {
			var err error
			if parts[i], err = vec.FromLiteral(mem, row, types.ListOf(types.INT), 1); err != nil {
				t.Fatal(err)
			}
		}
		a, err := array.Concatenate(parts, mem)
		vec.ReleaseAll(parts)
		if err != nil {
			t.Fatal(err)
		}
		for from := range want + 1 {
			part := array.NewSlice(a, int64(from), int64(a.Len()))
			_, err := Cast(mem, part, types.ListOf(types.INT), types.ListOf(types.INT8), false, "")
			part.Release()
			var failed *RowError
			if !errors.As(err, &failed) || failed.Row != want-from {
				t.Errorf("%v from row %d on: %v, want row %d", rows, from, err, want-from)
			}
		}
		a.Release()
	}
}

func checked(t testing.TB) *memory.CheckedAllocator {
	mem := memory.NewCheckedAllocator(memory.NewGoAllocator())
	t.Cleanup(func() { mem.AssertSize(t, 0) })
	return mem
}
