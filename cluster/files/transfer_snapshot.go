package files

import (
	"bufio"
	"context"
	"errors"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// snapshotMessageBytes is the number of snapshot bytes per message.
const snapshotMessageBytes = 256 << 10

// Whole implements api.FilesServer.
func (s *Service) Whole(req *api.WholeRequest, stream grpc.ServerStreamingServer[api.WholeResponse]) error {
	ctx := stream.Context()
	if err := s.cluster.RequireRole(ctx, identity.Read); err != nil {
		return err
	}
	pin, err := s.cluster.Pin(ctx, req.GetPin())
	if err != nil {
		return err
	}
	st, err := s.waitApplied(ctx, pin.GetIndex())
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(snapshotSender{stream, pin.GetIndex()}, snapshotMessageBytes)
	if err := st.Files().FilesOnly().Snapshot(out); err != nil {
		return err
	}
	return out.Flush()
}

type snapshotSender struct {
	stream grpc.ServerStreamingServer[api.WholeResponse]
	index  uint64
}

func (s snapshotSender) Write(p []byte) (int, error) {
	if err := s.stream.Send(&api.WholeResponse{Index: s.index, Files: p}); err != nil {
		return 0, err
	}
	return len(p), nil
}

// snapshotReceiver reads the data sent by a snapshotSender.
type snapshotReceiver struct {
	stream grpc.ServerStreamingClient[api.WholeResponse]
	left   []byte
	began  func(index uint64) // called with the pin's index when the first message arrives
}

func (r *snapshotReceiver) Read(p []byte) (int, error) {
	for len(r.left) == 0 {
		resp, err := r.stream.Recv()
		if err != nil {
			return 0, err
		}
		r.left = resp.GetFiles()
		if r.began != nil {
			r.began(resp.GetIndex())
			r.began = nil
		}
	}
	n := copy(p, r.left)
	r.left = r.left[n:]
	return n, nil
}

// Snapshot implements sdfs.Backend.
func (b *Backend) Snapshot(ctx context.Context) (sdfs.Snapshot, error) {
	pin, request := b.pins.addPin(0)
	var whole sdfs.Snapshot
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	late := time.AfterFunc(openTimeout, cancel) // apply the same timeout as Open until the pin's index is known
	defer late.Stop()
	err := b.cl.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		stream, err := api.NewFilesClient(conn).Whole(ctx, &api.WholeRequest{Pin: request})
		if err != nil {
			return err
		}
		in := &snapshotReceiver{stream: stream, began: func(index uint64) {
			late.Stop()
			b.pins.setIndex(pin, index)
		}}
		if whole.Files, err = namespace.Restore(in); status.Code(err) == codes.Unimplemented {
			return nil
		}
		return err
	})
	if err == nil && whole.Files == nil {
		err = errors.New("the server runs an older version that cannot list the blocks of all files: upgrade it first")
	}
	if err != nil {
		b.pins.removePin(pin)
		return whole, err
	}
	whole.Release = func() { b.pins.removePin(pin) }
	return whole, nil
}
