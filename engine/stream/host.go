package stream

import (
	"context"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/logical"
)

// Host plans and runs the bounded queries that a stream consists of.
type Host interface {
	// Bind binds the statement for an epoch, to the splits that Sources has now.
	Bind(analyze.Epoch) (analyze.Statement, error)
	Plan(ctx context.Context, plan *logical.Sink) (*dag.Graph, error)
	// Run runs a graph and commits its files. out receives the rows of its result, if it has one.
	Run(ctx context.Context, g *dag.Graph, out connect.Sink) (Outcome, error)
	// Copy writes the rows of the store's files that match a glob to a target.
	Copy(ctx context.Context, glob string, target logical.Target) error
}

// Outcome has the counts of a graph that has run.
type Outcome struct {
	RowsRead, RowsOut, Skipped, Nulled int64
	Written                            []task.WrittenFile
}

// Output receives a stream's notices, and its rows unless it has a target. See engine.StreamHandler.
type Output interface {
	Notice(text string)
	Stream(schema types.Schema) (connect.Sink, error)
	Table(schema types.Schema) (connect.Sink, error)
}

// Env is what a stream needs to know about its session.
type Env struct {
	Text        string // the statement, or the script of a job; with Params it identifies the checkpoint
	Params      map[string]string
	Job         *Job          // nil unless the stream is a job
	Remote      bool          // the epochs run on a cluster
	Interval    time.Duration // the minimum time between the starts of epochs
	Alloc       memory.Allocator
	MemoryLimit int64 // for state that is held in memory; 0 means none
}

// Job is a stream that a server drives.
type Job struct {
	Folder string          // in the store, for the checkpoint and the state
	Drain  <-chan struct{} // when it is closed, the stream emits its open windows and ends
	Report func(Status)    // called after each epoch
}

// Status is the progress of a job. engine.JobStatus describes the fields.
type Status struct {
	Counts
	Recent        RecentRows
	Lag, State    int64
	Files         int
	LagTime, Took time.Duration
	Watermark     time.Time
}

// Result summarizes a stream that has ended.
type Result struct {
	Elapsed           time.Duration
	RowsRead, RowsOut int64
	Interrupted       error // the cause of the context, if that has ended the stream
}
