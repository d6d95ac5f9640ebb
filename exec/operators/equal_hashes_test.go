package operators_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
	"github.com/rainsql/rainsql/exec/operators/join"
	"github.com/rainsql/rainsql/exec/operators/window"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// numberOfHash inverts vec.HashInt, whose splitmix64 steps are all invertible.
func numberOfHash(h uint64) int64 {
	h = (h ^ h>>31 ^ h>>62) * 0x319642b2d24d8ec3
	h = (h ^ h>>27 ^ h>>54) * 0x96de1b173f119089
	return int64((h ^ h>>30 ^ h>>60) - 0x9e3779b97f4a7c15)
}

// withEqualHashes pairs each value of a column with a number chosen so that all rows have the same
// combined hash.
func withEqualHashes(t *testing.T, mem memory.Allocator, a arrow.Array) *op.Batch {
	t.Helper()
	hashes := make([]uint64, a.Len())
	vec.Hash(a, hashes, false)
	zeros := array.NewInt64Builder(mem)
	zeros.AppendValues(make([]int64, a.Len()), nil)
	zero := zeros.NewArray()
	vec.Hash(zero, hashes, true) // computes hash(f(value) + hash(0))
	zero.Release()
	const all = 12345
	for _, h := range hashes {
		ofValue := uint64(numberOfHash(h)) - vec.HashInt(0)
		zeros.Append(numberOfHash(uint64(numberOfHash(all)) - ofValue))
	}
	b := &op.Batch{Rows: a.Len(), Split: -1, Cols: []arrow.Array{a, zeros.NewArray()}}
	zeros.Release()
	vec.Hash(b.Cols[0], hashes, false)
	vec.Hash(b.Cols[1], hashes, true)
	if !slices.Equal(hashes, slices.Repeat([]uint64{all}, a.Len())) {
		t.Fatal("the hashes differ:", hashes)
	}
	return b
}

// Operators distinguish keys that have the same hash.
func TestKeysOfEqualHashes(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	const keys = 50
	for _, c := range []struct {
		t     types.Type
		value func(i int) any
	}{
		{types.INT, func(i int) any { return int64(i) }},
		{types.FLOAT, func(i int) any { return float64(i) / 4 }},
		{types.STRING, func(i int) any { return fmt.Sprint("n", i) }},
		{types.STRING, func(i int) any { return fmt.Sprint("a long text with the same beginning and length ", 100+i) }},
	} {
		parts := make([]arrow.Array, 2*keys) // each key appears twice, in two batches
		for i := range parts {
			var err error
			if parts[i], err = vec.FromLiteral(mem, c.value(i%keys), c.t, 1); err != nil {
				t.Fatal(err)
			}
		}
		values, err := vec.Concat(mem, parts)
		vec.ReleaseAll(parts)
		if err != nil {
			t.Fatal(err)
		}
		b := withEqualHashes(t, mem, values)
		half := &op.Batch{
			Rows: keys / 2, Split: -1, Cols: []arrow.Array{
				array.NewSlice(b.Cols[0], 0, keys/2), array.NewSlice(b.Cols[1], 0, keys/2),
			},
		}
		columns := []expr.Expr{&expr.Column{ID: 0, Name: "a", T: c.t}, &expr.Column{ID: 1, Name: "b", T: types.INT}}
		count, err := expr.NewAgg("count", nil, false, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		both, all := []int{0, 1}, []types.Type{c.t, types.INT}
		joinSpec := &dag.Join{
			ProbeTypes: all, BuildTypes: all, Probe: both, Build: both, NullSafe: make([]bool, 2), Out: both,
		}
		for _, o := range []struct {
			name string
			op.Operator
			inputs  []*op.Batch
			rows    int
			numbers int // expected value of the last column, if it is a count
		}{
			{"aggregate", operators.NewAggregate(&dag.Aggregate{
				Mode: dag.Whole, Keys: []dag.Expr{{Expr: columns[0]}, {Expr: columns[1]}},
				Aggs: []dag.Agg{{AggCall: count}},
			}), []*op.Batch{b}, keys, 2},
			{"limit by", operators.NewLimitBy(both, 1, 0), []*op.Batch{b}, keys, 0},
			{"join", join.New(joinSpec, false), []*op.Batch{b, half}, keys, 0},
			{"except", operators.NewSetOp(true, false), []*op.Batch{b, half}, keys - keys/2, 0},
			{"intersect", operators.NewSetOp(false, false), []*op.Batch{b, half}, keys / 2, 0},
			{"window", window.New(&dag.Window{
				Partition: both, Items: []dag.WindowItem{
					{Name: "n", Agg: &dag.Agg{AggCall: count}, Type: types.INT, Frame: dag.Frame{Unit: "rows",
						Start: dag.Bound{Kind: dag.UnboundedPreceding}, End: dag.Bound{Kind: dag.UnboundedFollowing}}},
				},
			}),
				[]*op.Batch{b}, 2 * keys, 2},
		} {
			out := &collect{}
			if err := runOperator(t.Context(), o, &op.Env{Alloc: mem, Memory: op.NewMemory(0), Eval: &expr.Env{}},
				o.inputs, &chosenRows{out}); err != nil {
				t.Fatalf("%s of %v: %v", o.name, c.t, err)
			}
			if len(out.rows) != o.rows {
				t.Errorf("%s of %v: %d rows, want %d", o.name, c.t, len(out.rows), o.rows)
			}
			for _, row := range out.rows {
				if o.numbers > 0 && row[2] != int64(o.numbers) {
					t.Errorf("%s of %v: %v, want %d rows of each key", o.name, c.t, row, o.numbers)
				}
			}
		}
		half.Release()
		b.Release()
	}
}
