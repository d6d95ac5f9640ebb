package queryjobs

import (
	"context"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/schedule"
	"github.com/rainsql/rainsql/cluster/state"
)

// jobRegistry tracks a gateway's running jobs by client key. A client that loses its stream may
// retry before the gateway notices the loss. In that case, the earlier gatewayJob is canceled.
type jobRegistry struct {
	mu   sync.Mutex
	jobs map[state.ID]registeredJob
}

type registeredJob struct {
	job  *gatewayJob
	done chan struct{} // closed when the job has ended
}

// register adds a job to the registry. If an earlier job has the same key, register first cancels
// that job and waits for it to end. On success, the caller must call the returned function.
func (s *jobRegistry) register(ctx context.Context, key state.ID, r *gatewayJob) (leave func(), err error) {
	for {
		s.mu.Lock()
		before, known := s.jobs[key]
		if !known {
			one := registeredJob{job: r, done: make(chan struct{})}
			if s.jobs == nil {
				s.jobs = map[state.ID]registeredJob{}
			}
			s.jobs[key] = one
			s.mu.Unlock()
			return func() {
				s.mu.Lock()
				delete(s.jobs, key)
				s.mu.Unlock()
				close(one.done)
			}, nil
		}
		s.mu.Unlock()
		before.job.cancel(errTakenOver)
		select {
		case <-before.done:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (s *jobRegistry) hasJob(key state.ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok := s.jobs[key]
	return ok
}

// orphanCheckInterval is how often a gateway looks for jobs that are assigned to it in the log but
// are not running.
const orphanCheckInterval = 2 * time.Second

// endOrphanedJobs ends the jobs of this gateway that have had no client for some time. A job can be
// left without a client if, for example, the client disconnects and the cancellation cannot be
// recorded in the log.
func (g *Gateway) endOrphanedJobs() {
	type seen struct {
		since    time.Time
		attempts int
	}
	alone := map[uint64]seen{}
	for {
		select {
		case <-g.ctx.Done():
			return
		case <-time.After(orphanCheckInterval):
		}
		g.nextEpochs.dropRemovedJobs(g.cfg.Log.State())
		before := alone
		alone = map[uint64]seen{}
		for j := range g.cfg.Log.State().OpenJobs() {
			if j.Gateway != g.cfg.Self || g.registry.hasJob(j.Key) {
				continue
			}
			one, known := before[j.ID]
			if !known || one.attempts != j.Attempts { // a new attempt means that the client is still retrying
				one = seen{time.Now(), j.Attempts}
			}
			alone[j.ID] = one
			if time.Since(one.since) < schedule.GatewayWait {
				continue
			}
			ctx, cancel := context.WithTimeout(g.ctx, finishTimeout)
			// If this fails, the next round tries again.
			_, _ = g.gatewayCfg.Client.Propose(ctx, state.Entry{
				Kind: state.JobEnd, Job: j.ID, Outcome: state.Cancelled, Value: errClientGone.Error(),
				Servers: []state.Holder{g.cfg.Self},
			})
			cancel()
		}
	}
}
