package queryjobs

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/link"
	"github.com/rainsql/rainsql/cluster/queryjobs/splits"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/exec/governor"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/expr/vec/recycle"
	"github.com/rainsql/rainsql/internal/processors"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Log provides this server's view of the replicated state.
type Log interface {
	State() *state.State
	// Watch returns the current state and a channel that is closed when the state changes.
	Watch() (*state.State, <-chan struct{})
	WaitApplied(ctx context.Context, index uint64) (*state.State, error)
}

// An Opener opens the inputs and outputs of a graph on a worker. Files written by sinks are not
// visible until a log entry commits them.
type Opener interface {
	task.Opener
	// TakeWriters returns the files that sinks have finished writing, and transfers their ownership
	// to the caller.
	TakeWriters() []*sdfs.Writer
	// Abort discards the files that TakeWriters has not returned.
	Abort() error
}

// Config holds the dependencies and settings shared by a server's worker and gateway.
type Config struct {
	Self       state.Holder
	Log        Log
	IsAlive    func(id state.ID, incarnation uint64) bool // reports whether a node is alive according to gossip
	IsStopping func(id state.ID, incarnation uint64) bool // whether the node has announced its shutdown

	Pinger *wire.Pinger // detects hung servers; if nil, calls wait indefinitely
	// Dial connects to another server for RPCs, and DialLinks connects for sending batches.
	Dial, DialLinks func(addr string) (grpc.ClientConnInterface, error)

	Store   *sdfs.Store // this server's handle to the file store
	Backend *files.Backend
	Opener  func(*sdfs.Store, *dag.Graph) Opener
	Owners  func(namespace.Block) []state.ID // returns the servers that should hold a block; may be nil

	QueryTimeout time.Duration      // time limit per attempt, except for epochs; 0 means no limit
	QueryMemory  int64              // hard per-query limit on this server, in bytes; 0 means no limit
	TotalMemory  int64              // limit for all queries, in bytes; 0 means no limit
	Governor     *governor.Governor // if not nil, its process-wide budget is used instead of TotalMemory
	Alloc        memory.Allocator   // allocator for batches
	Logger       *zap.Logger
}

// A Worker runs this server's parts of job attempts. It is safe for concurrent use.
type Worker struct {
	cfg        Config
	framePool  *recycle.Pool
	countCache *splits.CountCache
	memory     *op.Memory  // memory budget shared by all parts
	turns      *turns.Pool // CPU slots shared by all parts

	mu        sync.Mutex
	parts     map[uint64]*part // keyed by attempt
	partAdded chan struct{}    // closed and replaced when a part is added
	closed    bool
	running   sync.WaitGroup
}

// framePoolBytes is how much frame memory is kept for reuse.
const framePoolBytes = 64 << 20

// NewWorker returns a new worker. The caller must call Close.
func NewWorker(cfg Config) *Worker {
	budget := cfg.Governor.Memory()
	if budget == nil {
		budget = op.NewMemory(cfg.TotalMemory)
	}
	return &Worker{
		cfg: cfg, framePool: recycle.New(cfg.Alloc, cfg.Governor.CacheBytes(framePoolBytes)),
		countCache: splits.NewCountCache(),
		memory:     budget, turns: turns.NewPool(processors.Count()), parts: map[uint64]*part{},
		partAdded: make(chan struct{}),
	}
}

// errStopping is the cause with which work is canceled when the server stops.
var errStopping = errors.New("the server is stopping")

// Close cancels all parts and waits for them to finish.
func (w *Worker) Close() {
	w.mu.Lock()
	w.closed = true
	for _, p := range w.parts {
		p.cancel(errStopping)
	}
	w.mu.Unlock()
	w.running.Wait()
	w.framePool.Close()
}

func (w *Worker) RunningParts() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.parts)
}

func (w *Worker) UsedMemory() int64 { return w.memory.Used() }

// A partSession connects a part to the gateway that coordinates its attempt. It ends when the
// attempt ends.
type partSession interface {
	Context() context.Context
	Recv() (*api.PartRequest, error)
	Send(*api.PartResponse) error
}

// logCatchUpTimeout limits how long to wait for this server to catch up with the Raft log.
const logCatchUpTimeout = 10 * time.Second

// RunPart runs a part until its session ends. If the part includes the result task, the rows for
// the client are passed to the receiver in the argument named result.
func (w *Worker) RunPart(s partSession, result operators.RowReceiver) error {
	first, err := s.Recv()
	if err != nil {
		return err
	}
	spec := first.GetPart()
	g, err := receiveGraph(spec.GetRun().GetGraphBytes(), func() ([]byte, error) {
		m, err := s.Recv()
		return m.GetGraph(), err
	})
	if err != nil {
		return err
	}
	p, err := w.newPart(s.Context(), spec, g)
	if err != nil {
		return err
	}
	go func() { // this goroutine exits when the session ends
		for {
			if _, err := s.Recv(); err != nil {
				p.cancel(errors.New("the attempt has ended"))
				return
			}
		}
	}()
	return p.serve(s, result)
}

// findJob returns a part's job, or an error if the part does not belong to the job's current
// attempt. For an unlogged job, it trusts the gateway's description of the job.
func (w *Worker) findJob(ctx context.Context, spec *api.Part, gateway state.ID) (*state.Job, error) {
	if isUnlogged(spec.GetAttempt()) {
		return unloggedJob(spec, gateway)
	}
	fresh, cancel := context.WithTimeout(ctx, logCatchUpTimeout)
	defer cancel()
	st, err := w.cfg.Log.WaitApplied(fresh, spec.GetAttempt())
	if err != nil {
		return nil, status.Error(codes.Aborted, "this server has not caught up with the Raft log")
	}
	j, err := checkCurrentAttempt(st, spec.GetJob(), spec.GetAttempt())
	if err != nil {
		return nil, err
	}
	if gateway != j.Gateway.Node {
		return nil, status.Errorf(codes.FailedPrecondition, "job %d belongs to another gateway", j.ID)
	}
	return j, nil
}

func unloggedJob(spec *api.Part, gateway state.ID) (*state.Job, error) {
	j := &state.Job{ID: spec.GetJob(), Attempt: spec.GetAttempt(), Gateway: state.Holder{Node: gateway}}
	if n := len(spec.GetSlots()); n == 0 || n > state.MaxSlots {
		return nil, status.Errorf(codes.InvalidArgument, "invalid number of slots for an attempt: %d", n)
	}
	for _, b := range spec.GetSlots() {
		id, err := parseNodeID(b)
		if err != nil {
			return nil, err
		}
		j.Slots = append(j.Slots, state.Holder{Node: id})
	}
	return j, nil
}

// newPart creates and registers a part, provided that it belongs to the job's current attempt.
func (w *Worker) newPart(ctx context.Context, spec *api.Part, g *dag.Graph) (*part, error) {
	gateway, err := parseNodeID(spec.GetGateway())
	if err != nil {
		return nil, err
	}
	j, err := w.findJob(ctx, spec, gateway)
	if err != nil {
		return nil, err
	}
	p := &part{
		worker: w, job: spec.GetJob(), attempt: spec.GetAttempt(), gateway: gateway, spec: spec.GetRun(), graph: g,
		placement: newPlacement(g, j.Slots, gateway),
		ready:     make(chan struct{}), splitters: map[scanKey]*splits.Splitter{}, links: map[linkKey]*link.Sender{},
	}
	if j.EpochOf == 0 { // epochs have no time limit, since a job's first epoch may have a huge backlog
		p.timeLimit = w.cfg.QueryTimeout
	}
	p.turns = w.turns.NewShare(spec.GetUser(), p.spec.GetLowPriority())
	p.memory = w.memory.Share(w.cfg.QueryMemory, p.spec.GetMemoryLimit())
	p.ctx, p.cancel = context.WithCancelCause(ctx)
	p.taskCtx, p.failTasks = context.WithCancelCause(p.ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.closed:
		err = status.Error(codes.Unavailable, errStopping.Error())
	case w.parts[p.attempt] != nil:
		err = status.Errorf(codes.AlreadyExists, "attempt %d is already running on this server", p.attempt)
	}
	if err != nil {
		p.cancel(nil)
		p.turns.Close()
		return nil, err
	}
	w.running.Add(1)
	w.parts[p.attempt] = p
	close(w.partAdded)
	w.partAdded = make(chan struct{})
	return p, nil
}

func (w *Worker) removePart(p *part) {
	w.mu.Lock()
	delete(w.parts, p.attempt)
	w.mu.Unlock()
	w.running.Done()
}

// logEndError logs an error from closing a part, because there is no caller to return it to.
func (w *Worker) logEndError(err error) {
	if err != nil {
		w.cfg.Logger.Debug("cannot clean up this server's part of a query", zap.Error(err))
	}
}

// checkCurrentAttempt returns the job, or an error if the given attempt is not the job's running
// attempt.
func checkCurrentAttempt(s *state.State, job, attempt uint64) (*state.Job, error) {
	j, ok := s.Job(job)
	switch {
	case !ok:
		return nil, status.Errorf(codes.FailedPrecondition, "job %d does not exist", job)
	case j.Status != state.Running || j.Attempt != attempt:
		return nil, status.Errorf(codes.FailedPrecondition, "attempt %d of job %d is no longer running: %s",
			attempt, job, describeStatus(j))
	}
	return j, nil
}

func describeStatus(j *state.Job) string {
	if j.Status == state.Running {
		return fmt.Sprintf("the current attempt is %d", j.Attempt)
	}
	return "the job is " + j.Status.String()
}

func parseNodeID(b []byte) (state.ID, error) {
	if len(b) != len(state.ID{}) {
		return state.ID{}, status.Errorf(codes.InvalidArgument, "invalid server ID length: %d bytes", len(b))
	}
	return state.ID(b), nil
}

// waitForPart waits for an attempt's local part to start, because requests from other servers may
// arrive before the gateway's request. It returns an error if the part can no longer start.
func (w *Worker) waitForPart(ctx context.Context, job, attempt uint64) (*part, error) {
	// This timeout covers only the start of the part, since opening files may take longer.
	fresh, cancel := context.WithTimeout(ctx, logCatchUpTimeout)
	defer cancel()
	for {
		w.mu.Lock()
		p, changed := w.parts[attempt], w.partAdded
		w.mu.Unlock()
		if p != nil {
			return p, p.beginRemoteCall(ctx)
		}
		s, moved := w.cfg.Log.Watch()
		if s.Index() >= attempt {
			if _, err := checkCurrentAttempt(s, job, attempt); err != nil {
				return nil, err
			}
		}
		select {
		case <-changed:
		case <-moved:
		case <-fresh.Done():
			return nil, status.Errorf(codes.Aborted,
				"attempt %d of job %d has not started on this server", attempt, job)
		}
	}
}
