// Package errkind classifies errors, so that no code has to look at the text of a message.
//
// The code that creates an error gives it a Kind. The kind survives wrapping, and servers send it to
// each other by name. Each client protocol maps kinds to its own codes (package server/session).
package errkind

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"syscall"
)

// Kind is the category of an error. The values travel between servers, so they must not change. A
// server may receive a kind that only a later release knows.
type Kind string

// Unknown is the kind of nil and of unclassified errors. Clients see it as a failure of their
// statement, so an error for which the server is at fault must have a kind.
const Unknown Kind = ""

// The statement or request is wrong.
const (
	Usage              Kind = "usage" // of a command and its flags
	Syntax             Kind = "syntax"
	UndefinedColumn    Kind = "undefined_column"
	AmbiguousColumn    Kind = "ambiguous_column"
	UndefinedFunction  Kind = "undefined_function" // also for argument types that no overload takes
	UndefinedParameter Kind = "undefined_parameter"
	TypeMismatch       Kind = "type_mismatch"
	Unsupported        Kind = "unsupported"
	InvalidArgument    Kind = "invalid_argument"
	NotFound           Kind = "not_found" // a table or a file
	AlreadyExists      Kind = "already_exists"
)

// The statement fails on its data.
const (
	InvalidText    Kind = "invalid_text"
	OutOfRange     Kind = "out_of_range"
	DivisionByZero Kind = "division_by_zero"
	TooManyRows    Kind = "too_many_rows" // from a scalar subquery
	Assertion      Kind = "assertion"
	BadInput       Kind = "bad_input"   // a source or target cannot be read or written as the query asks
	FileDenied     Kind = "file_denied" // by the system that holds the file, not by a role
	ProgramFailed  Kind = "program_failed"
	Conflict       Kind = "conflict" // with a concurrent change
)

// The caller lacks the right, has given up, or has reached a limit of one query.
const (
	Unauthenticated Kind = "unauthenticated"
	Denied          Kind = "denied"
	Canceled        Kind = "canceled"
	TimeLimit       Kind = "time_limit"
	MemoryLimit     Kind = "memory_limit"
	SpillLimit      Kind = "spill_limit"
)

// The server or cluster is at fault.
const (
	OutOfMemory        Kind = "out_of_memory"
	TooManyConnections Kind = "too_many_connections"
	DiskFull           Kind = "disk_full"
	Unavailable        Kind = "unavailable"
	Unreachable        Kind = "unreachable"     // no server answered
	OutcomeUnknown     Kind = "outcome_unknown" // a change may or may not have taken effect
	Storage            Kind = "storage"         // a disk error, or damaged data in the store
	Internal           Kind = "internal"        // a bug
)

// IsServerFault reports whether errors of this kind say nothing about the request.
func (k Kind) IsServerFault() bool {
	switch k {
	case OutOfMemory, TooManyConnections, DiskFull, Unavailable, Unreachable, OutcomeUnknown, Storage, Internal:
		return true
	}
	return false
}

// Classified is an error that knows its kind. An error that returns Unknown has the kind of its cause.
type Classified interface {
	error
	ErrorKind() Kind
}

// Of returns the kind of the outermost classified error in the tree of err. If there is none, it
// recognizes the errors of the standard library.
func Of(err error) Kind {
	if k := declared(err); k != Unknown {
		return k
	}
	switch {
	case errors.Is(err, context.Canceled):
		return Canceled
	case errors.Is(err, context.DeadlineExceeded):
		return TimeLimit
	case errors.Is(err, fs.ErrNotExist):
		return NotFound
	case errors.Is(err, fs.ErrExist):
		return AlreadyExists
	case errors.Is(err, fs.ErrPermission):
		return FileDenied
	case errors.Is(err, errors.ErrUnsupported):
		return Unsupported
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return DiskFull
	case errors.Is(err, syscall.EIO), errors.Is(err, syscall.EROFS), errors.Is(err, syscall.EMFILE):
		return Storage
	}
	return Unknown
}

func declared(err error) Kind {
	if c, ok := err.(Classified); ok { //nolint:errorlint // this walks the tree
		if k := c.ErrorKind(); k != Unknown {
			return k
		}
	}
	switch wrapper := err.(type) { //nolint:errorlint // this walks the tree
	case interface{ Unwrap() error }:
		return declared(wrapper.Unwrap())
	case interface{ Unwrap() []error }:
		for _, cause := range wrapper.Unwrap() {
			if k := declared(cause); k != Unknown {
				return k
			}
		}
	}
	return Unknown
}

// New is errors.New for an error of this kind.
func (k Kind) New(message string) error { return &kindError{k, errors.New(message)} }

// Errorf is fmt.Errorf for an error of this kind.
func (k Kind) Errorf(format string, args ...any) error {
	return &kindError{k, fmt.Errorf(format, args...)}
}

// Wrap returns err as an error of this kind, or nil for nil.
func (k Kind) Wrap(err error) error {
	if err == nil {
		return nil
	}
	return &kindError{k, err}
}

type kindError struct {
	kind Kind
	err  error
}

func (e *kindError) Error() string   { return e.err.Error() }
func (e *kindError) Unwrap() error   { return e.err }
func (e *kindError) ErrorKind() Kind { return e.kind }
