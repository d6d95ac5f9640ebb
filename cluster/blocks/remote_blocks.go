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

// replicaTarget is a server on which a block is being written. It is used by one goroutine.
type replicaTarget interface {
	send(p []byte) error // keeps no reference to p
	finish(b namespace.Block) (state.Holder, error)
	abort()
}

// openReplica begins a block on a server, this one or another.
func (p *ReplicatedStore) openReplica(ctx context.Context, v *Placement, id state.ID, h WriteHeader, blk namespace.BlockID) (replicaTarget, error) {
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

// ConnectTo returns the connection to a server; it stays the pool's.
func (p *ReplicatedStore) ConnectTo(v *Placement, id state.ID) (grpc.ClientConnInterface, error) {
	addr := v.Addr(id)
	if addr == "" {
		return nil, fmt.Errorf("server %s has no address", id.Short())
	}
	return p.dial(addr)
}

// clientFor returns the client of another server's block store.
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

func (t *localTarget) abort() { _ = t.w.Abort() } // what is left goes at the next start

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

// checkHolder returns the holder that an answer names. If another server has the address meanwhile, that is an error.
func checkHolder(expected state.ID, resp *api.PutResponse) (state.Holder, error) {
	h, err := decodeHolder(resp.GetNode(), resp.GetIncarnation())
	if err == nil && h.Node != expected {
		return state.Holder{}, fmt.Errorf("another server has its address: %s", h.Node.Short())
	}
	return h, err
}

func (t *remoteTarget) abort() { t.cancel() }

// putSmall stores small blocks on a server.
func (p *ReplicatedStore) putSmall(ctx context.Context, v *Placement, id state.ID, h WriteHeader, small []SmallBlock) (state.Holder, error) {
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

// requestFetch has a server get a block from those that have it.
func (p *ReplicatedStore) requestFetch(ctx context.Context, v *Placement, id state.ID, h WriteHeader, b namespace.Block, from []state.ID) (state.Holder, error) {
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

// getFrom reads the part [from, to) of a block, which begins and ends at chunks, from a server, and gives it to sink piece by
// piece, each of whole chunks and checked. done counts the bytes that sink has taken.
func (p *ReplicatedStore) getFrom(ctx context.Context, v *Placement, id state.ID, b namespace.Block, from, to int64, sink func([]byte) error) (done int64, err error) {
	if id == p.self.Node {
		return p.getLocal(ctx, b, from, to, sink)
	}
	conn, err := p.clientFor(v, id)
	if err != nil {
		return 0, err
	}
	call := func(ctx context.Context, req *api.GetRequest, opts ...grpc.CallOption) (grpc.ServerStreamingClient[api.BlockData], error) {
		req.Node = id[:] // another server may have its address meanwhile
		return conn.Get(ctx, req, opts...)
	}
	return p.checksums.receiveRange(ctx, call, b, from, to, sink)
}

// checksumCache has the checksums of the chunks of large blocks, which were checked against those of the blocks. It is safe for concurrent use.
type checksumCache struct {
	*lru.Cache[namespace.BlockID, []uint32]
}

// maxCachedChecksums bounds the blocks whose chunks' checksums are kept: 4 KB for each at most.
const maxCachedChecksums = 4096

func newChecksumCache() checksumCache {
	return checksumCache{lru.New[namespace.BlockID, []uint32](maxCachedChecksums)}
}

// getRangeCall asks a server for a part of a block.
type getRangeCall func(context.Context, *api.GetRequest, ...grpc.CallOption) (grpc.ServerStreamingClient[api.BlockData], error)

// receiveRange asks for a part of a block, and gives the data to sink, checked.
func (c checksumCache) receiveRange(ctx context.Context, call getRangeCall, b namespace.Block, from, to int64, sink func([]byte) error) (done int64, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	list, known := c.Get(b.ID)
	stream, err := call(ctx, &api.GetRequest{Block: EncodeBlock(b), From: uint32(from), To: uint32(to), Sums: b.Length > block.MaxSmall && !known})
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
				return done, &noCopyError{"the checksums of its chunks are not those of the block"}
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

// sinkError is an error of the reader, not of the server that is read from.
type sinkError struct{ err error }

func (e *sinkError) Error() string { return e.err.Error() }

func (e *sinkError) Unwrap() error { return e.err }

func (p *ReplicatedStore) getLocal(ctx context.Context, b namespace.Block, from, to int64, sink func([]byte) error) (done int64, err error) {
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

// checkPiece returns an error if a piece is not the block's data at an offset: whole chunks that match their sums, or all of a small
// block.
func checkPiece(b namespace.Block, sums []uint32, off, to int64, data []byte) error {
	end := off + int64(len(data))
	switch {
	case end > to:
		return fmt.Errorf("it gave %d bytes too many", end-to)
	case b.Length <= block.MaxSmall && (off != 0 || end != int64(b.Length)):
		return errors.New("it gave a part of a small block")
	case b.Length <= block.MaxSmall:
		if checksum(data) != b.CRC {
			return errors.New("what it gave does not match the block's checksum")
		}
		return nil
	case sums == nil:
		return errors.New("it gave no checksums")
	case off%block.Chunk != 0 || end%block.Chunk != 0 && end != int64(b.Length):
		return errors.New("it gave a part of a chunk")
	}
	for i := int64(0); i < int64(len(data)); i += block.Chunk {
		chunk := int((off + i) / block.Chunk)
		if checksum(data[i:min(i+block.Chunk, int64(len(data)))]) != sums[chunk] {
			return fmt.Errorf("what it gave does not match the checksum of chunk %d", chunk)
		}
	}
	return nil
}

// QueryBlocks asks a server which of some blocks it has; with read, only those count that it has just read whole from its disk. An error means
// that it does not answer, or has a later ring than the view's.
func (p *ReplicatedStore) QueryBlocks(ctx context.Context, v *Placement, id state.ID, list []namespace.Block, read bool) ([]bool, error) {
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
		return nil, errors.New("another server answered, or not about all of them")
	case resp.GetEpoch() != v.Epoch():
		return nil, fmt.Errorf("it goes by epoch %d of the ring, this server by %d", resp.GetEpoch(), v.Epoch())
	}
	return resp.GetHave(), nil
}
