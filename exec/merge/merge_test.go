package merge

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// A row holds a key, along with the row's source stream and its position in that stream.
type row [3]int64

func batchOf(mem memory.Allocator, rows []row) *op.Batch {
	b := &op.Batch{Rows: len(rows), Split: -1}
	for c := range 3 {
		column := array.NewInt64Builder(mem)
		for _, r := range rows {
			column.Append(r[c])
		}
		b.Cols = append(b.Cols, column.NewArray())
		column.Release()
	}
	return b
}

// mergeAll merges streams that are delivered in batches of random sizes.
func mergeAll(t *testing.T, r *rand.Rand, desc bool, streams [][]row) []row {
	t.Helper()
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	rest := slices.Clone(streams)
	m := New(len(streams), []dag.SortKey{{Column: 0, Desc: desc}}, mem,
		func(_ context.Context, p int) (*op.Batch, error) {
			if len(rest[p]) == 0 {
				return nil, nil
			}
			n := 1 + r.IntN(len(rest[p]))
			b := batchOf(mem, rest[p][:n])
			rest[p] = rest[p][n:]
			return b, nil
		})
	defer m.Close()
	var out []row
	for {
		b, err := m.Next(t.Context())
		if errors.Is(err, io.EOF) {
			return out
		}
		if err != nil {
			t.Fatal(err)
		}
		if b.Rows == 0 || b.Rows > mergeRows {
			t.Errorf("a batch of %d rows", b.Rows)
		}
		for i := range b.Rows {
			out = append(out, row{
				vec.Values[int64](b.Cols[0])[i], vec.Values[int64](b.Cols[1])[i], vec.Values[int64](b.Cols[2])[i],
			})
		}
		b.Release()
	}
}

// Rows with equal keys are ordered by stream, then by their position in the stream.
func TestMerge(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for try := range 60 {
		streams, all, desc := make([][]row, r.IntN(6)), []row{}, try%2 == 0
		for p := range streams {
			rows := r.IntN(40)
			if try == 7 {
				rows = 9000
			}
			for range rows {
				streams[p] = append(streams[p], row{r.Int64N(5)})
			}
			byKey := func(a, b row) int {
				if desc {
					a, b = b, a
				}
				return int(a[0] - b[0])
			}
			slices.SortFunc(streams[p], byKey)
			for i := range streams[p] {
				streams[p][i][1], streams[p][i][2] = int64(p), int64(i)
			}
			all = append(all, streams[p]...)
			slices.SortStableFunc(all, byKey)
		}
		if got := mergeAll(t, r, desc, streams); !slices.Equal(got, all) {
			t.Fatalf("try %d: %v\nwant %v", try, got, all)
		}
	}
}

// A stream error at any point ends the merge without leaking memory.
func TestFailedStream(t *testing.T) {
	broken := errors.New("broken")
	for at := 1; at <= 5; at++ {
		mem, calls := memory.NewCheckedAllocator(memory.DefaultAllocator), 0
		m := New(2, []dag.SortKey{{Column: 0}}, mem, func(context.Context, int) (*op.Batch, error) {
			if calls++; calls == at {
				return nil, broken
			}
			return batchOf(mem, []row{{int64(calls)}}), nil
		})
		var err error
		for err == nil {
			var b *op.Batch
			if b, err = m.Next(t.Context()); err == nil {
				b.Release()
			}
		}
		m.Close()
		if !errors.Is(err, broken) || calls != at {
			t.Errorf("call %d: %v after %d calls", at, err, calls)
		}
		mem.AssertSize(t, 0)
	}
}
