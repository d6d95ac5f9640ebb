package blocks

import (
	"context"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Usage implements api.BlocksServer.
func (s *Service) Usage(context.Context, *api.UsageRequest) (*api.UsageResponse, error) {
	p := s.Store
	u := p.local.store.Usage()
	resp := &api.UsageResponse{
		Node: p.self.Node[:], Blocks: int64(u.Blocks), DiskBytes: u.DiskBytes, DeadBytes: u.DeadBytes,
		TrashBytes:  u.TrashBytes,
		MemoryBytes: u.MemoryBytes, CacheBytes: u.CacheBytes + p.cache.Cost(), FreeBytes: vfs.Free(p.local.cfg.FS),
		Bad: p.local.damages.count(),
	}
	if n, ok := p.log.State().Node(p.self.Node); ok {
		resp.Name = n.Name
	}
	if s.ReplicationStatus != nil {
		resp.Missing, resp.Lost, resp.CheckedIndex = s.ReplicationStatus()
	}
	if s.CertificateEnds != nil {
		if ends := s.CertificateEnds(); !ends.IsZero() {
			resp.CertificateEndsMicros = ends.UnixMicro()
		}
	}
	return resp, nil
}

// blocksPerMessage is the maximum number of blocks in one message of a listing.
const blocksPerMessage = 16 << 10

// List implements api.BlocksServer.
func (s *Service) List(_ *api.ListRequest, stream grpc.ServerStreamingServer[api.ListResponse]) error {
	var list []namespace.Block
	send := func() error {
		err := stream.Send(&api.ListResponse{Blocks: namespace.PackBlocks(list)})
		list = list[:0]
		return err
	}
	for id := range s.Store.local.IDs() {
		length, ok := s.Store.local.store.Has(id)
		if !ok {
			continue // freed concurrently
		}
		if list = append(list, namespace.Block{ID: id, Length: length}); len(list) == blocksPerMessage {
			if err := send(); err != nil {
				return err
			}
		}
	}
	if len(list) == 0 {
		return nil
	}
	return send()
}
