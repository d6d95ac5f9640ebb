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

// messageBytes is how many bytes of a block one message carries: a whole number of chunks.
const messageBytes = 8 * block.Chunk

// EncodeBlock returns a block in the form of the wire.
func EncodeBlock(b namespace.Block) *api.Block {
	return &api.Block{Id: b.ID[:], Length: b.Length, Crc: b.CRC}
}

// DecodeBlock reads a block off the wire.
func DecodeBlock(m *api.Block) (namespace.Block, error) {
	b := namespace.Block{Length: m.GetLength(), CRC: m.GetCrc()}
	if copy(b.ID[:], m.GetId()) != len(b.ID) || len(m.GetId()) != len(b.ID) || b.Length == 0 || b.Length > namespace.MaxBlock {
		return b, status.Errorf(codes.InvalidArgument, "not a block: an id of %d bytes, and %d bytes of content", len(m.GetId()), m.GetLength())
	}
	return b, nil
}

func encodeHeader(h WriteHeader) *api.PutHead {
	return &api.PutHead{Lease: h.Lease, Index: h.Index, Epoch: h.Epoch}
}

// DecodeHeader reads a header off the wire.
func DecodeHeader(m *api.PutHead) WriteHeader {
	return WriteHeader{Lease: m.GetLease(), Index: m.GetIndex(), Epoch: m.GetEpoch()}
}

func decodeHolder(node []byte, incarnation uint64) (state.Holder, error) {
	h := state.Holder{Incarnation: incarnation}
	if copy(h.Node[:], node) != len(h.Node) {
		return h, errors.New("the answer does not say from which server it is")
	}
	return h, nil
}

// EncodeError turns an error into a status of gRPC.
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

// decodeError turns a status into an error of this package.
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
		return err // no other server will do it either
	}
	return errors.New(text)
}

// remoteError is an error in another server's words.
type remoteError struct {
	text string
	is   error
}

func (e *remoteError) Error() string { return e.text }
func (e *remoteError) Unwrap() error { return e.is }

// noCopyError means that a server does not have a block, or that its copy is damaged.
type noCopyError struct{ text string }

func (e *noCopyError) Error() string { return e.text }

// isNoCopy reports whether an error means that a server has no whole copy, rather than that it did not answer.
func isNoCopy(err error) bool {
	var loss *noCopyError
	var corrupt *block.CorruptError
	return errors.As(err, &loss) || errors.As(err, &corrupt)
}
