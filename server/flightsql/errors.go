package flightsql

import (
	"errors"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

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
	if errors.Is(err, session.ErrLogin) {
		text += ": send the header authorization: Bearer TOKEN, or log in with the token as the password"
	}
	return status.Error(session.CodesOf(err).GRPC, text)
}

// invalid returns the error of a request that the client has to change.
func invalid(format string, args ...any) error {
	return status.Errorf(codes.InvalidArgument, format, args...)
}
