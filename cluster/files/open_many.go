package files

import (
	"bytes"
	"context"
	"errors"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Limits for OpenMany.
const (
	maxOpened       = 4096     // files per request
	maxInlineBytes  = 64 << 10 // largest file whose contents are included
	maxListedBlocks = 64       // maximum number of blocks listed for a file
	maxMessageBytes = 1 << 20  // approximate message size
	eachFileCost    = 128      // approximate overhead in bytes per file
)

// OpenMany implements api.FilesServer.
func (s *Service) OpenMany(req *api.OpenManyRequest, stream grpc.ServerStreamingServer[api.OpenManyResponse]) error {
	ctx := stream.Context()
	if err := s.cluster.RequireRole(ctx, identity.Read); err != nil {
		return err
	}
	if len(req.GetNames()) > maxOpened {
		return status.Errorf(codes.InvalidArgument, "too many files in one request: %d (the limit is %d)",
			len(req.GetNames()), maxOpened)
	}
	pin, err := s.cluster.Pin(ctx, req.GetPin())
	if err != nil {
		return err
	}
	st, err := s.waitApplied(ctx, pin.GetIndex())
	if err != nil {
		return err
	}
	resp, size := &api.OpenManyResponse{Index: pin.GetIndex()}, 0
	for _, name := range req.GetNames() {
		opened := &api.OpenedFile{}
		if f, ok := st.Files().Get(name); ok {
			opened.File = EncodeFile(name, f)
			if f.Blocks.Len() <= maxListedBlocks {
				list := blocksOfFile(f)
				opened.Blocks = namespace.PackBlocks(list)
				if req.GetData() && f.Blocks.Size() <= maxInlineBytes {
					opened.Data = s.readLocalBlocks(ctx, list)
				}
			}
		}
		resp.Files = append(resp.Files, opened)
		if size += eachFileCost + len(name) + len(opened.Blocks) + len(opened.Data); size >= maxMessageBytes {
			if err := stream.Send(resp); err != nil {
				return err
			}
			resp, size = &api.OpenManyResponse{Index: pin.GetIndex()}, 0
		}
	}
	return stream.Send(resp)
}

func blocksOfFile(f *namespace.File) []namespace.Block {
	list := make([]namespace.Block, 0, f.Blocks.Len())
	for _, b := range f.Blocks.All() {
		list = append(list, b)
	}
	return list
}

// readLocalBlocks returns the concatenated data of blocks on this server. It returns nil if any
// block is missing or unreadable, and the client then fetches the blocks individually.
func (s *Service) readLocalBlocks(ctx context.Context, list []namespace.Block) []byte {
	var data []byte
	for _, b := range list {
		if !s.blocks.Local().Has(b) {
			return nil
		}
		part := make([]byte, b.Length)
		if err := s.blocks.Read(ctx, b, 0, part, false); err != nil {
			return nil
		}
		data = append(data, part...)
	}
	return data
}

// OpenMany implements sdfs.Backend.
func (b *Backend) OpenMany(ctx context.Context, names []string) ([]sdfs.Content, error) {
	pin, request := b.pins.addPin(0)
	defer b.pins.removePin(pin)
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	keeper, keeps := b.blocks.(blockCache)
	var found []*api.OpenedFile
	index := uint64(0)
	err := b.cl.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		found = nil
		stream, err := api.NewFilesClient(conn).OpenMany(ctx,
			&api.OpenManyRequest{Names: names, Pin: request, Data: keeps})
		err = receiveAll(stream, err, func(resp *api.OpenManyResponse) {
			found, index = append(found, resp.GetFiles()...), resp.GetIndex()
		})
		if status.Code(err) == codes.Unimplemented { // the server is too old to support OpenMany
			found, err = make([]*api.OpenedFile, len(names)), nil
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	if len(found) != len(names) {
		return nil, status.Errorf(codes.Internal, "requested %d files but received %d", len(names), len(found))
	}
	list := make([]sdfs.Content, len(names))
	for i, f := range found {
		switch {
		case f == nil || f.GetFile().GetBlocks() > 0 && len(f.GetBlocks()) == 0:
			list[i], err = b.Open(ctx, names[i])
		case f.GetFile() != nil:
			list[i], err = b.decodeOpened(f, index, keeper)
		}
		if err != nil && !errors.Is(err, sdfs.ErrNotFound) {
			for _, c := range list {
				if c.File != nil {
					c.Release()
				}
			}
			return nil, err
		}
	}
	return list, nil
}

// blockCache caches block data that arrived before it was requested.
type blockCache interface {
	CacheSmall(b namespace.Block, data []byte)
}

func (b *Backend) decodeOpened(f *api.OpenedFile, index uint64, k blockCache) (sdfs.Content, error) {
	list, err := namespace.UnpackBlocks(f.GetBlocks())
	if err != nil {
		return sdfs.Content{}, err
	}
	file := decodeFile(f.GetFile())
	file.Blocks = namespace.Blocks{}.Append(list...)
	if data := f.GetData(); k != nil && int64(len(data)) == file.Blocks.Size() {
		for off, one := range file.Blocks.All() {
			k.CacheSmall(one, bytes.Clone(data[off:off+int64(one.Length)]))
		}
	}
	pin, _ := b.pins.addPin(index)
	return sdfs.Content{File: file, Release: func() { b.pins.removePin(pin) }}, nil
}
