package coordinator

import (
	"errors"
	"fmt"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/errkind"
)

// Errors returned by a Coordinator. Test for them with errors.Is.
var (
	// ErrUnavailable means that the request was not applied and may be retried.
	ErrUnavailable = errkind.Unavailable.New("the cluster is not accepting changes")
	// ErrUnknown means that the request may or may not be applied. To find out, resend it with the
	// same client ID and sequence number.
	ErrUnknown = errkind.OutcomeUnknown.New("the change may still take effect")
	// ErrClock means that the request's time is too far ahead. Clients match on its text, so do not
	// reword it.
	ErrClock = errors.New("the clock of who sent the request is too far ahead of the cluster's")
	// ErrNoSpace means that the leader's disk is full, so it accepts only entries that free space.
	ErrNoSpace = errkind.DiskFull.New("the cluster leader's disk is full")
)

// NotLeaderError means that this node is not the leader. It wraps ErrUnavailable.
type NotLeaderError struct {
	Leader state.ID // zero if no leader is known
	Addr   string   // the leader's address
	Why    string   // an explanation to append to the message "there is no leader"
}

func (e *NotLeaderError) Error() string {
	if e.Leader.IsZero() {
		return fmt.Sprintf("%v: there is no leader%s", ErrUnavailable, e.Why)
	}
	return fmt.Sprintf("%v on this node: the leader is node %s at %s", ErrUnavailable, e.Leader.Short(), e.Addr)
}

// Unwrap returns ErrUnavailable.
func (e *NotLeaderError) Unwrap() error { return ErrUnavailable }
