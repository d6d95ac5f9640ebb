package expr

import (
	"fmt"
	"math"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestNumberDomains compares numeric functions with package math and checks that arguments outside
// a function's domain are rejected.
func TestNumberDomains(t *testing.T) {
	xs := []float64{-1e300, -20, -1.0000001, -1, -0.5, -1e-300, 0, 1e-300, 0.5, 1, 1.0000001, 2, 20, 700, 1e300}
	positive := func(x float64) bool { return x > 0 }
	withinOne := func(x float64) bool { return -1 <= x && x <= 1 }
	for _, f := range []struct {
		src    string
		math   func(float64) float64
		domain func(float64) bool // nil if defined for all numbers
	}{
		{"sqrt(x)", math.Sqrt, func(x float64) bool { return x >= 0 }}, {"ln(x)", math.Log, positive},
		{"log2(x)", math.Log2, positive}, {"log10(x)", math.Log10, positive},
		{"log(3, x)", func(x float64) float64 { return math.Log(x) / math.Log(3) }, positive},
		{"log(x, 3)", func(x float64) float64 { return math.Log(3) / math.Log(x) },
			func(x float64) bool { return x > 0 && x != 1 }},
		{"acos(x)", math.Acos, withinOne}, {"asin(x)", math.Asin, withinOne}, {"atan(x)", math.Atan, nil},
		{"cbrt(x)", math.Cbrt, nil}, {"abs(x)", math.Abs, nil},
		{"floor(x)", math.Floor, nil}, {"ceil(x)", math.Ceil, nil}, {"trunc(x)", math.Trunc, nil},
		{"tanh(x)", math.Tanh, nil}, {"exp(x)", math.Exp, nil},
		{"x * x", func(x float64) float64 { return x * x }, nil},
		{"1 / x", func(x float64) float64 { return 1 / x }, nil},
	} {
		e := parse(t, f.src, types.Field{Name: "x", Type: types.FLOAT})
		for _, x := range xs {
			col := makeColumn(t, memory.DefaultAllocator, types.FLOAT, fmt.Sprint(x))
			ev, err := NewEvaluator(e, memory.DefaultAllocator, nil)
			if err != nil {
				t.Fatal(err)
			}
			a, err := ev.Eval(Input{Cols: []arrow.Array{col}, Rows: 1}, nil)
			fits := f.domain == nil || f.domain(x)
			if fits != (err == nil) {
				t.Errorf("%s for %v: %v", f.src, x, err)
			} else if fits {
				got, want := vec.Values[float64](a)[0], f.math(x)
				if got != want && math.Abs(got-want) > 1e-14*math.Abs(want) {
					t.Errorf("%s for %v: %v, want %v", f.src, x, got, want)
				}
			}
			if err == nil {
				a.Release()
			}
			ev.Close()
			col.Release()
		}
	}
}
