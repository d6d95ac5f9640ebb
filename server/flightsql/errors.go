package flightsql

import (
	"errors"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/server/session"
)

// Errors that end a call early.
var (
	errCancelled = status.Error(codes.Canceled, "the query was canceled")
	errPause     = status.Error(codes.DeadlineExceeded, "the client has not read any data for a minute")
	errSilent    = status.Error(codes.DeadlineExceeded, "the client has not sent any data for a minute")
	errGone      = status.Error(codes.Canceled, "the client disconnected")
)

// maxErrorBytes limits the length of an error message. The message is sent in a header, and Java
// clients accept only 8 KB of headers.
const maxErrorBytes = 2000

// statusOf converts err to a gRPC status error.
func statusOf(err error) error {
	if err == nil {
		return nil
	}
	if s, ok := errors.AsType[interface {
		error
		GRPCStatus() *status.Status
	}](err); ok {
		return s
	}
	text := err.Error()
	if len(text) > maxErrorBytes {
		text = strings.ToValidUTF8(text[:maxErrorBytes], "") + " …"
	}
	if errors.Is(err, session.ErrLogin) {
		text += "; send the header authorization: Bearer TOKEN, or log in with the token as the password"
	}
	return status.Error(session.CodesOf(err).GRPC, text)
}

// invalid returns an InvalidArgument error.
func invalid(format string, args ...any) error {
	return status.Errorf(codes.InvalidArgument, format, args...)
}
