package blocks

import (
	"bytes"
	"context"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Service serves this server's blocks to other servers. The code that registers it must authorize
// callers. The methods are documented in the .proto file.
type Service struct {
	api.UnimplementedBlocksServer
	Store *ReplicatedStore
	// ReplicationStatus returns the number of blocks missing from this server, the number of those
	// blocks that exist on no server, and the log index at which they were counted. The field may
	// be nil.
	ReplicationStatus func() (missing, lost int64, index uint64)
	// CertificateEnds returns the expiration time of the server's certificate. If it is nil or
	// returns the zero time, the server has no certificate.
	CertificateEnds func() time.Time
	// FreeableBlocks reports which blocks are no longer needed by any log entry or reader. It works
	// only on the leader.
	FreeableBlocks func(ctx context.Context, ids []namespace.BlockID, index uint64) ([]bool, error)
}

func (s *Service) putResponse() *api.PutResponse {
	self := s.Store.self
	return &api.PutResponse{Node: self.Node[:], Incarnation: self.Incarnation}
}

// Put implements api.BlocksServer.
func (s *Service) Put(stream grpc.ClientStreamingServer[api.PutRequest, api.PutResponse]) error {
	if err := s.put(stream); err != nil {
		return EncodeError(err)
	}
	return stream.SendAndClose(s.putResponse())
}

func (s *Service) put(stream grpc.ClientStreamingServer[api.PutRequest, api.PutResponse]) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	id, err := parseBlockID(first.GetId())
	if err != nil {
		return err
	}
	w, err := s.Store.local.NewBlock(stream.Context(), DecodeHeader(first.GetHead()), id)
	if err != nil {
		return err
	}
	end, err := ReceiveBlock(stream, w)
	if err == nil && end.ID != id {
		err = status.Error(codes.InvalidArgument, "the block ID changed during the upload")
	}
	if err != nil {
		return errors.Join(err, w.Abort())
	}
	return w.Finish(end)
}

// ReceiveBlock copies a block's data from the stream to w. It returns the block's description,
// which the data is expected to match.
func ReceiveBlock(stream interface {
	Recv() (*api.PutRequest, error)
}, w io.Writer) (namespace.Block, error) {
	for {
		m, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return namespace.Block{}, status.Error(codes.InvalidArgument,
				"the stream ended before the end of the block")
		}
		if err != nil {
			return namespace.Block{}, err
		}
		if m.GetEnd() != nil {
			return DecodeBlock(m.GetEnd())
		}
		if _, err := w.Write(m.GetData()); err != nil {
			return namespace.Block{}, err
		}
	}
}

func parseBlockID(b []byte) (namespace.BlockID, error) {
	if len(b) != 16 {
		return namespace.BlockID{}, status.Errorf(codes.InvalidArgument, "invalid ID length: %d bytes", len(b))
	}
	return namespace.BlockID(b), nil
}

// PutSmall implements api.BlocksServer.
func (s *Service) PutSmall(ctx context.Context, req *api.PutSmallRequest) (*api.PutResponse, error) {
	small := make([]SmallBlock, len(req.GetBlocks()))
	for i, m := range req.GetBlocks() {
		b, err := DecodeBlock(m.GetBlock())
		if err != nil {
			return nil, err
		}
		small[i] = SmallBlock{Block: b, Data: m.GetData()}
	}
	if err := s.Store.local.PutSmall(ctx, DecodeHeader(req.GetHead()), small); err != nil {
		return nil, EncodeError(err)
	}
	return s.putResponse(), nil
}

// Get implements api.BlocksServer.
func (s *Service) Get(req *api.GetRequest, stream grpc.ServerStreamingServer[api.BlockData]) error {
	if asked := req.GetNode(); len(asked) > 0 && !bytes.Equal(asked, s.Store.self.Node[:]) {
		return status.Error(codes.Unavailable, "the address now belongs to another server: "+s.Store.self.Node.Short())
	}
	err := s.Store.serveRange(req, stream, func(b namespace.Block, from, to int64, sink func([]byte) error) error {
		if !s.Store.local.Has(b) {
			return status.Errorf(codes.NotFound, "block %s is not on this server", b.ID)
		}
		_, err := s.Store.getLocal(stream.Context(), b, from, to, sink)
		return err
	}, s.Store.local.ChunkChecksums)
	if err != nil {
		return EncodeError(err)
	}
	return serveMore(req.GetMore(), stream, func(b namespace.Block, p []byte) error {
		if !s.Store.local.Has(b) {
			return &noCopyError{"the block is not on this server"}
		}
		return s.Store.local.Read(stream.Context(), b, 0, p, false)
	})
}

// serveRange responds to a GetRequest with data from the given read function.
func (p *ReplicatedStore) serveRange(req *api.GetRequest, stream grpc.ServerStreamingServer[api.BlockData],
	read func(b namespace.Block, from, to int64, sink func([]byte) error) error,
	sums func(context.Context, namespace.Block) ([]uint32, error),
) error {
	b, err := DecodeBlock(req.GetBlock())
	if err != nil {
		return err
	}
	from, to := int64(req.GetFrom()), int64(req.GetTo())
	if from >= to || to > int64(b.Length) || from%block.Chunk != 0 || to%block.Chunk != 0 && to != int64(b.Length) ||
		b.Length <= block.MaxSmall && (from != 0 || to != int64(b.Length)) {
		return status.Errorf(codes.InvalidArgument, "cannot read bytes %d to %d of a %d-byte block", from, to, b.Length)
	}
	if req.GetSums() && b.Length > block.MaxSmall {
		list, err := sums(stream.Context(), b)
		if err != nil {
			return err
		}
		if err := stream.Send(&api.BlockData{Sums: list}); err != nil {
			return err
		}
	}
	return read(b, from, to, func(part []byte) error { return stream.Send(&api.BlockData{Data: part}) })
}

// ServeBlock responds to a GetRequest with data from any intact replica, or from the server named
// in the request. The error is a gRPC status.
func (p *ReplicatedStore) ServeBlock(req *api.GetRequest, stream grpc.ServerStreamingServer[api.BlockData]) error {
	if len(req.GetNode()) > 0 {
		return p.serveFromServer(req, stream)
	}
	ctx := stream.Context()
	err := p.serveRange(req, stream, func(b namespace.Block, from, to int64, sink func([]byte) error) error {
		_, err := p.ReadRange(ctx, b, from, to, func(_ int64, part []byte) error { return sink(part) })
		return err
	}, p.ChunkChecksums)
	if err != nil || len(req.GetMore()) == 0 {
		return EncodeError(err)
	}
	list, err := decodeSmall(req.GetMore())
	if err != nil {
		return err
	}
	p.Prefetch(ctx, list, len(list))
	return serveMore(req.GetMore(), stream, func(b namespace.Block, to []byte) error {
		return p.Read(ctx, b, 0, to, true)
	})
}

// Fetch implements api.BlocksServer.
func (s *Service) Fetch(ctx context.Context, req *api.FetchRequest) (*api.PutResponse, error) {
	b, err := DecodeBlock(req.GetBlock())
	if err != nil {
		return nil, err
	}
	var from []state.ID
	for _, f := range req.GetFrom() {
		id, err := parseBlockID(f)
		if err != nil {
			return nil, err
		}
		from = append(from, state.ID(id))
	}
	if err := s.Store.FetchCopy(ctx, DecodeHeader(req.GetHead()), b, from); err != nil {
		return nil, EncodeError(err)
	}
	return s.putResponse(), nil
}

// Have implements api.BlocksServer.
func (s *Service) Have(ctx context.Context, req *api.HaveRequest) (*api.HaveResponse, error) {
	p := s.Store
	st := p.log.State()
	if index := max(req.GetEpoch(), req.GetIndex()); index > st.Index() {
		wait, cancel := context.WithTimeout(ctx, admitTimeout)
		defer cancel()
		var err error
		if st, err = p.log.WaitApplied(wait, index); err != nil {
			return nil, status.Error(codes.Aborted, "this server has not caught up with the Raft log")
		}
	}
	if req.GetRead() { // the caller may delete its replica based on this response
		p.local.LockCopies(true)
		defer p.local.LockCopies(false)
	}
	resp := &api.HaveResponse{Node: p.self.Node[:], Incarnation: p.self.Incarnation, Epoch: st.Epoch()}
	for _, m := range req.GetBlocks() {
		b, err := DecodeBlock(m)
		if err != nil {
			return nil, err
		}
		has := p.local.Has(b)
		if has && req.GetRead() {
			has = p.local.QuarantineIfDifferent(ctx, b) == nil
			if err := ctx.Err(); err != nil {
				return nil, EncodeError(err)
			}
		}
		resp.Have = append(resp.Have, has)
	}
	return resp, nil
}

// MayFree implements api.BlocksServer.
func (s *Service) MayFree(ctx context.Context, req *api.MayFreeRequest) (*api.MayFreeResponse, error) {
	ids := make([]namespace.BlockID, len(req.GetIds()))
	for i, raw := range req.GetIds() {
		var err error
		if ids[i], err = parseBlockID(raw); err != nil {
			return nil, err
		}
	}
	may, err := s.FreeableBlocks(ctx, ids, req.GetIndex())
	if err != nil {
		return nil, EncodeError(err)
	}
	return &api.MayFreeResponse{May: may}, nil
}
