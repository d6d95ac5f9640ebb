package expr

import (
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestStatesOfSingleRows computes statistics of a few numbers, both directly and by merging one
// state per row. Two-argument aggregates skip a row if either argument is NULL.
func TestStatesOfSingleRows(t *testing.T) {
	mem := checked(t)
	cols := []types.Field{{Name: "x", Type: types.FLOAT}, {Name: "y", Type: types.FLOAT}}
	for _, tt := range []struct{ x, y, src, want string }{
		{"1 2 4 9 NULL", "2 3 5 10 7", "var_pop(x)", "9.5"}, // (9 + 4 + 0 + 25) / 4
		{"1 2 4 9 NULL", "2 3 5 10 7", "covar_pop(x, y)", "9.5"},
		{"1 2 4 9 5", "2 3 5 10 NULL", "covar_samp(x, y)", "12.666666666666666"},
		{"1 2 4 9 5", "-2 -4 -8 -18 NULL", "corr(x, y)", "-1.0"},
		{"1 2 3 4 5", "1 0 1 0 1", "covar_pop(x, y)", "0.0"},
		{"3", "4", "var_pop(x)", "0.0"}, {"3", "4", "var_samp(x)", "NULL"}, {"3", "4", "stddev_pop(x)", "0.0"},
		{"3", "4", "covar_pop(x, y)", "0.0"}, {"3", "4", "covar_samp(x, y)", "NULL"}, {"3", "4", "corr(x, y)", "nan"},
		{"NULL", "4", "var_pop(x)", "NULL"}, {"NULL", "4", "covar_pop(x, y)", "NULL"},
		{"NULL", "4", "corr(x, y)", "NULL"},
		{"1e100 2e100 3e100", "2e100 4e100 6e100", "corr(x, y)", "1.0"},
		{"1e300 -1e300 1e300", "1 2 3", "var_pop(x)", "nan"},
		{"1 2 3", "0 0 0", "product(x)", "6.0"},
		{"-inf 5", "0 0", "median(x)", "-inf"}, {"inf -inf", "0 0", "median(x)", "nan"},
		{"inf inf", "0 0", "median(x)", "inf"}, {"-inf 5 inf", "0 0 0", "median(x)", "5.0"},
		{"5 inf", "0 0", "quantile_cont(x, 0)", "5.0"}, {"5 inf", "0 0", "quantile_cont(x, 0.01)", "inf"},
	} {
		in := Input{
			Cols: []arrow.Array{
				makeColumn(t, mem, types.FLOAT, strings.Split(tt.x, " ")...),
				makeColumn(t, mem, types.FLOAT, strings.Split(tt.y, " ")...),
			},
		}
		in.Rows = in.Cols[0].Len()
		c := parseAgg(t, tt.src, cols...)
		whole, merged := newAcc(t, c, mem, 1), newAcc(t, c, mem, 1)
		feed(t, mem, whole, c, in, make([]uint32, in.Rows))
		for i := range in.Rows {
			one, row := newAcc(t, c, mem, 1), sliced(in, i, i+1)
			feed(t, mem, one, c, row, []uint32{0})
			state, err := one.State()
			if err == nil {
				err = merged.Merge([]uint32{0}, state)
			}
			if err != nil {
				t.Fatal(err)
			}
			vec.ReleaseAll(state)
			vec.ReleaseAll(row.Cols)
			one.Release()
		}
		for _, acc := range []Accumulator{whole, merged} {
			res, err := acc.Result()
			if err != nil {
				t.Fatal(err)
			}
			if got := printed(mem, res)[0]; got != tt.want && !nearly(got, tt.want) {
				t.Errorf("%s of %s and %s: %s, not %s", tt.src, tt.x, tt.y, got, tt.want)
			}
			res.Release()
			acc.Release()
		}
		vec.ReleaseAll(in.Cols)
	}
}

// nearly reports whether two numbers are equal up to rounding error.
func nearly(a, b string) bool {
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	return errX == nil && errY == nil && math.Abs(x-y) <= 1e-9*math.Abs(y)
}

// TestAccountedTexts checks that an aggregate's reported memory usage includes the strings that it
// retains.
func TestAccountedTexts(t *testing.T) {
	mem := checked(t)
	cols := []types.Field{{Name: "s", Type: types.STRING}, {Name: "i", Type: types.INT}}
	for _, src := range []string{
		"list(s)", "list(s ORDER BY i)", "string_agg(s, '-')", "string_agg(DISTINCT s, '-')", "list(DISTINCT s)",
		"count(DISTINCT s)", "arg_max(s, i)", "arg_min(i, s)", "first(s)", "max(s)", "mode(s)", "first(s ORDER BY i)",
	} {
		c := parseAgg(t, src, cols...)
		acc := newAcc(t, c, mem, 40)
		for batch := range 2 {
			texts, numbers, groups := make([]string, 20), make([]string, 20), make([]uint32, 20)
			for i := range texts {
				texts[i], numbers[i], groups[i] = strings.Repeat(string(rune('a'+20*batch+i)), 5000), "7",
					uint32(20*batch+i)
			}
			in := Input{
				Cols: []arrow.Array{
					makeColumn(t, mem, types.STRING, texts...), makeColumn(t, mem, types.INT, numbers...),
				}, Rows: 20,
			}
			feed(t, mem, acc, c, in, groups)
			vec.ReleaseAll(in.Cols)
			if got, least := acc.Bytes(), int64(20*5000*(batch+1)); got < least {
				t.Errorf("%s: %d bytes for texts of %d", src, got, least)
			}
		}
		acc.Release()
	}
}

// TestPartsOfQuantiles checks that the fraction argument of a quantile must be a constant between 0
// and 1.
func TestPartsOfQuantiles(t *testing.T) {
	x := types.Field{Name: "x", Type: types.FLOAT}
	for _, name := range []string{"quantile_cont", "quantile_disc", "approx_quantile"} {
		for part, want := range map[string]string{
			"0": "", "1": "", "0.5": "", "1.01": "from 0 to 1, not 1.01", "-0.01": "from 0 to 1, not -0.01",
			"'nan'::FLOAT": "from 0 to 1, not NaN", "NULL::FLOAT": "from 0 to 1", "x": "must be a constant from 0 to 1",
		} {
			if name == "quantile_disc" && part == "-0.01" { // a negative fraction counts from the largest value
				want = ""
			}
			r := &reader{toks: lex("x, " + part + ")"), cols: []types.Field{x}}
			args := r.args(")")
			for _, distinct := range []bool{false, true} {
				c, err := NewAgg(name, args, distinct, nil, nil)
				if err == nil {
					var acc Accumulator
					if acc, err = NewAccumulator(c, checked(t)); err == nil {
						acc.Release()
					}
				}
				if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
					t.Errorf("%s(x, %s), DISTINCT: %v: %v", name, part, distinct, err)
				}
			}
		}
	}
}
