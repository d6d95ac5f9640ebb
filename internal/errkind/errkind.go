// Package errkind classifies errors, so that no code has to match on the text of a message.
//
// The code that creates an error assigns it a Kind. The kind survives wrapping and is sent between
// servers by name. Package server/session maps kinds to the error codes of each client protocol.
package errkind

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"syscall"
)

// Kind is the category of an error. Its values are sent between servers, so they must not change. A
// server may receive an unrecognized kind from a later release.
type Kind string

// Unknown is the kind of nil and of unclassified errors. Clients assume that such an error was
// caused by their statement, so every error caused by the server must be classified.
const Unknown Kind = ""

// Errors in the statement or request.
const (
	Usage              Kind = "usage" // invalid command or flags
	Syntax             Kind = "syntax"
	UndefinedColumn    Kind = "undefined_column"
	AmbiguousColumn    Kind = "ambiguous_column"
	UndefinedFunction  Kind = "undefined_function" // also used when the argument types match no overload
	UndefinedParameter Kind = "undefined_parameter"
	TypeMismatch       Kind = "type_mismatch"
	Unsupported        Kind = "unsupported"
	InvalidArgument    Kind = "invalid_argument"
	NotFound           Kind = "not_found" // missing table or file
	AlreadyExists      Kind = "already_exists"
)

// Errors caused by the data that a statement reads or writes.
const (
	InvalidText    Kind = "invalid_text"
	OutOfRange     Kind = "out_of_range"
	DivisionByZero Kind = "division_by_zero"
	TooManyRows    Kind = "too_many_rows" // a scalar subquery returned more than one row
	Assertion      Kind = "assertion"
	NullValue      Kind = "null_value"    // violates NOT NULL
	DuplicateKey   Kind = "duplicate_key" // violates PRIMARY KEY or UNIQUE
	BadInput       Kind = "bad_input"     // a source or target cannot be read or written as specified
	FileDenied     Kind = "file_denied"   // denied by the storage system, not by a rainsql role
	ProgramFailed  Kind = "program_failed"
	Conflict       Kind = "conflict" // conflict with a concurrent change
)

// Authentication and authorization failures, cancellation, and per-query limits.
const (
	Unauthenticated Kind = "unauthenticated"
	Denied          Kind = "denied"
	Canceled        Kind = "canceled"
	TimeLimit       Kind = "time_limit"
	MemoryLimit     Kind = "memory_limit"
	SpillLimit      Kind = "spill_limit"
)

// Errors caused by the server or cluster.
const (
	OutOfMemory        Kind = "out_of_memory"
	TooManyConnections Kind = "too_many_connections"
	DiskFull           Kind = "disk_full"
	Unavailable        Kind = "unavailable"
	Unreachable        Kind = "unreachable"     // no server responded
	OutcomeUnknown     Kind = "outcome_unknown" // a change may or may not have taken effect
	Storage            Kind = "storage"         // a disk error, or damaged data in the store
	Internal           Kind = "internal"        // a bug
)

// IsServerFault reports whether errors of this kind are caused by the server or cluster rather than
// by the request.
func (k Kind) IsServerFault() bool {
	switch k {
	case OutOfMemory, TooManyConnections, DiskFull, Unavailable, Unreachable, OutcomeUnknown, Storage, Internal:
		return true
	}
	return false
}

// Classified is implemented by errors that have a kind. If ErrorKind returns Unknown, the kind of
// the wrapped error applies.
type Classified interface {
	error
	ErrorKind() Kind
}

// Of returns the kind of the outermost classified error in err's tree. If no error is classified,
// Of derives the kind from well-known standard library errors.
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
	if c, ok := err.(Classified); ok { //nolint:errorlint // walks the error tree explicitly
		if k := c.ErrorKind(); k != Unknown {
			return k
		}
	}
	switch wrapper := err.(type) { //nolint:errorlint // walks the error tree explicitly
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

// New is like errors.New but returns an error of kind k.
func (k Kind) New(message string) error { return &kindError{k, errors.New(message)} }

// Errorf is like fmt.Errorf but returns an error of kind k.
func (k Kind) Errorf(format string, args ...any) error {
	return &kindError{k, fmt.Errorf(format, args...)}
}

// Wrap wraps err in an error of kind k. It returns nil if err is nil.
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
