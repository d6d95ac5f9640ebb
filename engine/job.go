package engine

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/stream"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/parser/lex"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
)

// Jobs creates and controls the continuous jobs of a cluster or of a local server.
type Jobs interface {
	Create(ctx context.Context, name, text string, params, settings map[string]string) error
	// Replace changes the query text of a job. It creates the job if it does not exist.
	Replace(ctx context.Context, name, text string, params, settings map[string]string) error
	// Folder returns the job's directory in the store, or "" if the job does not exist.
	Folder(ctx context.Context, name string) (string, error)
	// Control applies an action to a job: PAUSE, RESUME, DROP or DRAIN.
	Control(ctx context.Context, action, name string) error
}

// tableJobs is a Jobs implementation that knows which files are rewritten in every epoch.
type tableJobs interface {
	// Tables maps the path of each rewritten file to the name of the job that writes it.
	Tables(ctx context.Context) (map[string]string, error)
}

// listedJobs is a Jobs implementation that lists its own jobs, for use when there is no cluster to
// list them.
type listedJobs interface {
	// Listing returns the result of SHOW JOBS.
	Listing(ctx context.Context) (listing.Table, error)
}

// checkNoTableFollowed rejects FOLLOW on a job's updating result, because every version of the file
// would be read as new rows.
func (cat *catalog) checkNoTableFollowed(ctx context.Context, paths []string) error {
	jobs, ok := cat.jobs.(tableJobs)
	paths = slices.DeleteFunc(slices.Clone(paths), func(path string) bool {
		return !registry.Lookup(path).Checkpointed
	})
	if !ok || len(paths) == 0 {
		return nil
	}
	tables, err := jobs.Tables(ctx)
	if err != nil {
		return err
	}
	for _, path := range paths {
		for _, table := range slices.Sorted(maps.Keys(tables)) {
			if found, err := doublestar.Match(path, table); found && err == nil || path == table {
				return &connect.Error{
					File: path,
					Msg: fmt.Sprintf("job %s rewrites '%s' on every change, so FOLLOW would read all of its "+
						"rows each time", tables[table], table),
					Hint: "add (snapshot = true) after the path to follow its changes, or use a materialized view",
				}
			}
		}
	}
	return nil
}

// A Job is a continuous query that is run by a server.
type Job struct {
	Name             string // may be empty
	Text             string // a script whose last statement uses FOLLOW
	Params, Settings map[string]string
	Folder           string          // store directory for the job's checkpoint and state
	Drain            <-chan struct{} // closed to make the job emit its open windows and stop
	Report           func(JobStatus) // called after each epoch
	// Watch returns a function that blocks until the store's namespace may have changed since the
	// previous call. It is nil if change notifications are not available.
	Watch func() func(ctx context.Context) error
	// WorkingDir is the directory that the job's relative local paths refer to. If it is set and
	// the process runs in another directory, using such a path is an error.
	WorkingDir string
	// NoPrograms, if set, is the reason why the job may not run programs.
	NoPrograms string
	// Parallelism returns the default number of tasks for the next epoch. If it is nil, the
	// engine's parallelism applies.
	Parallelism func() int

	// Deprecated: Use Report. Tell is called only if Report is nil.
	Tell func(JobStatus)
}

// JobStatus describes the progress of a job. The counters cover the job's entire lifetime. The
// counter named Read includes rows that were used, filtered out, late, missing an event time, or
// skipped.
type JobStatus struct {
	StreamCounts
	Filtered  int64
	Recent    recentRows
	Lag       int64         // unread bytes
	LagTime   time.Duration // how long the job has had unread bytes
	Files     int
	State     int64         // state size in bytes
	Took      time.Duration // duration of the last epoch
	Watermark time.Time     // zero if there is no watermark

	WaitReason string // why the job is not reading its sources, or ""

	// These fields are pointers, so that JobStatus stays comparable.
	operators *[]OperatorState
	warnings  *[]connector.Warning

	// Deprecated: Use StreamCounts, which has the same value.
	Streamed StreamCounts
}

// OperatorState holds the stored size of one operator state in a job.
type OperatorState = stream.OperatorState

// Operators returns the size of each of the job's operator states, in the order in which rows pass
// through the operators.
func (s JobStatus) Operators() []OperatorState {
	if s.operators == nil {
		return nil
	}
	return *s.operators
}

// Warnings returns the problems that need attention but do not stop the job.
func (s JobStatus) Warnings() []connector.Warning {
	if s.warnings == nil {
		return nil
	}
	return *s.warnings
}

type recentRows struct{ Read, Late int64 }

// untilDrained returns a context that is canceled with the cause errNoRowsInTime when the job is
// drained.
func (j *Job) untilDrained(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		select {
		case <-j.Drain:
			cancel(errNoRowsInTime)
		case <-ctx.Done():
		}
	}()
	return ctx, func() { cancel(nil) }
}

func (j *Job) report(s stream.Status) {
	counts := StreamCounts(s.Counts)
	j.Report(JobStatus{
		StreamCounts: counts, Streamed: counts, Filtered: s.Read - s.Used - s.Late - s.Untimed - s.Skipped,
		Recent:    recentRows{s.Recent.Read, s.Recent.Late},
		operators: &s.Operators, warnings: &s.Warnings, WaitReason: s.WaitReason,
		Lag: s.Lag, LagTime: s.LagTime, Files: s.Files, State: s.State, Took: s.Took, Watermark: s.Watermark,
	})
}

// ProgressFile is the name of the checkpoint file in a job's directory. The other files there hold
// the job's state.
const ProgressFile = stream.CheckpointFile

// MoveJobProgress rewrites a job's checkpoint after its files were copied to another store. The
// arguments named before and now map file names to files in the old and the new store,
// respectively.
func MoveJobProgress(text []byte, before, now map[string]sdfs.FileInfo) ([]byte, error) {
	return stream.MoveCheckpoint(text, before, now)
}

// RunJob runs a job until ctx is canceled, the job is drained, or the job fails. It resumes from
// the checkpoint in the job's directory.
func (e *Engine) RunJob(ctx context.Context, job Job) error {
	if job.Report == nil {
		job.Report = job.Tell
	}
	s := e.NewSession(job.Params)
	for name, value := range job.Settings {
		if name == savepointSetting || name == stateLossSetting {
			continue
		}
		if err := s.Set(name, value); err != nil {
			return err
		}
	}
	s.job = &job
	s.ForbidPrograms(job.NoPrograms)
	return s.Run(ctx, "job", job.Text, &jobHandler{log: e.cfg.Log})
}

// ReleaseJobResources removes the resources that dropped jobs created in other systems, such as
// replication slots. The jobExists function reports whether the job with the given directory
// (Job.Folder) still exists.
func (e *Engine) ReleaseJobResources(ctx context.Context, jobExists func(folder string) (bool, error)) error {
	return stream.ReleaseResources(ctx, places.NewSessionOpener(e.store, false), jobExists)
}

// CheckJobResources returns any problems with the resources that a job has created in other
// systems. It is meant for a job that is not running.
func (e *Engine) CheckJobResources(ctx context.Context, folder string) []connector.Warning {
	return stream.CheckResources(ctx, places.NewSessionOpener(e.store, false), folder)
}

// checkWorkingDir returns an error if a job uses a relative local path that no longer refers to the
// same file as when the job was created.
func (cat *catalog) checkWorkingDir(path string) error {
	job := cat.session.job
	if job == nil || job.WorkingDir == "" || !registry.IsRelative(path) {
		return nil
	}
	then, errThen := os.Stat(job.WorkingDir)
	now, errNow := os.Stat(".")
	if errThen == nil && errNow == nil && os.SameFile(then, now) {
		return nil
	}
	return cat.recordFault(&connect.Error{
		File: path,
		Msg: "is relative to " + job.WorkingDir +
			", where the job was created, but the server runs in another directory",
		Hint: "restart 'rainsql serve' in that directory, or drop the job and create it again",
	})
}

// jobHandler is the Handler of a job's session. It writes notices to the log.
type jobHandler struct{ log *zap.Logger }

func (h *jobHandler) Rows(types.Schema) (connect.Sink, error) {
	return nil, errkind.Internal.New("internal: job result has no target")
}
func (h *jobHandler) Text(string) error { return nil }
func (h *jobHandler) Notice(text string) {
	h.log.Info("continuous job notice", zap.String("notice", strings.TrimSpace(text)))
}
func (h *jobHandler) Done(summary Summary) {}

// HasCluster implements analyze.Catalog.
func (cat *catalog) HasCluster() bool {
	cfg := &cat.session.engine.cfg
	_, isLocal := cfg.Jobs.(listedJobs)
	return cfg.Listings != nil || cfg.Jobs != nil && !isLocal
}

// HasJobs implements analyze.JobCatalog.
func (cat *catalog) HasJobs() bool { return cat.jobs != nil }

// BeginJobReplacement implements analyze.Catalog.
func (cat *catalog) BeginJobReplacement(ctx context.Context, job string) (done func(), err error) {
	folder, err := cat.jobs.Folder(ctx, job)
	if err == nil {
		done, err = cat.sources.ResumeJob(ctx, folder, "")
	}
	if err != nil {
		return nil, cat.recordFault(err)
	}
	return done, nil
}

// BeginRestore implements analyze.SavepointCatalog.
func (cat *catalog) BeginRestore(ctx context.Context, dir string) (done func(), err error) {
	found, err := cat.opener.Store.List(ctx, dir+ProgressFile)
	if err == nil && len(found) == 0 {
		err = errkind.NotFound.Errorf("savepoint '%s' does not exist; create it with CREATE SAVEPOINT", dir)
	}
	if err == nil {
		done, err = cat.sources.ResumeJob(ctx, dir, "")
	}
	if err != nil {
		return nil, cat.recordFault(err)
	}
	return done, nil
}

// jobActionNotices maps each job action to the notice that confirms it.
var jobActionNotices = map[string]string{
	"PAUSE": "is paused; use RESUME JOB to continue", "RESUME": "is resumed", "DROP": "is dropped",
	"DRAIN": "is draining; it will write its pending results and then be dropped",
}

// controlJob pauses, resumes, drops or drains a continuous job.
func (s *Session) controlJob(ctx context.Context, cat *catalog, m *analyze.ControlJob, h Handler) error {
	if err := cat.checkMayAdminister(); err != nil {
		return err
	}
	if m.Action == "DROP" || m.Action == "DRAIN" {
		if err := cat.checkNotViewJob(ctx, m.Name); err != nil {
			return err
		}
	}
	if err := cat.jobs.Control(ctx, m.Action, m.Name); err != nil {
		return err
	}
	h.Notice("job " + m.Name + " " + jobActionNotices[m.Action])
	return nil
}

// createJob creates a continuous job or replaces the query of an existing job.
func (s *Session) createJob(ctx context.Context, cat *catalog, m *analyze.CreateJob, h Handler) error {
	if err := cat.checkMayAdminister(); err != nil {
		return err
	}
	if m.Stream.View != nil {
		return s.createMaterializedView(ctx, cat, m, h)
	}
	does, create, checkpoint := "is running", cat.jobs.Create, m.Savepoint
	if m.Replace {
		err := cat.checkNotViewJob(ctx, m.Name)
		if err == nil {
			checkpoint, err = cat.jobs.Folder(ctx, m.Name)
		}
		if err != nil {
			return err
		}
		create = cat.jobs.Replace
	}
	resumes, losses, err := cat.sources.CheckReplacement(ctx, checkpoint, m, s.timeZone())
	if err != nil {
		return err
	}
	appends := ""
	if resumes && m.Replace {
		does = "is updated"
	} else if !resumes { // check now, before the job has appended any rows
		appends = stream.StartNotice(ctx, cat.opener.Store, "job "+m.Name+" ", m.Stream)
	}
	params, err := paramsToStore(m.Text, s.params)
	if err != nil {
		return err
	}
	if err := create(ctx, m.Name, m.Text, params, s.jobSettings(m)); err != nil {
		return err
	}
	if m.Savepoint != "" {
		if err := s.waitForRestore(ctx, cat, m.Name); err != nil {
			return err
		}
		does = "has been restored and will process all rows after the savepoint, " +
			"including those that the original job " +
			"already wrote"
	}
	for _, loss := range losses {
		h.Notice(loss)
	}
	if appends != "" {
		h.Notice(appends)
	}
	for _, n := range m.Stream.Notices {
		h.Notice(n)
	}
	show := "'rainsql job show " + m.Name + "'"
	if _, ok := cat.jobs.(listedJobs); ok {
		show = "SHOW JOBS"
	}
	h.Notice(fmt.Sprintf("job %s %s; %s shows its progress", m.Name, does, show))
	return nil
}

// paramsToStore returns the parameters to store with a job. Any reader can see stored parameters,
// so a parameter that contains a URL with a secret is omitted. If the job uses such a parameter,
// paramsToStore returns an error.
func paramsToStore(text string, params map[string]string) (map[string]string, error) {
	stored := maps.Clone(params)
	maps.DeleteFunc(stored, func(_, value string) bool { return secrets.Mask(value) != value })
	tokens, _ := lex.Tokens("job", text)
	for _, t := range tokens {
		if name := strings.TrimPrefix(t.Value, "$"); t.Type == lex.Param && stored[name] != params[name] {
			return nil, fmt.Errorf("job parameters are stored with the job, but $%s contains a URL with a secret: "+
				"move the secret to the servers' --secrets file", name)
		}
	}
	return stored, nil
}
