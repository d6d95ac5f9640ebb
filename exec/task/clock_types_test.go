package task

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	values "github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// wallClocks is a source with one row that has a DATETIME, both as a column and inside a LIST of
// STRUCTs.
type wallClocks struct {
	shut
	mem  memory.Allocator
	done *bool
}

var nestedClock = types.ListOf(types.StructOf(types.Field{Name: "a", Type: types.INT},
	types.Field{Name: "b", Type: types.DATETIME}))

func (w wallClocks) OpenSource(context.Context, string, connect.Options) (connect.Source, error) {
	return w, nil
}
func (wallClocks) Schema() types.Schema {
	return types.Schema{{Name: "t", Type: types.DATETIME}, {Name: "l", Type: nestedClock}}
}
func (wallClocks) NeedsCounts(connect.Scan) bool { return false }
func (w wallClocks) Open(context.Context, connect.Split, connect.Scan) (connect.Reader, error) {
	return w, nil
}
func (wallClocks) Stats() connect.Stats { return connect.Stats{} }
func (w wallClocks) Next() (*connect.Batch, error) {
	if *w.done {
		return nil, io.EOF
	}
	*w.done = true
	t, err := vec.FromLiteral(w.mem, arrow.Timestamp(0), types.DATETIME, 1)
	if err != nil {
		return nil, err
	}
	l, err := vec.FromLiteral(w.mem, []any{[]any{int64(1), arrow.Timestamp(0)}}, nestedClock, 1)
	return &connect.Batch{Columns: []arrow.Array{t, l}, Rows: 1}, err
}

// Releases that predate DATETIME plan a DATETIME column as a TIMESTAMP, so the column must be
// readable as a TIMESTAMP.
func TestPlannedClocks(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	source := wallClocks{mem: mem, done: new(bool)}
	scan := &dag.Scan{Stored: source.Schema().WithTimestamps(), Columns: []connect.Column{{Index: 0}, {Index: 1}}}
	q, err := newSplitQueue(t.Context(), scan, nil, func([]connect.Split, bool) Splits {
		return NewSplitCoordinator(splitsOf(1))
	}, source, 0, mem)
	if err != nil {
		t.Fatal(err)
	}
	r, _, err := q.openNextSplit(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	b, err := r.Next()
	if err != nil {
		t.Fatal(err)
	}
	defer b.Release()
	for i, want := range []string{"1970-01-01T00:00:00Z", `[{"a":1,"b":"1970-01-01T00:00:00Z"}]`} {
		if got := string(values.AppendValue(nil, b.Columns[i], 0)); got != want {
			t.Errorf("%s, not %s", got, want)
		}
	}
	if _, err := r.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("behind the last row: %v", err)
	}
	if err := q.close(); err != nil {
		t.Error(err)
	}
}
