package operators_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/spill"
	"github.com/rainsql/rainsql/expr"
)

// smallBatches pushes ten rows at a time, so that groups keep growing after the table has stopped
// accepting new groups.
type smallBatches struct{ op.Operator }

func (s smallBatches) Push(ctx context.Context, input int, b *op.Batch, out op.Output) (op.Flow, error) {
	for from := 0; from < b.Len(); from += 10 {
		if flow, err := s.Operator.Push(ctx, input, b.Slice(from, min(from+10, b.Len())), out); err != nil {
			return flow, err
		}
	}
	return op.More, nil
}

// TestEvictedGroups covers aggregation in one and in two steps, at several partition levels. Each
// disk call fails in turn. The error must be returned and all memory must be released.
func TestEvictedGroups(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	b, keys := differentRows(mem, 300, 300), differentRows(mem, 6, 6)
	defer b.Release()
	defer keys.Release()
	rows := make([]int32, b.Rows)
	for i := range rows {
		rows[i] = int32(i % keys.Rows)
	}
	repeated, err := keys.Take(mem, rows)
	if err != nil {
		t.Fatal(err)
	}
	defer repeated.Release()
	b.Cols[1], repeated.Cols[1] = repeated.Cols[1], b.Cols[1] // the key column now has six values

	calls := &failingCalls{places: map[[callersOfCall]uintptr]bool{}}
	spill.Fault = calls.next
	defer func() { spill.Fault = nil }()
	for _, maker := range everyOperator(t, domains()[2], asItIs) {
		if !strings.HasPrefix(maker.name, "aggregate 2") && !strings.HasPrefix(maker.name, "aggregate 4") {
			continue
		}
		run := func(spillAt int64) ([]string, error) {
			env := &op.Env{Alloc: mem, Memory: op.NewMemory(0), Eval: &expr.Env{}, SpillAt: spillAt}
			rows := &collect{}
			err := runOperator(t.Context(), smallBatches{maker.make()}, env, []*op.Batch{b}, &chosenRows{rows})
			// All groups are created in the first batch, so only eviction writes to disk.
			if spilled := env.Memory.Spilled(); err == nil && (spilled > 0) != (spillAt > 0) {
				t.Errorf("%s spilled %d bytes with SpillAt = %d", maker.name, spilled, spillAt)
			}
			return inOrder(rows.rows), err
		}
		want, err := run(0)
		if err != nil || len(want) != keys.Rows {
			t.Fatalf("%s: %d groups, %v", maker.name, len(want), err)
		}
		for calls.failed = true; calls.failed; {
			calls.failed = false
			got, err := run(1)
			if calls.failed && !errors.Is(err, errCall) || !calls.failed && (err != nil || !slices.Equal(got, want)) {
				t.Errorf("%s, failed call: %t: %v\ngot  %v\nwant %v", maker.name, calls.failed, err, got, want)
			}
		}
	}
}
