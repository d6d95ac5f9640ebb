package state

import (
	"errors"
	"slices"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Reasons for rejecting an entry, in addition to those in package namespace. A rejected entry
// changes nothing.
var (
	ErrNoNode   = errkind.NotFound.New("no such node in the cluster")
	ErrNameUsed = errors.New("another node has this name")
	ErrEvicted  = errors.New("the node was permanently removed from the cluster; use a new data directory to join " +
		"as a new node")
	ErrOutdated = errors.New("the node has since been restarted")
	ErrStatus   = errkind.Conflict.New("not allowed in the node's current state")
	ErrCluster  = errors.New("the node belongs to another cluster")
	ErrNoToken  = errkind.NotFound.New("no such token")
	ErrToken    = errkind.AlreadyExists.New("a token with this name already exists")
	ErrNoJob    = errkind.NotFound.New("no such job in the cluster")
	ErrJobOver  = errkind.Conflict.New("the job has ended")
	ErrAttempt  = errors.New("the attempt was superseded by another attempt of the job")
	ErrJobs     = errkind.Unavailable.New("too many jobs are queued or running")
	ErrJobName  = errkind.AlreadyExists.New("a continuous job with this name already exists")
	ErrJobSpec  = errkind.InvalidArgument.New("invalid continuous job")
	ErrStreams  = errors.New("too many continuous jobs")
	ErrEntry    = namespace.ErrEntry
	ErrStale    = namespace.ErrStale
)

// reasons lists the reasons for rejecting an entry, indexed by the code that represents them in
// snapshots and on the wire. Code 0 means success. Package namespace records the reasons for its
// own entries separately.
var reasons = []error{
	nil, ErrEntry, ErrStale, ErrNoNode, ErrNameUsed, ErrEvicted, ErrOutdated, ErrStatus, ErrCluster, ErrNoToken,
	ErrToken, ErrNoJob, ErrJobOver, ErrAttempt, ErrJobs, ErrJobName, ErrStreams, ErrJobSpec,
}

// Refusal is the error for an entry that the cluster state or its namespace rejected. Use errors.Is
// to test its reason.
type Refusal = namespace.Refusal

func reasonCode(err error) uint8 {
	for code, reason := range reasons {
		if code > 0 && errors.Is(err, reason) {
			return uint8(code)
		}
	}
	return 0
}

// Reasons returns all reasons for which this package rejects entries.
func Reasons() []error { return slices.Clone(reasons[1:]) }
