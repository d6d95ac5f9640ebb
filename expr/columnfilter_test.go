package expr

import (
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestComparedColumns compares columns of each type with a constant on either side. The rows
// include NULL and values less than, equal to and greater than the constant.
func TestComparedColumns(t *testing.T) {
	mem := checked(t)
	for _, tc := range []struct {
		t      types.Type
		values [3]any // in ascending order
	}{
		{types.BOOL, [3]any{false, true, true}},
		{types.INT8, [3]any{int64(-7), int64(0), int64(100)}}, {types.INT16, [3]any{int64(-7), int64(0), int64(100)}},
		{types.INT32, [3]any{int64(-7), int64(0), int64(1 << 30)}},
		{types.INT, [3]any{int64(-7), int64(0), int64(1 << 60)}},
		{types.FLOAT32, [3]any{-1.5, 0.0, 2.5}}, {types.FLOAT, [3]any{-1.5, 0.0, 2.5}},
		{types.DecimalOf(5, 2), [3]any{decimal128.FromI64(-150), decimal128.FromI64(0), decimal128.FromI64(5)}},
		{types.STRING, [3]any{"", "a", "a text that is longer than twelve"}},
		{types.BYTES, [3]any{[]byte{}, []byte{1}, []byte{1, 0}}},
		{types.DATE, [3]any{arrow.Date32(-1), arrow.Date32(0), arrow.Date32(9)}},
		{types.TIMESTAMP, [3]any{arrow.Timestamp(-1), arrow.Timestamp(0), arrow.Timestamp(9)}},
		{types.INTERVAL, [3]any{
			arrow.MonthDayNanoInterval{Days: 29}, arrow.MonthDayNanoInterval{Months: 1},
			arrow.MonthDayNanoInterval{Months: 1, Nanoseconds: 1},
		}},
	} {
		order := []int{0, 1, 2, -1, 1} // index into values for each row; -1 for NULL
		var parts []arrow.Array
		for _, v := range order {
			value := any(nil)
			if v >= 0 {
				value = tc.values[v]
			}
			part, err := vec.FromLiteral(mem, value, tc.t, 1)
			if err != nil {
				t.Fatal(err)
			}
			parts = append(parts, part)
		}
		col, err := vec.Concat(mem, parts)
		vec.ReleaseAll(parts)
		if err != nil {
			t.Fatal(err)
		}
		rank := func(i int) int { // equal values share the rank of their first occurrence
			return slices.IndexFunc(tc.values[:], func(v any) bool {
				return Equal(&Literal{Value: v, T: tc.t}, &Literal{Value: tc.values[i], T: tc.t})
			})
		}
		for op, holds := range map[string]func(a, b int) bool{
			"=": func(a, b int) bool { return a == b }, "<>": func(a, b int) bool { return a != b },
			"<":  func(a, b int) bool { return a < b },
			"<=": func(a, b int) bool { return a <= b }, ">": func(a, b int) bool { return a > b },
			">=": func(a, b int) bool { return a >= b },
		} {
			for constant := range tc.values {
				for _, columnFirst := range []bool{true, false} {
					args := []Expr{&Literal{Value: tc.values[constant], T: tc.t}, &Column{ID: 0, Name: "c", T: tc.t}}
					if columnFirst {
						slices.Reverse(args)
					}
					e, err := NewCall(op, args...)
					if err != nil {
						t.Fatal(err)
					}
					for _, sel := range [][]int32{nil, {1, 3, 4}} {
						var want []int32
						for row, v := range order {
							a, b := -1, rank(constant)
							if v >= 0 {
								a = rank(v)
							}
							if !columnFirst {
								a, b = b, a
							}
							if v >= 0 && holds(a, b) && (sel == nil || slices.Contains(sel, int32(row))) {
								want = append(want, int32(row))
							}
						}
						ev, err := NewEvaluator(e, mem, nil)
						if err != nil {
							t.Fatal(err)
						}
						if got, err := ev.Filter(Input{Cols: []arrow.Array{col}, Rows: len(order)}, sel,
							nil); err != nil || !slices.Equal(got, want) {
							t.Errorf("%s: %s of %v: rows %v, not %v, %v", tc.t, String(e), sel, got, want, err)
						}
						ev.Close()
					}
				}
			}
		}
		col.Release()
	}
}
