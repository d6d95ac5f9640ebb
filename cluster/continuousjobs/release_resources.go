package continuousjobs

import (
	"context"
	"errors"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/queryjobs"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/backoff"
	"github.com/rainsql/rainsql/sdfs"
)

// Connectors gives the cluster access to the brokers and databases that jobs use.
type Connectors interface {
	// CheckURL returns an error if the server's queries may not access a URL.
	CheckURL(url string) error
	// ReleaseResources removes the resources that dropped jobs created in other systems, such as
	// replication slots. The jobExists function reports whether the job with the given directory
	// still exists. Several servers may call ReleaseResources at the same time.
	ReleaseResources(ctx context.Context, store *sdfs.Store, jobExists func(folder string) (bool, error)) error
	// CheckResources returns the problems with the resources of a job that is not running.
	CheckResources(ctx context.Context, store *sdfs.Store, folder string) []Warning
}

// addResourceWarnings adds warnings to the jobs that have no progress to report. A paused or
// failing job still keeps its replication slots.
func (s *Supervisor) addResourceWarnings(ctx context.Context, jobs []*api.StreamInfo) {
	var checks errgroup.Group
	checks.SetLimit(maxConcurrentChecks)
	ctx, cancel := context.WithTimeout(ctx, 2*answerTimeout)
	defer cancel()
	for _, m := range jobs {
		if m.GetProgress() == nil && s.cfg.Connectors != nil {
			checks.Go(func() error {
				m.Warnings = encodeWarnings(s.cfg.Connectors.CheckResources(ctx, s.cfg.Store,
					state.ContinuousJobFolder(m.GetId())))
				return nil
			})
		}
	}
	_ = checks.Wait() // the checks return no errors
}

const maxConcurrentChecks = 8

func encodeWarnings(warnings []Warning) (list []*api.StreamWarning) {
	for _, w := range warnings {
		list = append(list, &api.StreamWarning{Text: state.Truncate(w.Text), Hint: w.Hint})
	}
	return list
}

// requestRelease makes releaseResources run again.
func (s *Supervisor) requestRelease() {
	select {
	case s.releaseDue <- struct{}{}:
	default:
	}
}

// releaseResources waits for a request and then calls Connectors.ReleaseResources, retrying until
// the call succeeds.
func (s *Supervisor) releaseResources() {
	var retry <-chan time.Time
	for failures := 0; ; {
		select {
		case <-s.releaseDue:
		case <-retry:
		case <-s.ctx.Done():
			return
		}
		err := s.cfg.Connectors.ReleaseResources(s.ctx, s.cfg.Store, s.jobExists)
		if retry = nil; err == nil || s.ctx.Err() != nil {
			failures = 0
			continue
		}
		if failures > 0 { // the first attempt often fails because the dropped job is still stopping
			s.cfg.Logger.Warn("cannot clean up after a dropped continuous job; retrying", zap.Error(err))
		}
		retry, failures = time.After(backoff.Exponential(failures, time.Second, time.Minute)), failures+1
	}
}

func (s *Supervisor) jobExists(folder string) (bool, error) {
	has := func(st *state.State) bool {
		for job := range st.ContinuousJobs() {
			if state.ContinuousJobFolder(job.ID) == folder {
				return true
			}
		}
		return false
	}
	if has(s.cfg.Log.State()) {
		return true, nil
	}
	now, stale := queryjobs.LatestState(s.ctx, s.cfg.Client, s.cfg.Log, s.cfg.Self.Node)
	if stale != "" { // this server's copy of the state may not include the job yet
		return false, errors.New(stale)
	}
	return has(now), nil
}
