package engine

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/rainsql/rainsql/engine/stream"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/backoff"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/sdfs"
)

var _ analyze.ViewCatalog = (*catalog)(nil)

// IsJob implements analyze.ViewCatalog.
func (cat *catalog) IsJob() bool { return cat.session.job != nil }

// MaterializedView implements analyze.ViewCatalog. All references in a statement see the same
// version of the view.
func (cat *catalog) MaterializedView(ctx context.Context, path string) (*logical.ViewScan, types.Schema, error) {
	view := cat.read.Views[path]
	if view == nil {
		var err error
		if view, err = stream.OpenView(ctx, cat.opener, path); err != nil {
			return nil, nil, cat.recordFault(err)
		}
		if cat.read.Views == nil {
			cat.read.Views = map[string]*stream.View{}
		}
		cat.read.Views[path] = view
		cat.noteTable(path, view.CheckpointPath())
		cat.noteStaleView(ctx, analyze.ViewJobName(path))
	}
	return &view.Scan, view.Columns, nil
}

func (cat *catalog) isMaterializedView(path string) bool {
	_, err := stream.OpenView(context.Background(), cat.opener, path)
	return err == nil
}

// jobStatusTimeout limits how long a query waits for the status of a view's job.
const jobStatusTimeout = time.Second

// noteStaleView adds a notice if the job of a view is not running. The view can be read even if the
// job's status is not available.
func (cat *catalog) noteStaleView(ctx context.Context, name string) {
	jobs, ok := cat.jobs.(jobStatuses)
	if !ok || cat.IsJob() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, jobStatusTimeout)
	defer cancel()
	switch status, reason, _ := jobs.Status(ctx, name); status {
	case "failing":
		cat.notices = append(cat.notices,
			fmt.Sprintf("materialized view %s is out of date, because its job is failing: %s", name, reason))
	case "paused":
		cat.notices = append(cat.notices,
			fmt.Sprintf("materialized view %s may be out of date, because its job is paused", name))
	}
}

// jobStatuses is implemented by Jobs that can report the status of a job.
type jobStatuses interface {
	// Status returns a job's status, as shown by SHOW JOBS, and the job's most recent error. The
	// error is "" if the job has not failed.
	Status(ctx context.Context, name string) (status, lastError string, err error)
}

// createMaterializedView creates the job of a view, and waits until the view can be read.
func (s *Session) createMaterializedView(ctx context.Context, cat *catalog, m *analyze.CreateJob, h Handler) error {
	params, err := paramsToStore(m.Text, s.params)
	if err != nil {
		return err
	}
	settings := maps.Clone(s.settings)
	// time_limit is meant for this statement only; if the job inherited it, the job would keep
	// stopping
	delete(settings, "time_limit")
	if err := cat.jobs.Create(ctx, m.Name, m.Text, params, settings); err != nil {
		return err
	}
	limited, _, cancel := s.withTimeLimit(ctx)
	defer cancel()
	if err := cat.waitForJobFile(limited, m.Name, m.Stream.View.Path,
		"materialized view "+m.Name+" could not be computed"); err != nil {
		// The statement has failed, so it must not leave a job behind.
		cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		return errors.Join(err, cat.removeView(cleanup, m.Name, m.Stream.View.Path))
	}
	for _, n := range m.Stream.Notices {
		h.Notice(n)
	}
	h.Notice("materialized view " + m.Name + " was created; a job with the same name keeps it up to date")
	return nil
}

// waitForJobFile blocks until a job has written a file. If the job fails first, the error starts
// with the given text.
func (cat *catalog) waitForJobFile(ctx context.Context, job, path, failure string) error {
	for try := 0; ; try++ {
		if found, err := cat.opener.Store.List(ctx, path); err != nil || len(found) > 0 {
			return err
		}
		if jobs, ok := cat.jobs.(jobStatuses); ok {
			if _, reason, err := jobs.Status(ctx, job); err != nil {
				return err
			} else if reason != "" {
				return fmt.Errorf("%s: %s", failure, reason)
			}
		}
		if err := tails.Sleep(ctx, backoff.Exponential(try, 5*time.Millisecond, 200*time.Millisecond)); err != nil {
			return err
		}
	}
}

// removeView drops the job of a view and removes its file.
func (cat *catalog) removeView(ctx context.Context, name, path string) error {
	dir, err := cat.jobs.Folder(ctx, name)
	if err == nil && dir != "" {
		err = cat.jobs.Control(ctx, "DROP", name)
	}
	if err != nil {
		return err
	}
	store, err := cat.opener.Store.Open(ctx)
	if err != nil {
		return err
	}
	if err = store.Remove(ctx, path); errors.Is(err, sdfs.ErrNotFound) {
		return nil
	}
	return err
}

func (s *Session) dropMaterializedView(
	ctx context.Context, cat *catalog, m *analyze.DropMaterializedView, h Handler,
) error {
	if err := cat.checkMayAdminister(); err != nil {
		return err
	}
	found, err := cat.opener.Store.List(ctx, m.Path)
	switch {
	case err != nil:
		return err
	case len(found) == 0 && m.IfExists:
		h.Notice("materialized view " + m.Name + " does not exist, skipping")
		return nil
	case len(found) == 0: // a job with this name does not necessarily belong to a view
		return errkind.NotFound.Errorf("materialized view %q does not exist", m.Name)
	}
	if err := cat.removeView(ctx, m.Name, m.Path); err != nil {
		return err
	}
	h.Notice("materialized view " + m.Name + " is dropped")
	return nil
}

// checkNotViewJob returns an error if the named job maintains a materialized view.
func (cat *catalog) checkNotViewJob(ctx context.Context, name string) error {
	found, err := cat.viewFilesOfJob(ctx, name)
	if err == nil && len(found) > 0 {
		return fmt.Errorf("job %s maintains a materialized view; use DROP MATERIALIZED VIEW %[1]s", name)
	}
	return err
}

// viewFilesOfJob returns the file of the materialized view that a job maintains, if there is one.
func (cat *catalog) viewFilesOfJob(ctx context.Context, job string) ([]sdfs.FileInfo, error) {
	found, err := cat.opener.Store.List(ctx, job+analyze.MaterializedViewExtension)
	if err != nil || len(found) > 0 || !strings.Contains(job, ".") {
		return found, err
	}
	return cat.opener.Store.List(ctx, analyze.ViewPathOfJob(job))
}
