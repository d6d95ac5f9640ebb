package client

import (
	"errors"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Released servers identify a few answers only by their text. These texts are part of the protocol:
// do not reword them.

// clockAhead is the text of coordinator.ErrClock.
const clockAhead = "the clock of who sent the request is too far ahead of the cluster's"

// isClockAhead reports whether the leader refused a request because its time is too far ahead.
func isClockAhead(err error) bool {
	return status.Code(err) == codes.InvalidArgument && strings.Contains(status.Convert(err).Message(), clockAhead)
}

// noConnection are the beginnings of gRPC's messages for failures to connect.
var noConnection = []string{
	`connection error: desc = "transport: Error while dialing`,
	`connection error: desc = "transport: authentication handshake failed`,
}

// isLeaderUnreachable reports whether the node that was asked could not connect to the leader: it passes on gRPC's error.
func isLeaderUnreachable(err error) bool {
	return status.Code(err) == codes.Unavailable && slices.ContainsFunc(noConnection, func(begins string) bool {
		return strings.HasPrefix(status.Convert(err).Message(), begins)
	})
}

// DecodeRefusal returns the refusal in a response, or nil.
func DecodeRefusal(r *api.Refusal) error {
	if r == nil {
		return nil
	}
	reason := errors.New(r.GetReason())
	for _, known := range slices.Concat(state.Reasons(), namespace.Reasons()) {
		if known.Error() == r.GetReason() {
			reason = known
		}
	}
	return &state.Refusal{Reason: reason, Name: r.GetName(), Detail: r.GetDetail()}
}
