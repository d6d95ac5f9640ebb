package expr

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestOverflowOfOneRow checks that an overflow is reported for the correct row, regardless of the
// row's position in the batch.
func TestOverflowOfOneRow(t *testing.T) {
	mem := checked(t)
	cols := []types.Field{{Name: "a", Type: types.INT}, {Name: "b", Type: types.INT}}
	const most, least = "9223372036854775807", "-9223372036854775808"
	for _, tt := range []struct{ a, b, src string }{
		{most, "1", "a + b"}, {most, "0", "a + 5"}, {most, "0", "5 + a"}, {least, "1", "a - b"}, {least, "0", "a - 5"},
		{most, "0", "-5 - a"}, {"5000000000", "5000000000", "a * b"}, {"5000000000", "0", "a * 3000000000"},
		{"5000000000", "0", "3000000000 * a"}, {least, "-1", "a // b"}, {"1", "0", "a // b"}, {"1", "0", "a % b"},
		{least, "0", "-a"}, {least, "0", "abs(a)"},
	} {
		for at := range 3 {
			a, b := []string{"2", "2", "2"}, []string{"3", "3", "3"}
			a[at], b[at] = tt.a, tt.b
			in := Input{
				Rows: 3, Cols: []arrow.Array{makeColumn(t, mem, types.INT, a...), makeColumn(t, mem, types.INT, b...)},
			}
			got, err := show(t, mem, parse(t, tt.src, cols...), in, nil)
			var row *RowError
			if !errors.As(err, &row) || row.Row != at {
				t.Errorf("%s for %v and %v: %v, %v; want an error of row %d", tt.src, a, b, got, err, at)
			}
			vec.ReleaseAll(in.Cols)
		}
	}
}

// TestArithmeticOfFloats checks each operator with two columns, and with a column and a constant on
// either side.
func TestArithmeticOfFloats(t *testing.T) {
	mem := checked(t)
	cols := []types.Field{{Name: "x", Type: types.FLOAT}, {Name: "y", Type: types.FLOAT}}
	x, y := []float64{7.5, -7.5, 2, 0}, []float64{2, 2, -0.75, 3}
	words := func(v []float64) (out []string) {
		for _, f := range v {
			out = append(out, fmt.Sprint(f))
		}
		return out
	}
	in := Input{
		Rows: len(x), Cols: []arrow.Array{
			makeColumn(t, mem, types.FLOAT, words(x)...), makeColumn(t, mem, types.FLOAT, words(y)...),
		},
	}
	defer vec.ReleaseAll(in.Cols)
	const k = 2.5
	for op, of := range map[string]func(a, b float64) float64{
		"+": func(a, b float64) float64 { return a + b }, "-": func(a, b float64) float64 { return a - b },
		"*": func(a, b float64) float64 { return a * b }, "/": func(a, b float64) float64 { return a / b },
		"//": func(a, b float64) float64 { return math.Trunc(a / b) }, "%": math.Mod,
	} {
		for src, pair := range map[string]func(i int) (a, b float64){
			"x " + op + " y": func(i int) (a, b float64) {
				return x[i], y[i]
			}, "x " + op + " 2.5e0": func(i int) (a, b float64) { return x[i], k },
			"2.5e0 " + op + " y": func(i int) (a, b float64) { return k, y[i] },
		} {
			got, err := show(t, mem, parse(t, src, cols...), in, nil)
			var want []string
			for i := range x {
				want = append(want, string(text.AppendFloat(nil, of(pair(i)))))
			}
			if err != nil || strings.Join(got, " ") != strings.Join(want, " ") {
				t.Errorf("%s: %v, %v, not %v", src, got, err, want)
			}
		}
	}
	for _, src := range []string{"y // x", "y % x"} {
		if got, err := show(t, mem, parse(t, src, cols...), in, nil); err == nil ||
			!strings.Contains(err.Error(), "division by zero") {
			t.Errorf("%s: %v, %v", src, got, err)
		}
	}
}
