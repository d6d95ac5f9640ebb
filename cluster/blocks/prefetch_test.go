package blocks

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/test/disks"
)

// countedCalls counts the calls that go over a connection.
type countedCalls struct {
	grpc.ClientConnInterface
	n atomic.Int64
}

func (c *countedCalls) NewStream(ctx context.Context, d *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	c.n.Add(1)
	return c.ClientConnInterface.NewStream(ctx, d, method, opts...)
}

// Many small blocks come with one call, and a Read then finds them. One that the server has not ends the answer.
func TestPrefetch(t *testing.T) {
	there := open(t, disks.New(), 2, nil)
	conn, err := served(t, there)("")
	if err != nil {
		t.Fatal(err)
	}
	calls := &countedCalls{ClientConnInterface: conn}
	here := open(t, disks.New(), 1, func(string) (grpc.ClientConnInterface, error) { return calls, nil })
	here.cache = newChunkCache(64 << 20)
	var list []namespace.Block
	var want [][]byte
	for i := range 300 {
		b, data := of(1 + i*10) // 450 KB together, in two messages
		put(t, there.local, b, data)
		list, want = append(list, b), append(want, data)
	}
	gap, _ := of(5)
	large, data := of(large)
	put(t, there.local, large, data)
	all := append(append(list[:200:200], gap, large), list[200:]...)
	expect := func(what string, n int64) {
		t.Helper()
		if got := calls.n.Swap(0); got != n {
			t.Errorf("%s: %d calls, not %d", what, got, n)
		}
	}
	here.Prefetch(t.Context(), all, 10)
	expect("all", 1)
	here.Prefetch(t.Context(), all, 10)
	expect("those that are next have come", 0)
	for i, b := range list {
		got := make([]byte, b.Length)
		if err := here.Read(t.Context(), b, 0, got, true); err != nil || !bytes.Equal(got, want[i]) {
			t.Fatalf("block %d: %v", i, err)
		}
		if i == 199 {
			expect("up to the gap", 0)
		}
	}
	expect("behind the gap", 100)
}

// Blocks whose bytes are not those of the namespace are not cached, nor is a request taken that asks for too much.
func TestPrefetchChecks(t *testing.T) {
	a, data := of(100)
	b, other := of(200)
	c, last := of(300)
	other[7] ^= 1
	call := func(context.Context, *api.GetRequest, ...grpc.CallOption) (grpc.ServerStreamingClient[api.BlockData], error) {
		all := bytes.Join([][]byte{data, other, last}, nil)
		return &answer{list: []*api.BlockData{{Data: all[:50]}, {Data: all[50:]}}}, nil
	}
	cache := newChunkCache(1 << 20)
	got, err := receiveMany(t.Context(), call, nil, []namespace.Block{a, b, c}, cache)
	if err != nil || got != 1 || len(cache.missing([]namespace.Block{a, b, c})) != 2 {
		t.Errorf("%d blocks are taken, %v", got, err)
	}
	for _, more := range [][]*api.Block{make([]*api.Block, maxPerRequest+1), {EncodeBlock(namespace.Block{ID: block.NewID(), Length: large})}, {{}}} {
		if _, err := decodeSmall(more); err == nil {
			t.Errorf("%d blocks are served", len(more))
		}
	}
}
