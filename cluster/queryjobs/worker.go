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

// Log is the replicated state as this server has it.
type Log interface {
	State() *state.State
	// Watch returns the state, and a channel that is closed as soon as there is a newer one.
	Watch() (*state.State, <-chan struct{})
	WaitApplied(ctx context.Context, index uint64) (*state.State, error)
}

// Opener opens the inputs and outputs of a graph, on a worker. The files that its sinks wrote wait until an entry names them.
type Opener interface {
	task.Opener
	// TakeWriters gives the files that sinks have finished. They are the caller's.
	TakeWriters() []*sdfs.Writer
	// Abort gives up the files that were not taken.
	Abort() error
}

// Config is the part of a server that its worker and gateway need.
type Config struct {
	Self       state.Holder
	Log        Log
	IsAlive    func(id state.ID, incarnation uint64) bool // as gossip has it
	IsStopping func(id state.ID, incarnation uint64) bool // whether it has said that it stops

	Pinger *wire.Pinger // of the other servers; nil: one that is silent is waited for
	// Dial gives the way to another server for calls, DialLinks that for batches.
	Dial, DialLinks func(addr string) (grpc.ClientConnInterface, error)

	Store   *sdfs.Store // of the cluster, as this server sees it
	Backend *files.Backend
	Opener  func(*sdfs.Store, *dag.Graph) Opener
	Owners  func(namespace.Block) []state.ID // the servers on which a block belongs; nil: not known

	QueryTimeout time.Duration      // an attempt that lasts longer fails its query, unless that is an epoch; 0: without limit
	QueryMemory  int64              // bytes that the tasks of one query may hold here at most, whatever it asks for; 0: without limit
	TotalMemory  int64              // bytes that all of them may hold together; 0: without limit
	Governor     *governor.Governor // of the process, whose budget replaces TotalMemory; may be nil
	Alloc        memory.Allocator   // of batches
	Logger       *zap.Logger
}

// Worker runs the parts of attempts that are this server's. All methods may be called concurrently.
type Worker struct {
	cfg        Config
	framePool  *recycle.Pool
	countCache *splits.CountCache
	memory     *op.Memory  // of all parts
	turns      *turns.Pool // likewise

	mu        sync.Mutex
	parts     map[uint64]*part // by attempt
	partAdded chan struct{}    // closed when there is one more
	closed    bool
	running   sync.WaitGroup
}

// framePoolBytes is how much memory for frames is kept for the next ones.
const framePoolBytes = 64 << 20

// NewWorker is a worker. Close must follow.
func NewWorker(cfg Config) *Worker {
	budget := cfg.Governor.Memory()
	if budget == nil {
		budget = op.NewMemory(cfg.TotalMemory)
	}
	return &Worker{
		cfg: cfg, framePool: recycle.New(cfg.Alloc, cfg.Governor.CacheBytes(framePoolBytes)), countCache: splits.NewCountCache(),
		memory: budget, turns: turns.NewPool(processors.Count()), parts: map[uint64]*part{}, partAdded: make(chan struct{}),
	}
}

// errStopping is why parts end when the server does.
var errStopping = errors.New("the server is stopping")

// Close ends all parts, and waits until they have.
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

// partSession connects a part with the server that runs its attempt. It ends with the attempt.
type partSession interface {
	Context() context.Context
	Recv() (*api.PartRequest, error)
	Send(*api.PartResponse) error
}

// logCatchUpTimeout bounds how long a server that is behind in the log is waited for.
const logCatchUpTimeout = 10 * time.Second

// RunPart runs a part until its session ends. result gets the rows for the client, if the part has that task.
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
	go func() { // ends with the session
		for {
			if _, err := s.Recv(); err != nil {
				p.cancel(errors.New("the attempt has ended"))
				return
			}
		}
	}()
	return p.serve(s, result)
}

// findJob returns the job of a part, if the part is of its current attempt. An unlogged job is as its gateway says.
func (w *Worker) findJob(ctx context.Context, spec *api.Part, gateway state.ID) (*state.Job, error) {
	if isUnlogged(spec.GetAttempt()) {
		return unloggedJob(spec, gateway)
	}
	fresh, cancel := context.WithTimeout(ctx, logCatchUpTimeout)
	defer cancel()
	st, err := w.cfg.Log.WaitApplied(fresh, spec.GetAttempt())
	if err != nil {
		return nil, status.Error(codes.Aborted, "this server is behind in the log")
	}
	j, err := checkCurrentAttempt(st, spec.GetJob(), spec.GetAttempt())
	if err != nil {
		return nil, err
	}
	if gateway != j.Gateway.Node {
		return nil, status.Errorf(codes.FailedPrecondition, "job %d is another gateway's", j.ID)
	}
	return j, nil
}

func unloggedJob(spec *api.Part, gateway state.ID) (*state.Job, error) {
	j := &state.Job{ID: spec.GetJob(), Attempt: spec.GetAttempt(), Gateway: state.Holder{Node: gateway}}
	if n := len(spec.GetSlots()); n == 0 || n > state.MaxSlots {
		return nil, status.Errorf(codes.InvalidArgument, "an attempt in %d slots", n)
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

// newPart makes a part, if it is of the current attempt of its job.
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
		worker: w, job: spec.GetJob(), attempt: spec.GetAttempt(), gateway: gateway, spec: spec.GetRun(), graph: g, placement: newPlacement(g, j.Slots, gateway),
		ready: make(chan struct{}), splitters: map[scanKey]*splits.Splitter{}, links: map[linkKey]*link.Sender{},
	}
	if j.EpochOf == 0 { // the first epoch of a job may have years to read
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
		err = status.Errorf(codes.AlreadyExists, "attempt %d runs here already", p.attempt)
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

// logEndError logs an error from the end of a part: there is no caller to get it.
func (w *Worker) logEndError(err error) {
	if err != nil {
		w.cfg.Logger.Debug("the end of a part", zap.Error(err))
	}
}

// checkCurrentAttempt returns a job if an attempt is the one under way.
func checkCurrentAttempt(s *state.State, job, attempt uint64) (*state.Job, error) {
	j, ok := s.Job(job)
	switch {
	case !ok:
		return nil, status.Errorf(codes.FailedPrecondition, "there is no job %d", job)
	case j.Status != state.Running || j.Attempt != attempt:
		return nil, status.Errorf(codes.FailedPrecondition, "attempt %d of job %d is not under way any more: %s", attempt, job, describeStatus(j))
	}
	return j, nil
}

func describeStatus(j *state.Job) string {
	if j.Status == state.Running {
		return fmt.Sprintf("attempt %d is", j.Attempt)
	}
	return "it is " + j.Status.String()
}

func parseNodeID(b []byte) (state.ID, error) {
	if len(b) != len(state.ID{}) {
		return state.ID{}, status.Errorf(codes.InvalidArgument, "a server's id of %d bytes", len(b))
	}
	return state.ID(b), nil
}

// waitForPart waits for the part of an attempt: other servers may ask before the gateway has begun it here. It returns an error once the part cannot
// begin any more.
func (w *Worker) waitForPart(ctx context.Context, job, attempt uint64) (*part, error) {
	fresh, cancel := context.WithTimeout(ctx, logCatchUpTimeout) // until it begins: then it may have many files to open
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
			return nil, status.Errorf(codes.Aborted, "attempt %d of job %d has not begun here", attempt, job)
		}
	}
}
