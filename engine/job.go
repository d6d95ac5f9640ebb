package engine

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/engine/stream"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/parser/lex"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
)

// Jobs makes and controls the continuous jobs of a cluster.
type Jobs interface {
	Create(ctx context.Context, name, text string, params, settings map[string]string) error
	// Replace has a job go on with another text; if there is none of the name, it is created.
	Replace(ctx context.Context, name, text string, params, settings map[string]string) error
	// Folder is where a job keeps its files in the store; "": there is none.
	Folder(ctx context.Context, name string) (string, error)
	// Control does something with a job: PAUSE, RESUME, DROP or DRAIN.
	Control(ctx context.Context, action, name string) error
}

// tableJobs are Jobs that know which files jobs write anew in each epoch.
type tableJobs interface {
	// Tables returns the name of the job by the path of the file.
	Tables(ctx context.Context) (map[string]string, error)
}

// checkNoTableFollowed refuses to follow a table that a job keeps up to date: each version of it would count as new rows.
func (cat *catalog) checkNoTableFollowed(ctx context.Context, paths []string) error {
	jobs, ok := cat.jobs.(tableJobs)
	paths = slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return !registry.Lookup(path).Checkpointed })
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
					File: path, Msg: fmt.Sprintf("job %s writes '%s' anew for each change, and FOLLOW would count all its rows each time", tables[table], table),
					Hint: "read it without FOLLOW, or JOIN it, which reads it as it is",
				}
			}
		}
	}
	return nil
}

// Job is a continuous query that a server of a cluster drives.
type Job struct {
	Text             string // a script whose last statement follows its sources
	Params, Settings map[string]string
	Folder           string          // of the store, where it keeps its frontier and state
	Drain            <-chan struct{} // closed: it is to write its open windows, and end
	Report           func(JobStatus) // comes after each epoch
	// Watch gives a function that returns once the names of the store may have changed since it was called last; nil: nothing tells.
	Watch func() func(ctx context.Context) error

	// Deprecated: Use Report. Tell is only called if Report is nil.
	Tell func(JobStatus)
}

// JobStatus is the progress of a job. Counts are of its whole life: Read is the sum of the rows that were used, filtered out, late, without a time and skipped.
type JobStatus struct {
	StreamCounts
	Filtered  int64
	Recent    recentRows
	Lag       int64         // bytes that are not read yet
	LagTime   time.Duration // for how long there have been any
	Files     int
	State     int64         // bytes
	Took      time.Duration // by the last epoch
	Watermark time.Time     // zero: there is none

	// Deprecated: Use StreamCounts, which has the same value.
	Streamed StreamCounts
}

type recentRows stream.RecentRows

func (j *Job) report(s stream.Status) {
	counts := StreamCounts(s.Counts)
	j.Report(JobStatus{
		StreamCounts: counts, Streamed: counts, Filtered: s.Read - s.Used - s.Late - s.Untimed - s.Skipped, Recent: recentRows(s.Recent),
		Lag: s.Lag, LagTime: s.LagTime, Files: s.Files, State: s.State, Took: s.Took, Watermark: s.Watermark,
	})
}

// ProgressFile is the file in a job's directory that has its checkpoint. The others have its state.
const ProgressFile = stream.CheckpointFile

// MoveJobProgress translates a job's checkpoint for another store, to which its files were copied.
// before and now are the files of the two stores by name.
func MoveJobProgress(text []byte, before, now map[string]sdfs.FileInfo) ([]byte, error) {
	return stream.MoveCheckpoint(text, before, now)
}

// RunJob drives a job until ctx ends or it is drained, or until it fails. It goes on from the frontier in its folder.
func (e *Engine) RunJob(ctx context.Context, job Job) error {
	if job.Report == nil {
		job.Report = job.Tell
	}
	s := e.NewSession(job.Params)
	for name, value := range job.Settings {
		if err := s.Set(name, value); err != nil {
			return err
		}
	}
	s.job = &job
	return s.Run(ctx, "job", job.Text, &jobHandler{log: e.cfg.Log})
}

// jobHandler is the other end of a job's session: the log.
type jobHandler struct{ log *zap.Logger }

func (h *jobHandler) Rows(types.Schema) (connect.Sink, error) {
	return nil, errkind.Internal.New("internal: a job has a result that it writes nowhere")
}
func (h *jobHandler) Text(string) error { return nil }
func (h *jobHandler) Notice(text string) {
	h.log.Info("a continuous job", zap.String("notice", strings.TrimSpace(text)))
}
func (h *jobHandler) Done(summary Summary) {}

// HasCluster implements analyze.Catalog.
func (cat *catalog) HasCluster() bool { return cat.jobs != nil }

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

// done has the message for the new state of a job.
var done = map[string]string{"PAUSE": "is paused; RESUME JOB has it go on", "RESUME": "goes on", "DROP": "is dropped", "DRAIN": "writes what is open, and is dropped then"}

// controlJob does something with a continuous job.
func (s *Session) controlJob(ctx context.Context, cat *catalog, m *analyze.ControlJob, h Handler) error {
	if err := cat.checkMayAdminister(); err != nil {
		return err
	}
	if err := cat.jobs.Control(ctx, m.Action, m.Name); err != nil {
		return err
	}
	h.Notice("job " + m.Name + " " + done[m.Action])
	return nil
}

// createJob makes a continuous job, or has the one of that name go on with another text.
func (s *Session) createJob(ctx context.Context, cat *catalog, m *analyze.CreateJob, h Handler) error {
	if err := cat.checkMayAdminister(); err != nil {
		return err
	}
	does, create, begins := "runs", cat.jobs.Create, true
	if m.Replace {
		folder, err := cat.jobs.Folder(ctx, m.Name)
		if err != nil {
			return err
		}
		if resumes, err := cat.sources.CheckReplacement(ctx, folder, m); err != nil {
			return err
		} else if resumes {
			does, begins = "has the new text", false
		}
		create = cat.jobs.Replace
	}
	appends := ""
	if begins { // before the job adds rows
		appends = stream.AppendsNotice(ctx, cat.opener.Store, "job "+m.Name+" ", m.Appends)
	}
	params, err := paramsToStore(m.Text, s.params)
	if err != nil {
		return err
	}
	if err := create(ctx, m.Name, m.Text, params, s.settings); err != nil {
		return err
	}
	if appends != "" {
		h.Notice(appends)
	}
	for _, n := range m.Notices {
		h.Notice(n)
	}
	h.Notice(fmt.Sprintf("job %s %s; rainsql job show %[1]s tells how far it is", m.Name, does))
	return nil
}

// paramsToStore returns the parameters to store with a job, where every reader can see them. One with
// a secret in a URL is an error if the job uses it, and is omitted otherwise.
func paramsToStore(text string, params map[string]string) (map[string]string, error) {
	stored := maps.Clone(params)
	maps.DeleteFunc(stored, func(_, value string) bool { return secrets.Mask(value) != value })
	tokens, _ := lex.Tokens("job", text)
	for _, t := range tokens {
		if name := strings.TrimPrefix(t.Value, "$"); t.Type == lex.Param && stored[name] != params[name] {
			return nil, fmt.Errorf("the cluster stores a job's parameters, and $%s has a secret in a URL: put the secret into the servers' --secrets file", name)
		}
	}
	return stored, nil
}
