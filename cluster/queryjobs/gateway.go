package queryjobs

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/exposition"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/queryjobs/resultqueue"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/dag"
)

// GatewayConfig holds the gateway settings that are not part of the worker's Config.
type GatewayConfig struct {
	Client *client.Client // connects to the cluster through this server
	// ConnectedContext returns a context that is canceled when this server is cut off from the
	// cluster.
	ConnectedContext func() context.Context
	// ReadState returns a state that includes all changes acknowledged before the call.
	ReadState func(ctx context.Context) (*state.State, error)
	// RequireRole returns an error if the caller does not have the required role. UserName returns
	// the caller's name.
	RequireRole func(ctx context.Context, need identity.Role) error
	UserName    func(ctx context.Context) string
	// CheckAccess returns an error if the caller's access has been revoked as of state s. If it is
	// nil, access is never rechecked.
	CheckAccess func(ctx context.Context, s *state.State) error
	// OnBehalfOfCaller returns a context whose changes are attributed to the caller's address in
	// the audit log. It may be nil.
	OnBehalfOfCaller func(ctx context.Context) context.Context
}

// A Gateway runs jobs for clients. It obtains slots for them, starts their attempts on the workers,
// and forwards the result rows. It implements api.JobsServer. Other servers do not depend on its
// in-memory state, because everything needed after a failure is in the Raft log.
type Gateway struct {
	api.UnimplementedJobsServer
	cfg         Config
	gatewayCfg  GatewayConfig
	worker      *Worker
	logged      replicatedLog
	unlogged    *memoryLog
	resultSpace *resultqueue.Space
	results     *resultCache
	stateReads  sharedReads
	slotUse     *slotUse
	registry    jobRegistry
	history     attemptHistory
	nextEpochs  nextEpochs
	planning    planningQueries
	durations   *exposition.Histogram // durations of completed queries, in seconds

	ctx        context.Context // parent context of all jobs
	cancel     context.CancelCauseFunc
	stopping   chan struct{} // closed when the gateway stops accepting jobs
	mu         sync.Mutex
	closed     bool
	activeJobs sync.WaitGroup // jobs running on this gateway
	background sync.WaitGroup // all other goroutines
}

// NewGateway returns a gateway that runs the local parts of its jobs on worker w. The caller must
// close the gateway before closing the worker.
func NewGateway(w *Worker, gatewayCfg GatewayConfig) *Gateway {
	g := &Gateway{
		cfg: w.cfg, gatewayCfg: gatewayCfg, worker: w, stopping: make(chan struct{}), durations: newDurationHistogram(),
	}
	g.logged, g.unlogged = replicatedLog{w.cfg.Log, gatewayCfg.Client}, newMemoryLog(w.cfg)
	g.resultSpace = resultqueue.NewSpace(resultLimits)
	g.results = newResultCache(w.cfg.Governor.CacheBytes(maxCachedResults))
	g.stateReads.read, g.stateReads.start = g.readState, g.background.Go
	g.slotUse = &slotUse{gateway: g}
	g.unlogged.others = g.slotUse.others
	g.ctx, g.cancel = context.WithCancelCause(context.Background())
	g.background.Go(g.assignFreedSlots)
	g.background.Go(g.endOrphanedJobs)
	return g
}

// StopAccepting makes the gateway reject new jobs and stop starting attempts. Jobs that are waiting
// for an attempt continue through other servers.
func (g *Gateway) StopAccepting() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.closed {
		g.closed = true
		close(g.stopping)
	}
}

func (g *Gateway) isStopping() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.closed
}

// Drain stops accepting jobs and waits for the running attempts to finish. If ctx is canceled
// first, it releases the remaining jobs, so that they can continue through other servers.
func (g *Gateway) Drain(ctx context.Context) {
	g.StopAccepting()
	if !waitFor(ctx, &g.activeJobs) {
		g.ReleaseJobs()
	}
}

// ReleaseJobs immediately stops work on all jobs. The jobs are not cancelled, so they can continue
// through other servers.
func (g *Gateway) ReleaseJobs() {
	g.StopAccepting()
	g.cancel(errStopping)
}

// Close releases all jobs and waits for the gateway's goroutines to exit.
func (g *Gateway) Close() {
	g.ReleaseJobs()
	g.activeJobs.Wait()
	g.background.Wait()
}

// tryBeginJob registers an active job. It returns false if the gateway is closed.
func (g *Gateway) tryBeginJob() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return false
	}
	g.activeJobs.Add(1)
	return true
}

// gatewayJob is a job that this gateway runs.
type gatewayJob struct {
	gateway      *Gateway
	stream       grpc.BidiStreamingServer[api.RunRequest, api.RunResponse]
	spec         *api.Run
	graph        *dag.Graph
	encodedGraph []byte
	log          jobLog
	id           uint64
	continuous   uint64 // ID of the continuous job if this is an epoch; otherwise 0

	ctx    context.Context // canceled when the client no longer wants the job
	cancel context.CancelCauseFunc

	sendLock    chan struct{} // semaphore held while sending to the client
	enoughRows  chan struct{} // closed once the client wants no more rows
	closeEnough sync.Once     // ensures that enoughRows is closed only once
	sentRows    atomic.Int64
	localOnly   atomic.Bool // set if the current attempt runs entirely on this server
	repeatable  bool        // the result may be cached
	validated   bool        // set if the cached file metadata that was used for planning is up to date

	submittedAt time.Time
	lastAttempt *attempt     // latest attempt on this gateway; nil if none
	failure     errkind.Kind // the kind of error that ended lastAttempt
}

// Reasons for ending a job early. The text of errClientGone is part of the protocol; see
// released_messages.go.
var (
	errClientGone  = errors.New("its client is gone")
	errTakenOver   = errors.New("the job was taken over by another connection or server")
	errCutOff      = errors.New("the server has lost contact with the cluster")
	errCannotRetry = errors.New("the attempt was superseded")
	errCordoned    = errors.New("the node is cordoned and does not accept queries; connect to another node, " +
		"or run 'rainsql uncordon'")
)

// forgottenJob is a placeholder for a job that is no longer in the log. Such a job must have ended,
// because the log keeps all unfinished jobs.
var forgottenJob = &state.Job{Status: state.Failed, Reason: "the job has ended, but its outcome is no longer recorded"}

// A cancelError holds the reason that a client or another user gave for canceling a job.
type cancelError struct{ reason string }

func (e *cancelError) Error() string { return e.reason }

// decodedGraphFactor is the approximate ratio of a graph's memory use to its encoded size. The
// gateway and its worker each keep both the encoded and the decoded form.
const decodedGraphFactor = 6

// Run implements api.JobsServer.
func (g *Gateway) Run(stream grpc.BidiStreamingServer[api.RunRequest, api.RunResponse]) error {
	if err := g.gatewayCfg.RequireRole(stream.Context(), identity.Read); err != nil {
		return err
	}
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	submit := first.GetSubmit()
	planMemory := g.cfg.Governor.Memory().Reserve("plan")
	defer planMemory.Release()
	if err := planMemory.Grow(decodedGraphFactor * min(max(0, submit.GetRun().GetGraphBytes()),
		dag.MaxWireBytes)); err != nil {
		return stream.Send(&api.RunResponse{
			What: &api.RunResponse_Over{
				Over: &api.JobOver{
					Status: state.Failed.String(), Reason: err.Error(), ErrorKind: string(errkind.Of(err)),
				},
			},
		})
	}
	data, err := receiveEncodedGraph(submit.GetRun().GetGraphBytes(), func() ([]byte, error) {
		m, err := stream.Recv()
		return m.GetGraph(), err
	})
	if err != nil {
		return err
	}
	r := &gatewayJob{
		gateway: g, log: g.unlogged, stream: stream, spec: submit.GetRun(), continuous: submit.GetStream(),
		encodedGraph: data, submittedAt: time.Now(), sendLock: make(chan struct{}, 1), enoughRows: make(chan struct{}),
	}
	known := r.findResult()
	if known == nil { // a graph with a cached result was checked earlier and needs only the read role
		if r.graph, err = decodeGraph(data); err != nil {
			return err
		}
		if err := g.checkPermission(stream.Context(), r.continuous, r.graph); err != nil {
			return err
		}
		r.log = g.chooseLog(r.continuous, r.graph)
	}
	key, err := parseNodeID(submit.GetKey())
	if err != nil {
		return status.Error(codes.InvalidArgument, "the job key must be 16 bytes long")
	}
	if r.continuous == 0 && g.cfg.Log.State().Cordon(g.cfg.Self.Node) != state.NoCordon {
		return status.Error(codes.Aborted, errCordoned.Error())
	}
	if !g.tryBeginJob() {
		return status.Error(codes.Aborted, errStopping.Error())
	}
	defer g.activeJobs.Done()
	r.ctx, r.cancel = context.WithCancelCause(stream.Context())
	defer r.cancel(nil)
	defer context.AfterFunc(g.ctx, func() { r.cancel(context.Cause(g.ctx)) })()
	defer context.AfterFunc(g.gatewayCfg.ConnectedContext(), r.releaseOnCutOff)()
	if !r.validateFiles(submit.GetValidate()) {
		return r.sendEnd(&api.JobOver{
			Status: StatusFilesChanged, Reason: "a file has changed since the query was planned",
		})
	}
	if known == nil {
		var endShared func()
		known, endShared = r.shareResult()
		defer endShared()
	}
	if known != nil {
		return r.sendCached(known)
	}
	leave, err := g.registry.register(r.ctx, key, r)
	if err != nil {
		return status.FromContextError(err).Err()
	}
	defer leave()
	go r.receiveMessages()
	if g.gatewayCfg.CheckAccess != nil {
		go r.watchAccess()
	}
	leaveNext, ready, err := r.adoptNextEpoch(key)
	if err != nil {
		return err
	}
	defer leaveNext()
	if !ready {
		if err := r.submit(key, submit.GetText()); err != nil {
			return err
		}
	}
	defer r.endUnlogged()
	return r.runAttempts()
}

// chooseLog returns the log in which to record a job. Only epochs and jobs that write need the Raft
// log.
func (g *Gateway) chooseLog(continuous uint64, graph *dag.Graph) jobLog {
	if continuous != 0 || len(graph.Targets()) > 0 {
		return g.logged
	}
	return g.unlogged
}

// endUnlogged ends a job that is not recorded in the Raft log, if the job is still open. A client
// that retries will start a new job.
func (r *gatewayJob) endUnlogged() {
	if isUnlogged(r.id) {
		// The entry is rejected if the job has already ended.
		_, _ = r.gateway.unlogged.propose(r.ctx, state.Entry{
			Kind: state.JobEnd, Job: r.id, Outcome: state.Cancelled, Value: errClientGone.Error(),
		})
	}
}

// releaseOnCutOff is called when this server is cut off from the cluster. It releases the job so
// that the job can continue through another server, unless the attempt is entirely local or has
// already sent rows.
func (r *gatewayJob) releaseOnCutOff() {
	if !r.localOnly.Load() && r.sentRows.Load() == 0 {
		r.cancel(errCutOff)
	}
}

// receiveMessages handles the client's messages until the client disconnects.
func (r *gatewayJob) receiveMessages() {
	for {
		m, err := r.stream.Recv()
		if err != nil {
			r.cancel(errClientGone)
			return
		}
		switch what := m.GetWhat().(type) {
		case *api.RunRequest_Enough:
			r.closeEnough.Do(func() { close(r.enoughRows) })
		case *api.RunRequest_Cancel:
			r.cancel(&cancelError{what.Cancel})
		}
	}
}

// watchAccess cancels the job if its client's access is revoked.
func (r *gatewayJob) watchAccess() {
	for {
		s, changed := r.gateway.cfg.Log.Watch()
		if why := r.gateway.gatewayCfg.CheckAccess(r.stream.Context(), s); why != nil {
			r.cancel(&cancelError{why.Error()})
			return
		}
		select {
		case <-changed:
		case <-r.ctx.Done():
			return
		}
	}
}

// submit records the job in its log.
func (r *gatewayJob) submit(key state.ID, text string) error {
	user := r.gateway.gatewayCfg.UserName(r.stream.Context())
	if job, ok := r.gateway.cfg.Log.State().ContinuousJob(r.continuous); ok {
		user = job.Spec.User
	}
	e := state.Entry{
		Kind: state.JobSubmit, Key: key, Name: user, Value: state.Truncate(text), Width: slotsNeeded(r.graph),
		Servers: []state.Holder{r.gateway.cfg.Self}, Stream: r.continuous,
	}
	if r.log == r.gateway.unlogged {
		return r.submitUnlogged(e)
	}
	o, err := r.log.propose(r.ctx, e)
	switch {
	case err != nil && isOutcomeUnknown(r.ctx, err):
		return status.Error(codes.Aborted, err.Error())
	case err != nil:
		return status.Error(codes.ResourceExhausted, err.Error()) // a retry would also be rejected
	case o.Err != nil:
		return status.Error(codes.ResourceExhausted, o.Err.Error())
	}
	s, err := r.log.WaitApplied(r.ctx, o.Index)
	if err != nil {
		return status.Error(codes.Aborted, err.Error())
	}
	j, ok := s.JobByKey(key)
	if !ok {
		return status.Error(codes.Aborted, "the job was removed from the cluster state before it started")
	}
	r.id = j.ID
	return nil
}

// submitUnlogged records the job in memory. A client that retries with the same key gets a new job.
func (r *gatewayJob) submitUnlogged(e state.Entry) error {
	_, _ = rand.Read(e.Key[:]) // cannot fail
	if e.Width > 1 {
		r.gateway.slotUse.refresh(r.ctx)
	}
	o := r.gateway.unlogged.record(e, r.spec.GetLowPriority())
	if o.Err != nil {
		return status.Error(codes.ResourceExhausted, o.Err.Error())
	}
	r.id = o.Index
	return nil
}

// assignFreedSlots periodically checks for slots that other servers have freed and assigns them to
// waiting jobs.
func (g *Gateway) assignFreedSlots() {
	for {
		select {
		case <-g.ctx.Done():
			return
		case <-time.After(pollInterval / 5):
		}
		if g.unlogged.hasWaitingJob() {
			g.slotUse.refresh(g.ctx)
			g.unlogged.scheduleAgain()
		}
	}
}

// runAttempts runs attempts until the job ends, and reports the outcome to the client.
func (r *gatewayJob) runAttempts() error {
	defer r.abandonLastResult()
	for {
		j, err := r.waitForSlots()
		switch {
		case errors.Is(err, errCannotRetry):
			err = r.failWithoutRetry()
		case err != nil:
		case j.Status.HasEnded():
			return r.reportLoggedEnd(j)
		default:
			err = r.runAttempt(j)
		}
		switch {
		case errors.Is(err, errRetry):
		case err != nil:
			return r.stopJob(err)
		default:
			return nil
		}
	}
}

// abandonLastResult discards the unsent rows of the last attempt. It must not be called while it is
// still possible that the log will record the attempt as successful.
func (r *gatewayJob) abandonLastResult() {
	if r.lastAttempt != nil {
		r.lastAttempt.abandonResult()
	}
}

// runAttempt runs the job's current attempt and records its outcome.
func (r *gatewayJob) runAttempt(j *state.Job) error {
	release, err := r.gateway.cfg.Governor.Admit(r.ctx)
	if errors.As(err, new(*op.ExhaustedError)) {
		ctx, cancel := r.detachedContext()
		defer cancel()
		return r.proposeEnd(ctx, state.Entry{
			Kind: state.JobEnd, Job: r.id, Attempt: j.Attempt, Outcome: state.Failed, Value: err.Error(),
		}, nil)
	} else if err != nil {
		return err
	}
	defer release()
	if err := r.send(r.ctx,
		r.begunMessage(&api.JobBegun{Job: j.ID, Attempt: j.Attempt, Slots: encodeNodes(j.Slots)})); err != nil {
		return err
	}
	r.abandonLastResult()
	a := newAttempt(r, j)
	r.lastAttempt = a
	r.gateway.history.recordStart(a)
	r.localOnly.Store(!slices.ContainsFunc(a.placement.servers(), func(id state.ID) bool {
		return id != r.gateway.cfg.Self.Node
	}))
	end := a.run()
	r.localOnly.Store(false)
	err = r.finishAttempt(a, end)
	a.close()
	r.gateway.history.recordEnd(a, end.GetEnd() == api.PartEnd_SURROUNDINGS && !a.isSuperseded() && r.ctx.Err() == nil)
	return err
}

func (r *gatewayJob) begunMessage(m *api.JobBegun) *api.RunResponse {
	m.Validated = r.validated
	return &api.RunResponse{What: &api.RunResponse_Begun{Begun: m}}
}

func encodeNodes(slots []state.Holder) (list [][]byte) {
	for _, h := range slots {
		list = append(list, h.Node[:])
	}
	return list
}

// waitForSlots waits until the job has slots or has ended. It returns errCannotRetry if rows have
// already been sent, because a new attempt would send them again.
func (r *gatewayJob) waitForSlots() (*state.Job, error) {
	notified := false
	for {
		s, changed := r.log.watchJob(r.id)
		j, ok := s.Job(r.id)
		switch {
		case !ok:
			return forgottenJob, nil
		case j.Gateway != r.gateway.cfg.Self && !j.Status.HasEnded():
			return nil, errTakenOver
		case r.sentRows.Load() > 0 && !j.Status.HasEnded():
			return nil, errCannotRetry
		case j.Status == state.Running && r.gateway.isStopping():
			// The local worker would reject its part of the new attempt.
			return nil, errStopping
		case j.Status != state.Queued:
			return j, nil
		case !notified:
			notified = true
			if err := r.send(r.ctx, r.begunMessage(&api.JobBegun{Job: j.ID})); err != nil {
				return nil, err
			}
		}
		select {
		case <-changed:
		case <-r.gateway.stopping:
			return nil, errStopping
		case <-r.gateway.gatewayCfg.ConnectedContext().Done():
			return nil, errCutOff
		case <-r.ctx.Done():
			return nil, context.Cause(r.ctx)
		}
	}
}
