package files

import (
	"context"
	"errors"
	"io"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// manifest is a file's metadata and block list as of a log index.
type manifest struct {
	index    uint64
	file     *namespace.File // nil if the file does not exist
	copyTime int64           // for a stale read, the time of the server's copy of the log, in microseconds; otherwise 0
}

// blocksPerMessage is the maximum number of blocks in one message of a manifest. Each block takes
// 24 bytes.
const blocksPerMessage = 16 << 10

// receiveManifest opens a file on a server and receives its manifest.
func receiveManifest(ctx context.Context, conn grpc.ClientConnInterface, req *api.OpenRequest) (*manifest, error) {
	stream, err := api.NewFilesClient(conn).Open(ctx, req)
	if err != nil {
		return nil, err
	}
	var m manifest
	var list []namespace.Block
	for {
		resp, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		if f := resp.GetFile(); f != nil {
			m.index, m.file, m.copyTime = resp.GetIndex(), decodeFile(f), resp.GetCopyMicros()
		}
		part, err := namespace.UnpackBlocks(resp.GetBlocks())
		if err != nil {
			return nil, err
		}
		list = append(list, part...)
	}
	if m.file != nil {
		m.file.Blocks = namespace.Blocks{}.Append(list...)
	}
	return &m, nil
}

// decodeFile converts a file's metadata from its wire format. The result has no blocks.
func decodeFile(f *api.File) *namespace.File {
	return &namespace.File{
		ID: f.GetId(), Generation: f.GetGeneration(), Version: f.GetVersion(), Created: f.GetCreatedMicros(),
		Modified: f.GetModifiedMicros(),
	}
}

// sendManifest streams a file's manifest to a client. The caller provides the first message, to
// which sendManifest adds the file's metadata.
func sendManifest(
	stream grpc.ServerStreamingServer[api.OpenResponse], first *api.OpenResponse, name string, f *namespace.File,
) error {
	first.File = EncodeFile(name, f)
	list := make([]namespace.Block, 0, min(blocksPerMessage, f.Blocks.Len()))
	for _, b := range f.Blocks.All() {
		list = append(list, b)
		if len(list) == blocksPerMessage {
			first.Blocks = namespace.PackBlocks(list)
			if err := stream.Send(first); err != nil {
				return err
			}
			first, list = &api.OpenResponse{}, list[:0]
		}
	}
	first.Blocks = namespace.PackBlocks(list)
	return stream.Send(first)
}

// EncodeFile converts a file's metadata to its wire format.
func EncodeFile(name string, f *namespace.File) *api.File {
	return &api.File{
		Name: name, Id: f.ID, Generation: f.Generation, Version: f.Version, Bytes: f.Blocks.Size(),
		Blocks:        int64(f.Blocks.Len()),
		CreatedMicros: f.Created, ModifiedMicros: f.Modified,
	}
}
