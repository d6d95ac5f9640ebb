package continuousjobs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
)

// A LoopFunc runs one continuous query on this server until ctx is canceled, the job is drained, or
// the query fails. It returns nil only if the job was drained. Unless ctx was canceled, an error
// counts as a failure, and the job is restarted after a delay, possibly on another server. A
// LoopFunc must return promptly when ctx is canceled, because the job's next loop and server
// shutdown both wait for it.
type LoopFunc func(ctx context.Context, job Job, report func(Status)) error

// A Job describes a continuous job to the loop that runs it. Its maps must not be modified.
type Job struct {
	ID               uint64
	Name             string
	Text             string // the full pipeline from CREATE JOB
	Params, Settings map[string]string
	// Folder is the directory in the store that holds the loop's frontier and state. Dropping the
	// job removes all files in it.
	Folder string
	// Drain is closed when the loop should write its open windows and return nil.
	Drain <-chan struct{}

	// Store is this server's handle to the file store. The server is responsible for closing it.
	Store *sdfs.Store
	// RunQuery runs the graph of an epoch, like the runner from queryclient.NewRunner. It returns
	// an error as soon as the job is assigned to another server, in which case none of the epoch's
	// files are committed.
	RunQuery QueryFunc
	// CountSlots returns the current number of slots on all active servers.
	CountSlots func() int
	// NewFileWatcher returns a function that blocks until the store's namespace may have changed
	// since the previous call. The function is not safe for concurrent use.
	NewFileWatcher func() func(ctx context.Context) error
}

// JobFiles lists the files that a continuous job refers to.
type JobFiles struct {
	Follows  []string // may include globs
	Writes   []string // directories end with a slash
	Replaces []string // the files in Writes that every epoch replaces
	Connects []string // URLs of sources and targets that are not files

	RunsProgram bool // the query uses TRANSFORM USING EXEC
}

// QueryFunc runs a graph on the cluster.
type QueryFunc = func(context.Context, *dag.Graph, *task.Runtime, *task.Stats) (*task.Report, error)

// Status describes the progress of a loop. The loop reports it after each epoch and periodically in
// between. Counters cover the entire lifetime of the job.
type Status struct {
	Epoch      uint64
	LagBytes   int64 // input bytes not yet read
	LagTime    time.Duration
	Watermark  time.Time // zero if there is no watermark
	StateBytes int64
	// These fields count rows by outcome. The Read field is the sum of the others.
	Read, Used, Filtered, Late, Untimed, Skipped int64

	FutureRows             int64     // rows too far in the future to advance the watermark
	LatestFuture           time.Time // latest timestamp among FutureRows
	RecentRead, RecentLate int64     // the same counts as the Read and Late fields, for recent rows only
	Files                  int
	WaitReason             string // why the loop is blocked, such as a full sink; "" if it is not
	Operators              []OperatorState
	Warnings               []Warning
}

// A Warning describes a problem that needs attention but does not stop a job.
type Warning struct{ Text, Hint string }

// OperatorState holds the stored size of one operator state in a job.
type OperatorState struct {
	What  string
	Bytes int64
}

// maxReportedOperators bounds the size of a job listing and the number of metric samples.
const maxReportedOperators = 32

// reportedOperators returns the largest operator states, in their original order. Each description
// is short and starts with the state's number, so that the descriptions are unique.
func (s Status) reportedOperators() []OperatorState {
	list := make([]OperatorState, len(s.Operators))
	for i, o := range s.Operators {
		list[i] = OperatorState{fmt.Sprintf("%d: %.100s", i+1, o.What), o.Bytes}
	}
	for len(list) > maxReportedOperators {
		smallest := slices.MinFunc(list, func(a, b OperatorState) int { return cmp.Compare(a.Bytes, b.Bytes) })
		list = slices.DeleteFunc(list, func(o OperatorState) bool { return o == smallest })
	}
	return list
}
