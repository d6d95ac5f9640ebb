package localjobs

import (
	"context"
	"strings"
	"time"

	"github.com/rainsql/rainsql/engine/stream"
	"github.com/rainsql/rainsql/internal/backoff"
)

// releaseTimeout limits how long DROP JOB waits for another system.
const releaseTimeout = 5 * time.Second

// releaseResources removes the resources that dropped jobs created in other systems. If that fails,
// it keeps retrying in the background. The caller must hold m.changes.
func (m *Manager) releaseResources(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	err := m.engine.ReleaseJobResources(ctx, m.jobExists)
	if err == nil || m.ctx.Err() != nil {
		return
	}
	m.warn("%v; retrying in the background", err)
	m.work.Go(func() {
		for try := 0; err != nil && sleep(m.ctx, backoff.Exponential(try, time.Second, time.Minute)); try++ {
			err = m.engine.ReleaseJobResources(m.ctx, m.jobExists)
		}
	})
}

// jobExists reports whether a job exists. It checks the store rather than m.jobs, because m.jobs
// omits jobs with unreadable definitions.
func (m *Manager) jobExists(dir string) (bool, error) {
	files, err := m.engine.Files(m.ctx, strings.TrimSuffix(dir, "/")+definitionExtension)
	return len(files) > 0, err
}

// updateMarker removes the marker file if a restarted server would have nothing to do at startup,
// and creates the file otherwise.
func (m *Manager) updateMarker(ctx context.Context, jobs int) error {
	resources, err := m.engine.Files(ctx, stream.ResourceDir+"*")
	if err != nil {
		return err
	}
	return setMarker(m.cfg.StoreDir, jobs+len(resources) > 0)
}
