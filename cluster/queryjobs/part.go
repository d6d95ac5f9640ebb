package queryjobs

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/link"
	"github.com/rainsql/rainsql/cluster/queryjobs/report"
	"github.com/rainsql/rainsql/cluster/queryjobs/splits"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec/recycle"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

type scanKey struct{ stage, op int }

// A part is the set of an attempt's tasks that run on this server. The part lives as long as its
// session with the gateway, because other servers may still request splits or send batches after
// the part's own tasks have finished.
type part struct {
	worker       *Worker
	job, attempt uint64
	gateway      state.ID
	spec         *api.Run
	graph        *dag.Graph
	placement    *taskPlacement

	ctx       context.Context // canceled when the part ends
	cancel    context.CancelCauseFunc
	taskCtx   context.Context         // context for the tasks, derived from the ctx field
	failTasks context.CancelCauseFunc // cancels taskCtx

	timeLimit    time.Duration // time limit for the tasks; 0 means no limit
	sawGatewayUp bool          // owned by watchAttempt

	ready   chan struct{} // closed once the field named running is set
	running *task.Running
	stats   task.Stats
	memory  *op.Memory
	turns   *turns.Share

	mu          sync.Mutex
	splitters   map[scanKey]*splits.Splitter
	links       map[linkKey]*link.Sender
	closing     bool
	remoteCalls sync.WaitGroup // in-flight calls from other servers
}

// beginRemoteCall waits until the part is ready to serve other servers. If it succeeds, the caller
// must call endRemoteCall.
func (p *part) beginRemoteCall(ctx context.Context) error {
	p.mu.Lock()
	closing := p.closing
	if !closing {
		p.remoteCalls.Add(1)
	}
	p.mu.Unlock()
	if closing {
		return p.endedError()
	}
	select {
	case <-p.ready:
		return nil
	case <-p.ctx.Done():
	case <-ctx.Done():
	}
	p.endRemoteCall()
	return p.endedError()
}

func (p *part) endedError() error {
	return status.Errorf(codes.Aborted, "attempt %d of job %d has already ended on this server", p.attempt, p.job)
}

func (p *part) endRemoteCall() { p.remoteCalls.Done() }

// runInBackground runs f in a goroutine that the part waits for when it closes. It returns false if
// the part is already closing.
func (p *part) runInBackground(f func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closing {
		return false
	}
	p.remoteCalls.Go(f)
	return true
}

const progressInterval = 250 * time.Millisecond

// serve runs the part and reports its progress until the session ends.
func (p *part) serve(s partSession, result operators.RowReceiver) error {
	defer p.worker.removePart(p)
	opener := p.worker.cfg.Opener(p.worker.cfg.Store, p.graph)
	var over *api.PartOver
	var written []namespace.Block // these blocks are released on return, unless they were committed
	defer func() { p.releaseBlocks(written) }()
	defer p.close(opener)
	done := make(chan error, 1)
	go func() { done <- p.runTasks(opener, result) }()
	go p.watchAttempt()
	tick := time.NewTicker(progressInterval)
	defer tick.Stop()
	for over == nil {
		select {
		case err := <-done:
			var detached *api.PartOver
			if err == nil {
				written, detached, err = p.detachFiles(opener)
			}
			if fault := (*task.InternalError)(nil); errors.As(err, &fault) {
				p.worker.cfg.Logger.Error("internal error", zap.Uint64("job", p.job),
					zap.String("reason", fault.Reason), zap.String("stack", fault.Stack))
			}
			if over = p.classifyError(err); err == nil {
				over = detached
			}
		case <-tick.C:
			if err := s.Send(&api.PartResponse{
				What: &api.PartResponse_Progress{Progress: p.currentProgress()},
			}); err != nil {
				p.cancel(err)
			}
		}
	}
	over.Progress, over.Meters = p.currentProgress(), p.meters()
	if err := s.Send(&api.PartResponse{What: &api.PartResponse_Over{Over: over}}); err != nil {
		return err
	}
	<-p.ctx.Done()
	return nil
}

// Besides the rows that its operators hold, a task uses memory for buffers, a stack, and a queue
// for each connection to another task. This overhead is not charged to typical queries, which have
// at most 64 tasks per stage.
const (
	taskBytes       = 64 << 10
	connectionBytes = 320
	freeTasks       = 4 * state.MaxSlots
	freeConnections = freeTasks * state.MaxSlots
)

// holdTasks charges the per-task overhead to the query if it has an unusually large number of
// tasks.
func (p *part) holdTasks() error {
	tasks, connections := p.placement.countTasks(p.worker.cfg.Self.Node)
	if tasks <= freeTasks && connections <= freeConnections {
		return nil
	}
	if err := p.memory.Account("exchange").Set(tasks*taskBytes + connections*connectionBytes); err != nil {
		return fmt.Errorf("%w; running %d tasks takes too much memory, so use SET parallelism = %d, which is just "+
			"as fast",
			err, tasks, state.MaxSlots)
	}
	return nil
}

func (p *part) runTasks(opener Opener, result operators.RowReceiver) (err error) {
	defer func() { // tasks recover from their own panics; this handles panics during setup and commit
		if v := recover(); v != nil {
			err = task.PanicError(v)
		}
	}()
	pool := recycle.NewCleared(p.worker.cfg.Alloc, op.Recycled)
	defer pool.Close()
	defer p.worker.cfg.Governor.Track(func() int64 { return max(p.memory.Used(), pool.InUse()) }, p.failTasks)()
	rt := &task.Runtime{
		Opener: opener, SplitBytes: effectiveSplitBytes(p.graph, p.spec.GetSplitBytes()), Measure: p.spec.GetMeasure(),
		Result: result, RowLimit: p.spec.GetRowLimit(),
		Env: &op.Env{
			Alloc: p.memory.Allocator(pool), Memory: p.memory, Turns: p.turns, Sorts: &p.stats.Sorts,
			Eval: &expr.Env{Now: time.UnixMicro(p.spec.GetNowMicros()).UTC(), Stop: p.taskCtx.Done()},
		},
	}
	if p.timeLimit > 0 {
		late := time.AfterFunc(p.timeLimit, func() { p.failTasks(timeLimitError(p.timeLimit)) })
		defer late.Stop()
	}
	if err := p.holdTasks(); err != nil {
		return err
	}
	self := p.worker.cfg.Self.Node
	r, err := task.Start(p.taskCtx, p.graph, task.Part{
		LocalTasks:   func(stage, index int) bool { return p.placement.serverOf(stage, index) == self },
		RemoteOutput: p.remoteConsumer,
		Splits:       p.openSplits,
		Failed:       p.abortLinks,
	}, rt, &p.stats)
	if err != nil {
		if r != nil {
			err = errors.Join(err, r.Close())
		}
		return err
	}
	p.running = r
	close(p.ready)
	if err := r.Run(p.taskCtx); err != nil {
		return err
	}
	return r.Commit(p.taskCtx)
}

// timeLimitError reports that a query exceeded the server's time limit. It is not retried, because
// the same limit would apply on another server.
type timeLimitError time.Duration

func (o timeLimitError) Error() string {
	return fmt.Sprintf("the query exceeded the server's time limit (--query-time = %v)", time.Duration(o))
}

// ErrorKind implements errkind.Classified.
func (o timeLimitError) ErrorKind() errkind.Kind { return errkind.TimeLimit }

// watchAttempt cancels the part when its attempt is superseded or, for an unlogged job, when its
// gateway goes down.
func (p *part) watchAttempt() {
	for {
		s, changed := p.worker.cfg.Log.Watch()
		if err := p.checkCurrent(s); err != nil {
			p.cancel(err)
			return
		}
		select {
		case <-changed:
		case <-p.ctx.Done():
			return
		}
	}
}

// checkCurrent returns an error if the part is obsolete in state s. Only watchAttempt calls it.
//
// This worker's copy of the log may lag, so a gateway that has just joined or restarted can appear
// to be missing or down. The gateway therefore counts as lost only if this worker first sees it as
// up and later as down. If the gateway really was down from the start, the part ends when its
// stream breaks.
func (p *part) checkCurrent(s *state.State) error {
	if !isUnlogged(p.attempt) {
		_, err := checkCurrentAttempt(s, p.job, p.attempt)
		return err
	}
	n, known := s.Node(p.gateway)
	isUp := known && n.Status != state.Down && n.Status != state.Evicted
	if p.sawGatewayUp && !isUp {
		return errors.New(gatewayGoneReason)
	}
	p.sawGatewayUp = isUp
	return nil
}

// close stops all communication with other servers and releases the part's resources.
func (p *part) close(opener Opener) {
	p.cancel(nil)
	p.mu.Lock()
	p.closing = true
	links := p.links
	p.mu.Unlock()
	p.remoteCalls.Wait()
	for _, s := range p.splitters {
		s.RememberCounts()
	}
	var closed sync.WaitGroup // close the links concurrently, since each may wait for its peer
	for _, o := range links {
		closed.Go(func() { p.worker.logEndError(o.Close()) })
	}
	closed.Wait()
	if p.running != nil {
		p.worker.logEndError(p.running.Close())
	}
	p.worker.logEndError(opener.Abort())
	p.memory.Close()
	p.turns.Close()
}

// openSplits returns the splits of a scan. The splits are assigned by the server that runs the
// first task of the scan's stage.
func (p *part) openSplits(stage, at int, list []connect.Split, counted bool) task.Splits {
	host := p.placement.serverOf(stage, 0)
	if host != p.worker.cfg.Self.Node {
		return p.remoteSplits(host, stage, at, list)
	}
	st := p.graph.Stages[stage]
	s := splits.NewSplitter(p.splitHost(), splits.Scan{
		Graph: p.graph, Stage: st, Op: at, Splits: list, NeedsCounts: counted, Readers: p.placement.serversOf(st),
		Files: p.worker.cfg.Log.State().Files(), Owners: p.worker.cfg.Owners, Cache: p.worker.countCache,
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	p.splitters[scanKey{stage, at}] = s
	return s
}

func (p *part) splitHost() splits.PartHost {
	return splits.PartHost{
		Ctx: p.ctx, Self: p.worker.cfg.Self.Node, RunInBackground: p.runInBackground, EndedError: p.endedError,
		FailTasks: p.failTasks,
	}
}

// findSplitter returns the splitter of a scan whose splits are assigned by this server.
func (p *part) findSplitter(ctx context.Context, name *api.ScanName) (*splits.Splitter, error) {
	p.mu.Lock()
	s := p.splitters[scanKey{int(name.GetStage()), int(name.GetOp())}]
	p.mu.Unlock()
	switch {
	case s == nil:
		return nil, status.Errorf(codes.InvalidArgument,
			"operator %d of stage %d is not a scan coordinated by this server", name.GetOp(), name.GetStage())
	case int64(s.Len()) != name.GetCount():
		return nil, status.Errorf(codes.FailedPrecondition,
			"a source changed while it was being read (it has %d splits on one server and %d on another); "+
				"run the query again", s.Len(), name.GetCount())
	}
	return s, ctx.Err()
}

func (p *part) currentProgress() *api.Progress {
	m := report.EncodeProgress(p.stats.Snapshot())
	m.Memory, m.Peak, m.Spilled = p.memory.Used(), p.memory.Peak(), p.memory.Spilled()
	m.Tasks = p.taskProgress()
	return m
}

// meters returns the part's operator and edge statistics, or nil if none were collected.
func (p *part) meters() []*api.Meter {
	if p.running == nil || p.running.Report() == nil {
		return nil
	}
	self := p.worker.cfg.Self.Node
	var list []*api.Meter
	add := func(of [][]*task.Meter, edge bool) {
		for stage, meters := range of {
			for at, m := range meters {
				list = append(list, &api.Meter{
					Node: self[:], Stage: int64(stage), At: int64(at), Edge: edge,
					Read: m.Read.Load(), Rows: m.Rows.Load(), Bytes: m.Bytes.Load(), Nanos: m.Nanos.Load(),
				})
			}
		}
	}
	add(p.running.Report().Ops, false)
	add(p.running.Report().Edges, true)
	return list
}
