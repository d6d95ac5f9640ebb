package link

import (
	"errors"
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/state"
)

// Error means that a link broke or that its peer violated the protocol. It does not indicate a
// problem with the query.
//
// The gRPC status code identifies the cause. Aborted means that the peer's part of the attempt
// ended, and the peer reports the reason itself. InvalidArgument and DataLoss mean that one end
// violated the protocol. Any other code means that the connection was lost.
type Error struct {
	Peer state.ID
	Err  error
	code codes.Code
}

// Error implements error.
func (e *Error) Error() string {
	return fmt.Sprintf("link with node %s: %v", e.Peer.Short(), e.Err)
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// GRPCStatus returns the status that is sent to the other end.
func (e *Error) GRPCStatus() *status.Status { return status.New(e.code, e.Error()) }

// connectionError returns the error for a failed stream.
func connectionError(peer state.ID, err error) error {
	code := codes.Unavailable
	if s, ok := status.FromError(err); ok && s.Code() != codes.OK {
		code = s.Code()
		err = errors.New(s.Message())
	}
	return &Error{Peer: peer, Err: err, code: code}
}

// protocolError returns the error for a protocol violation by the peer.
func protocolError(peer state.ID, code codes.Code, format string, args ...any) error {
	return &Error{Peer: peer, Err: fmt.Errorf(format, args...), code: code}
}
