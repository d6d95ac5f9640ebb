package queryjobs

import (
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/queryjobs/resultqueue"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// frames is a fake client that records the sizes of the frames it receives.
type frames struct {
	grpc.BidiStreamingServer[api.RunRequest, api.RunResponse]
	sizes []int
	more  bool
}

func (f *frames) Send(m *api.RunResponse) error {
	if !f.more {
		f.sizes = append(f.sizes, 0)
	}
	f.sizes[len(f.sizes)-1] += len(m.GetRows().GetFrame())
	f.more = m.GetRows().GetMore()
	return nil
}

// TestWideRows checks that a batch of wide rows is split into several frames of limited size.
func TestWideRows(t *testing.T) {
	const count = 40
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	b := array.NewBuilder(mem, types.STRING.Arrow()).(*array.StringViewBuilder)
	defer b.Release()
	for range count {
		b.Append(strings.Repeat("x", 200_000))
	}
	column := b.NewArray()
	defer column.Release()
	client := &frames{}
	r := &gatewayJob{
		ctx: t.Context(), gateway: &Gateway{
			cfg: Config{Alloc: mem}, unlogged: newMemoryLog(Config{}), resultSpace: resultqueue.NewSpace(resultLimits),
		}, stream: client, graph: &dag.Graph{Schema: types.Schema{{Name: "t", Type: types.STRING}}},
		sendLock: make(chan struct{}, 1), enoughRows: make(chan struct{}),
	}
	w, err := newResultSender(r)
	if err != nil {
		t.Fatal(err)
	}
	defer w.close()
	if _, err := w.sendBatch(t.Context(), []arrow.Array{column}, count); err != nil {
		t.Fatal(err)
	}
	if err := w.finish(); err != nil {
		t.Fatal(err)
	}
	w.abandon()
	for _, n := range client.sizes {
		if n > 2*rowsMessageBytes {
			t.Errorf("a frame of %d bytes", n)
		}
	}
	if r.sentRows.Load() != count {
		t.Errorf("%d rows", r.sentRows.Load())
	}
}

// heldStream is a fake client that does not read until it is released.
type heldStream struct {
	grpc.BidiStreamingServer[api.RunRequest, api.RunResponse]
	reached, release chan struct{}
}

func (s *heldStream) Send(*api.RunResponse) error {
	select {
	case s.reached <- struct{}{}:
	default:
	}
	<-s.release
	return nil
}

// TestEnoughRows checks that a task blocked on a full queue resumes when the client wants no more
// rows.
func TestEnoughRows(t *testing.T) {
	mem := memory.DefaultAllocator
	b := array.NewBuilder(mem, types.STRING.Arrow()).(*array.StringViewBuilder)
	defer b.Release()
	for range 40 {
		b.Append(strings.Repeat("x", 200_000))
	}
	column := b.NewArray()
	defer column.Release()
	client := &heldStream{reached: make(chan struct{}, 1), release: make(chan struct{})}
	r := &gatewayJob{
		ctx: t.Context(), gateway: &Gateway{
			cfg: Config{Alloc: mem, Logger: zap.NewNop()}, unlogged: newMemoryLog(Config{}),
			resultSpace: resultqueue.NewSpace(resultqueue.Limits{Memory: 1}),
		}, stream: client,
		graph: &dag.Graph{Schema: types.Schema{{Name: "t", Type: types.STRING}}}, sendLock: make(chan struct{}, 1),
		enoughRows: make(chan struct{}),
	}
	w, err := newResultSender(r)
	if err != nil {
		t.Fatal(err)
	}
	defer w.close()
	go func() {
		<-client.reached
		close(r.enoughRows)
		close(client.release)
	}()
	if flow, err := w.sendBatch(t.Context(), []arrow.Array{column}, 40); flow != op.Enough || err != nil {
		t.Error(flow, err)
	}
	if err := w.finish(); err != nil {
		t.Error(err)
	}
	w.abandon()
}
