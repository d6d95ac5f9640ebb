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

// GatewayConfig is the configuration of a gateway that its worker does not have.
type GatewayConfig struct {
	Client *client.Client // of the cluster, by way of this server
	// ConnectedContext returns a context that ends when this server is cut off from the others.
	ConnectedContext func() context.Context
	// ReadState returns a state that has all changes which were acknowledged before the call.
	ReadState func(ctx context.Context) (*state.State, error)
	// RequireRole returns an error if the caller of a service does not have the needed role, and UserName returns the caller's name.
	RequireRole func(ctx context.Context, need identity.Role) error
	UserName    func(ctx context.Context) string
	// CheckAccess returns an error if the caller has lost its access since it was let in, by a later state. nil: it never does.
	CheckAccess func(ctx context.Context, s *state.State) error
	// OnBehalfOfCaller returns a context in which changes are audited with the caller's address. nil: they are not.
	OnBehalfOfCaller func(ctx context.Context) context.Context
}

// Gateway runs the jobs of clients: it has the leader give them slots, begins their attempts on the workers, and passes rows on. It
// implements api.JobsServer. No server needs its memory when it is gone: the log has the rest.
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
	durations   *exposition.Histogram // seconds of queries that were done here

	ctx        context.Context // of all jobs
	cancel     context.CancelCauseFunc
	stopping   chan struct{} // closed once it takes no more jobs
	mu         sync.Mutex
	closed     bool
	activeJobs sync.WaitGroup // that run here
	background sync.WaitGroup // all else
}

// NewGateway is a gateway that runs its own parts on a worker. Close must follow, before the worker's.
func NewGateway(w *Worker, gatewayCfg GatewayConfig) *Gateway {
	g := &Gateway{cfg: w.cfg, gatewayCfg: gatewayCfg, worker: w, stopping: make(chan struct{}), durations: newDurationHistogram()}
	g.logged, g.unlogged = replicatedLog{w.cfg.Log, gatewayCfg.Client}, newMemoryLog(w.cfg)
	g.resultSpace = resultqueue.NewSpace(resultLimits)
	g.results = newResultCache(w.cfg.Governor.CacheBytes(maxCachedResults))
	g.stateReads.read, g.stateReads.start = g.readState, g.background.Go
	g.slotUse = &slotUse{gateway: g}
	g.unlogged.others = g.slotUse.others
	g.ctx, g.cancel = context.WithCancelCause(context.Background())
	g.background.Go(g.giveFreedSlots)
	g.background.Go(g.endOrphanedJobs)
	return g
}

// StopAccepting refuses new jobs, and begins no more attempts: jobs that wait for one go on by way of other servers.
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

// Drain accepts no more jobs, and waits until the attempts that run have ended. When ctx ends it releases the rest.
func (g *Gateway) Drain(ctx context.Context) {
	g.StopAccepting()
	if !waitFor(ctx, &g.activeJobs) {
		g.ReleaseJobs()
	}
}

// ReleaseJobs stops working on all jobs at once. They are not cancelled, but other servers go on with them.
func (g *Gateway) ReleaseJobs() {
	g.StopAccepting()
	g.cancel(errStopping)
}

// Close releases all jobs, and waits until nothing is done for them any more.
func (g *Gateway) Close() {
	g.ReleaseJobs()
	g.activeJobs.Wait()
	g.background.Wait()
}

// tryBeginJob counts a job as active, unless the gateway is closed.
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
	continuous   uint64 // the continuous job whose epoch it is; 0: none

	ctx    context.Context // of the job: it ends when the client wants no more of it
	cancel context.CancelCauseFunc

	sendLock    chan struct{} // holds something while something is sent to the client
	enoughRows  chan struct{} // closed once the client wants no more rows
	closeEnough sync.Once     // closes it
	sentRows    atomic.Int64
	localOnly   atomic.Bool // an attempt runs, all of it here
	repeatable  bool        // its result may be kept
	validated   bool        // the files that its planning had in a cache are current

	submittedAt time.Time
	lastAttempt *attempt     // that ran here; nil: none did yet
	failure     errkind.Kind // of that attempt
}

// Why a job ends before its time.
var (
	errClientGone  = errors.New("its client is gone")
	errTakenOver   = errors.New("the job is in other hands")
	errCutOff      = errors.New("the server that was asked has lost the others")
	errCannotRetry = errors.New("the attempt was overtaken")
	errCordoned    = errors.New("the node takes no queries, as it is cordoned: ask another, or end that with 'rainsql uncordon'")
)

// forgottenJob stands for a job that the log does not have any more: the log keeps all jobs that have not ended.
var forgottenJob = &state.Job{Status: state.Failed, Reason: "the job has ended, and what became of it is not known any more"}

// cancelError is the reason with which a client, or another user, ended a job.
type cancelError struct{ reason string }

func (e *cancelError) Error() string { return e.reason }

// decodedGraphFactor is about how many times its wire size a graph takes in memory: the gateway and
// its worker each keep it encoded and decoded.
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
	if err := planMemory.Grow(decodedGraphFactor * min(max(0, submit.GetRun().GetGraphBytes()), dag.MaxWireBytes)); err != nil {
		return stream.Send(&api.RunResponse{What: &api.RunResponse_Over{Over: &api.JobOver{Status: state.Failed.String(), Reason: err.Error(), ErrorKind: string(errkind.Of(err))}}})
	}
	data, err := receiveEncodedGraph(submit.GetRun().GetGraphBytes(), func() ([]byte, error) {
		m, err := stream.Recv()
		return m.GetGraph(), err
	})
	if err != nil {
		return err
	}
	r := &gatewayJob{gateway: g, log: g.unlogged, stream: stream, spec: submit.GetRun(), continuous: submit.GetStream(), encodedGraph: data, submittedAt: time.Now(), sendLock: make(chan struct{}, 1), enoughRows: make(chan struct{})}
	known := r.findResult()
	if known == nil { // else the graph has run before, and the role read is enough for it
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
		return status.Error(codes.InvalidArgument, "a job's key has 16 bytes")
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
		return r.sendEnd(&api.JobOver{Status: StatusFilesChanged, Reason: "a file has changed since the query was planned"})
	}
	if known == nil {
		var endShared func()
		known, endShared = r.shareResult()
		defer endShared()
	}
	if known != nil {
		return r.sendKnown(known)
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

// chooseLog returns where a job is recorded. Only a job that writes, or is an epoch, needs the cluster's agreement.
func (g *Gateway) chooseLog(continuous uint64, graph *dag.Graph) jobLog {
	if continuous != 0 || len(graph.Targets()) > 0 {
		return g.logged
	}
	return g.unlogged
}

// endUnlogged ends a job that this gateway alone knows, unless it has ended. A client that asks again begins another.
func (r *gatewayJob) endUnlogged() {
	if isUnlogged(r.id) {
		_, _ = r.gateway.unlogged.propose(r.ctx, state.Entry{Kind: state.JobEnd, Job: r.id, Outcome: state.Cancelled, Value: errClientGone.Error()}) // refused if it has ended
	}
}

// releaseOnCutOff lets another server go on with the job. It leaves alone an attempt that needs no other server, or that cannot begin anew.
func (r *gatewayJob) releaseOnCutOff() {
	if !r.localOnly.Load() && r.sentRows.Load() == 0 {
		r.cancel(errCutOff)
	}
}

// receiveMessages handles the client's messages until it is gone.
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

// watchAccess ends the job when its client has lost its access.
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

// submit puts the job into the log.
func (r *gatewayJob) submit(key state.ID, text string) error {
	user := r.gateway.gatewayCfg.UserName(r.stream.Context())
	if job, ok := r.gateway.cfg.Log.State().ContinuousJob(r.continuous); ok {
		user = job.Spec.User
	}
	e := state.Entry{
		Kind: state.JobSubmit, Key: key, Name: user, Value: state.Truncate(text), Width: slotsNeeded(r.graph), Servers: []state.Holder{r.gateway.cfg.Self}, Stream: r.continuous,
	}
	if r.log == r.gateway.unlogged {
		return r.submitUnlogged(e)
	}
	o, err := r.log.propose(r.ctx, e)
	switch {
	case err != nil && isOutcomeUnknown(r.ctx, err):
		return status.Error(codes.Aborted, err.Error())
	case err != nil:
		return status.Error(codes.ResourceExhausted, err.Error()) // asked again it would be refused again
	case o.Err != nil:
		return status.Error(codes.ResourceExhausted, o.Err.Error())
	}
	s, err := r.log.WaitApplied(r.ctx, o.Index)
	if err != nil {
		return status.Error(codes.Aborted, err.Error())
	}
	j, ok := s.JobByKey(key)
	if !ok {
		return status.Error(codes.Aborted, "the job was forgotten before it began")
	}
	r.id = j.ID
	return nil
}

// submitUnlogged notes the job in memory. A client that asks again under its key gets another job.
func (r *gatewayJob) submitUnlogged(e state.Entry) error {
	_, _ = rand.Read(e.Key[:]) // never fails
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

// giveFreedSlots gives waiting jobs the slots that have become free elsewhere.
func (g *Gateway) giveFreedSlots() {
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

// runAttempts runs attempts until the job has ended, and tells the client.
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

// abandonLastResult drops the rows of the last attempt that were not sent. They are kept while the log may tell that the attempt has done the job.
func (r *gatewayJob) abandonLastResult() {
	if r.lastAttempt != nil {
		r.lastAttempt.abandonResult()
	}
}

// runAttempt runs the attempt that the log has for the job, and finishes it.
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
	if err := r.send(r.ctx, r.begunMessage(&api.JobBegun{Job: j.ID, Attempt: j.Attempt, Slots: encodeNodes(j.Slots)})); err != nil {
		return err
	}
	r.abandonLastResult()
	a := newAttempt(r, j)
	r.lastAttempt = a
	r.gateway.history.recordStart(a)
	r.localOnly.Store(!slices.ContainsFunc(a.placement.servers(), func(id state.ID) bool { return id != r.gateway.cfg.Self.Node }))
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

// waitForSlots waits until the job has slots, or has ended. No attempt begins once rows were handed out: they would be handed out again.
func (r *gatewayJob) waitForSlots() (*state.Job, error) {
	told := false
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
		case j.Status == state.Running && r.gateway.isStopping(): // its own worker takes no part of another attempt
			return nil, errStopping
		case j.Status != state.Queued:
			return j, nil
		case !told:
			told = true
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
