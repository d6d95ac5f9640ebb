package operators_test

import (
	"cmp"
	"errors"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
	"github.com/rainsql/rainsql/exec/spill"
	"github.com/rainsql/rainsql/planner/dag"
)

// sortInRuns sorts by the first column, spilling a run for every two rows. beforeFinish is called
// after the last row.
func sortInRuns(t *testing.T, mem memory.Allocator, b *op.Batch, beforeFinish func()) (rows [][]any, err error) {
	t.Helper()
	s, out := operators.NewSort([]dag.SortKey{{}}), &collect{}
	defer func() { err = errors.Join(err, s.Close()) }()
	if err := s.Open(t.Context(), &op.Env{Alloc: mem, Memory: op.NewMemory(0), SpillAt: 1}); err != nil {
		t.Fatal(err)
	}
	for from := 0; from < b.Rows; from += 2 {
		if _, err := s.Push(t.Context(), 0, b.Slice(from, from+2), nil); err != nil {
			t.Fatal(err)
		}
	}
	beforeFinish()
	err = s.Finish(t.Context(), 0, &chosenRows{out})
	return out.rows, err
}

// TestSortOfManyRuns sorts more runs than a single merge pass can handle. The sort must be stable,
// and must fail if the disk fails between merge passes.
func TestSortOfManyRuns(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	b := differentRows(mem, 2*300, 7)
	defer b.Release()
	want := &collect{}
	if _, err := want.Push(t.Context(), b); err != nil {
		t.Fatal(err)
	}
	slices.SortStableFunc(want.rows, func(x, y []any) int { return cmp.Compare(x[0].(int64), y[0].(int64)) })
	got, err := sortInRuns(t, mem, b, func() {})
	if err != nil || !slices.EqualFunc(got, want.rows, slices.Equal) {
		t.Errorf("%d rows of %d, or in another order: %v", len(got), len(want.rows), err)
	}

	defer func() { spill.Fault = nil }()
	calls := 0
	failOnce := func() error {
		if calls++; calls == 10 {
			return errCall
		}
		return nil
	}
	if got, err := sortInRuns(t, mem, b, func() { spill.Fault = failOnce }); !errors.Is(err, errCall) {
		t.Errorf("a read fails, and the sort gives %d rows and %v", len(got), err)
	}
}
