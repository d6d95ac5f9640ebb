package engine

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/rainsql/rainsql/engine/stream"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
)

// Two options of CREATE JOB are stored among the job's settings. A server that does not recognize
// these settings fails the job instead of running it from the beginning.
const (
	savepointSetting = "savepoint"
	stateLossSetting = "allow_state_loss"
)

// jobSettings returns the settings to store with a job.
func (s *Session) jobSettings(m *analyze.CreateJob) map[string]string {
	settings := map[string]string{}
	if maps.Copy(settings, s.settings); m.Savepoint != "" {
		settings[savepointSetting] = m.Savepoint
	}
	if m.AllowStateLoss {
		settings[stateLossSetting] = "true"
	}
	return settings
}

func (s *Session) createSavepoint(ctx context.Context, cat *catalog, m *analyze.CreateSavepoint, h Handler) error {
	if err := cat.checkMayAdminister(); err != nil {
		return err
	}
	if found, err := cat.viewFilesOfJob(ctx, m.Job); err != nil {
		return err
	} else if len(found) > 0 {
		return fmt.Errorf("job %s maintains a materialized view, which cannot be restored from a savepoint; "+
			"use 'rainsql backup' instead", m.Job)
	}
	dir, err := cat.jobs.Folder(ctx, m.Job)
	if err != nil {
		return err
	}
	if dir == "" {
		return errkind.NotFound.Errorf("job %q does not exist; use SHOW JOBS to list the jobs", m.Job)
	}
	store, err := cat.opener.Store.Open(ctx)
	if err != nil {
		return err
	}
	if found, err := store.List(ctx, m.Dir+"**"); err != nil {
		return err
	} else if len(found) > 0 {
		return errkind.AlreadyExists.Errorf("'%s' is not empty; choose another directory for the savepoint", m.Dir)
	}
	if _, err := store.Stat(ctx, dir+ProgressFile); errors.Is(err, sdfs.ErrNotFound) {
		return fmt.Errorf("job %s has no checkpoint yet; wait until it has read some rows", m.Job)
	}
	epoch, err := stream.CopyCheckpoint(ctx, store, dir, m.Dir)
	if err != nil {
		return fmt.Errorf("cannot write the savepoint; remove any files in '%s' before you try again: %w", m.Dir, err)
	}
	h.Notice(fmt.Sprintf("savepoint '%s' contains the state of job %s as of epoch %d", m.Dir, m.Job, epoch))
	return nil
}

// restoreSavepoint copies a job's savepoint to the job's directory, unless the job already has a
// checkpoint.
func (cat *catalog) restoreSavepoint(ctx context.Context, job *Job) error {
	from := job.Settings[savepointSetting]
	if from == "" {
		return nil
	}
	store, err := cat.opener.Store.Open(ctx)
	if err != nil {
		return err
	}
	if _, err := store.Stat(ctx, job.Folder+ProgressFile); !errors.Is(err, sdfs.ErrNotFound) {
		return err
	}
	if _, err := stream.CopyCheckpoint(ctx, store, from, job.Folder); err != nil {
		return fmt.Errorf("cannot restore savepoint '%s': %w", from, err)
	}
	return nil
}

// waitForRestore blocks until a new job has made its own copy of the savepoint. If the copy fails,
// waitForRestore drops the job.
func (s *Session) waitForRestore(ctx context.Context, cat *catalog, name string) error {
	dir, err := cat.jobs.Folder(ctx, name)
	if err != nil {
		return err
	}
	limited, _, cancel := s.withTimeLimit(ctx)
	defer cancel()
	if err = cat.waitForJobFile(limited, name, dir+ProgressFile, "job "+name+" could not start"); err == nil {
		return nil
	}
	cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	return errors.Join(err, cat.jobs.Control(cleanup, "DROP", name))
}
