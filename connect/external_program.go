package connect

import (
	"context"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// Program describes an external program that transforms rows. Rows are written to its standard
// input and read from its standard output as CSV or JSONL. A Program is plain data.
type Program struct {
	Path    string        `json:"path"` // a path, or a name to look up in PATH
	Args    []string      `json:"args"` // passed verbatim, without a shell
	Options Options       `json:"options"`
	Timeout time.Duration `json:"timeout,omitempty"` // maximum time without any I/O; 0 means no limit
	In      types.Schema  `json:"in"`                // columns that the program reads
	Out     types.Schema  `json:"out"`               // columns that the program writes
}

// A Process is a running program. It is used by one goroutine at a time. The emit callbacks only
// borrow the batches that they receive.
type Process interface {
	// Push sends rows to the program and emits its output so far. It borrows the columns. The
	// result named more is false once the program has closed its input and accepts no more rows.
	Push(ctx context.Context, cols []arrow.Array, rows int, emit func(*Batch) error) (more bool, err error)
	// Finish closes the program's input, emits the remaining output and waits for the program to
	// exit. A nonzero exit status is returned as a *ProgramError.
	Finish(ctx context.Context, emit func(*Batch) error) error
	// Close kills the program and its child processes if the program is still running. It is
	// idempotent.
	Close() error
}

// StartProgram is a function that starts an external program. See package program.
type StartProgram func(ctx context.Context, p *Program, mem memory.Allocator) (Process, error)

// A ProgramError reports the failure of an external program.
type ProgramError struct {
	Program string
	Msg     string // description of the failure
	Stderr  string // tail of the program's standard error
	Hint    string
}

// Error returns a one-line description of the failure, followed by the tail of the program's
// standard error.
func (e *ProgramError) Error() string {
	s := "program " + e.Program + ": " + e.Msg
	if e.Hint != "" {
		s += "; " + e.Hint
	}
	if e.Stderr != "" {
		s += "\nits standard error ended with:\n" + e.Stderr
	}
	return s
}

// ErrorKind implements errkind.Classified.
func (e *ProgramError) ErrorKind() errkind.Kind { return errkind.ProgramFailed }
