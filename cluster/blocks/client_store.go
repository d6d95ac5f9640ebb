package blocks

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// ClientStore reads and writes blocks through any server, for clients outside the cluster. It
// verifies checksums itself. It is safe for concurrent use.
type ClientStore struct {
	call      CallAnyServer
	maxBlock  int64
	readFrom  []byte // the only server to read from; empty means any
	checksums checksumCache
	cache     *chunkCache
}

// CallAnyServer tries each server in turn until one responds. An unbounded call has no timeout.
type CallAnyServer func(ctx context.Context, unbounded bool,
	call func(context.Context, grpc.ClientConnInterface) error) error

// NewClientStore returns a store that writes blocks of at most blockBytes and buffers each block in
// memory until it is stored. It caches up to cacheBytes of data from small reads.
func NewClientStore(call CallAnyServer, blockBytes, cacheBytes int64) *ClientStore {
	return &ClientStore{
		call: call, maxBlock: blockBytes, checksums: newChecksumCache(), cache: newChunkCache(cacheBytes),
	}
}

// ReadingOnlyFrom returns a store that reads only the replicas on the given server.
func (g *ClientStore) ReadingOnlyFrom(node state.ID) *ClientStore {
	from := NewClientStore(g.call, g.maxBlock, g.cache.Capacity())
	from.readFrom = node[:]
	return from
}

// minLossReports is the number of servers that must report a block as lost before the client
// believes it. A single server may be partitioned from the others.
const minLossReports = 3

// Read fills dst with a block's bytes starting at off; see ReplicatedStore.Read. If no intact
// replica exists, the error is a *block.CorruptError.
func (g *ClientStore) Read(ctx context.Context, b namespace.Block, off int64, dst []byte, willReread bool) error {
	return g.cache.readThrough(b, off, dst, willReread,
		func(from, to int64, sink func(at int64, part []byte) error) error {
			at, lost := from, 0
			var loss *noCopyError
			err := g.call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
				loss = nil
				read := func(ctx context.Context, req *api.GetRequest,
					opts ...grpc.CallOption) (grpc.ServerStreamingClient[api.BlockData], error) {
					req.Node = g.readFrom
					return api.NewFilesClient(conn).Read(ctx, req, opts...)
				}
				_, err := g.checksums.receiveRange(ctx, read, b, at, to, func(part []byte) error {
					err := sink(at, part)
					at += int64(len(part))
					return err
				})
				if errors.As(err, &loss) {
					if lost++; lost >= minLossReports || len(g.readFrom) > 0 {
						return status.Error(codes.DataLoss, loss.text)
					}
				}
				if err != nil && status.Code(err) == codes.Unknown && ctx.Err() == nil {
					return status.Error(codes.Aborted, err.Error()) // retry on another server
				}
				return err
			})
			switch {
			case err == nil || loss == nil || ctx.Err() != nil:
				return err
			case len(g.readFrom) > 0:
				return loss
			}
			return &block.CorruptError{
				Block: b.ID, Chunk: -1, Reason: strings.TrimPrefix(loss.text, fmt.Sprintf("block %s: ", b.ID)),
			}
		})
}

// CacheSmall caches the data of a small block for later calls to Read, provided that the data
// matches the block's checksum. The caller must not modify data afterward.
func (g *ClientStore) CacheSmall(b namespace.Block, data []byte) {
	if len(data) == int(b.Length) && len(data) <= block.MaxSmall && checksum(data) == b.CRC {
		g.cache.add(chunkKey{b.ID, 0}, data)
	}
}

// StoredBlock is a block and the servers that store it.
type StoredBlock struct {
	Block   namespace.Block
	Holders []state.Holder
}

// maxParallelPuts limits the number of small blocks that are sent concurrently.
const maxParallelPuts = 8

// PutSmall stores small blocks and returns them in the same order as data.
func (g *ClientStore) PutSmall(ctx context.Context, h WriteHeader, data [][]byte) ([]StoredBlock, error) {
	list := make([]StoredBlock, len(data))
	calls, ctx := errgroup.WithContext(ctx)
	calls.SetLimit(maxParallelPuts)
	for i, d := range data {
		calls.Go(func() (err error) {
			w := g.newBlock(ctx, h)
			if _, err := w.Write(d); err != nil {
				return err
			}
			list[i].Block, list[i].Holders, err = w.Finish()
			return err
		})
	}
	return list, calls.Wait()
}

// EnsureCopies replicates an existing block to enough servers; see ReplicatedStore.EnsureCopies.
func (g *ClientStore) EnsureCopies(
	ctx context.Context, h WriteHeader, b namespace.Block, holders []state.Holder,
) ([]state.Holder, error) {
	req := &api.EnsureRequest{Head: encodeHeader(h), Block: EncodeBlock(b)}
	for _, n := range holders {
		req.Holders = append(req.Holders, &api.PutResponse{Node: n.Node[:], Incarnation: n.Incarnation})
	}
	var resp *api.StageResponse
	err := g.call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewFilesClient(conn).Ensure(ctx, req)
		return err
	})
	if err != nil {
		return nil, err
	}
	return DecodeHolders(resp.GetHolders())
}

// DecodeHolders converts the holders of a block from their wire format.
func DecodeHolders(list []*api.PutResponse) ([]state.Holder, error) {
	holders := make([]state.Holder, len(list))
	for i, m := range list {
		var err error
		if holders[i], err = decodeHolder(m.GetNode(), m.GetIncarnation()); err != nil {
			return nil, err
		}
	}
	return holders, nil
}

// NewBlock starts writing a large block.
func (g *ClientStore) NewBlock(ctx context.Context, h WriteHeader) (BlockWriter, error) {
	return g.newBlock(ctx, h), nil
}

// A BlockWriter writes a block and returns the servers that store it. It is not safe for concurrent
// use.
type BlockWriter interface {
	Write(p []byte) (int, error)
	Remaining() int64
	Finish() (namespace.Block, []state.Holder, error)
	Abort()
}

func (g *ClientStore) newBlock(ctx context.Context, h WriteHeader) *clientWriter {
	w := &clientWriter{store: g, head: h, done: make(chan struct{})}
	w.changed.L = &w.mu
	ctx, w.cancel = context.WithCancel(ctx)
	go w.run(ctx)
	return w
}

// clientWriter streams a block to a server as it is written. It also buffers the block, so that it
// can resend it to another server after a failure.
type clientWriter struct {
	store  *ClientStore
	head   WriteHeader
	cancel context.CancelFunc
	done   chan struct{}

	mu       sync.Mutex
	changed  sync.Cond
	parts    [][]byte
	size     int64
	crc      uint32
	complete bool

	resp *api.StageResponse // valid after done is closed
	err  error
}

// Remaining returns the number of bytes that still fit in the block.
func (w *clientWriter) Remaining() int64 { return w.store.maxBlock - w.size }

// Write appends p to the block. len(p) must not exceed Remaining.
func (w *clientWriter) Write(p []byte) (int, error) {
	if int64(len(p)) > w.Remaining() {
		return 0, fmt.Errorf("write exceeds the block size by %d bytes", int64(len(p))-w.Remaining())
	}
	select {
	case <-w.done:
		return 0, w.err
	default:
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for part := range slices.Chunk(p, messageBytes) {
		w.parts = append(w.parts, slices.Clone(part))
	}
	w.size += int64(len(p))
	w.crc = crc32.Update(w.crc, castagnoli, p)
	w.changed.Signal()
	return len(p), nil
}

// waitForPart blocks until part i is available. It returns nil if there are no more parts.
func (w *clientWriter) waitForPart(ctx context.Context, i int) ([]byte, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for {
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case i < len(w.parts):
			return w.parts[i], nil
		case w.complete:
			return nil, nil
		}
		w.changed.Wait()
	}
}

func (w *clientWriter) wake() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.changed.Broadcast()
}

func (w *clientWriter) run(ctx context.Context) {
	defer close(w.done)
	defer w.cancel()
	w.err = w.store.call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		// Wake waitForPart when ctx is canceled. This must be the same context that waitForPart
		// checks. The parent context is canceled slightly earlier, so using it would wake
		// waitForPart too soon, and waitForPart would go back to sleep.
		stop := context.AfterFunc(ctx, w.wake)
		defer stop()
		id := block.NewID() // use a new ID, since an abandoned server may still be writing a block with the old ID
		stream, err := api.NewFilesClient(conn).Stage(ctx)
		if err != nil {
			return err
		}
		if err := stream.Send(&api.PutRequest{Head: encodeHeader(w.head), Id: id[:]}); err == nil {
			err = w.send(ctx, stream, id)
			if ctx.Err() != nil {
				return ctx.Err()
			}
			_ = err // CloseAndRecv returns the server's error
		}
		w.resp, err = stream.CloseAndRecv()
		return err
	})
	if w.err != nil && errors.Is(w.err, context.Canceled) {
		w.err = context.Canceled
	}
}

func (w *clientWriter) send(
	ctx context.Context, stream grpc.ClientStreamingClient[api.PutRequest, api.StageResponse], id namespace.BlockID,
) error {
	for i := 0; ; i++ {
		part, err := w.waitForPart(ctx, i)
		if err != nil {
			return err
		}
		if part == nil {
			return stream.Send(&api.PutRequest{
				End: EncodeBlock(namespace.Block{ID: id, Length: uint32(w.size), CRC: w.crc}),
			})
		}
		if err := stream.Send(&api.PutRequest{Data: part}); err != nil {
			return err
		}
	}
}

// Finish completes the block and returns the servers that store it.
func (w *clientWriter) Finish() (namespace.Block, []state.Holder, error) {
	w.mu.Lock()
	w.complete = true
	w.changed.Signal()
	w.mu.Unlock()
	<-w.done
	if w.err != nil {
		return namespace.Block{}, nil, w.err
	}
	b, err := DecodeBlock(w.resp.GetBlock())
	if err == nil && (int64(b.Length) != w.size || b.CRC != w.crc) {
		err = errors.New("the block stored by the server does not match the data that was sent")
	}
	if err != nil {
		return b, nil, err
	}
	holders, err := DecodeHolders(w.resp.GetHolders())
	return b, holders, err
}

// Abort discards the block.
func (w *clientWriter) Abort() {
	w.cancel()
	<-w.done
}
