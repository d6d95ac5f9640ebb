package task

import (
	"context"
	"errors"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
	"github.com/rainsql/rainsql/exec/operators/join"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// Opener opens what a plan names. It is safe for concurrent use.
type Opener interface {
	// OpenSource opens what a scan reads. ctx is that of Start: it lasts until the source's Close.
	OpenSource(ctx context.Context, path string, o connect.Options) (connect.Source, error)
	// NewSink begins to write a file. ctx is that of Start: it lasts until the sink's Commit or Abort.
	NewSink(ctx context.Context, path string, schema types.Schema, o connect.Options) (connect.Sink, error)
	// NewJoint begins to write what the tasks of a stage do together, of which tasks are here. ctx is that of Start: it
	// lasts until Commit or Abort of the result.
	NewJoint(ctx context.Context, path string, schema types.Schema, o connect.Options, sharing connect.Sharing, tasks []int) (connect.JointTarget, error)
	// StartProgram runs an external program, if that is allowed here.
	StartProgram(ctx context.Context, p *connect.Program, mem memory.Allocator) (connect.Process, error)
	// Commit comes once, after every sink's: a place whose files can appear
	// together, in one step, may have waited for it. If it fails none has.
	Commit(ctx context.Context) error
}

// Runtime is what a query runs with. All fields but Result are needed; Result
// is where the graph hands rows to its caller.
type Runtime struct {
	Opener     Opener
	Env        *op.Env
	SplitBytes int64 // size of a scan's splits; 0: the format's choice
	Result     operators.RowReceiver
	RowLimit   int64 // rows that Result may get: more end the query; 0: any number
	Measure    bool  // count rows and time of each operator

	// For runs on other servers, which get these passed on.
	Text        string           // of the query, or the beginning of it: for lists of jobs
	MemoryLimit int64            // bytes that the tasks may hold on each server; 0: it was not said
	LowPriority bool             // other queries go before
	OnWaiting   func(waits bool) // told when the query waits for slots, and when it has them; may be nil
	Validate    []dag.InputFile  // the graph fails with dag.ErrChanged, and does not run, unless these are the current versions
}

// WrittenFile is a file that a query wrote.
type WrittenFile struct {
	Path string
	Rows int64
}

type execution struct {
	rt     *Runtime
	part   Part
	graph  *dag.Graph
	widths [][]int // values in a row of each operator, by stage
	env    *op.Env
	edges  map[int]*exchange.Edge
	queues []map[int]*splitQueue // by stage, then operator
	tasks  []*task
	meters *Report // nil: nothing is measured
	stats  *Stats
	sinks  []fileOperator
	joints map[int]*jointTarget // by stage
	builds map[operatorID]*join.SharedBuild
	bounds map[operatorID]*connect.Bound    // of each top-k over a scan
	keys   map[operatorID][]*join.KeyBounds // of each join whose probe side is a scan
}

// RunGraph runs a graph to its end. On an error, or when ctx ends, every task is
// stopped and nothing that a sink wrote becomes visible. stats is filled in as
// it goes, but for Written, which is there at the end. The report is nil unless
// the runtime asks for one. All resources are freed on return.
func RunGraph(ctx context.Context, g *dag.Graph, rt *Runtime, stats *Stats) (report *Report, err error) {
	r, err := Start(ctx, g, Part{}, rt, stats)
	if r == nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	if err == nil {
		err = r.Run(ctx)
	}
	if err == nil {
		err = r.Commit(ctx)
	}
	return r.Report(), err
}

func (r *execution) closeQueues() error {
	var errs []error
	for _, queues := range r.queues {
		for _, q := range queues {
			errs = append(errs, q.close())
		}
	}
	return errors.Join(errs...)
}
