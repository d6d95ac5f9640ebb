package namespace

import (
	"errors"
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/internal/errkind"
)

// The reasons for which an entry is refused. A refusal changes nothing.
var (
	ErrNotFound   = errkind.NotFound.New("no such file in the store")
	ErrExists     = errkind.AlreadyExists.New("the file already exists")
	ErrConflict   = errkind.Conflict.New("the file was changed concurrently")
	ErrLeaseEnded = errkind.Unavailable.New("the lease has expired")
	ErrStale      = errors.New("the request is too old to be retried")
	ErrName       = errkind.InvalidArgument.New("invalid file name")
	ErrEntry      = errors.New("invalid request")
	ErrHolders    = errkind.Unavailable.New("too few of the nodes that store the blocks are still active")
)

// Refusal is the error of a refused entry; errors.Is finds its reason.
type Refusal struct {
	Reason error  // one of the above, or of package state of the cluster
	Name   string // of the file, or of another thing that it is about
	Detail string
}

func (r *Refusal) Error() string {
	text := r.Reason.Error()
	if r.Name != "" || errors.Is(r.Reason, ErrName) {
		text = fmt.Sprintf("%q: %s", r.Name, text)
	}
	if r.Detail != "" {
		text += ": " + r.Detail
	}
	return text
}

// Unwrap gives the reason.
func (r *Refusal) Unwrap() error { return r.Reason }

// reasons lists the reasons by the number they have in snapshots; 0 stands for success.
var reasons = []error{nil, ErrNotFound, ErrExists, ErrConflict, ErrLeaseEnded, ErrStale, ErrName, ErrEntry, ErrHolders}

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
