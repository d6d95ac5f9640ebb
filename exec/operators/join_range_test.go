package operators_test

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators/join"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// A domain is a type and the values from which test ranges are built.
type domain struct {
	t      types.Type
	values []any
}

func domains() []domain {
	long := strings.Repeat("a", 20)
	out := []domain{
		{types.FLOAT, []any{
			nil, math.Copysign(0, -1), 0.0, -1.5, 2.0, math.Inf(1), math.Inf(-1), math.NaN(), math.MaxFloat64,
		}},
		{types.BOOL, []any{nil, false, true}},
		{types.STRING, []any{nil, "", "é", "a", "ab", long, long + "b", long + "c"}},
	}
	count := func(t types.Type, value func(int64) any) {
		d := domain{t, []any{nil}}
		for i := range int64(15) {
			d.values = append(d.values, value(i-7))
		}
		out = append(out, d)
	}
	count(types.INT, func(i int64) any { return i })
	count(types.INT8, func(i int64) any { return i })
	count(types.DATE, func(i int64) any { return arrow.Date32(i) })
	count(types.TIMESTAMP, func(i int64) any { return arrow.Timestamp(i) })
	count(types.DecimalOf(5, 2), func(i int64) any { return decimal128.FromI64(i) })
	return out
}

// joinSide returns random rows with a key and three values. Strings may be dictionary-encoded.
func joinSide(t *testing.T, r *rand.Rand, mem memory.Allocator, d domain, n int) *op.Batch {
	t.Helper()
	b := &op.Batch{Rows: n, Split: -1}
	for c := range 4 {
		of := d
		if c == 0 {
			of = domain{types.INT, []any{nil, int64(1), int64(2)}}
		}
		parts := make([]arrow.Array, max(1, n))
		for i := range parts {
			var err error
			if parts[i], err = vec.FromLiteral(mem, of.values[r.IntN(len(of.values))], of.t, min(1, n)); err != nil {
				t.Fatal(err)
			}
		}
		col, err := vec.Concat(mem, parts)
		vec.ReleaseAll(parts)
		if err != nil {
			t.Fatal(err)
		}
		if of.t.Kind == types.String && r.IntN(2) == 0 {
			col = inDictionary(mem, col)
		}
		b.Cols = append(b.Cols, col)
	}
	return b
}

// inDictionary dictionary-encodes a column, with an unsorted dictionary.
func inDictionary(mem memory.Allocator, a arrow.Array) arrow.Array {
	defer a.Release()
	nulls, codes := vec.NewNulls(mem, a.Len()), make([]int32, a.Len())
	for i := range codes {
		codes[i] = int32(i)
		if a.IsNull(i) {
			nulls.Set(i)
		}
	}
	return vec.NewDictionary(mem, codes, a, &nulls)
}

// runJoin joins the sides in small batches. The join spills once it holds more than spillAt bytes.
// If spillAt is 0, it never spills.
func runJoin(t *testing.T, mem memory.Allocator, spec *dag.Join, sides [2]*op.Batch, spillAt int64) [][]any {
	t.Helper()
	ctx, j, out := context.Background(), join.New(spec, spillAt > 0), &collect{}
	if err := j.Open(ctx, &op.Env{Alloc: mem, Memory: op.NewMemory(0), SpillAt: spillAt}); err != nil {
		t.Fatal(err)
	}
	for _, input := range []int{1, 0} {
		b := sides[input]
		for from := 0; from < b.Rows; from += 23 {
			if _, err := j.Push(ctx, input, b.Slice(from, min(from+23, b.Rows)), &chosenRows{out}); err != nil {
				t.Fatal(err)
			}
		}
		if err := j.Finish(ctx, input, &chosenRows{out}); err != nil {
			t.Fatal(err)
		}
	}
	if err := j.Close(); err != nil {
		t.Error(err)
	}
	return out.rows
}

// chosenRows collects the selected rows of each batch.
type chosenRows struct{ to *collect }

func (c *chosenRows) Push(ctx context.Context, b *op.Batch) (op.Flow, error) {
	dense, err := b.Compact(memory.DefaultAllocator)
	if err != nil {
		return op.Enough, err
	}
	defer dense.Release()
	return c.to.Push(ctx, dense)
}

// TestRangeJoin compares range joins with nested loop joins, which it forces by wrapping the
// condition in a double NOT.
func TestRangeJoin(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	for _, d := range domains() {
		for range 6 {
			mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
			sides := [2]*op.Batch{joinSide(t, r, mem, d, r.IntN(30)), joinSide(t, r, mem, d, r.IntN(120))}
			all := []types.Type{types.INT, d.t, d.t, d.t}
			spec := &dag.Join{ProbeTypes: all, BuildTypes: all, NullSafe: []bool{}}
			if r.IntN(3) == 0 {
				spec.Probe, spec.Build, spec.NullSafe = []int{0}, []int{0}, []bool{r.IntN(2) == 0}
			}
			var conds, hidden []expr.Expr
			for range 1 + r.IntN(3) {
				x, y := 1+r.IntN(3), 5+r.IntN(3)
				if r.IntN(2) == 0 {
					x, y = y, x
				}
				c := call(t, []string{"<", "<=", ">", ">="}[r.IntN(4)],
					&expr.Column{ID: x, Name: fmt.Sprint("c", x), T: d.t},
					&expr.Column{ID: y, Name: fmt.Sprint("c", y), T: d.t})
				conds, hidden = append(conds, c), append(hidden, call(t, "not", call(t, "not", c)))
			}
			for _, kind := range []dag.JoinKind{
				dag.InnerJoin, dag.LeftJoin, dag.RightJoin, dag.FullJoin, dag.SemiJoin, dag.AntiJoin, dag.MarkJoin,
			} {
				spec.Kind, spec.Out = kind, []int{0, 1, 2, 3, 4}
				if kind.Pairs() {
					spec.Out = []int{0, 1, 2, 3, 4, 5, 6, 7}
				} else if kind != dag.MarkJoin {
					spec.Out = spec.Out[:4]
				}
				spec.Residual = &dag.Expr{Expr: allOf(t, hidden)}
				if spec.ParseRange() != nil {
					t.Fatalf("%s is no hiding place", expr.String(spec.Residual.Expr))
				}
				want := runJoin(t, mem, spec, sides, 0)
				spec.Residual = &dag.Expr{Expr: allOf(t, conds)}
				got := runJoin(t, mem, spec, sides, 0)
				if !slices.EqualFunc(got, want, func(a, b []any) bool { return fmt.Sprint(a) == fmt.Sprint(b) }) {
					t.Fatalf("%s of %d and %d rows of %s:\n%v\nwant\n%v",
						dag.Describe(spec), sides[0].Rows, sides[1].Rows, d.t, got, want)
				}
			}
			sides[0].Release()
			sides[1].Release()
			mem.AssertSize(t, 0)
		}
	}
}

func call(t *testing.T, fn string, args ...expr.Expr) expr.Expr {
	t.Helper()
	e, err := expr.NewCall(fn, args...)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func allOf(t *testing.T, conds []expr.Expr) expr.Expr {
	t.Helper()
	e, err := expr.NewLogic(false, conds...)
	if err != nil {
		t.Fatal(err)
	}
	return e
}
