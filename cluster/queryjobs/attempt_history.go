package queryjobs

import (
	"slices"
	"sync"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/exposition"
)

// attemptSummary is a gateway's record of the tasks of an attempt. It is immutable.
type attemptSummary struct {
	attempt uint64
	stages  []*api.StageInfo
	tasks   int
}

// Limits on a gateway's history: the number of jobs, and the total number of tasks across those
// jobs.
const (
	maxRememberedJobs  = 100
	maxRememberedTasks = 20000
)

// attemptHistory holds the attempts running on a gateway, and a summary of the last attempt of each
// recent job. The zero value is an empty history.
type attemptHistory struct {
	mu       sync.Mutex
	running  map[uint64]*attempt        // keyed by job ID
	finished map[uint64]*attemptSummary // keyed by job ID; epochs use their continuous job's ID
	order    []uint64                   // keys of the finished map, oldest first
	tasks    int                        // total number of tasks in the finished map
	failed   uint64                     // number of attempts that failed because of a server or link
}

func (r *attemptHistory) recordStart(a *attempt) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.running == nil {
		r.running, r.finished = map[uint64]*attempt{}, map[uint64]*attemptSummary{}
	}
	r.running[a.job.ID] = a
}

// recordEnd stores the summary of an attempt. The argument named failed indicates a server or link
// failure, as opposed to an error in the query.
func (r *attemptHistory) recordEnd(a *attempt, failed bool) {
	job := a.job.ID
	if a.job.EpochOf != 0 {
		job = a.job.EpochOf // keep only the last epoch; otherwise epochs would evict other jobs from the history
	}
	r.addSummary(job, a.summary())
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.running[a.job.ID] == a {
		delete(r.running, a.job.ID)
	}
	if failed {
		r.failed++
	}
}

// addSummary stores a summary and evicts the oldest summaries if a limit is exceeded.
func (r *attemptHistory) addSummary(job uint64, o *attemptSummary) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.removeSummary(job)
	r.finished[job] = o
	r.order = append(r.order, job)
	r.tasks += o.tasks
	for len(r.order) > maxRememberedJobs || r.tasks > maxRememberedTasks && len(r.order) > 1 {
		r.removeSummary(r.order[0])
	}
}

func (r *attemptHistory) removeSummary(job uint64) {
	if old := r.finished[job]; old != nil {
		r.tasks -= old.tasks
		delete(r.finished, job)
		r.order = slices.DeleteFunc(r.order, func(id uint64) bool { return id == job })
	}
}

// findSummary returns the summary of a job's latest attempt, or nil if the job is not in the
// history.
func (r *attemptHistory) findSummary(job uint64) *attemptSummary {
	r.mu.Lock()
	a, o := r.running[job], r.finished[job]
	r.mu.Unlock()
	if a != nil {
		return a.summary()
	}
	return o
}

// newDurationHistogram returns a histogram with buckets for query durations from 5 ms to one hour.
func newDurationHistogram() *exposition.Histogram {
	return exposition.NewHistogram(0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 1800, 3600)
}

// QueryDurations returns the durations, in seconds, of the queries that this gateway has completed.
// Each is measured from the query's arrival until the client is notified, so it includes time spent
// waiting for slots and for a slow client. Epochs of continuous jobs are not counted.
func (g *Gateway) QueryDurations() *exposition.Histogram { return g.durations }

// FailedAttempts returns the number of attempts that failed because of a server or link failure, as
// opposed to an error in the query.
func (g *Gateway) FailedAttempts() uint64 {
	g.history.mu.Lock()
	defer g.history.mu.Unlock()
	return g.history.failed
}
