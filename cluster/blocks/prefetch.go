package blocks

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// A file that grows by small appends has one block per append. Fetching these blocks one at a time
// costs an RPC each, which takes longer than transferring the data. Upcoming blocks are therefore
// fetched in batches and cached.

// maxPerRequest is the maximum number of blocks in one request.
const maxPerRequest = 1024

// Prefetch loads the small blocks in list into the cache for later calls to Read, skipping those
// that are already cached. The argument named now specifies how many blocks at the start of the
// list are needed immediately. If all of those are cached, Prefetch does nothing. It ignores
// failures, which Read reports later.
func (g *ClientStore) Prefetch(ctx context.Context, list []namespace.Block, now int) {
	if len(g.readFrom) > 0 || len(g.cache.missing(list[:now])) == 0 {
		return
	}
	for list = g.cache.missing(list); len(list) > 1; {
		part := list[:min(len(list), maxPerRequest)]
		got, fault := 0, error(nil)
		err := g.call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
			got, fault = receiveMany(ctx, api.NewFilesClient(conn).Read, nil, part, g.cache)
			return nil // Read will try the other servers
		})
		if err != nil || fault != nil || got < len(part) {
			return // a short response without an error comes from an older server
		}
		list = list[got:]
	}
}

// maxParallelPrefetches limits the number of servers that are queried for small blocks
// concurrently.
const maxParallelPrefetches = 8

// Prefetch is like ClientStore.Prefetch, but skips blocks stored on this server. Each block is
// requested from the server with the nearest replica.
func (p *ReplicatedStore) Prefetch(ctx context.Context, list []namespace.Block, now int) {
	if len(p.missing(list[:now])) == 0 {
		return
	}
	v := p.Placement()
	byServer := map[state.ID][]namespace.Block{}
	for _, b := range p.missing(list) {
		for _, id := range nodeIDs(v.Readers(position(b), p.self.Node)) {
			if id != p.self.Node && !p.checkSilent(v, id) {
				byServer[id] = append(byServer[id], b)
				break
			}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, p.slowAfter)
	defer cancel()
	var calls errgroup.Group
	calls.SetLimit(maxParallelPrefetches)
	for id, blocks := range byServer {
		conn, err := p.clientFor(v, id)
		if err != nil || len(blocks) < 2 {
			continue
		}
		calls.Go(func() error {
			for len(blocks) > 1 {
				part := blocks[:min(len(blocks), maxPerRequest)]
				n, err := receiveMany(ctx, conn.Get, id[:], part, p.cache)
				if err != nil || n < len(part) {
					return err
				}
				blocks = blocks[len(part):]
			}
			return nil
		})
	}
	_ = calls.Wait() // Read fetches any missing blocks, trying other servers
}

// missing returns the listed small blocks that are neither stored locally nor cached.
func (p *ReplicatedStore) missing(list []namespace.Block) []namespace.Block {
	return slices.DeleteFunc(p.cache.missing(list), p.local.Has)
}

// missing returns the listed small blocks that are not cached.
func (c *chunkCache) missing(list []namespace.Block) []namespace.Block {
	var out []namespace.Block
	for _, b := range list {
		if _, cached := c.Peek(chunkKey{b.ID, 0}); !cached && b.Length > 0 && b.Length <= block.MaxSmall {
			out = append(out, b)
		}
	}
	return out
}

// receiveMany requests small blocks from a server and caches the ones that match their checksums.
// It returns the number of blocks cached.
func receiveMany(
	ctx context.Context, call getRangeCall, node []byte, list []namespace.Block, to *chunkCache,
) (got int, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	req := &api.GetRequest{Block: EncodeBlock(list[0]), To: list[0].Length, Node: node}
	for _, b := range list[1:] {
		req.More = append(req.More, EncodeBlock(b))
	}
	stream, err := call(ctx, req)
	if err != nil {
		return 0, err
	}
	var data []byte
	for got < len(list) {
		m, err := stream.Recv()
		if err != nil {
			if got > 0 {
				err = nil
			}
			return got, err
		}
		for data = append(data, m.GetData()...); got < len(list) && len(data) >= int(list[got].Length); got++ {
			b := list[got]
			one := data[:b.Length:b.Length]
			if checksum(one) != b.CRC {
				return got, nil
			}
			to.add(chunkKey{b.ID, 0}, append([]byte(nil), one...))
			data = data[b.Length:]
		}
	}
	return got, nil
}

// decodeSmall decodes the additional blocks of a GetRequest.
func decodeSmall(more []*api.Block) ([]namespace.Block, error) {
	if len(more) > maxPerRequest {
		return nil, status.Errorf(codes.InvalidArgument, "too many blocks in one request: %d (the limit is %d)",
			len(more), maxPerRequest)
	}
	list := make([]namespace.Block, len(more))
	for i, m := range more {
		b, err := DecodeBlock(m)
		if err != nil {
			return nil, err
		}
		if b.Length > block.MaxSmall {
			return nil, status.Errorf(codes.InvalidArgument,
				"a block of %d bytes exceeds the size limit for small blocks", b.Length)
		}
		list[i] = b
	}
	return list, nil
}

// serveMore sends the additional blocks that a GetRequest asks for, stopping at the first
// unreadable block.
func serveMore(
	more []*api.Block, stream grpc.ServerStreamingServer[api.BlockData], read func(b namespace.Block, to []byte) error,
) error {
	list, err := decodeSmall(more)
	if err != nil {
		return err
	}
	var data []byte
	for _, b := range list {
		if len(data) > 0 && len(data)+int(b.Length) > messageBytes {
			if err := stream.Send(&api.BlockData{Data: data}); err != nil {
				return err
			}
			data = nil // gRPC may still be using the buffer
		}
		n := len(data)
		data = append(data, make([]byte, b.Length)...)
		if read(b, data[n:]) != nil {
			data = data[:n]
			break
		}
	}
	if len(data) == 0 {
		return nil
	}
	return stream.Send(&api.BlockData{Data: data})
}
