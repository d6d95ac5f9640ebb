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

// A few responses from released servers can be identified only by their message text. These strings
// are part of the protocol: do not reword them.

// clockAhead is the text of coordinator.ErrClock.
const clockAhead = "the clock of who sent the request is too far ahead of the cluster's"

// isClockAhead reports whether the leader rejected a request because its time is too far ahead.
func isClockAhead(err error) bool {
	return status.Code(err) == codes.InvalidArgument && strings.Contains(status.Convert(err).Message(), clockAhead)
}

// noConnection lists the prefixes of gRPC's messages for failed connection attempts.
var noConnection = []string{
	`connection error: desc = "transport: Error while dialing`,
	`connection error: desc = "transport: authentication handshake failed`,
}

// isLeaderUnreachable reports whether the contacted node could not connect to the leader. In that
// case, the node forwards gRPC's error.
func isLeaderUnreachable(err error) bool {
	return status.Code(err) == codes.Unavailable && slices.ContainsFunc(noConnection, func(begins string) bool {
		return strings.HasPrefix(status.Convert(err).Message(), begins)
	})
}

// refusalReasons maps each reason for a refusal to the string that identifies it on the wire, so
// that the error messages can change without breaking other versions.
var refusalReasons = map[error]string{
	namespace.ErrNotFound:   "no such file in the store",
	namespace.ErrExists:     "the file exists already",
	namespace.ErrConflict:   "the file was changed meanwhile",
	namespace.ErrLeaseEnded: "the lease has ended",
	namespace.ErrStale:      "the request is too old to be repeated",
	namespace.ErrName:       "not a valid file name",
	namespace.ErrEntry:      "not a valid entry",
	namespace.ErrHolders:    "too few of the nodes that have the blocks are active any more",
	state.ErrNoNode:         "no such node in the cluster",
	state.ErrNameUsed:       "another node has this name",
	state.ErrEvicted:        "the node has left the cluster for good: a new data directory makes it a new node",
	state.ErrOutdated:       "the node has been started anew since",
	state.ErrStatus:         "not while the node is what it is",
	state.ErrCluster:        "it belongs to another cluster",
	state.ErrNoToken:        "no such token",
	state.ErrToken:          "there is a token of this name",
	state.ErrNoJob:          "no such job in the cluster",
	state.ErrJobOver:        "the job has ended",
	state.ErrAttempt:        "another attempt of the job has taken its place",
	state.ErrJobs:           "too many jobs wait or run",
	state.ErrJobName:        "there is a continuous job of this name",
	state.ErrJobSpec:        "this cannot be a continuous job",
	state.ErrStreams:        "too many continuous jobs",
}

// EncodeRefusal converts err to a refusal for a response. It returns nil if err is nil.
func EncodeRefusal(err error) *api.Refusal {
	if err == nil {
		return nil
	}
	refusal := &state.Refusal{Reason: err}
	errors.As(err, &refusal)
	encoded := &api.Refusal{Reason: refusal.Reason.Error(), Name: refusal.Name, Detail: refusal.Detail}
	for reason, text := range refusalReasons {
		if errors.Is(refusal.Reason, reason) {
			encoded.Reason = text
		}
	}
	return encoded
}

// DecodeRefusal converts the refusal in a response to an error. It returns nil if r is nil.
func DecodeRefusal(r *api.Refusal) error {
	if r == nil {
		return nil
	}
	refusal := &state.Refusal{Reason: errors.New(r.GetReason()), Name: r.GetName(), Detail: r.GetDetail()}
	for reason, text := range refusalReasons {
		if text == r.GetReason() {
			refusal.Reason = reason
		}
	}
	return refusal
}
