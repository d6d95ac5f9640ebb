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

// An Opener opens the sources, targets and programs of a plan. It is safe for concurrent use.
type Opener interface {
	// OpenSource opens the source of a scan. ctx is the context passed to Start, and stays valid
	// until the source is closed.
	OpenSource(ctx context.Context, path string, o connect.Options) (connect.Source, error)
	// NewSink starts writing a file. ctx is the context passed to Start, and stays valid until the
	// sink is committed or aborted.
	NewSink(ctx context.Context, path string, schema types.Schema, o connect.Options) (connect.Sink, error)
	// NewJoint starts a target that the tasks of a stage write in parallel. The tasks argument
	// lists the tasks that run in this process. ctx is the context passed to Start, and stays valid
	// until the target is committed or aborted.
	NewJoint(ctx context.Context, path string, schema types.Schema, o connect.Options, sharing connect.Sharing,
		tasks []int) (connect.JointTarget, error)
	// StartProgram starts an external program, if programs are allowed.
	StartProgram(ctx context.Context, p *connect.Program, mem memory.Allocator) (connect.Process, error)
	// Commit is called once, after all sinks have committed. Storage that can publish several files
	// atomically may defer publishing until then, in which case no file is published if the commit
	// fails.
	Commit(ctx context.Context) error
}

// Runtime holds the resources and options for running a graph. Result is needed only if the graph
// returns rows to its caller.
type Runtime struct {
	Opener     Opener
	Env        *op.Env
	SplitBytes int64 // scan split size; 0 lets the format choose
	Result     operators.RowReceiver
	RowLimit   int64 // maximum rows passed to Result; 0 means no limit
	Measure    bool  // collect per-operator row counts and times

	// The remaining fields apply to runs on other servers.
	Text        string           // query text or a prefix of it, for job listings
	MemoryLimit int64            // bytes that the tasks may hold on each server; 0 for the default
	LowPriority bool             // schedule other queries first
	OnWaiting   func(waits bool) // called when the query starts or stops waiting for slots; may be nil
	Validate    []dag.InputFile  // input file versions; the run fails with dag.ErrChanged if any is outdated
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
	widths [][]int // number of values in each operator's output rows, by stage
	env    *op.Env
	edges  map[int]*exchange.Edge
	queues []map[int]*splitQueue // indexed by stage, then by operator
	tasks  []*task
	meters *Report // nil if measurement is disabled
	stats  *Stats
	sinks  []fileOperator
	joints map[int]*jointTarget // keyed by stage
	state  *epochState          // nil unless a local task has a stateful operator
	builds map[operatorID]*join.SharedBuild
	bounds map[operatorID]*connect.Bound    // one bound for each top-k over a scan
	keys   map[operatorID][]*join.KeyBounds // key bounds for each join whose probe side is a scan
	// awaitsKeys marks those scans. They do not read ahead while the build side is read, because
	// its keys may let them skip the first rows too.
	awaitsKeys map[operatorID]bool
}

// RunGraph runs a graph to completion. If an error occurs or ctx is canceled, all tasks stop and
// nothing that a sink wrote becomes visible. stats is updated as the graph runs, except for the
// written files, which are added at the end. The report is nil unless rt.Measure is set. All
// resources are freed on return.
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
