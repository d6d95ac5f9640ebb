package continuousjobs

import (
	"context"
	"errors"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/errkind"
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

// Config holds the dependencies of a Supervisor.
type Config struct {
	Self     state.Holder
	Log      Log
	Client   *client.Client // connects to the cluster through this server
	RunLoop  LoopFunc       // if nil, jobs assigned here fail and move to other servers
	Store    *sdfs.Store
	RunQuery func(job uint64) QueryFunc // returns the function that runs a job's epochs
	Logger   *zap.Logger
	// ParseFiles returns the files that a job's query refers to. If it is nil, jobs are not checked
	// for conflicts.
	ParseFiles func(text string, params map[string]string) JobFiles
	Connectors Connectors // may be nil
}

// A Supervisor runs the loops of the jobs that this server drives. It is safe for concurrent use.
type Supervisor struct {
	cfg    Config
	ctx    context.Context // parent context of all loops
	cancel context.CancelFunc
	work   sync.WaitGroup

	releaseDue chan struct{}

	mu    sync.Mutex
	loops map[uint64]*loop // keyed by job ID
}

// Start starts a supervisor. The caller must call Close.
func Start(cfg Config) *Supervisor {
	if cfg.RunLoop == nil {
		cfg.RunLoop = func(context.Context, Job, func(Status)) error {
			return errors.New("this server does not run continuous jobs")
		}
	}
	s := &Supervisor{cfg: cfg, loops: map[uint64]*loop{}, releaseDue: make(chan struct{}, 1)}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.work.Go(s.watchLog)
	if cfg.Connectors != nil {
		s.work.Go(s.releaseResources)
	}
	return s
}

// handOverTimeout limits how long a stopping server waits for other servers to take over its jobs.
// A leader running version 8c8329c or earlier reassigns the jobs only after the server is down.
const handOverTimeout = 2 * time.Second

// HandOver waits until the leader has reassigned this server's jobs. It does not wait if no other
// server can take them. The leader starts reassigning the jobs when the server announces its
// shutdown, and the loops keep running in the meantime.
func (s *Supervisor) HandOver(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
	defer cancel()
	for {
		st, changed := s.cfg.Log.Watch()
		if !s.hasOwnJobs(st) || !s.hasOtherDrivers(st) {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// hasOwnJobs reports whether any job is assigned to this server.
func (s *Supervisor) hasOwnJobs(st *state.State) bool {
	for job := range st.ContinuousJobs() {
		if job.Driver == s.cfg.Self {
			return true
		}
	}
	return false
}

// hasOtherDrivers reports whether another server could drive jobs.
func (s *Supervisor) hasOtherDrivers(st *state.State) bool {
	for n := range st.Nodes() {
		if n.ID != s.cfg.Self.Node && n.Status == state.Active && n.Slots > 0 {
			return true
		}
	}
	return false
}

// CancelLoops cancels all loops without waiting for them to return.
func (s *Supervisor) CancelLoops() { s.cancel() }

// closeTimeout limits how long a stopping server waits for its loops. It is safe to abandon a loop,
// because its commits are rejected once its job is reassigned.
const closeTimeout = 10 * time.Second

// Close cancels all loops and waits for them to return. The leader reassigns their jobs once this
// server is marked as down.
func (s *Supervisor) Close() {
	s.cancel()
	ended := make(chan struct{})
	go func() {
		s.work.Wait()
		close(ended)
	}()
	late := time.NewTimer(closeTimeout)
	defer late.Stop()
	select {
	case <-ended:
	case <-late.C:
		s.cfg.Logger.Error("timed out waiting for continuous jobs to stop; shutting down anyway")
	}
}

// watchLog watches the replicated state and updates the loops whenever an entry changes the
// continuous jobs.
func (s *Supervisor) watchLog() {
	var last *state.State
	for s.ctx.Err() == nil {
		st, changed := s.cfg.Log.Watch()
		if last == nil || !st.HasSameContinuousJobs(last) {
			s.updateLoops(st)
			if st.HadContinuousJobs() {
				s.requestRelease()
			}
		}
		last = st
		select {
		case <-changed:
		case <-s.ctx.Done():
		}
	}
}

// updateLoops starts a loop for each job that is assigned to this server, and cancels all other
// loops.
func (s *Supervisor) updateLoops(st *state.State) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, l := range s.loops {
		if now, ok := st.ContinuousJob(id); !ok || now.Driver != s.cfg.Self || now.Term != l.job.Term {
			l.cancel()
			l.revoked = true
			if l.ended {
				delete(s.loops, id)
			}
		}
	}
	for job := range st.ContinuousJobs() {
		if job.Driver != s.cfg.Self {
			continue
		}
		l := s.loops[job.ID]
		if l == nil || l.job.Term != job.Term {
			l = s.startLoop(job, l)
		}
		if job.Wanted == state.Drain {
			l.drainOnce.Do(func() { close(l.drain) })
		}
	}
}

// startLoop starts a loop, which first waits for the job's previous loop to end. The caller must
// hold s.mu.
func (s *Supervisor) startLoop(job *state.ContinuousJob, before *loop) *loop {
	l := &loop{s: s, job: job, drain: make(chan struct{}), done: make(chan struct{})}
	l.ctx, l.cancel = context.WithCancel(s.ctx)
	s.loops[job.ID] = l
	s.work.Go(func() {
		defer close(l.done)
		defer l.cancel()
		defer s.removeEnded(l)
		if before != nil {
			<-before.done
		}
		l.run()
	})
	return l
}

// removeEnded removes a finished loop from s.loops. If the local state still assigns the job to
// this server, the loop is kept so that updateLoops does not restart it.
func (s *Supervisor) removeEnded(l *loop) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l.ended = true
	if s.loops[l.job.ID] == l && l.revoked {
		delete(s.loops, l.job.ID)
	}
}

// A loop is one run of a job on this server.
type loop struct {
	s         *Supervisor
	job       *state.ContinuousJob // the job's definition when it was assigned to this server
	ctx       context.Context      // canceled when this server is no longer the driver
	cancel    context.CancelFunc
	drain     chan struct{}
	drainOnce sync.Once
	done      chan struct{}

	revoked bool // set when the job is no longer assigned here; s.mu guards this field and the next
	ended   bool

	mu         sync.Mutex
	status     Status
	reportedAt time.Time // time of the last status report; zero if none
	rate       rowRate
}

func (l *loop) setStatus(st Status) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.status, l.reportedAt = st, time.Now()
	l.rate.record(st.Read, l.reportedAt)
}

// run runs the loop and records its outcome in the Raft log.
func (l *loop) run() {
	if l.ctx.Err() != nil {
		return
	}
	log := l.s.cfg.Logger.With(zap.Uint64("job", l.job.ID), zap.String("name", l.job.Spec.Name),
		zap.Uint64("term", l.job.Term))
	log.Info("continuous job started")
	err := l.runRecovered(log)
	if l.ctx.Err() != nil {
		log.Info("continuous job stopped on this server", zap.Error(err))
		l.removeLeftovers(log)
		l.s.requestRelease() // the loop may have recorded a resource after its job was dropped
		return
	}
	e := state.Entry{Kind: state.StreamEnd, Stream: l.job.ID, Attempt: l.job.Term}
	select {
	case <-l.drain:
	default:
		if err == nil {
			err = errors.New("the job stopped unexpectedly; this is a bug, please report it")
		}
	}
	if err != nil {
		e.Kind, e.Value = state.StreamFail, state.Truncate(err.Error())
	}
	log.Info("continuous job ended", zap.Error(err))
	l.proposeEnd(e, log)
}

// removeLeftovers removes the files that the loop wrote after its job was dropped. Such files can
// exist because a background merge of the job's state can still commit after the drop, although an
// epoch cannot.
func (l *loop) removeLeftovers(log *zap.Logger) {
	cfg, ctx := l.s.cfg, l.s.ctx
	if _, exists := cfg.Log.State().ContinuousJob(l.job.ID); exists || cfg.Store == nil {
		return
	}
	files, err := cfg.Store.List(ctx, state.ContinuousJobFolder(l.job.ID)+"**")
	for _, f := range files {
		err = errors.Join(err, cfg.Store.Remove(ctx, f.Name))
	}
	if err != nil && ctx.Err() == nil {
		log.Warn("cannot remove the files of a dropped continuous job", zap.Error(err))
	}
}

// runRecovered runs the loop, converting a panic into an error so that it fails the job instead of
// crashing the server.
func (l *loop) runRecovered(log *zap.Logger) (err error) {
	defer func() {
		if v := recover(); v != nil {
			log.Error("internal error", zap.Any("reason", v), zap.Stack("stack"))
			err = errkind.Internal.Errorf("internal error: %v; this is a bug, please report it", v)
		}
	}()
	spec, cfg := l.job.Spec, l.s.cfg
	return cfg.RunLoop(l.ctx, Job{
		ID: l.job.ID, Name: spec.Name, Text: spec.Text, Params: spec.Params, Settings: spec.Settings,
		Folder: state.ContinuousJobFolder(l.job.ID), Drain: l.drain,
		Store: cfg.Store, RunQuery: cfg.RunQuery(l.job.ID), CountSlots: func() int {
			return countSlots(cfg.Log.State())
		},
		NewFileWatcher: func() func(context.Context) error { return newFileWatcher(cfg.Log) },
	}, l.setStatus)
}

// newFileWatcher implements Job.NewFileWatcher.
func newFileWatcher(log Log) func(context.Context) error {
	var last *namespace.State
	return func(ctx context.Context) error {
		for {
			st, changed := log.Watch()
			if now := st.Files(); now != last {
				last = now
				return nil
			}
			select {
			case <-changed:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
	}
}

const reportRetryDelay = time.Second

// proposeEnd records the end of the loop in the Raft log, retrying as needed. Until the entry is
// committed, the job remains assigned to this server but does not run.
func (l *loop) proposeEnd(e state.Entry, log *zap.Logger) {
	for l.ctx.Err() == nil {
		o, err := l.s.cfg.Client.Propose(l.ctx, e)
		if err == nil {
			if o.Err != nil {
				log.Info("the leader rejected an outdated report that a continuous job had ended", zap.Error(o.Err))
			}
			return
		}
		if l.ctx.Err() != nil { // applying the entry can stop the loop before the reply arrives
			return
		}
		log.Warn("cannot record in the Raft log that a continuous job has ended; retrying", zap.Error(err))
		select {
		case <-time.After(reportRetryDelay):
		case <-l.ctx.Done():
		}
	}
}

// countSlots returns the total number of slots on active servers.
func countSlots(s *state.State) (n int) {
	for m := range s.Nodes() {
		if m.Status == state.Active {
			n += m.Slots
		}
	}
	return n
}
