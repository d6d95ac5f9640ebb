package queryjobs

import "testing"

// TestRecentIsBounded checks that a gateway keeps the last attempt of each of its last 100 jobs, or
// fewer if the jobs have many tasks.
func TestRecentIsBounded(t *testing.T) {
	r := attemptHistory{running: map[uint64]*attempt{}, finished: map[uint64]*attemptSummary{}}
	keep := func(job uint64, tasks int) {
		r.addSummary(job, &attemptSummary{attempt: job * 10, tasks: tasks})
		sum := 0
		for _, o := range r.finished {
			sum += o.tasks
		}
		if len(r.finished) != len(r.order) || len(r.finished) > maxRememberedJobs || r.tasks != sum ||
			sum > maxRememberedTasks && len(r.finished) > 1 {
			t.Fatalf("after job %d: %d jobs in order, %d remembered, %d tasks of %d",
				job, len(r.order), len(r.finished), r.tasks, sum)
		}
	}
	for job := range uint64(250) {
		keep(job, 3)
		keep(job, 4)
	}
	if len(r.finished) != maxRememberedJobs || r.findSummary(149) != nil || r.findSummary(150) == nil ||
		r.findSummary(249).tasks != 4 {
		t.Errorf("%d jobs of 250", len(r.finished))
	}
	keep(150, 5) // a new attempt makes this job the most recent
	keep(250, 3)
	if r.findSummary(151) != nil || r.findSummary(150) == nil {
		t.Error("the job with the latest attempt was forgotten, or the one with the oldest was not")
	}
	keep(251, maxRememberedTasks-7)
	if len(r.finished) != 2 || r.findSummary(250) == nil {
		t.Errorf("%d jobs beside a large one", len(r.finished))
	}
	keep(252, maxRememberedTasks+1)
	if len(r.finished) != 1 || r.findSummary(252) == nil {
		t.Errorf("%d jobs beside one that is too large", len(r.finished))
	}
}

// TestRunningAttempts checks that the history tracks a job's latest attempt, even if an earlier
// attempt ends after the latest one has started.
func TestRunningAttempts(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1, 2)
	h, first, next := &r.gateway.history, r.attempt, newAttempt(r.gatewayJob, r.job(t))
	h.recordStart(first)
	h.recordStart(next)
	h.recordEnd(first, true)
	if h.running[r.id] != next || h.failed != 1 {
		t.Errorf("the first attempt has ended: %v run, %d have failed", h.running, h.failed)
	}
	h.recordEnd(next, false)
	if len(h.running) != 0 || h.failed != 1 || h.findSummary(r.id) == nil {
		t.Errorf("both attempts have ended: %v run, %d have failed", h.running, h.failed)
	}
}
