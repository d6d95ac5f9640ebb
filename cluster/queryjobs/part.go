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

// part is the tasks of an attempt that run on this server. It lives as long as its session: when its own tasks have ended, other servers may
// still ask it for splits, or send it batches.
type part struct {
	worker       *Worker
	job, attempt uint64
	gateway      state.ID
	spec         *api.Run
	graph        *dag.Graph
	placement    *taskPlacement

	ctx       context.Context // of the part
	cancel    context.CancelCauseFunc
	taskCtx   context.Context         // within ctx, of the tasks
	failTasks context.CancelCauseFunc // ends the tasks

	timeLimit    time.Duration // that the tasks may take; 0: without limit
	sawGatewayUp bool          // owned by watchAttempt

	ready   chan struct{} // closed once running is there
	running *task.Running
	stats   task.Stats
	memory  *op.Memory
	turns   *turns.Share

	mu          sync.Mutex
	splitters   map[scanKey]*splits.Splitter
	links       map[linkKey]*link.Sender
	closing     bool
	remoteCalls sync.WaitGroup // calls of other servers
}

// beginRemoteCall waits until the part serves other servers; endRemoteCall must follow if there is no error.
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
	return status.Errorf(codes.Aborted, "attempt %d of job %d has ended here", p.attempt, p.job)
}

func (p *part) endRemoteCall() { p.remoteCalls.Done() }

// runInBackground runs something that ends with the part. It returns false if the part has ended.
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
	defer p.worker.removePart(p) // in any case
	opener := p.worker.cfg.Opener(p.worker.cfg.Store, p.graph)
	var over *api.PartOver
	var written []namespace.Block // given up in the end: those that an entry names by then stay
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
				p.worker.cfg.Logger.Error("internal error", zap.Uint64("job", p.job), zap.String("reason", fault.Reason), zap.String("stack", fault.Stack))
			}
			if over = p.classifyError(err); err == nil {
				over = detached
			}
		case <-tick.C:
			if err := s.Send(&api.PartResponse{What: &api.PartResponse_Progress{Progress: p.currentProgress()}}); err != nil {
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

// A task takes memory besides the rows that its operators hold: buffers and a stack, and for each way to another task a queue. Usual queries have up to 64
// tasks a stage, and these are not counted.
const (
	taskBytes = 64 << 10
	wayBytes  = 320
	freeTasks = 4 * state.MaxSlots
	freeWays  = freeTasks * state.MaxSlots
)

// holdTasks adds the memory of very many tasks to that of the query.
func (p *part) holdTasks() error {
	tasks, ways := p.placement.countTasks(p.worker.cfg.Self.Node)
	if tasks <= freeTasks && ways <= freeWays {
		return nil
	}
	if err := p.memory.Account("exchange").Set(tasks*taskBytes + ways*wayBytes); err != nil {
		return fmt.Errorf("%w; %d tasks take that: SET parallelism = %d is as fast", err, tasks, state.MaxSlots)
	}
	return nil
}

func (p *part) runTasks(opener Opener, result operators.RowReceiver) (err error) {
	defer func() { // tasks do so themselves; this is for the code before and after them
		if v := recover(); v != nil {
			err = task.PanicError(v)
		}
	}()
	pool := recycle.NewCleared(p.worker.cfg.Alloc, op.Recycled)
	defer pool.Close()
	defer p.worker.cfg.Governor.Track(func() int64 { return max(p.memory.Used(), pool.InUse()) }, p.failTasks)()
	rt := &task.Runtime{
		Opener: opener, SplitBytes: effectiveSplitBytes(p.graph, p.spec.GetSplitBytes()), Measure: p.spec.GetMeasure(), Result: result, RowLimit: p.spec.GetRowLimit(),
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

// timeLimitError is the error of a query that takes longer than a server allows. The server is not at fault: another would allow no more.
type timeLimitError time.Duration

func (o timeLimitError) Error() string {
	return fmt.Sprintf("the query ran longer than --query-time = %v, the most that a server gives one", time.Duration(o))
}

// ErrorKind implements errkind.Classified.
func (o timeLimitError) ErrorKind() errkind.Kind { return errkind.TimeLimit }

// watchAttempt ends the part when the log has another attempt for the job or, for an unlogged job,
// when its gateway goes down.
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

// checkCurrent returns why the part is obsolete in state s. Only watchAttempt calls it.
//
// A gateway that has just joined or restarted can be missing or down in this worker's copy of the
// log, which may lag. So only a change from up to down counts. If the gateway really was down from
// the start, the part ends when its stream breaks.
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

// close ends all exchange with other servers, and frees everything.
func (p *part) close(opener Opener) {
	p.cancel(nil)
	p.mu.Lock()
	p.closing = true
	ways := p.links
	p.mu.Unlock()
	p.remoteCalls.Wait()
	for _, s := range p.splitters {
		s.RememberCounts()
	}
	var closed sync.WaitGroup // each may have to be patient with its peer
	for _, o := range ways {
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

// openSplits returns the splits of a scan, which the server of the first task of its stage hands out.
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
	return splits.PartHost{Ctx: p.ctx, Self: p.worker.cfg.Self.Node, RunInBackground: p.runInBackground, EndedError: p.endedError, FailTasks: p.failTasks}
}

// findSplitter finds the splitter of a scan whose splits this server hands out.
func (p *part) findSplitter(ctx context.Context, name *api.ScanName) (*splits.Splitter, error) {
	p.mu.Lock()
	s := p.splitters[scanKey{int(name.GetStage()), int(name.GetOp())}]
	p.mu.Unlock()
	switch {
	case s == nil:
		return nil, status.Errorf(codes.InvalidArgument, "operator %d of stage %d is no scan whose splits this server hands out", name.GetOp(), name.GetStage())
	case int64(s.Len()) != name.GetCount():
		return nil, status.Errorf(codes.FailedPrecondition, "a source has %d splits on one server and %d on another: it changed while it was read; run the query again", s.Len(), name.GetCount())
	}
	return s, ctx.Err()
}

func (p *part) currentProgress() *api.Progress {
	m := report.EncodeProgress(p.stats.Snapshot())
	m.Memory, m.Peak, m.Spilled = p.memory.Used(), p.memory.Peak(), p.memory.Spilled()
	m.Tasks = p.taskProgress()
	return m
}

// meters returns the part's measurements, if it was to make any.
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
