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

// Log is the replicated state as this server has it.
type Log interface {
	State() *state.State
	// Watch returns the state, and a channel that is closed as soon as there is a newer one.
	Watch() (*state.State, <-chan struct{})
	WaitApplied(ctx context.Context, index uint64) (*state.State, error)
}

// Config is the part of a server that its supervisor needs.
type Config struct {
	Self     state.Holder
	Log      Log
	Client   *client.Client // of the cluster, by way of this server
	RunLoop  LoopFunc       // nil: jobs that are given to the server fail, and go to others
	Store    *sdfs.Store
	RunQuery func(job uint64) QueryFunc // for epochs of a job
	Logger   *zap.Logger
	// ParseFiles reads from the text of a job which files it names. Without it jobs are not compared.
	ParseFiles func(text string, params map[string]string) JobFiles
}

// Supervisor runs the loops of the jobs that this server drives. All methods may be called concurrently.
type Supervisor struct {
	cfg    Config
	ctx    context.Context // of all loops
	cancel context.CancelFunc
	work   sync.WaitGroup

	mu    sync.Mutex
	loops map[uint64]*loop // by job
}

// Start starts a supervisor. Close must follow.
func Start(cfg Config) *Supervisor {
	if cfg.RunLoop == nil {
		cfg.RunLoop = func(context.Context, Job, func(Status)) error {
			return errors.New("this server takes no continuous jobs")
		}
	}
	s := &Supervisor{cfg: cfg, loops: map[uint64]*loop{}}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.work.Go(s.watchLog)
	return s
}

// handOverTimeout bounds how long a stopping server waits for others to take its jobs. A leader of version 8c8329c or before gives them away only once the
// server is down.
const handOverTimeout = 2 * time.Second

// HandOver waits until the leader has given the jobs of this server to others, if there are any. The leader does so since the server has announced its stop. The
// loops go on until then.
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

// hasOwnJobs reports whether the log has any job on this server.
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

// CancelLoops ends all loops, and does not wait for them.
func (s *Supervisor) CancelLoops() { s.cancel() }

// closeTimeout bounds how long a stopping server waits for its loops: their commits are refused once another server drives their jobs.
const closeTimeout = 10 * time.Second

// Close ends all loops and waits for them. The leader gives the jobs to other servers once this one is down in the log.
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
		s.cfg.Logger.Error("loops of continuous jobs do not end though they were told to; the server stops without them")
	}
}

// watchLog follows the log. It wakes with each entry, and does nothing unless that is about continuous jobs.
func (s *Supervisor) watchLog() {
	var last *state.State
	for s.ctx.Err() == nil {
		st, changed := s.cfg.Log.Watch()
		if last == nil || !st.HasSameContinuousJobs(last) {
			s.updateLoops(st)
		}
		last = st
		select {
		case <-changed:
		case <-s.ctx.Done():
		}
	}
}

// updateLoops starts the loops of the jobs that the log gives to this server, and ends others.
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

// startLoop starts a loop, once the one before it of the same job has ended. It is called with the lock held.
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

// removeEnded takes an ended loop out of the list, unless the log here does not have the end yet: then it would be begun again.
func (s *Supervisor) removeEnded(l *loop) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l.ended = true
	if s.loops[l.job.ID] == l && l.revoked {
		delete(s.loops, l.job.ID)
	}
}

// loop is one run of a job's loop.
type loop struct {
	s         *Supervisor
	job       *state.ContinuousJob // as it was when the server became its driver
	ctx       context.Context      // ends when the server is not the driver any more
	cancel    context.CancelFunc
	drain     chan struct{}
	drainOnce sync.Once
	done      chan struct{}

	revoked bool // the log has given the job to another server, or to none; guarded by the supervisor's lock, as the next
	ended   bool

	mu         sync.Mutex
	status     Status
	reportedAt time.Time // when; zero: never yet
}

func (l *loop) setStatus(st Status) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.status, l.reportedAt = st, time.Now()
}

// run runs the loop, and puts its end into the log.
func (l *loop) run() {
	if l.ctx.Err() != nil {
		return
	}
	log := l.s.cfg.Logger.With(zap.Uint64("job", l.job.ID), zap.String("name", l.job.Spec.Name), zap.Uint64("term", l.job.Term))
	log.Info("the loop of a continuous job begins")
	err := l.runRecovered(log)
	if l.ctx.Err() != nil {
		log.Info("the loop of a continuous job is not wanted here any more", zap.Error(err))
		return
	}
	e := state.Entry{Kind: state.StreamEnd, Stream: l.job.ID, Attempt: l.job.Term}
	select {
	case <-l.drain:
	default:
		if err == nil {
			err = errors.New("its loop has ended though nobody asked it to; this is a bug, please report it")
		}
	}
	if err != nil {
		e.Kind, e.Value = state.StreamFail, state.Truncate(err.Error())
	}
	log.Info("the loop of a continuous job has ended", zap.Error(err))
	l.proposeEnd(e, log)
}

// runRecovered runs the loop; a panic in it is a failure of the job, not of the server.
func (l *loop) runRecovered(log *zap.Logger) (err error) {
	defer func() {
		if v := recover(); v != nil {
			log.Error("internal error", zap.Any("reason", v), zap.Stack("stack"))
			err = errkind.Internal.Errorf("internal error: %v; this is a bug, please report it", v)
		}
	}()
	spec, cfg := l.job.Spec, l.s.cfg
	return cfg.RunLoop(l.ctx, Job{
		ID: l.job.ID, Name: spec.Name, Text: spec.Text, Params: spec.Params, Settings: spec.Settings, Folder: state.ContinuousJobFolder(l.job.ID), Drain: l.drain,
		Store: cfg.Store, RunQuery: cfg.RunQuery(l.job.ID), CountSlots: func() int { return countSlots(cfg.Log.State()) },
		NewFileWatcher: func() func(context.Context) error { return newFileWatcher(cfg.Log) },
	}, l.setStatus)
}

// newFileWatcher makes Job.NewFileWatcher.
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

// proposeEnd puts the end of the loop into the log. Until it has, the job stays with this server, and does not run.
func (l *loop) proposeEnd(e state.Entry, log *zap.Logger) {
	for l.ctx.Err() == nil {
		o, err := l.s.cfg.Client.Propose(l.ctx, e)
		if err == nil {
			if o.Err != nil {
				log.Info("the end of a loop came too late", zap.Error(o.Err))
			}
			return
		}
		log.Warn("the end of a loop is not in the log yet", zap.Error(err))
		select {
		case <-time.After(reportRetryDelay):
		case <-l.ctx.Done():
		}
	}
}

// countSlots returns how many slots the active servers have.
func countSlots(s *state.State) (n int) {
	for m := range s.Nodes() {
		if m.Status == state.Active {
			n += m.Slots
		}
	}
	return n
}
