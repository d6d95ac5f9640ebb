package stream

import (
	"context"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/logical"
)

// Host plans and runs the bounded queries that a stream consists of.
type Host interface {
	// Rebind binds the statement again, against the current versions of its tables.
	Rebind() (*analyze.Stream, error)
	// Tables returns the bounded tables that the statement read when it was last bound.
	Tables() Tables
	// Build builds the graph of an epoch's plan, which is already optimized.
	Build(ctx context.Context, plan *logical.Sink) (*dag.Graph, error)
	// Run runs a graph and commits its files. The sink receives the result rows, if any. The
	// argument named now is the value that the query's now() function returns.
	Run(ctx context.Context, g *dag.Graph, out connect.Sink, now time.Time) (Outcome, error)
	// Copy copies the rows of the stored files that match a glob to a target.
	Copy(ctx context.Context, glob string, target logical.Target) error
}

// Outcome holds the counters of a completed graph.
type Outcome struct {
	RowsRead, RowsOut, Skipped, Nulled int64
	Written                            []task.WrittenFile
}

// Output receives a stream's notices, and also its rows if the stream has no target. See
// engine.StreamHandler.
type Output interface {
	Notice(text string)
	Stream(schema types.Schema) (connect.Sink, error)
	Table(schema types.Schema) (connect.Sink, error)
}

// Env holds the session information that a stream needs.
type Env struct {
	Text     string // text of the statement or job script; together with Params, it identifies the checkpoint
	Params   map[string]string
	Job      *Job             // nil unless the stream is a job
	Remote   bool             // the epochs run on a cluster
	Interval time.Duration    // the minimum time between the starts of epochs
	Now      func() time.Time // the clock for now(), timers and idle sources
	// IsReadOnly indicates that the session may not change other systems.
	IsReadOnly bool
	// AllowStateLoss lets an edited job resume even if some of its saved states cannot be kept.
	AllowStateLoss bool
	// PreviewBytes is the minimum input size at which an epoch reads the event times of its rows in
	// advance. A value of 0 selects the default.
	PreviewBytes       int64
	Alloc              memory.Allocator
	MemoryLimit        int64 // the query's limit in bytes; 0 means no limit
	OutboxLimit        int64 // see the outbox_limit setting; 0 selects the default
	MaxRejectedPercent float64
	TimeZone           string // the session's time zone; "" means UTC
}

// A Job is a stream that is run by a server.
type Job struct {
	Name   string
	Folder string          // store directory for the checkpoint and the state
	Drain  <-chan struct{} // closed to make the stream emit its open windows and stop
	Report func(Status)    // called after each epoch
	// Watch blocks until the store may have changed. It may be nil.
	Watch func(context.Context) error
}

// Status is the progress of a job. engine.JobStatus describes the fields.
type Status struct {
	Counts
	Recent        RecentRows
	Lag, State    int64
	Files         int
	LagTime, Took time.Duration
	Watermark     time.Time
	Operators     []OperatorState
	Warnings      []connector.Warning
	WaitReason    string
}

// OperatorState holds the stored size of one operator state in a job.
type OperatorState struct {
	What  string // describes the state; several states can have the same description
	Bytes int64
}

// Result summarizes a stream that has ended.
type Result struct {
	Elapsed           time.Duration
	RowsRead, RowsOut int64
	Interrupted       error // the context's cause, if cancellation ended the stream
}
