package files

import (
	"context"
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Merge implements api.FilesServer. The merge runs on this server to avoid sending the blocks to
// the client and back.
func (s *Service) Merge(ctx context.Context, req *api.MergeRequest) (*api.MergeResponse, error) {
	if err := s.cluster.RequireRole(ctx, identity.Write); err != nil {
		return nil, err
	}
	if err := s.cluster.RequireAccessTo(ctx, req.GetName()); err != nil {
		return nil, err
	}
	before, err := s.ownStore.Stat(ctx, req.GetName())
	if err == nil {
		err = s.ownStore.Merge(ctx, req.GetName())
	}
	var after sdfs.FileInfo
	if err == nil {
		after, err = s.ownStore.Stat(ctx, req.GetName())
	}
	var refused *namespace.Refusal
	switch {
	case errors.As(err, &refused):
		return &api.MergeResponse{Refusal: client.EncodeRefusal(refused)}, nil
	case errors.Is(err, sdfs.ErrClosed):
		return nil, status.Error(codes.Aborted, "the server is stopping")
	case err != nil:
		if st := blocks.EncodeError(err); status.Code(st) != codes.Internal {
			return nil, st
		}
		return nil, status.Error(codes.Aborted, err.Error()) // a merge is safe to retry
	}
	return &api.MergeResponse{Before: int64(before.Blocks), After: int64(after.Blocks)}, nil
}
