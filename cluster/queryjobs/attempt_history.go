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

// A gateway remembers at most so many jobs that it ran, and so many tasks of all of them together.
const (
	maxRememberedJobs  = 100
	maxRememberedTasks = 20000
)

// attemptHistory has the attempts that run at a gateway now, and the outline of the last attempt of each job that it ran. The zero value has none.
type attemptHistory struct {
	mu       sync.Mutex
	running  map[uint64]*attempt        // by job
	finished map[uint64]*attemptSummary // the last epoch of a continuous job, by the id of that job
	order    []uint64                   // of the jobs in over, in which their attempts ended
	tasks    int                        // in over
	failed   uint64                     // attempts that failed in their surroundings
}

func (r *attemptHistory) recordStart(a *attempt) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.running == nil {
		r.running, r.finished = map[uint64]*attempt{}, map[uint64]*attemptSummary{}
	}
	r.running[a.job.ID] = a
}

// recordEnd stores the summary of an attempt. failed means that a server or link failed, and not the query.
func (r *attemptHistory) recordEnd(a *attempt, failed bool) {
	job := a.job.ID
	if a.job.EpochOf != 0 {
		job = a.job.EpochOf // its epochs would push out all others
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

// addSummary stores a summary, and removes the oldest if they are too many.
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

// findSummary returns the tasks of a job; nil: they are not known any more.
func (r *attemptHistory) findSummary(job uint64) *attemptSummary {
	r.mu.Lock()
	a, o := r.running[job], r.finished[job]
	r.mu.Unlock()
	if a != nil {
		return a.summary()
	}
	return o
}

// newDurationHistogram has bounds from queries that look at one small file to those that take an hour.
func newDurationHistogram() *exposition.Histogram {
	return exposition.NewHistogram(0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 1800, 3600)
}

// QueryDurations has the times, in seconds, of the queries that were done at this gateway: from when they came until their clients were told. Waits
// for slots and for a client that reads slowly are part of them. Epochs of continuous jobs are not counted.
func (g *Gateway) QueryDurations() *exposition.Histogram { return g.durations }

// FailedAttempts counts the attempts that failed by a lost server or link, and not by the query.
func (g *Gateway) FailedAttempts() uint64 {
	g.history.mu.Lock()
	defer g.history.mu.Unlock()
	return g.history.failed
}
