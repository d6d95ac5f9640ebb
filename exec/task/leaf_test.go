package task

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"strconv"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// TestRangeLeaf covers ascending and descending ranges, ranges longer than a batch, and the limits
// of int64.
func TestRangeLeaf(t *testing.T) {
	const least, most = math.MinInt64, math.MaxInt64
	for _, c := range []struct {
		from, to, step int64
		closed         bool
		n              int   // expected number of values
		last           int64 // expected last value
	}{
		{1, 5, 1, false, 4, 4}, {1, 5, 1, true, 5, 5}, {1, 5, 2, false, 2, 3}, {1, 5, 2, true, 3, 5},
		{1, 6, 2, false, 3, 5}, {1, 6, 2, true, 3, 5},
		{5, 1, -1, false, 4, 2}, {5, 1, -1, true, 5, 1}, {5, 1, -2, false, 2, 3}, {5, 1, -2, true, 3, 1},
		{5, 0, -2, false, 3, 1},
		{3, 3, 1, false, 0, 0}, {3, 3, 1, true, 1, 3}, {3, 3, -1, false, 0, 0}, {3, 3, -1, true, 1, 3},
		{4, 3, 1, true, 0, 0}, {3, 4, -1, true, 0, 0},
		{0, vec.MaxBatchRows, 1, false, vec.MaxBatchRows, vec.MaxBatchRows - 1},
		{0, vec.MaxBatchRows, 1, true, vec.MaxBatchRows + 1, vec.MaxBatchRows},
		{0, -3 * vec.MaxBatchRows, -1, false, 3 * vec.MaxBatchRows, 1 - 3*vec.MaxBatchRows},
		{most - 2, most, 1, true, 3, most}, {most - 2, most, 1, false, 2, most - 1},
		{most - 3, most, 2, true, 2, most - 1}, {least + 2, least, -1, true, 3, least},
		{least + 3, least, -2, true, 2, least + 1},
		{least, most, most, true, 3, most - 1}, {most, least, least, true, 2, -1},
		{most, least, least + 1, true, 3, least + 1},
	} {
		for columns := range 2 {
			l := &rangeLeaf{
				at: c.from, to: c.to, step: c.step, closed: c.closed, columns: columns, mem: memory.DefaultAllocator,
				stats: &Stats{},
			}
			n, numbers := 0, []int64(nil)
			for {
				m, err := l.next(t.Context())
				if errors.Is(err, io.EOF) {
					break
				}
				if err != nil || n > c.n || m.Batch.Rows > vec.MaxBatchRows || len(m.Batch.Cols) != columns {
					t.Fatalf("%+v gives %+v after %d rows: %v", c, m.Batch, n, err)
				}
				n += m.Batch.Rows
				for _, col := range m.Batch.Cols {
					numbers = append(numbers, vec.Values[int64](col)...)
				}
				m.Batch.Release()
			}
			var want []int64
			for i := range int64(c.n * columns) {
				want = append(want, c.from+i*c.step)
			}
			if n != c.n || !slices.Equal(numbers, want) || len(want) > 0 && want[c.n-1] != c.last ||
				l.stats.Made.Load() != int64(c.n) {
				t.Errorf("%+v has %d rows, and %d are counted", c, n, l.stats.Made.Load())
			}
		}
	}
}

func TestValuesLeaf(t *testing.T) {
	for _, rows := range []int{0, 1, vec.MaxBatchRows, vec.MaxBatchRows + 1, 3 * vec.MaxBatchRows} {
		l := &valuesLeaf{
			batchRows: vec.MaxBatchRows, rows: int64(rows), types: []types.Type{types.INT, types.STRING},
			mem: memory.DefaultAllocator,
		}
		n := 0
		for n <= rows {
			m, err := l.next(t.Context())
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil || m.Batch.Rows == 0 || m.Batch.Rows > vec.MaxBatchRows ||
				m.Batch.Cols[0].NullN() != m.Batch.Rows || m.Batch.Cols[1].NullN() != m.Batch.Rows {
				t.Fatalf("%d rows give %+v: %v", rows, m.Batch, err)
			}
			n += m.Batch.Rows
			m.Batch.Release()
		}
		if n != rows {
			t.Errorf("%d rows, want %d", n, rows)
		}
	}
}

func TestListingLeaf(t *testing.T) {
	spec := &dag.Listing{Schema: one, Chosen: []int{0}}
	var want, got []int64
	for i := range int64(2*vec.MaxBatchRows + 1) {
		text := strconv.FormatInt(i, 10)
		spec.Cells, want = append(spec.Cells, []*string{&text}), append(want, i)
	}
	l := &listingLeaf{batchRows: vec.MaxBatchRows, spec: spec, mem: memory.DefaultAllocator}
	for len(got) <= len(want) {
		m, err := l.next(t.Context())
		if err != nil {
			break
		}
		got = append(got, vec.Values[int64](m.Batch.Cols[0])...)
		m.Batch.Release()
	}
	if !slices.Equal(got, want) {
		t.Errorf("%d rows of %d", len(got), len(want))
	}
}

// A canceled leaf returns the cause instead of io.EOF.
func TestLeavesEndWithContext(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errShut)
	for _, l := range []leaf{
		&listingLeaf{batchRows: vec.MaxBatchRows, spec: &dag.Listing{}}, &nexmarkLeaf{spec: &dag.Nexmark{}},
	} {
		if _, err := l.next(ctx); !errors.Is(err, errShut) {
			t.Errorf("%T: %v", l, err)
		}
	}
}
