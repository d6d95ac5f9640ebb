package state

import (
	"errors"
	"slices"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// The reasons for which an entry is refused, beside those of package namespace. A refusal
// changes nothing.
var (
	ErrNoNode   = errkind.NotFound.New("no such node in the cluster")
	ErrNameUsed = errors.New("another node has this name")
	ErrEvicted  = errors.New("the node was permanently removed from the cluster; use a new data directory to join as a new node")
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

// reasons lists the reasons by the number they have in snapshots and on the wire; 0 stands for
// success. Those of a namespace entry are not among them: that remembers its own.
var reasons = []error{nil, ErrEntry, ErrStale, ErrNoNode, ErrNameUsed, ErrEvicted, ErrOutdated, ErrStatus, ErrCluster, ErrNoToken, ErrToken, ErrNoJob, ErrJobOver, ErrAttempt, ErrJobs, ErrJobName, ErrStreams, ErrJobSpec}

// Refusal is the error of a refused entry, from the cluster or from its namespace; errors.Is finds its reason.
type Refusal = namespace.Refusal

func reasonCode(err error) uint8 {
	for code, reason := range reasons {
		if code > 0 && errors.Is(err, reason) {
			return uint8(code)
		}
	}
	return 0
}

// Reasons lists the reasons of refusals.
func Reasons() []error { return slices.Clone(reasons[1:]) }
