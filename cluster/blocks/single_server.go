package blocks

import (
	"context"
	"errors"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// serveFromServer responds to a GetRequest using only the replica on the server named in the
// request.
func (p *ReplicatedStore) serveFromServer(req *api.GetRequest, stream grpc.ServerStreamingServer[api.BlockData]) error {
	id, err := parseBlockID(req.GetNode())
	if err != nil {
		return err
	}
	s := &singleServer{store: p, placement: p.Placement(), node: state.ID(id)}
	return s.withServerName(p.serveRange(req, stream,
		func(b namespace.Block, from, to int64, sink func([]byte) error) error {
			return s.read(stream.Context(), b, from, to, sink)
		}, s.checksums))
}

// singleServer reads blocks from only one server.
type singleServer struct {
	store     *ReplicatedStore
	placement *Placement
	node      state.ID
}

func (s *singleServer) read(ctx context.Context, b namespace.Block, from, to int64, sink func([]byte) error) error {
	if s.node == s.store.self.Node && !s.store.local.Has(b) {
		return status.Errorf(codes.NotFound, "block %s is not on this server", b.ID)
	}
	_, err := s.store.getWithTimeout(ctx, s.placement, s.node, b, from, to, 5*s.store.slowAfter, sink)
	return err
}

// checksums returns the checksums of a large block's chunks. They may come from any server, because
// they are verified against the block's checksum.
func (s *singleServer) checksums(ctx context.Context, b namespace.Block) ([]uint32, error) {
	if sums, ok := s.store.checksums.Get(b.ID); ok {
		return sums, nil
	}
	if s.node == s.store.self.Node {
		if !s.store.local.Has(b) {
			return nil, status.Errorf(codes.NotFound, "block %s is not on this server", b.ID)
		}
		return s.store.local.ChunkChecksums(ctx, b)
	}
	if err := s.read(ctx, b, 0, min(block.Chunk, int64(b.Length)), func([]byte) error { return nil }); err != nil {
		return nil, err
	}
	sums, ok := s.store.checksums.Get(b.ID)
	if !ok {
		return nil, errors.New("received no checksums")
	}
	return sums, nil
}

// withServerName adds the server's name to an error.
func (s *singleServer) withServerName(err error) error {
	if err == nil {
		return nil
	}
	var loss *noCopyError
	if errors.As(err, &loss) {
		err = status.Error(codes.NotFound, loss.text)
	}
	st := status.Convert(EncodeError(err))
	return status.Errorf(st.Code(), "%s: %s", s.placement.Name(s.node), st.Message())
}
