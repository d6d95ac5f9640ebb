package exchange

import (
	"errors"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

var errRefused = errors.New("there is no more memory")

// nothing is a test memory budget that rejects every reservation.
type nothing struct{}

func (nothing) Hold(string, int64, int64) error { return errRefused }

// TestRefusedMemory selects a few of many rows that share a long string. Doing so copies the
// string, which can exceed the budget. Every kind of sender must return that error.
func TestRefusedMemory(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	texts := array.NewStringViewBuilder(mem)
	texts.Append(strings.Repeat("x", 1<<20))
	one := texts.NewArray()
	texts.Release()
	shared, err := vec.Take(mem, one, make([]int32, 100))
	if err != nil {
		t.Fatal(err)
	}
	one.Release()
	b := &op.Batch{Rows: 100, Cols: []arrow.Array{shared}, Sel: []int32{1, 2, 3, 4}}
	for kind, consumers := range map[dag.Kind]int{
		dag.Gather: 1, dag.BySplit: 1, dag.Broadcast: 2, dag.Rebalance: 2, dag.Forward: 1,
	} {
		e := New(dag.Edge{Kind: kind}, 1, consumers, RemoteEdges{}, &vec.Limited{Allocator: mem, Budget: nothing{}},
			op.NewMemory(0))
		s := e.Sender(0)
		if _, err := s.Send(t.Context(), b); !errors.Is(err, errRefused) {
			t.Errorf("%s: %v", kind, err)
		}
		s.Close()
		e.ReleaseUntaken()
	}
	b.Release()
	mem.AssertSize(t, 0)
}
