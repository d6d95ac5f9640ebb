package queryjobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/queryjobs/report"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/exec/task"
)

// An attempt is one execution of a job. It has a part on each server that runs any of the job's
// tasks. Closing the attempt ends all of its parts.
type attempt struct {
	gatewayJob *gatewayJob
	job        *state.Job // the job's record when the attempt started
	placement  *taskPlacement

	ctx        context.Context // parent context of the parts
	cancel     context.CancelCauseFunc
	events     chan partEvent
	background sync.WaitGroup

	seenAlive map[state.Holder]bool // servers seen alive in gossip during this attempt; owned by the run method
	// filesChanged is set if the attempt failed because a file changed after planning. It is owned
	// by the run method.
	filesChanged bool
	denied       bool // the commit failed with permission denied; owned by the run method

	mu         sync.Mutex
	parts      map[state.ID]*partProgress
	faulty     []state.Holder
	superseded bool          // the Raft log has a newer attempt for the job
	result     *resultSender // nil until the part that produces the result starts
}

type partProgress struct {
	progress *api.Progress
	end      *api.PartOver // nil while the part is running
}

// A partEvent is a message from a part, or the error that ended the part's stream.
type partEvent struct {
	server  state.ID
	message *api.PartResponse
	err     error
}

func newAttempt(r *gatewayJob, j *state.Job) *attempt {
	a := &attempt{
		gatewayJob: r, job: j, placement: newPlacement(r.graph, j.Slots, j.Gateway.Node), events: make(chan partEvent),
		seenAlive: map[state.Holder]bool{}, parts: map[state.ID]*partProgress{},
	}
	a.ctx, a.cancel = context.WithCancelCause(r.ctx)
	return a
}

// close cancels all parts and waits for the local ones to finish.
func (a *attempt) close() {
	a.cancel(errors.New("the attempt has ended"))
	a.background.Wait()
}

// resultRows returns the result sender, or nil if the attempt has not started producing a result.
func (a *attempt) resultRows() *resultSender {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.result
}

// abandonResult discards the rows that have not been sent to the client. It must be called after
// the close method.
func (a *attempt) abandonResult() {
	if w := a.resultRows(); w != nil {
		w.abandon()
	}
}

// run starts the parts and waits until all of them finish or one fails.
func (a *attempt) run() *api.PartOver {
	s := a.gatewayJob.gateway.cfg.Log.State()
	a.mu.Lock() // other goroutines may read a.parts from now on
	for _, id := range a.placement.servers() {
		a.parts[id] = &partProgress{progress: &api.Progress{}}
	}
	a.mu.Unlock()
	for id := range a.parts {
		n, ok := s.Node(id)
		if !ok {
			return a.recordFault(id, errors.New("the server is no longer in the cluster"))
		}
		if id == a.gatewayJob.gateway.cfg.Self.Node {
			a.background.Go(func() { a.runLocalPart() })
		} else {
			a.background.Go(func() { a.runRemotePart(id, n.Addr) })
		}
	}
	tick := time.NewTicker(progressInterval)
	defer tick.Stop()
	var first *api.PartOver // the first infrastructure failure; the faulty server may report details later
	var by state.ID
	faultTimeout := make(<-chan time.Time)
	// fires when it is time to stop waiting for parts whose rows are no longer needed
	var outputTimeout <-chan time.Time
	enough := a.gatewayJob.enoughRows
	if len(a.gatewayJob.graph.Targets()) > 0 {
		enough = nil // do not stop early, because files must be written in full
	}
	for {
		jobs, changed := a.gatewayJob.log.watchJob(a.job.ID)
		s, moved := a.gatewayJob.gateway.cfg.Log.Watch()
		if _, err := checkCurrentAttempt(jobs, a.job.ID, a.job.Attempt); err != nil {
			a.mu.Lock()
			defer a.mu.Unlock()
			a.superseded = true
			return &api.PartOver{End: api.PartEnd_SURROUNDINGS, Reason: status.Convert(err).Message()}
		}
		if id, err := a.detectLostServer(s); err != nil {
			return a.recordFault(id, err)
		}
		select {
		case e := <-a.events:
			end := a.recordEvent(e)
			switch {
			case end == nil && outputTimeout == nil && e.message.GetOver() != nil && a.hasAllOutput():
				outputTimeout = time.After(faultReportTime) // wait briefly for the remaining parts' statistics
			case end == nil:
			case end.GetEnd() != api.PartEnd_SURROUNDINGS || e.err != nil || by == e.server:
				return a.attributeFailure(e.server, end)
			case first == nil:
				first, by = end, e.server
				if id, err := parseNodeID(end.GetPeer()); err == nil {
					by = id
				}
				if a.hasPartEnded(by) {
					return a.attributeFailure(e.server, end)
				}
				faultTimeout = time.After(faultReportTime)
			}
		case <-faultTimeout:
			return a.attributeFailure(by, first)
		case <-outputTimeout:
			return &api.PartOver{}
		case <-enough: // stop now, because the tasks would not notice until their next row
			return &api.PartOver{}
		case <-changed:
		case <-moved:
		case <-tick.C:
			a.gatewayJob.trySend(func() *api.RunResponse {
				return &api.RunResponse{What: &api.RunResponse_Progress{Progress: a.totalProgress()}}
			})
		case <-a.ctx.Done():
			return &api.PartOver{End: api.PartEnd_SURROUNDINGS, Reason: context.Cause(a.ctx).Error()}
		}
	}
}

// faultReportTime is how long to wait for a server to report its own failure, once another server
// has blamed it.
const faultReportTime = 300 * time.Millisecond

func (a *attempt) hasPartEnded(id state.ID) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	p := a.parts[id]
	return p == nil || p.end != nil
}

// recordEvent updates the progress of a part. It returns a non-nil outcome if the event may end the
// attempt.
func (a *attempt) recordEvent(e partEvent) *api.PartOver {
	a.mu.Lock()
	p := a.parts[e.server]
	was := p.end
	if m := e.message.GetProgress(); m != nil {
		p.progress = m
	}
	if over := correctShutdownFailure(e.message.GetOver()); over != nil && was == nil { // only the first outcome counts
		p.end = over
		p.progress = over.GetProgress()
	}
	done := true // whether all parts have finished successfully
	for _, p := range a.parts {
		done = done && p.end != nil && p.end.GetEnd() == api.PartEnd_DONE
	}
	a.mu.Unlock()
	switch over := e.message.GetOver(); {
	case e.err != nil:
		// Losing a server fails the attempt even if its part has finished, because other parts may
		// need its splits or the blocks that it wrote.
		return &api.PartOver{End: api.PartEnd_SURROUNDINGS, Reason: status.Convert(e.err).Message()}
	case over == nil || was != nil:
		return nil
	case over.GetEnd() != api.PartEnd_DONE:
		return over
	case done:
		return &api.PartOver{}
	}
	return nil
}

// hasAllOutput reports whether the result and every file are complete. The tasks that produced them
// may still be running.
func (a *attempt) hasAllOutput() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, st := range a.gatewayJob.graph.Stages {
		for i := 0; len(st.Outputs) == 0 && i < st.Tasks; i++ {
			if p := a.parts[a.placement.serverOf(st.ID, i)]; p == nil || p.end == nil ||
				p.end.GetEnd() != api.PartEnd_DONE {
				return false
			}
		}
	}
	return true
}

// attributeFailure determines which server caused a part to fail, and names that server in the
// returned outcome.
func (a *attempt) attributeFailure(server state.ID, end *api.PartOver) *api.PartOver {
	if end.GetEnd() != api.PartEnd_SURROUNDINGS {
		return end
	}
	id, err := parseNodeID(end.GetPeer())
	if err != nil {
		id = server
	}
	why := a.recordFault(id, errors.New(end.GetReason()))
	if id != server {
		why.Reason += fmt.Sprintf(" (reported by %s)", a.nodeName(server))
	}
	return why
}

// recordFault marks a server as faulty and returns the resulting outcome of the attempt.
func (a *attempt) recordFault(id state.ID, err error) *api.PartOver {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, h := range a.job.Slots {
		if h.Node == id && !slices.Contains(a.faulty, h) {
			a.faulty = append(a.faulty, h)
		}
	}
	return &api.PartOver{
		End: api.PartEnd_SURROUNDINGS, Reason: fmt.Sprintf("%s: %s", a.nodeName(id), status.Convert(err).Message()),
	}
}

func (a *attempt) nodeName(id state.ID) string {
	if n, ok := a.gatewayJob.gateway.cfg.Log.State().Node(id); ok {
		return n.Name
	}
	return id.Short()
}

// detectLostServer returns the ID of a server that has stopped or appears to have died since the
// attempt started, and an error that describes the failure.
func (a *attempt) detectLostServer(s *state.State) (state.ID, error) {
	for _, h := range a.job.Slots {
		n, ok := s.Node(h.Node)
		switch {
		case !ok || n.Status == state.Down || n.Status == state.Evicted:
			return h.Node, errors.New("the server is down")
		case n.Incarnation != h.Incarnation:
			return h.Node, errors.New("the server was restarted")
		case a.gatewayJob.gateway.cfg.IsAlive(h.Node, h.Incarnation):
			a.seenAlive[h] = true
		case a.seenAlive[h] && a.gatewayJob.gateway.cfg.IsStopping(h.Node, h.Incarnation):
			return h.Node, errors.New("the server was stopped")
		case a.seenAlive[h]: // count only servers that were seen alive, since gossip may not know the others yet
			return h.Node, errors.New("the server is presumed dead")
		}
	}
	return state.ID{}, nil
}

// serversToAvoid returns the servers that the next attempt should not use: those that caused this
// attempt to fail and those that are not responding.
func (a *attempt) serversToAvoid() []state.Holder {
	a.mu.Lock()
	defer a.mu.Unlock()
	list := slices.Clone(a.faulty)
	s := a.gatewayJob.gateway.cfg.Log.State()
	for _, h := range a.job.Slots {
		if n, ok := s.Node(h.Node); ok && a.gatewayJob.gateway.cfg.Pinger.SilentFor(n.Addr) >= silenceTimeout &&
			!slices.Contains(list, h) {
			list = append(list, h)
		}
	}
	return list
}

func (a *attempt) isSuperseded() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.superseded
}

func (a *attempt) totalProgress() *api.Progress {
	a.mu.Lock()
	defer a.mu.Unlock()
	var list []*api.Progress
	for _, p := range a.parts {
		list = append(list, p.progress)
	}
	return report.SumProgress(list)
}

// meters returns the operator statistics of all parts.
func (a *attempt) meters() []*api.Meter {
	a.mu.Lock()
	defer a.mu.Unlock()
	var list []*api.Meter
	for _, p := range a.parts {
		list = append(list, p.end.GetMeters()...)
	}
	return list
}

func (a *attempt) writtenFiles() []*api.WrittenFile {
	a.mu.Lock()
	defer a.mu.Unlock()
	var list []*api.WrittenFile
	for _, p := range a.parts {
		list = append(list, p.end.GetFiles()...)
	}
	return list
}

func (a *attempt) sendEvent(e partEvent) error {
	select {
	case a.events <- e:
		return nil
	case <-a.ctx.Done():
		return context.Cause(a.ctx)
	}
}

func (a *attempt) partSpec() *api.Part {
	spec := &api.Part{
		Job: a.job.ID, Attempt: a.job.Attempt, Gateway: a.job.Gateway.Node[:], Run: a.gatewayJob.spec, User: a.job.User,
	}
	if isUnlogged(a.job.ID) {
		for _, h := range a.job.Slots {
			spec.Slots = append(spec.Slots, h.Node[:])
		}
	}
	return spec
}

// beginRemotePart opens the stream for a part on another server. Unlogged jobs use a separate RPC,
// which older servers do not implement.
func (a *attempt) beginRemotePart(
	ctx context.Context, conn grpc.ClientConnInterface,
) (grpc.BidiStreamingClient[api.PartRequest, api.PartResponse], error) {
	begin := api.NewWorkersClient(conn).Run
	if isUnlogged(a.job.ID) {
		begin = api.NewWorkersClient(conn).RunUnlogged
	}
	return begin(ctx, grpc.WaitForReady(false))
}

// A part reports its progress four times a second. If it is silent for pingAfter, its server is
// pinged. A server that does not respond within silenceTimeout is considered failed.
const (
	pingAfter      = time.Second
	silenceTimeout = 2 * time.Second
)

func (a *attempt) runRemotePart(id state.ID, addr string) {
	var heard atomic.Int64 // time of the part's last message, in Unix nanoseconds
	quiet := pingAfter
	if a.gatewayJob.gateway.cfg.Pinger.SilentFor(addr) >= silenceTimeout {
		// The server has been unresponsive, but it may have recovered. If so, a message from its
		// part will arrive before the next ping response does.
		quiet = 2 * progressInterval
	}
	ctx, stop := wire.WithSilenceGuard(a.ctx, quiet, func() bool {
		// once rows have been sent, keep waiting, since a retry is impossible
		if time.Since(time.Unix(0, heard.Load())) < pingAfter || a.gatewayJob.sentRows.Load() > 0 {
			return false
		}
		a.gatewayJob.gateway.cfg.Pinger.Ping(addr)
		return a.gatewayJob.gateway.cfg.Pinger.SilentFor(addr) >= silenceTimeout
	})
	defer stop()
	err := func() error {
		conn, err := a.gatewayJob.gateway.cfg.Dial(addr)
		if err != nil {
			return err
		}
		stream, err := a.beginRemotePart(ctx, conn)
		if err != nil {
			return err
		}
		// on failure, Recv returns the reason
		if err := stream.Send(&api.PartRequest{What: &api.PartRequest_Part{Part: a.partSpec()}}); err == nil {
			_ = SendGraph(a.gatewayJob.encodedGraph, func(piece []byte) error {
				return stream.Send(&api.PartRequest{What: &api.PartRequest_Graph{Graph: piece}})
			})
		}
		for {
			m, err := stream.Recv()
			if err != nil {
				return err
			}
			heard.Store(time.Now().UnixNano())
			if err := a.sendEvent(partEvent{server: id, message: m}); err != nil {
				return err
			}
		}
	}()
	switch {
	case status.Code(err) == codes.Unimplemented:
		for _, h := range a.job.Slots {
			if h.Node == id {
				a.gatewayJob.gateway.unlogged.recordEarlierVersion(h)
			}
		}
	case errors.Is(err, io.EOF):
		err = errors.New("the server unexpectedly stopped running its part of the query")
	case wire.IsSilenced(ctx):
		err = wire.ErrSilent
	}
	_ = a.sendEvent(partEvent{server: id, err: err}) // fails only if the attempt is closed
}

func (a *attempt) runLocalPart() {
	id := a.gatewayJob.gateway.cfg.Self.Node
	s := &localSession{attempt: a, pending: []*api.PartRequest{{What: &api.PartRequest_Part{Part: a.partSpec()}}}}
	_ = SendGraph(a.gatewayJob.encodedGraph, func(piece []byte) error { // the callback never fails
		s.pending = append(s.pending, &api.PartRequest{What: &api.PartRequest_Graph{Graph: piece}})
		return nil
	})
	rows, err := newResultSender(a.gatewayJob)
	if err == nil {
		a.mu.Lock()
		a.result = rows
		a.mu.Unlock()
		err = a.runLocalTasks(s, rows)
	}
	if err == nil {
		err = errors.New("this server unexpectedly stopped running its part of the query")
	}
	_ = a.sendEvent(partEvent{server: id, err: err})
}

// runLocalTasks runs the local part. It converts a panic into a query error so that the server
// keeps running.
func (a *attempt) runLocalTasks(s partSession, rows *resultSender) (err error) {
	defer rows.close()
	defer func() {
		if v := recover(); v != nil {
			err = task.PanicError(v)
			a.gatewayJob.gateway.cfg.Logger.Error("internal error", zap.Uint64("job", a.job.ID), zap.Any("reason", v),
				zap.Stack("stack"))
			// fails only if the attempt is closed
			_ = s.Send(&api.PartResponse{What: &api.PartResponse_Over{Over: classifyPartError(err)}})
		}
	}()
	return a.gatewayJob.gateway.worker.RunPart(s, rows.sendBatch)
}

// localSession is an in-process partSession.
type localSession struct {
	attempt *attempt
	pending []*api.PartRequest
}

// Context implements partSession.
func (s *localSession) Context() context.Context { return s.attempt.ctx }

// Recv implements partSession.
func (s *localSession) Recv() (*api.PartRequest, error) {
	if len(s.pending) == 0 {
		<-s.attempt.ctx.Done()
		return nil, io.EOF
	}
	m := s.pending[0]
	s.pending = s.pending[1:]
	return m, nil
}

// Send implements partSession.
func (s *localSession) Send(m *api.PartResponse) error {
	return s.attempt.sendEvent(partEvent{server: s.attempt.gatewayJob.gateway.cfg.Self.Node, message: m})
}
