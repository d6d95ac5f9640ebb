package queryjobs

import (
	"context"
	"errors"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/link"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
)

// A peerError is a failure caused by another server.
type peerError struct {
	peer state.ID
	err  error
}

func (e *peerError) Error() string { return status.Convert(e.err).Message() }
func (e *peerError) Unwrap() error { return e.err }

// maxReasonBytes limits the length of an error message that is sent to another server. Exceeding
// the RPC message size would look like a broken connection.
const maxReasonBytes = 64 << 10

// classifyPartError determines whether a part's error fails the whole query or only the current
// attempt. The error fails the whole query if it would recur on any server.
func classifyPartError(err error) *api.PartOver {
	if err == nil {
		return &api.PartOver{}
	}
	over := &api.PartOver{End: api.PartEnd_QUERY, Reason: err.Error(), ErrorKind: string(errkind.Of(err))}
	if len(over.GetReason()) > maxReasonBytes {
		over.Reason = strings.ToValidUTF8(over.GetReason()[:maxReasonBytes], "") + "…"
	}
	var peer *peerError
	var linkErr *link.Error
	switch {
	case errors.As(err, new(*op.ExhaustedError)), errors.As(err, new(timeLimitError)):
		// another server would hit the same limit, so never retry
	case errors.As(err, &peer):
		over.End, over.Peer = api.PartEnd_SURROUNDINGS, peer.peer[:]
	case errors.As(err, &linkErr):
		over.End, over.Peer = api.PartEnd_SURROUNDINGS, linkErr.Peer[:]
	case errors.As(err, new(*task.InternalError)):
		over.End = api.PartEnd_INTERNAL
	case errors.Is(err, dag.ErrChanged), errors.Is(err, connect.ErrGuess):
		over.End = api.PartEnd_CHANGED
	case isTransient(err):
		over.End = api.PartEnd_SURROUNDINGS
	}
	return over
}

// classifyError is like classifyPartError, but for a running part. When a part is canceled, its
// tasks return the cancellation cause as their error. A part is never canceled because of a query
// error, so a cancellation cause fails only the attempt, regardless of its type.
func (p *part) classifyError(err error) *api.PartOver {
	over := classifyPartError(err)
	if cause := context.Cause(p.ctx); cause != nil && over.GetEnd() == api.PartEnd_QUERY && errors.Is(err, cause) {
		over.End = api.PartEnd_SURROUNDINGS
	}
	return over
}

// isTransient reports whether an error was caused by a temporary condition of the cluster rather
// than by the query.
func isTransient(err error) bool {
	for _, e := range []error{
		blocks.ErrTooFewCopies, client.ErrUnreachable, client.ErrUnavailable, client.ErrUnknown, sdfs.ErrClosed,
		errStopping, context.Canceled, context.DeadlineExceeded,
	} {
		if errors.Is(err, e) {
			return true
		}
	}
	if st, ok := status.FromError(err); ok {
		switch st.Code() {
		case codes.Unavailable, codes.Aborted, codes.DeadlineExceeded, codes.Canceled, codes.ResourceExhausted:
			return true
		}
	}
	return false
}
