package files

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/sdfs/placement"
)

// heldPerMessage is the maximum number of blocks in one message.
const heldPerMessage = 1000

// Held implements api.FilesServer.
func (s *Service) Held(req *api.HeldRequest, stream grpc.ServerStreamingServer[api.HeldResponse]) error {
	ctx := stream.Context()
	if err := s.cluster.RequireRole(ctx, identity.Read); err != nil {
		return err
	}
	id, err := parseNodeID(req.GetNode())
	if err != nil {
		return err
	}
	list, err := s.listBlocks(ctx, id)
	if err != nil {
		return status.Errorf(codes.Aborted, "%s: %s", s.blocks.Placement().Name(id), status.Convert(err).Message())
	}
	// Read the state after listing the blocks, so that it includes blocks committed in the
	// meantime.
	st, err := s.latestState(ctx)
	if err != nil {
		return err
	}
	v := s.blocks.PlacementOf(st)
	files := findFiles(st.Files(), list)
	resp := &api.HeldResponse{}
	for i, b := range list {
		resp.Blocks = append(resp.Blocks, &api.HeldBlock{
			Block: blocks.EncodeBlock(b), File: files[i].name, Offset: files[i].off,
			Owner: slices.Contains(v.Owners(placement.Position(b.ID)), [16]byte(id)),
		})
		if len(resp.Blocks) == heldPerMessage {
			if err := stream.Send(resp); err != nil {
				return err
			}
			resp = &api.HeldResponse{}
		}
	}
	return stream.Send(resp)
}

func parseNodeID(b []byte) (state.ID, error) {
	if len(b) != len(state.ID{}) {
		return state.ID{}, status.Errorf(codes.InvalidArgument, "invalid server ID length: %d bytes", len(b))
	}
	return state.ID(b), nil
}

// listBlocks returns all blocks on a server, sorted by ID.
func (s *Service) listBlocks(ctx context.Context, id state.ID) ([]namespace.Block, error) {
	store, err := s.blocksClient(s.blocks.Placement(), id)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := store.List(ctx, &api.ListRequest{})
	if err != nil {
		return nil, err
	}
	var list []namespace.Block
	for {
		resp, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return list, nil
		}
		if err != nil {
			return nil, err
		}
		part, err := namespace.UnpackBlocks(resp.GetBlocks())
		if err != nil {
			return nil, err
		}
		list = append(list, part...)
	}
}

// filePosition is the location of a block in a file.
type filePosition struct {
	name string // empty if no file references the block
	off  int64
}

// findFiles returns the file and offset of each block in the list. The list must be sorted by ID.
func findFiles(files *namespace.State, list []namespace.Block) []filePosition {
	found := make([]filePosition, len(list))
	for name, f := range files.Files("") {
		for off, b := range f.Blocks.All() {
			if i, ok := slices.BinarySearchFunc(list, b.ID, compareBlock); ok {
				found[i] = filePosition{name, off}
			}
		}
	}
	return found
}

func compareBlock(b namespace.Block, id namespace.BlockID) int { return bytes.Compare(b.ID[:], id[:]) }
