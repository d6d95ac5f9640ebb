package localjobs

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/continuousjobs"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/backoff"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/jobfiles"
)

// Config configures a Manager.
type Config struct {
	StoreDir string // directory of the engine's embedded store
	// Creator identifies the client whose statement runs with ctx.
	Creator func(ctx context.Context) (name string, mayRunPrograms bool)
	// Warn receives messages about jobs that fail or cannot be started. It may be nil. Calls are
	// never concurrent.
	Warn func(text string)
}

// A Manager saves and runs the jobs of one engine. It implements engine.Jobs, and is safe for
// concurrent use.
type Manager struct {
	cfg    Config
	engine *engine.Engine
	runJob func(context.Context, engine.Job) error // replaced by tests
	ctx    context.Context                         // parent context of all loops
	cancel context.CancelFunc
	work   sync.WaitGroup
	warnMu sync.Mutex

	// changes is a mutex that serializes the loading and modification of jobs. The holder of this
	// mutex may wait for a loop to stop, so a running loop must never acquire it.
	changes sync.Mutex

	// Writing to isLoaded, the jobs slice or a job's definition requires holding both mutexes,
	// "changes" and "mu". Reading them requires only one of the two.
	mu       sync.Mutex
	isLoaded bool
	jobs     []*job // in creation order
}

// A job is a definition and the state of its loop.
type job struct {
	key  string
	def  definition
	loop *loop // nil if the job is not running; guarded by Manager.changes

	// Manager.mu guards the remaining fields.
	status  *engine.JobStatus // nil until the running loop has completed an epoch
	reason  string            // the most recent error
	retryAt time.Time         // zero unless the job is waiting to run again after an error
}

var errStopping = errkind.Unavailable.New("the server is stopping")

// New returns a manager. The caller must call Start before any other method.
func New(cfg Config) *Manager {
	m := &Manager{cfg: cfg}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	return m
}

// Start resumes the saved jobs on e in the background. If another process has locked the store, it
// keeps trying. The caller must call Close before closing e.
func (m *Manager) Start(e *engine.Engine) {
	if m.engine = e; m.runJob == nil {
		m.runJob = e.RunJob
	}
	if !hasMarker(m.cfg.StoreDir) {
		return
	}
	m.work.Go(func() {
		for try := 0; ; try++ {
			err := m.load(m.ctx)
			if err == nil || m.ctx.Err() != nil {
				return
			}
			if try == 0 {
				m.warn("cannot resume the jobs yet; retrying: %v", err)
			}
			if !sleep(m.ctx, backoff.Exponential(try, 100*time.Millisecond, 5*time.Second)) {
				return
			}
		}
	})
}

// Close stops all jobs and waits for them. Epochs in progress are discarded.
func (m *Manager) Close() {
	m.changes.Lock()
	m.cancel() // cancel under the lock, so that no loop starts after Wait has begun
	m.changes.Unlock()
	m.work.Wait()
}

func (m *Manager) warn(format string, args ...any) {
	m.warnMu.Lock()
	defer m.warnMu.Unlock()
	if m.cfg.Warn != nil {
		m.cfg.Warn(fmt.Sprintf(format, args...))
	}
}

// load reads and starts the saved jobs, unless that has already happened. It does not create the
// store.
func (m *Manager) load(ctx context.Context) error {
	m.mu.Lock()
	isLoaded := m.isLoaded
	m.mu.Unlock()
	if isLoaded {
		return nil
	}
	m.changes.Lock()
	defer m.changes.Unlock()
	return m.loadLocked(ctx)
}

// loadLocked is like load, but the caller holds m.changes.
func (m *Manager) loadLocked(ctx context.Context) error {
	if m.ctx.Err() != nil {
		return errStopping
	}
	if m.isLoaded {
		return nil
	}
	jobs, err := m.readJobs(ctx)
	if err == nil {
		m.releaseResources(ctx)
		err = m.updateMarker(ctx, len(jobs))
	}
	if err != nil {
		return err
	}
	m.mu.Lock()
	m.jobs, m.isLoaded = jobs, true
	m.mu.Unlock()
	for _, j := range jobs {
		m.startLoop(j)
	}
	return nil
}

// find returns the named job, or nil. The caller must hold m.changes or m.mu.
func (m *Manager) find(name string) *job {
	if i := slices.IndexFunc(m.jobs, func(j *job) bool { return j.def.Spec.Name == name }); i >= 0 {
		return m.jobs[i]
	}
	return nil
}

func noJobError(name string) error { return &state.Refusal{Reason: state.ErrNoJob, Name: name} }

func filesOf(text string, params map[string]string) continuousjobs.JobFiles {
	return continuousjobs.JobFiles(jobfiles.InText(text, params))
}

// Create implements engine.Jobs.
func (m *Manager) Create(ctx context.Context, name, text string, params, settings map[string]string) error {
	return m.define(ctx, state.ContinuousJobSpec{Name: name, Text: text, Params: params, Settings: settings}, false)
}

// Replace implements engine.Jobs. A paused job stays paused.
func (m *Manager) Replace(ctx context.Context, name, text string, params, settings map[string]string) error {
	return m.define(ctx, state.ContinuousJobSpec{Name: name, Text: text, Params: params, Settings: settings}, true)
}

func (m *Manager) define(ctx context.Context, spec state.ContinuousJobSpec, replace bool) error {
	// Clone the maps, because the session may modify them.
	spec.Params, spec.Settings = maps.Clone(spec.Params), maps.Clone(spec.Settings)
	spec.User, spec.Programs = m.cfg.Creator(ctx)
	dir, err := os.Getwd()
	if err != nil {
		return fmt.Errorf("cannot determine the server's working directory: %w", err)
	}
	m.changes.Lock()
	defer m.changes.Unlock()
	if err := m.loadLocked(ctx); err != nil {
		return err
	}
	var old *job
	if replace {
		old = m.find(spec.Name)
	}
	if err := m.admit(spec, old); err != nil {
		return err
	}
	if old != nil {
		def := old.def
		def.Spec, def.WorkingDir = spec, dir
		return m.update(ctx, old, def)
	}
	j := &job{key: strings.ToLower(rand.Text()[:16]), def: definition{
		Format: definitionFormat, ID: 1, Spec: spec, Wanted: state.Run, Created: time.Now().UTC(), WorkingDir: dir,
	}}
	if len(m.jobs) > 0 {
		j.def.ID = m.jobs[len(m.jobs)-1].def.ID + 1
	}
	if err := m.save(ctx, j.key, j.def); err != nil {
		return err
	}
	m.mu.Lock()
	m.jobs = append(m.jobs, j)
	m.mu.Unlock()
	m.startLoop(j)
	return nil
}

// admit applies the same checks to a definition as a cluster would. The "old" argument is the job
// that the definition replaces, or nil.
func (m *Manager) admit(spec state.ContinuousJobSpec, old *job) error {
	var others []state.ContinuousJobSpec
	var before *state.ContinuousJobSpec
	for _, j := range m.jobs {
		if j == old {
			before = &j.def.Spec
		} else {
			others = append(others, j.def.Spec)
		}
	}
	if err := state.AdmitContinuousJob(spec, others); err != nil {
		return err
	}
	return continuousjobs.CheckOverlap(filesOf, spec, before, others)
}

// update saves a new definition and restarts the job with it, which clears any backoff. The caller
// must hold m.changes.
func (m *Manager) update(ctx context.Context, j *job, def definition) error {
	if err := m.save(ctx, j.key, def); err != nil {
		return err
	}
	m.stopLoop(j)
	m.mu.Lock()
	j.def = def
	m.mu.Unlock()
	m.startLoop(j)
	return nil
}

var wantedByAction = map[string]state.WantedJobState{"PAUSE": state.Pause, "RESUME": state.Run, "DRAIN": state.Drain}

// Control implements engine.Jobs. After PAUSE or DROP has returned, the job writes nothing more.
func (m *Manager) Control(ctx context.Context, action, name string) error {
	m.changes.Lock()
	defer m.changes.Unlock()
	if err := m.loadLocked(ctx); err != nil {
		return err
	}
	j := m.find(name)
	if j == nil {
		return noJobError(name)
	}
	if action == "DROP" {
		m.stopLoop(j)
		err := m.remove(ctx, j)
		if m.find(name) != nil { // the definition could not be removed
			m.startLoop(j)
		}
		return err
	}
	def := j.def
	if def.Wanted = wantedByAction[action]; def.Wanted == 0 {
		return errors.New("unknown job action " + action + "; use PAUSE, RESUME, DROP or DRAIN")
	}
	return m.update(ctx, j, def)
}
