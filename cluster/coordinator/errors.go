package coordinator

import (
	"errors"
	"fmt"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/errkind"
)

// Errors that errors.Is finds in those of a coordinator.
var (
	// ErrUnavailable means that the request was not applied, and may be sent again.
	ErrUnavailable = errkind.Unavailable.New("the cluster takes no changes now")
	// ErrUnknown means that the request may or may not be applied; sending it again with the same client and
	// sequence tells.
	ErrUnknown = errkind.OutcomeUnknown.New("the change may still take effect")
	// ErrClock means that the request's time is too far ahead.
	ErrClock = errors.New("the clock of who sent the request is too far ahead of the cluster's")
	// ErrNoSpace means that the leader's disk is full, and takes only what makes room.
	ErrNoSpace = errkind.DiskFull.New("the disk of the cluster's leader is full")
)

// NotLeaderError means that this node does not lead. It is an ErrUnavailable.
type NotLeaderError struct {
	Leader state.ID // zero: none is known
	Addr   string   // of the leader
	Why    string   // the end of "there is no leader…"
}

func (e *NotLeaderError) Error() string {
	if e.Leader.IsZero() {
		return fmt.Sprintf("%v: there is no leader%s", ErrUnavailable, e.Why)
	}
	return fmt.Sprintf("%v here: node %s at %s leads", ErrUnavailable, e.Leader.Short(), e.Addr)
}

// Unwrap gives ErrUnavailable.
func (e *NotLeaderError) Unwrap() error { return ErrUnavailable }
