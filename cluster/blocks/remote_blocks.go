package blocks

import (
	"context"
	"errors"
	"fmt"
	"io"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/lru"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// replicaTarget is a server to which a block is being written. It is not safe for concurrent use.
type replicaTarget interface {
	send(p []byte) error // does not retain p
	finish(b namespace.Block) (state.Holder, error)
	abort()
}

// openReplica starts writing a block on a local or remote server.
func (p *ReplicatedStore) openReplica(
	ctx context.Context, v *Placement, id state.ID, h WriteHeader, blk namespace.BlockID,
) (replicaTarget, error) {
	if id == p.self.Node {
		w, err := p.local.NewBlock(ctx, h, blk)
		return &localTarget{self: p.self, w: w}, err
	}
	conn, err := p.clientFor(v, id)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	stream, err := conn.Put(ctx)
	if err == nil {
		err = stream.Send(&api.PutRequest{Head: encodeHeader(h), Id: blk[:]})
	}
	if err != nil {
		cancel()
		return nil, decodeError(err)
	}
	return &remoteTarget{node: id, stream: stream, cancel: cancel}, nil
}

// ConnectTo returns a connection to a server. The pool owns the connection.
func (p *ReplicatedStore) ConnectTo(v *Placement, id state.ID) (grpc.ClientConnInterface, error) {
	addr := v.Addr(id)
	if addr == "" {
		return nil, fmt.Errorf("server %s has no address", id.Short())
	}
	return p.dial(addr)
}

// clientFor returns a client for another server's block store.
func (p *ReplicatedStore) clientFor(v *Placement, id state.ID) (api.BlocksClient, error) {
	conn, err := p.ConnectTo(v, id)
	if err != nil {
		return nil, err
	}
	return api.NewBlocksClient(conn), nil
}

type localTarget struct {
	self state.Holder
	w    *LocalWriter
}

func (t *localTarget) send(p []byte) error {
	_, err := t.w.Write(p)
	return err
}

func (t *localTarget) finish(b namespace.Block) (state.Holder, error) { return t.self, t.w.Finish(b) }

func (t *localTarget) abort() { _ = t.w.Abort() } // leftovers are removed at the next startup

type remoteTarget struct {
	node   state.ID
	stream interface {
		Send(*api.PutRequest) error
		CloseAndRecv() (*api.PutResponse, error)
	}
	cancel context.CancelFunc
}

func (t *remoteTarget) send(p []byte) error {
	return t.streamError(t.stream.Send(&api.PutRequest{Data: p}))
}

// streamError returns the error with which the server ended the stream.
func (t *remoteTarget) streamError(err error) error {
	if errors.Is(err, io.EOF) {
		_, err = t.stream.CloseAndRecv()
	}
	return decodeError(err)
}

func (t *remoteTarget) finish(b namespace.Block) (state.Holder, error) {
	defer t.cancel()
	if err := t.streamError(t.stream.Send(&api.PutRequest{End: EncodeBlock(b)})); err != nil {
		return state.Holder{}, err
	}
	resp, err := t.stream.CloseAndRecv()
	if err != nil {
		return state.Holder{}, decodeError(err)
	}
	return checkHolder(t.node, resp)
}

// checkHolder returns the holder named in a response. It returns an error if a different server now
// uses the expected server's address.
func checkHolder(expected state.ID, resp *api.PutResponse) (state.Holder, error) {
	h, err := decodeHolder(resp.GetNode(), resp.GetIncarnation())
	if err == nil && h.Node != expected {
		return state.Holder{}, fmt.Errorf("the address now belongs to another server: %s", h.Node.Short())
	}
	return h, err
}

func (t *remoteTarget) abort() { t.cancel() }

// putSmall stores small blocks on a server.
func (p *ReplicatedStore) putSmall(
	ctx context.Context, v *Placement, id state.ID, h WriteHeader, small []SmallBlock,
) (state.Holder, error) {
	if id == p.self.Node {
		return p.self, p.local.PutSmall(ctx, h, small)
	}
	conn, err := p.clientFor(v, id)
	if err != nil {
		return state.Holder{}, err
	}
	req := &api.PutSmallRequest{Head: encodeHeader(h)}
	for _, s := range small {
		req.Blocks = append(req.Blocks, &api.SmallBlock{Block: EncodeBlock(s.Block), Data: s.Data})
	}
	resp, err := conn.PutSmall(ctx, req)
	if err != nil {
		return state.Holder{}, decodeError(err)
	}
	return checkHolder(id, resp)
}

// requestFetch asks a server to fetch a block from the given source servers.
func (p *ReplicatedStore) requestFetch(
	ctx context.Context, v *Placement, id state.ID, h WriteHeader, b namespace.Block, from []state.ID,
) (state.Holder, error) {
	if id == p.self.Node {
		return p.self, p.FetchCopy(ctx, h, b, from)
	}
	conn, err := p.clientFor(v, id)
	if err != nil {
		return state.Holder{}, err
	}
	req := &api.FetchRequest{Head: encodeHeader(h), Block: EncodeBlock(b)}
	for _, f := range from {
		req.From = append(req.From, f[:])
	}
	resp, err := conn.Fetch(ctx, req)
	if err != nil {
		return state.Holder{}, decodeError(err)
	}
	return checkHolder(id, resp)
}

// getFrom reads the chunk-aligned range [from, to) of a block from one server and passes it to sink
// in verified parts of whole chunks. It returns the number of bytes that sink accepted.
func (p *ReplicatedStore) getFrom(
	ctx context.Context, v *Placement, id state.ID, b namespace.Block, from, to int64, sink func([]byte) error,
) (done int64, err error) {
	if id == p.self.Node {
		return p.getLocal(ctx, b, from, to, sink)
	}
	conn, err := p.clientFor(v, id)
	if err != nil {
		return 0, err
	}
	call := func(ctx context.Context, req *api.GetRequest,
		opts ...grpc.CallOption) (grpc.ServerStreamingClient[api.BlockData], error) {
		req.Node = id[:] // the address may now belong to another server
		return conn.Get(ctx, req, opts...)
	}
	return p.checksums.receiveRange(ctx, call, b, from, to, sink)
}

// checksumCache caches the chunk checksums of large blocks after they have been verified against
// the block's checksum. It is safe for concurrent use.
type checksumCache struct {
	*lru.Cache[namespace.BlockID, []uint32]
}

// maxCachedChecksums limits the number of blocks in a checksumCache. Each uses at most 4 KB.
const maxCachedChecksums = 4096

func newChecksumCache() checksumCache {
	return checksumCache{lru.New[namespace.BlockID, []uint32](maxCachedChecksums)}
}

// getRangeCall requests a range of a block from a server.
type getRangeCall func(context.Context, *api.GetRequest,
	...grpc.CallOption) (grpc.ServerStreamingClient[api.BlockData], error)

// receiveRange requests a range of a block and passes the verified data to sink.
func (c checksumCache) receiveRange(
	ctx context.Context, call getRangeCall, b namespace.Block, from, to int64, sink func([]byte) error,
) (done int64, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	list, known := c.Get(b.ID)
	stream, err := call(ctx, &api.GetRequest{
		Block: EncodeBlock(b), From: uint32(from), To: uint32(to), Sums: b.Length > block.MaxSmall && !known,
	})
	if err != nil {
		return 0, decodeError(err)
	}
	for from+done < to {
		m, err := stream.Recv()
		if err != nil {
			if errors.Is(err, io.EOF) {
				err = io.ErrUnexpectedEOF
			}
			return done, decodeError(err)
		}
		if s := m.GetSums(); len(s) > 0 {
			if !block.MatchesChecksums(b, s) {
				return done, &noCopyError{"the chunk checksums do not match the block's checksum"}
			}
			list = s
			c.Add(b.ID, s, 1)
		}
		if len(m.GetData()) == 0 {
			continue
		}
		if err := checkPiece(b, list, from+done, to, m.GetData()); err != nil {
			return done, &noCopyError{err.Error()}
		}
		if err := sink(m.GetData()); err != nil {
			return done, &sinkError{err}
		}
		done += int64(len(m.GetData()))
	}
	return done, nil
}

// sinkError wraps an error from the sink, to distinguish it from a server error.
type sinkError struct{ err error }

func (e *sinkError) Error() string { return e.err.Error() }

func (e *sinkError) Unwrap() error { return e.err }

func (p *ReplicatedStore) getLocal(
	ctx context.Context, b namespace.Block, from, to int64, sink func([]byte) error,
) (done int64, err error) {
	buf := make([]byte, min(messageBytes, to-from))
	for from+done < to {
		part := buf[:min(int64(len(buf)), to-from-done)]
		if err := p.local.Read(ctx, b, from+done, part, false); err != nil {
			return done, err
		}
		if err := sink(part); err != nil {
			return done, &sinkError{err}
		}
		done += int64(len(part))
	}
	return done, nil
}

// checkPiece verifies data that was received for offset off of a block. The data must be either
// whole chunks that match the checksums in sums, or an entire small block.
func checkPiece(b namespace.Block, sums []uint32, off, to int64, data []byte) error {
	end := off + int64(len(data))
	switch {
	case end > to:
		return fmt.Errorf("received %d bytes more than requested", end-to)
	case b.Length <= block.MaxSmall && (off != 0 || end != int64(b.Length)):
		return errors.New("received only part of a small block")
	case b.Length <= block.MaxSmall:
		if checksum(data) != b.CRC {
			return errors.New("received data does not match the block's checksum")
		}
		return nil
	case sums == nil:
		return errors.New("received no checksums")
	case off%block.Chunk != 0 || end%block.Chunk != 0 && end != int64(b.Length):
		return errors.New("received a partial chunk")
	}
	for i := int64(0); i < int64(len(data)); i += block.Chunk {
		chunk := int((off + i) / block.Chunk)
		if checksum(data[i:min(i+block.Chunk, int64(len(data)))]) != sums[chunk] {
			return fmt.Errorf("received data does not match the checksum of chunk %d", chunk)
		}
	}
	return nil
}

// QueryBlocks asks a server which of the listed blocks it has. If the read flag is set, the server
// counts only the blocks that it can read intact from disk. QueryBlocks returns an error if the
// server does not respond or has a newer ring than placement v.
func (p *ReplicatedStore) QueryBlocks(
	ctx context.Context, v *Placement, id state.ID, list []namespace.Block, read bool,
) ([]bool, error) {
	conn, err := p.clientFor(v, id)
	if err != nil {
		return nil, err
	}
	req := &api.HaveRequest{Read: read, Epoch: v.Epoch(), Index: v.state.Index()}
	for _, b := range list {
		req.Blocks = append(req.Blocks, EncodeBlock(b))
	}
	resp, err := conn.Have(ctx, req)
	switch {
	case err != nil:
		return nil, decodeError(err)
	case len(resp.GetHave()) != len(list) || string(resp.GetNode()) != string(id[:]):
		return nil, errors.New("the response is incomplete or came from another server")
	case resp.GetEpoch() != v.Epoch():
		return nil, fmt.Errorf("the peer uses ring epoch %d, but this server uses %d", resp.GetEpoch(), v.Epoch())
	}
	return resp.GetHave(), nil
}
