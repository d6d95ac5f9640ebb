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

// countedCalls counts the calls on a connection.
type countedCalls struct {
	grpc.ClientConnInterface
	n atomic.Int64
}

func (c *countedCalls) NewStream(
	ctx context.Context, d *grpc.StreamDesc, method string, opts ...grpc.CallOption,
) (grpc.ClientStream, error) {
	c.n.Add(1)
	return c.ClientConnInterface.NewStream(ctx, d, method, opts...)
}

// TestPrefetch checks that many small blocks are fetched in one call and then read from the cache,
// and that a missing block ends the response.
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
		b, data := randomBlock(1 + i*10) // 450 KB in total, sent in two messages
		put(t, there.local, b, data)
		list, want = append(list, b), append(want, data)
	}
	gap, _ := randomBlock(5)
	large, data := randomBlock(large)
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

// TestPrefetchChecks checks that blocks with a wrong checksum are not cached and that oversized
// requests are rejected.
func TestPrefetchChecks(t *testing.T) {
	a, data := randomBlock(100)
	b, other := randomBlock(200)
	c, last := randomBlock(300)
	other[7] ^= 1
	call := func(context.Context, *api.GetRequest,
		...grpc.CallOption) (grpc.ServerStreamingClient[api.BlockData], error) {
		all := bytes.Join([][]byte{data, other, last}, nil)
		return &answer{list: []*api.BlockData{{Data: all[:50]}, {Data: all[50:]}}}, nil
	}
	cache := newChunkCache(1 << 20)
	got, err := receiveMany(t.Context(), call, nil, []namespace.Block{a, b, c}, cache)
	if err != nil || got != 1 || len(cache.missing([]namespace.Block{a, b, c})) != 2 {
		t.Errorf("%d blocks are taken, %v", got, err)
	}
	for _, more := range [][]*api.Block{
		make([]*api.Block, maxPerRequest+1), {EncodeBlock(namespace.Block{ID: block.NewID(), Length: large})}, {{}},
	} {
		if _, err := decodeSmall(more); err == nil {
			t.Errorf("%d blocks are served", len(more))
		}
	}
}
