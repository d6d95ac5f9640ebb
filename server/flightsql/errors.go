package flightsql

import (
	"context"
	"errors"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/server/session"
)

// Why a call ends early.
var (
	errCancelled = status.Error(codes.Canceled, "the query was cancelled")
	errPause     = status.Error(codes.DeadlineExceeded, "the client has taken nothing for a minute")
	errSilent    = status.Error(codes.DeadlineExceeded, "the client has sent nothing for a minute")
	errGone      = status.Error(codes.Canceled, "the client has gone")
)

// maxErrorBytes bounds the text of an error: it travels in a header, and Java takes 8 KB of those.
const maxErrorBytes = 2000

// statusOf returns an error as clients get it.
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
	code := codes.Unknown
	switch {
	case errors.Is(err, session.ErrLogin):
		code = codes.Unauthenticated
		text += ": send the header authorization: Bearer TOKEN, or log in with the token as the password"
	case session.IsDenied(err):
		code = codes.PermissionDenied
	case session.IsOverloaded(err):
		code = codes.ResourceExhausted
	case errors.Is(err, context.Canceled):
		code = codes.Canceled
	case errors.Is(err, context.DeadlineExceeded):
		code = codes.DeadlineExceeded
	case errors.As(err, new(*parser.Diagnostics)), errors.As(err, new(*connect.Error)):
		code = codes.InvalidArgument
	case errors.As(err, new(*task.InternalError)):
		code = codes.Internal
	}
	return status.Error(code, text)
}

// invalid returns the error of a request that the client has to change.
func invalid(format string, args ...any) error {
	return status.Errorf(codes.InvalidArgument, format, args...)
}
