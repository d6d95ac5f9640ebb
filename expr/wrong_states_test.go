package expr

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// aggregateExamples returns the documented example of every aggregate function, plus calls with
// DISTINCT and ORDER BY. All of them read column x.
func aggregateExamples() (list []string) {
	for _, f := range Functions() {
		if f.Aggregate {
			list = append(list, f.Example)
		}
	}
	return append(list, "sum(DISTINCT x)", "count(DISTINCT x)", "list(x ORDER BY x DESC)",
		"string_agg(x::STRING, '-' ORDER BY x)", "list(DISTINCT x)")
}

// aggregatedValues holds three values for each type that aggregates handle specially.
var aggregatedValues = []struct {
	t      types.Type
	values []string
}{
	{types.INT, []string{"1", "2", "3"}}, {types.FLOAT, []string{"1.5", "-2", "1e300"}},
	{types.DecimalOf(10, 2), []string{"1.25", "2", "3"}}, {types.INTERVAL, []string{"1 day", "2 hours", "3 months"}},
	{types.STRING, []string{"a", "a text of more than twelve bytes", ""}},
	{types.TIMESTAMP, []string{"2026-01-01", "2026-01-02 03:04:05", "1969-01-01"}},
	{types.BOOL, []string{"true", "false", "true"}},
}

// TestWrongStates checks that accumulators reject inputs and states of the wrong shape, which a
// server running another version might send.
func TestWrongStates(t *testing.T) {
	mem := checked(t)
	others := []arrow.Array{
		makeColumn(t, mem, types.INTERVAL, "1 day", "2 days"), makeColumn(t, mem, types.INT8, "1", "2"),
		makeColumn(t, mem, types.BYTES, "damaged", "sketches"),
	}
	defer vec.ReleaseAll(others)
	tried := 0
	for _, of := range aggregatedValues {
		x := makeColumn(t, mem, of.t, of.values...)
		defer x.Release()
		for _, src := range aggregateExamples() {
			c, err := tryAgg(t, src, types.Field{Name: "x", Type: of.t})
			if err != nil {
				continue
			}
			tried++
			acc := newAcc(t, c, mem, 2)
			feed(t, mem, acc, c, Input{Cols: []arrow.Array{x}, Rows: 3}, []uint32{0, 1, 0})
			states, err := acc.State()
			if err != nil {
				t.Fatalf("%s: %v", src, err)
			}
			refuses := func(what string, call func([]uint32, []arrow.Array) error, wrong []arrow.Array) {
				if call([]uint32{0, 1}, wrong) == nil {
					t.Errorf("%s of %s takes %s", src, of.t, what)
				}
			}
			ofAnotherType := func(what string, call func([]uint32, []arrow.Array) error, cols []arrow.Array) {
				for i, col := range cols {
					for _, other := range others {
						// The BYTES column serves as a corrupt serialized sketch.
						if id := col.DataType().ID(); other.DataType().ID() != id || id == arrow.BINARY_VIEW {
							wrong := slices.Clone(cols)
							wrong[i] = other
							refuses(fmt.Sprintf("%v as %s %d", other, what, i), call, wrong)
						}
					}
				}
			}
			ofAnotherType("state", acc.Merge, states)
			for i := range states {
				refuses(fmt.Sprintf("no state %d", i), acc.Merge, slices.Delete(slices.Clone(states), i, i+1))
			}
			refuses("one state more", acc.Merge, append(slices.Clone(states), others[0]))
			if c.Fn != "count_if" { // count_if does not check its input type
				args := inputsOf(t, mem, c, Input{Cols: []arrow.Array{x}, Rows: 3})
				ofAnotherType("input", acc.Update, args)
				vec.ReleaseAll(args)
			}
			vec.ReleaseAll(states)
			acc.Release()
		}
	}
	if tried < 100 {
		t.Errorf("only %d aggregates were tried", tried)
	}
}

// TestAggregatesWithoutMemory rejects each of an accumulator's memory requests in turn and checks
// that the error is reported.
func TestAggregatesWithoutMemory(t *testing.T) {
	defer func(bytes int64) { vec.UnmeteredBytes = bytes }(vec.UnmeteredBytes)
	vec.UnmeteredBytes = -1
	refused := 0
	of := aggregatedValues[0]
	try := func(src string) {
		c, err := tryAgg(t, src, types.Field{Name: "x", Type: of.t})
		if err != nil {
			return
		}
		// life exercises the full lifecycle of an accumulator: it adds rows to two accumulators,
		// merges them, and returns the result.
		life := func(mem memory.Allocator) (_ string, err error) {
			plain := memory.DefaultAllocator
			col := makeColumn(t, plain, of.t, of.values[0], of.values[1], of.values[2], "NULL", of.values[1])
			defer col.Release()
			args := inputsOf(t, plain, c, Input{Cols: []arrow.Array{col}, Rows: 5})
			defer vec.ReleaseAll(args)
			var accs [2]Accumulator
			for i := range accs {
				if accs[i], err = NewAccumulator(c, mem); err != nil {
					return "", err
				}
				defer accs[i].Release()
				accs[i].Resize(1)
				if err := accs[i].Update(make([]uint32, 5), args); err != nil {
					return "", err
				}
			}
			states, err := accs[1].State()
			if err != nil {
				return "", err
			}
			defer vec.ReleaseAll(states)
			if err := accs[0].Merge([]uint32{0}, states); err != nil {
				return "", err
			}
			result, err := accs[0].Result()
			if err != nil {
				return "", err
			}
			defer result.Release()
			return printed(plain, result)[0], nil
		}
		if _, err := life(checked(t)); err != nil {
			t.Errorf("%s: %v", src, err)
			return
		}
		for at := 1; ; at++ {
			budget := &refusing{left: at}
			got, err := life(&vec.Limited{Allocator: checked(t), Budget: budget})
			if budget.left > 0 {
				break
			}
			refused++
			if !errors.Is(err, errRefused) {
				t.Errorf("%s of %s, request %d: %s, %v; want the refusal", src, of.t, at, got, err)
			}
		}
	}
	for _, of = range aggregatedValues {
		for _, src := range aggregateExamples() {
			try(src)
		}
	}
	if refused < 300 {
		t.Errorf("only %d requests were refused", refused)
	}
}
