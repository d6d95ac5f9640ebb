package blocks

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// messageBytes is the number of block bytes per message. It is a multiple of the chunk size.
const messageBytes = 8 * block.Chunk

// EncodeBlock converts a block to its wire format.
func EncodeBlock(b namespace.Block) *api.Block {
	return &api.Block{Id: b.ID[:], Length: b.Length, Crc: b.CRC}
}

// DecodeBlock converts a block from its wire format.
func DecodeBlock(m *api.Block) (namespace.Block, error) {
	b := namespace.Block{Length: m.GetLength(), CRC: m.GetCrc()}
	if copy(b.ID[:], m.GetId()) != len(b.ID) || len(m.GetId()) != len(b.ID) || b.Length == 0 ||
		b.Length > namespace.MaxBlock {
		return b, status.Errorf(codes.InvalidArgument, "invalid block: %d-byte ID, %d bytes of content",
			len(m.GetId()), m.GetLength())
	}
	return b, nil
}

func encodeHeader(h WriteHeader) *api.PutHead {
	return &api.PutHead{Lease: h.Lease, Index: h.Index, Epoch: h.Epoch}
}

// DecodeHeader converts a header from its wire format.
func DecodeHeader(m *api.PutHead) WriteHeader {
	return WriteHeader{Lease: m.GetLease(), Index: m.GetIndex(), Epoch: m.GetEpoch()}
}

func decodeHolder(node []byte, incarnation uint64) (state.Holder, error) {
	h := state.Holder{Incarnation: incarnation}
	if copy(h.Node[:], node) != len(h.Node) {
		return h, errors.New("the response does not identify its server")
	}
	return h, nil
}

// EncodeError converts an error to a gRPC status.
func EncodeError(err error) error {
	if err == nil {
		return nil
	}
	if s, ok := status.FromError(err); ok && s.Code() != codes.Unknown {
		return err
	}
	code := codes.Internal
	var corrupt *block.CorruptError
	switch {
	case errors.Is(err, ErrFull):
		code = codes.ResourceExhausted
	case errors.Is(err, ErrNoAnswer):
		code = codes.Unavailable
	case errors.As(err, &corrupt), errors.Is(err, ErrNoCopy):
		code = codes.DataLoss
	case errors.Is(err, ErrTooFewCopies):
		code = codes.Aborted
	case errors.Is(err, context.DeadlineExceeded):
		code = codes.DeadlineExceeded
	case errors.Is(err, context.Canceled):
		code = codes.Canceled
	}
	return status.Error(code, err.Error())
}

// decodeError converts a gRPC status to one of this package's errors.
func decodeError(err error) error {
	if err == nil {
		return nil
	}
	text := status.Convert(err).Message()
	switch status.Code(err) {
	case codes.ResourceExhausted:
		return &remoteError{text, ErrFull}
	case codes.Canceled:
		return fmt.Errorf("%s: %w", text, context.Canceled)
	case codes.NotFound, codes.DataLoss:
		return &noCopyError{text}
	case codes.PermissionDenied, codes.Unauthenticated, codes.InvalidArgument:
		return err // any other server would reject the request too
	}
	return errors.New(text)
}

// remoteError is an error received from another server.
type remoteError struct {
	text string
	is   error
}

func (e *remoteError) Error() string { return e.text }
func (e *remoteError) Unwrap() error { return e.is }

// noCopyError means that a server's replica of a block is missing or damaged.
type noCopyError struct{ text string }

func (e *noCopyError) Error() string { return e.text }

// isNoCopy reports whether err means that a server has no intact replica, rather than that it
// failed to respond.
func isNoCopy(err error) bool {
	var loss *noCopyError
	var corrupt *block.CorruptError
	return errors.As(err, &loss) || errors.As(err, &corrupt)
}
