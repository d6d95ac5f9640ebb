package operators_test

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// linesFrom is a connect.Origin whose first row is on the given line.
type linesFrom int

// Locate implements connect.Origin.
func (l linesFrom) Locate(row int) (file string, line int64) { return "f.csv", int64(l) + int64(row) }

// The ASSERT error shows the first failing rows and the location of the first one.
func TestAssertNamesRows(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	column := &expr.Column{ID: 0, Name: "n", T: types.INT}
	for _, tt := range []struct {
		name     string
		numbers  []int64
		selected []int32
		at       string // the location that the error reports
		shown    string
	}{
		{"the first row", []int64{-1, 2, -3}, nil, "f.csv:100: ", "  n = -1\n  n = -3"},
		{"a later row", []int64{1, 2, -3, -4}, nil, "f.csv:102: ", "  n = -3\n  n = -4"},
		{"a selected row", []int64{-1, 2, -3, 4, -5}, []int32{1, 2, 3}, "f.csv:102: ", "  n = -3"},
		{"as many as are shown", []int64{-1, -2, -3, -4, -5}, nil, "f.csv:100: ",
			"  n = -1\n  n = -2\n  n = -3\n  n = -4\n  n = -5"},
		{"more than are shown", []int64{-1, -2, -3, -4, -5, -6, -7}, nil, "f.csv:100: ",
			"  n = -1\n  n = -2\n  n = -3\n  n = -4\n  n = -5\n  …"},
		{"none", []int64{1, 2}, nil, "", ""},
	} {
		numbers := array.NewInt64Builder(mem)
		numbers.AppendValues(tt.numbers, nil)
		b := &op.Batch{
			Rows: len(tt.numbers), Sel: tt.selected, Cols: []arrow.Array{numbers.NewArray()}, Split: 7,
			Origin: linesFrom(100),
		}
		numbers.Release()
		o := operators.NewAssert(&dag.Assert{
			Cond: dag.Expr{Expr: call(t, ">", column, expr.Constant(int64(0)))}, Message: "n > 0", Columns: []int{0},
			Names: []string{"n"},
		})
		if err := o.Open(t.Context(), &op.Env{Alloc: mem, Eval: &expr.Env{}}); err != nil {
			t.Fatal(err)
		}
		rows := &collect{}
		_, err := o.Push(t.Context(), 0, b, &chosenRows{rows})
		if err := o.Close(); err != nil {
			t.Fatal(err)
		}
		b.Release()
		if tt.shown == "" {
			if err != nil || len(rows.rows) != len(tt.numbers) {
				t.Errorf("%s: %v, %v", tt.name, rows.rows, err)
			}
			continue
		}
		if want := tt.at + "ASSERT failed: n > 0\n" + tt.shown; err == nil || err.Error() != want {
			t.Errorf("%s: %v, want %s", tt.name, err, want)
		}
	}
}
