package expr

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// int64Input returns a batch with one column. If withNull is set, a NULL follows the values.
func int64Input(mem memory.Allocator, typ types.Type, values []int64, withNull bool) Input {
	n := len(values) + b2i(withNull)
	b := vec.NewFixedBuilder[int64](mem, typ.Arrow(), n)
	if copy(b.Values, values); withNull {
		b.Set(n - 1)
	}
	return Input{Cols: []arrow.Array{b.Finish()}, Rows: n}
}

// intRuns returns constant, sorted and random columns, as well as columns that end in extreme
// values.
func intRuns() [][]int64 {
	random := rand.New(rand.NewPCG(1, 2))
	extremes := []int64{math.MinInt64, math.MaxInt64, math.MinInt64 + 1, -1, 0, 1, 5}
	runs := make([][]int64, 4)
	for i := range int64(203) {
		for k, v := range []int64{5, i - 140, 140 - i, int64(random.Uint64()) >> random.IntN(64)} {
			runs[k] = append(runs[k], v)
		}
	}
	for _, run := range slices.Clone(runs) {
		runs = append(runs, slices.Concat(run, extremes))
	}
	return runs
}

func TestIntegersWithConstants(t *testing.T) {
	mem, x := checked(t), &Column{Name: "x", T: types.INT}
	for _, values := range intRuns() {
		in := int64Input(mem, types.INT, values, false)
		check := func(e Expr, f func(v int64) any) {
			t.Helper()
			var want []string
			for _, v := range values {
				want = append(want, fmt.Sprint(f(v)))
			}
			if got, err := show(t, mem, e, in, nil); err != nil || !slices.Equal(got, want) {
				t.Errorf("%s: got %v (%v), want %v", String(e), got, err, want)
			}
			if e.Type().Kind == types.Bool {
				checkFilter(t, mem, e, in, nil, want)
			}
		}
		for _, k := range []int64{math.MinInt64, -3, 0, 1, 2, 5, 123, 1 << 32, 1<<62 + 1, math.MaxInt64} {
			call := func(fn string) Expr { return MustCall(fn, x, Constant(k)) }
			check(call("="), func(v int64) any { return v == k })
			check(call("<>"), func(v int64) any { return v != k })
			check(call("<"), func(v int64) any { return v < k })
			check(call("<="), func(v int64) any { return v <= k })
			check(call(">"), func(v int64) any { return v > k })
			check(call(">="), func(v int64) any { return v >= k })
			check(&Call{Fn: "not", Args: []Expr{call(">")}, T: types.BOOL}, func(v int64) any { return v <= k })
			both := []Expr{call(">"), MustCall("<", x, Constant(int64(40)))}
			check(&Logic{Args: both}, func(v int64) any { return v > k && v < 40 })
			check(&Logic{Args: both, Or: true}, func(v int64) any { return v > k || v < 40 })
			check(MustBuild(NewCase([]When{{If: call("<"), Then: Constant(int64(7))}}, Constant(int64(6)))),
				func(v int64) any { return 6 + b2i(v < k) })
			if k != 0 {
				check(call("%"), func(v int64) any { return v % k })
			}
		}
		for _, to := range []types.Type{types.STRING, types.DecimalOf(19, 0)} {
			check(MustBuild(NewCast(x, to, false)), func(v int64) any { return v })
		}
		releaseInput(in)
	}
}

// A NULL in the column makes the time functions use their general path.
func TestTimeFunctionsWithoutNulls(t *testing.T) {
	mem, random := checked(t), rand.New(rand.NewPCG(3, 4))
	var near, far []int64
	for i := range int64(300) {
		near = append(near, (i-150)*250_000+random.Int64N(3)-1)
		far = append(far, random.Int64N(1<<56)-1<<55)
	}
	for _, src := range []string{
		"strftime(t, '%Y-%m-%d %H:%M:%S')", "strftime(t, '%S')", "strftime(t, '%S.%f')", "date_part('hour', t)",
		"date_part('year', t)", "date_part('epoch', t)", "date_part('timezone', t)",
		"time_bucket(INTERVAL '7 seconds', t)", "time_bucket(INTERVAL '3 days', t)",
		"time_bucket(INTERVAL '1 day 5 hours', t)", "time_bucket(INTERVAL '1 month', t)",
		"time_bucket(INTERVAL '0 seconds', t)",
	} {
		e := parse(t, src, types.Field{Name: "t", Type: types.TIMESTAMP})
		for _, values := range [][]int64{near, far, {0, math.MaxInt64, math.MaxInt64, -math.MaxInt64}} {
			fast := int64Input(mem, types.TIMESTAMP, values, false)
			general := int64Input(mem, types.TIMESTAMP, values, true)
			got, gotErr := show(t, mem, e, fast, nil)
			want, wantErr := show(t, mem, e, general, nil)
			if (gotErr == nil) != (wantErr == nil) || gotErr == nil && !slices.Equal(got, want[:len(values)]) {
				t.Errorf("%s: got %v (%v), want %v (%v)", src, got, gotErr, want, wantErr)
			}
			releaseInput(fast)
			releaseInput(general)
		}
	}
}

func TestIntegerAggregatesOfOneGroupAndMany(t *testing.T) {
	mem := checked(t)
	for _, values := range intRuns() {
		in := int64Input(mem, types.INT, values, false)
		lastApart := slices.Repeat([]uint32{1}, len(values))
		lastApart[len(values)-1] = 0
		for src, f := range map[string]func([]int64) int64{
			"min(x)": slices.Min[[]int64], "max(x)": slices.Max[[]int64],
			"count(x)": func(v []int64) int64 { return int64(len(v)) },
		} {
			c := parseAgg(t, src, types.Field{Name: "x", Type: types.INT})
			acc := newAcc(t, c, mem, 3)
			feed(t, mem, acc, c, in, lastApart)
			feed(t, mem, acc, c, in, slices.Repeat([]uint32{2}, len(values)))
			a, err := acc.Result()
			if err != nil {
				t.Fatal(err)
			}
			last := len(values) - 1
			want := []int64{f(values[last:]), f(values[:last]), f(values)}
			if got := vec.Values[int64](a); !slices.Equal(got, want) {
				t.Errorf("%s: got %v, want %v", src, got, want)
			}
			a.Release()
			acc.Release()
		}
		releaseInput(in)
	}
}

// A single evaluator reads small batches from two large dictionaries, so it starts by evaluating
// rows and later switches to cached results. One dictionary value is an invalid pattern, but no row
// uses it.
func TestFunctionsOfLargeDictionaries(t *testing.T) {
	mem, random := checked(t), rand.New(rand.NewPCG(5, 6))
	var dicts []arrow.Array
	for _, prefix := range []string{"A/", "a longer prefix/"} {
		var values []string
		for i := range 50 {
			values = append(values, fmt.Sprint(prefix, i%7, "/X", i))
		}
		dicts = append(dicts, makeColumn(t, mem, types.STRING, append(values, "(")...))
	}
	defer vec.ReleaseAll(dicts)
	for _, src := range []string{
		"split_part(s, '/', 2)", "length(lower(s))", "lower(s) = 'a/1/x8'", "regexp_extract(s, 'X(.)', 1)",
		"regexp_matches('A/3/X3', s)", "repeat(s, 2)", "replace(s, '/', '') < 'A3'", "s = NULL", "'0'",
		"CASE WHEN split_part(s, '/', 2) = '1' THEN 'one' ELSE upper(s) END",
	} {
		e := parse(t, src, types.Field{Name: "s", Type: types.STRING})
		ev, err := NewEvaluator(e, mem, nil)
		if err != nil {
			t.Fatal(err)
		}
		for batch := range 20 {
			codes := make([]int32, 12+batch%3/2)
			nulls := vec.NewNulls(mem, len(codes))
			for i := range codes {
				if codes[i] = random.Int32N(50); batch%2 == 1 && i%5 == 0 {
					nulls.Set(i)
				}
			}
			coded := vec.NewDictionary(mem, codes, dicts[batch/10], &nulls)
			checkCodedBatch(t, mem, e, ev, coded.(*array.Dictionary))
			coded.Release()
		}
		ev.Close()
	}
}

// checkCodedBatch checks that ev returns the same results for a dictionary column as for a plain
// string column.
func checkCodedBatch(t *testing.T, mem memory.Allocator, e Expr, ev *Evaluator, coded *array.Dictionary) {
	t.Helper()
	views, err := vec.Views(mem, coded)
	if err != nil {
		t.Fatal(err)
	}
	defer views.Release()
	want, err := show(t, mem, e, Input{Cols: []arrow.Array{views}, Rows: views.Len()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	in := Input{Cols: []arrow.Array{coded}, Rows: coded.Len()}
	a, err := ev.Eval(in, nil)
	if err != nil {
		t.Fatalf("%s: %v", String(e), err)
	}
	defer a.Release()
	if got := printed(mem, a); !slices.Equal(got, want) {
		t.Errorf("%s: got %v, want %v", String(e), got, want)
	}
	if e.Type().Kind != types.Bool {
		return
	}
	rows, err := ev.Filter(in, nil, nil)
	for i, v := range want {
		if err != nil || slices.Contains(rows, int32(i)) != (v == "true") {
			t.Fatalf("%s: selected rows %v (%v) of %v", String(e), rows, err, want)
		}
	}
}
