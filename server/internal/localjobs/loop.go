package localjobs

import (
	"context"
	"errors"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/errkind"
)

// A loop runs a job with one particular definition, and retries the job after errors.
type loop struct {
	cancel context.CancelFunc
	done   chan struct{} // closed once the loop no longer uses the job's files
}

// startLoop runs a job unless it is paused. The caller must hold m.changes.
func (m *Manager) startLoop(j *job) {
	if j.def.Wanted == state.Pause {
		return
	}
	ctx, cancel := context.WithCancel(m.ctx)
	l, def := &loop{cancel: cancel, done: make(chan struct{})}, j.def
	j.loop = l
	m.work.Go(func() {
		defer cancel()
		drained := m.runWithRetries(ctx, j, def)
		close(l.done)
		if drained {
			m.dropDrained(j, l)
		}
	})
}

// stopLoop stops a job's loop, if any, and waits for it. The caller must hold m.changes.
func (m *Manager) stopLoop(j *job) {
	if j.loop == nil {
		return
	}
	j.loop.cancel()
	<-j.loop.done
	j.loop = nil
	m.mu.Lock()
	defer m.mu.Unlock()
	j.status, j.retryAt = nil, time.Time{}
}

// dropDrained drops a job that the loop l has finished draining, unless a client has changed the
// job in the meantime.
func (m *Manager) dropDrained(j *job, l *loop) {
	m.changes.Lock()
	defer m.changes.Unlock()
	if j.loop != l {
		return
	}
	if err := m.remove(m.ctx, j); err != nil {
		m.warn("cannot drop the drained job %s: %v", j.def.Spec.Name, err)
	}
}

// runWithRetries runs a job until it is drained or ctx is canceled, and reports whether it was
// drained.
func (m *Manager) runWithRetries(ctx context.Context, j *job, def definition) (drained bool) {
	for failures := 0; ; {
		began := time.Now()
		err := m.runOnce(ctx, j, def)
		switch {
		case ctx.Err() != nil:
			return false
		case err == nil && def.Wanted == state.Drain:
			return true
		case err == nil:
			err = errors.New("the job has reached the end of its sources or has reached its time_limit")
		}
		if time.Since(began) >= state.RetryDelay(failures) {
			failures = 0
		}
		failures++
		delay, reason := state.RetryDelay(failures), state.Truncate(err.Error())
		m.mu.Lock()
		isNew := reason != j.reason
		j.status, j.reason, j.retryAt = nil, reason, time.Now().Add(delay)
		m.mu.Unlock()
		if isNew {
			m.warn("job %s failed and will be retried: %s", def.Spec.Name, reason)
		}
		if !sleep(ctx, delay) {
			return false
		}
		m.mu.Lock()
		j.retryAt = time.Time{}
		m.mu.Unlock()
	}
}

// runOnce runs a job from its checkpoint. It converts a panic into an error, so that a bug fails
// only this job.
func (m *Manager) runOnce(ctx context.Context, j *job, def definition) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = errkind.Internal.Errorf("internal error: %v; this is a bug, please report it", v)
		}
	}()
	drain := make(chan struct{})
	if def.Wanted == state.Drain {
		close(drain)
	}
	run := engine.Job{
		Text: def.Spec.Text, Params: def.Spec.Params, Settings: def.Spec.Settings, Folder: stateDir(j.key),
		Name: def.Spec.Name, Drain: drain, WorkingDir: def.WorkingDir,
		Report: func(s engine.JobStatus) {
			m.mu.Lock()
			defer m.mu.Unlock()
			j.status = &s
		},
	}
	if !def.Spec.Programs {
		run.NoPrograms = "only the jobs of the user who started the server may run programs"
	}
	return m.runJob(ctx, run)
}

// sleep waits for d, and reports whether ctx is still active.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
