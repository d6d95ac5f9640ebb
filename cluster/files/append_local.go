package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
)

// StageLocal implements api.FilesServer.
func (s *Service) StageLocal(
	req *api.StageLocalRequest, stream grpc.ServerStreamingServer[api.StageLocalResponse],
) error {
	ctx := stream.Context()
	if err := s.cluster.RequireRole(ctx, identity.Admin); err != nil {
		return err
	}
	id, err := parseNodeID(req.GetNode())
	if err != nil {
		return err
	}
	v := s.blocks.Placement()
	if id != s.blocks.Self().Node {
		if req.GetForwarded() {
			return status.Errorf(codes.Aborted, "the request reached server %s instead of %s",
				v.Name(s.blocks.Self().Node), v.Name(id))
		}
		if err := s.forwardStage(ctx, v, id, req, stream); err != nil {
			return status.Errorf(codes.Aborted, "%s: %s", v.Name(id), status.Convert(err).Message())
		}
		return nil
	}
	err = s.stageFile(ctx, blocks.DecodeHeader(req.GetHead()), req.GetPath(), func(part *api.StageResponse) error {
		return stream.Send(&api.StageLocalResponse{Staged: part})
	})
	var refused *localFileError
	if errors.As(err, &refused) {
		return stream.Send(&api.StageLocalResponse{Refused: fmt.Sprintf("%s: %s", v.Name(id), refused.Error())})
	}
	return blocks.EncodeError(err)
}

// forwardStage forwards a request to the server named in the request.
func (s *Service) forwardStage(
	ctx context.Context, v *blocks.Placement, id state.ID, req *api.StageLocalRequest,
	to grpc.ServerStreamingServer[api.StageLocalResponse],
) error {
	conn, err := s.blocks.ConnectTo(v, id)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	req.Forwarded = true
	stream, err := api.NewFilesClient(conn).StageLocal(ctx, req)
	if err != nil {
		return err
	}
	for {
		resp, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := to.Send(resp); err != nil {
			return err
		}
	}
}

// localFileError is an error reading a file on this server's disk. Retrying would not help.
type localFileError struct {
	path string
	err  error
}

func (e *localFileError) Error() string {
	var p *fs.PathError
	if errors.As(e.err, &p) {
		return fmt.Sprintf("%s: %v", e.path, p.Err)
	}
	return fmt.Sprintf("%s: %v", e.path, e.err)
}

// stageFile stores a local file as blocks and calls the report function for each block. It reads up
// to the size that the file had when it was opened.
func (s *Service) stageFile(
	ctx context.Context, h blocks.WriteHeader, path string, report func(*api.StageResponse) error,
) error {
	open := openPublic
	if s.cluster.MayReadPrivate() {
		open = openAny
	}
	f, size, err := openRegular(path, open)
	if err != nil {
		return &localFileError{path, err}
	}
	defer func() { _ = f.Close() }() // the file was only read
	in := io.NewSectionReader(f, 0, size)
	for left := size; left > 0; {
		n := min(left, blocks.MaxBlock)
		st := &blockReceiver{s: s, ctx: ctx, head: h}
		if err := copyExactly(ctx, st, in, n); err != nil {
			st.abort()
			if errors.Is(err, io.ErrUnexpectedEOF) {
				err = &localFileError{path, errors.New("the file was truncated while it was being read")}
			}
			return err
		}
		b, holders, err := st.finish()
		if err != nil {
			return err
		}
		if err := report(EncodeStaged(b, holders)); err != nil {
			return err
		}
		left -= n
	}
	return nil
}

// readWithoutWait opens a file for reading without blocking on a pipe that has no writer.
const readWithoutWait = os.O_RDONLY | syscall.O_NONBLOCK

var errIrregular = errors.New("not a regular file")

// openAny opens any file that this server has permission to read.
func openAny(path string) (*os.File, error) { return os.OpenFile(path, readWithoutWait, 0) }

// openRegular opens a regular file and returns its size. It rejects pipes and devices, which could
// block the server forever.
func openRegular(path string, open func(string) (*os.File, error)) (*os.File, int64, error) {
	f, err := open(path)
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = errIrregular
	}
	if err != nil {
		_ = f.Close() // nothing was written
		return nil, 0, err
	}
	return f, info.Size(), nil
}

// copyExactly copies exactly n bytes from the input to w.
func copyExactly(ctx context.Context, w io.Writer, in io.Reader, n int64) error {
	buf := make([]byte, min(n, 1<<20))
	for n > 0 && ctx.Err() == nil {
		part := buf[:min(n, int64(len(buf)))]
		if _, err := io.ReadFull(in, part); err != nil {
			if errors.Is(err, io.EOF) {
				err = io.ErrUnexpectedEOF
			}
			return err
		}
		if _, err := w.Write(part); err != nil {
			return err
		}
		n -= int64(len(part))
	}
	return ctx.Err()
}
