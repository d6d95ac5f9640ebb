package namespace

import (
	"errors"
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/internal/errkind"
)

// These errors are the reasons for rejecting an entry. A rejected entry changes nothing.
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

// A Refusal is the error for a rejected entry. Use errors.Is to test its reason.
type Refusal struct {
	Reason error  // one of this package's errors, or one from the cluster's state package
	Name   string // name of the file or other object concerned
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

// Unwrap returns the reason.
func (r *Refusal) Unwrap() error { return r.Reason }

// reasons lists the reasons by their code in snapshots. Code 0 means success.
var reasons = []error{nil, ErrNotFound, ErrExists, ErrConflict, ErrLeaseEnded, ErrStale, ErrName, ErrEntry, ErrHolders}

func reasonCode(err error) uint8 {
	for code, reason := range reasons {
		if code > 0 && errors.Is(err, reason) {
			return uint8(code)
		}
	}
	return 0
}

// Reasons returns all reasons for which an entry can be rejected.
func Reasons() []error { return slices.Clone(reasons[1:]) }
