package continuousjobs

import (
	"context"
	"time"

	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
)

// LoopFunc drives one continuous query on this server until ctx ends, until it is drained, or until it fails. It returns nil only for a job that was
// drained. An error is a failure, unless ctx has ended, and the job is begun anew after a while, here or elsewhere. It must return soon after ctx
// ends: its successor waits for that, and so does a server that stops.
type LoopFunc func(ctx context.Context, job Job, tell func(Status)) error

// Job is a continuous job, as its loop gets it. Its maps must not be changed.
type Job struct {
	ID               uint64
	Name             string
	Text             string // the whole pipeline, as CREATE JOB had it
	Params, Settings map[string]string
	// Folder is the folder in the store for the loop's frontier and state. The entry that drops the job removes all files in it.
	Folder string
	// Drain is closed when the loop should write its open windows and return nil.
	Drain <-chan struct{}

	// Store is the store as this server sees it. The server closes it.
	Store *sdfs.Store
	// RunQuery runs the graph of an epoch, as queryclient.NewRunner does for others. It returns an error as soon as another server drives the job, and
	// no file that it wrote appears then.
	RunQuery QueryFunc
	// CountSlots is how many slots all active servers have now.
	CountSlots func() int
	// NewFileWatcher returns a function that waits until the names of the store may have changed since its last call. It is for one goroutine.
	NewFileWatcher func() func(ctx context.Context) error
}

// JobFiles are the files that a continuous job names.
type JobFiles struct {
	Follows  []string // patterns among them
	Writes   []string // a folder ends with a slash
	Replaces []string // those of Writes that each epoch replaces

	RunsProgram bool // the text has TRANSFORM USING EXEC
}

// QueryFunc runs a graph on the cluster.
type QueryFunc = func(context.Context, *dag.Graph, *task.Runtime, *task.Stats) (*task.Report, error)

// Status is the progress of a loop. The loop sends it after each epoch and now and then; counts are of the job's whole life.
type Status struct {
	Epoch      uint64
	LagBytes   int64 // bytes that are not read yet
	LagTime    time.Duration
	Watermark  time.Time // zero: there is none
	StateBytes int64     // bytes
	// Rows by their outcomes: Read is the sum of the others.
	Read, Used, Filtered, Late, Untimed, Skipped int64

	FutureRows             int64     // rows with a time too far after the server's clock to move the watermark
	LatestFuture           time.Time // the latest of those times
	RecentRead, RecentLate int64     // of the last rows
	Files                  int
	WaitReason             string // why the loop waits, such as for a full sink; "": it does not
}
