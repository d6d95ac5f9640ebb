package state

import (
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Job is the replicated record of a query that the cluster runs. It is immutable. docs/CLUSTER.md
// describes its life cycle.
type Job struct {
	ID      uint64 // index of the entry that created the job
	Key     ID     // chosen by the client, so that a retry finds the same job
	User    string
	Text    string // query text, possibly truncated
	Width   int    // number of slots that the job can use
	Gateway Holder // server incarnation that serves the client and runs the attempts
	EpochOf uint64 // for an epoch, the ID of its continuous job; otherwise 0
	Leased  int64  // log time at which the current series of consecutive epochs got its slots

	Status   JobStatus
	Attempt  uint64   // index of the entry that started the latest attempt; 0 if none
	Attempts int      // number of attempts so far
	Slots    []Holder // server for each slot of the running attempt
	Failed   []int64  // log times of the most recent failures that the query did not cause
	Avoid    []Holder // servers that caused the last attempt to fail

	Submitted, Began, Ended int64  // log times in microseconds; 0 if not reached yet
	Reason                  string // why the job, or its last attempt, failed or was canceled
	Rows                    int64  // rows returned or written, once the job is done
}

// JobStatus is the status of a job. The values are part of the log format.
type JobStatus uint8

// Job statuses.
const (
	Queued    JobStatus = 1 // waiting for slots
	Running   JobStatus = 2
	Done      JobStatus = 3
	Failed    JobStatus = 4
	Cancelled JobStatus = 5
)

var jobStatusNames = []string{"", "queued", "running", "done", "failed", "cancelled"}

func (s JobStatus) String() string {
	if int(s) >= len(jobStatusNames) || s == 0 {
		return fmt.Sprintf("status %d", uint8(s))
	}
	return jobStatusNames[s]
}

// HasEnded reports whether the status is final.
func (s JobStatus) HasEnded() bool { return s >= Done }

// Limits for jobs.
const (
	MaxSlots          = 64     // slots per job
	MaxText           = 4096   // maximum stored length of a query or a reason, in bytes
	maxOpenJobs       = 1000   // queued and running jobs
	maxEndedJobs      = 1000   // finished jobs that are retained
	maxEndedAtPeak    = 10_000 // hard limit on finished jobs, including jobs that are retained for endedJobSpan
	maxRecentFailures = 5      // number of failures not caused by the query that are allowed within failedSpan
	failedSpan        = int64(time.Minute / time.Microsecond)
	// maxAttempts limits the total number of attempts, in case the job crashes its servers.
	maxAttempts = 20
	// how long finished jobs in excess of maxEndedJobs are retained
	endedJobSpan = int64(2 * time.Minute / time.Microsecond)
	maxAvoided   = MaxSlots
)

// Job returns the job with the given ID.
func (s *State) Job(id uint64) (*Job, bool) { return s.jobs.Get(jobKey(id)) }

// JobByKey returns the job with the given client-chosen key.
func (s *State) JobByKey(key ID) (*Job, bool) {
	id, ok := s.jobKeys.Get(key[:])
	if !ok {
		return nil, false
	}
	return s.Job(id)
}

// Jobs yields the jobs in submission order.
func (s *State) Jobs() iter.Seq[*Job] { return s.jobs.Values() }

// OpenJobs yields the queued and running jobs in submission order.
func (s *State) OpenJobs() iter.Seq[*Job] { return s.jobsOpen.Values() }

func jobKey(id uint64) []byte { return binary.BigEndian.AppendUint64(nil, id) }

// applyJob applies an entry that changes a job.
func (s *State) applyJob(e Entry) error {
	if e.Kind == JobSubmit {
		return s.submitJob(e)
	}
	old, known := s.Job(e.Job)
	refuse := func(reason error, detail string) error {
		return &Refusal{Reason: reason, Name: fmt.Sprint(e.Job), Detail: detail}
	}
	switch {
	case !known:
		return refuse(ErrNoJob, "")
	case old.Status.HasEnded():
		return refuse(ErrJobOver, "it is "+old.Status.String())
	case e.Kind == JobEnd && len(e.Servers) == 1 && e.Servers[0] != old.Gateway:
		return refuse(ErrAttempt, "the job has moved to another server")
	case e.Kind == JobAttempt && old.Status != Queued:
		return refuse(ErrAttempt, "the job is already running")
	case e.Kind != JobAttempt && e.Attempt != 0 && (old.Status != Running || e.Attempt != old.Attempt):
		return refuse(ErrAttempt, "")
	}
	j := *old
	switch e.Kind {
	case JobAttempt:
		if len(e.Servers) == 0 || len(e.Servers) > MaxSlots {
			return refuse(ErrEntry, fmt.Sprintf("invalid number of slots for an attempt: %d", len(e.Servers)))
		}
		j.Status, j.Attempt, j.Slots = Running, s.index, e.Servers
		if j.EpochOf != 0 {
			j.Leased = s.logTime
		}
		j.Attempts++
		if j.Began == 0 {
			j.Began = s.logTime
		}
	case JobFail:
		j.Status, j.Slots, j.Reason, j.Avoid = Queued, nil, Truncate(e.Value), s.serversToAvoid(&j, e.Servers)
		j.Failed = append(slices.Clone(j.Failed), s.logTime)
		if n := len(j.Failed); n >= maxRecentFailures {
			j.Failed = j.Failed[n-maxRecentFailures:]
			if s.logTime-j.Failed[0] < failedSpan {
				s.endJob(&j, Failed, fmt.Sprintf(recentFailuresFormat, maxRecentFailures, e.Value), 0)
				return nil
			}
		}
		if j.Attempts >= maxAttempts {
			s.endJob(&j, Failed, fmt.Sprintf(tooManyAttemptsFormat, j.Attempts, e.Value), 0)
			return nil
		}
	case JobEnd:
		if !e.Outcome.HasEnded() || e.Outcome > Cancelled {
			return refuse(ErrEntry, e.Outcome.String()+" is not a final status")
		}
		s.endJob(&j, e.Outcome, e.Value, e.Rows)
		return nil
	case JobCommit:
		files := e.Files
		files.Time = s.logTime
		var res []namespace.Result
		s.files, res = namespace.ApplyAll(s.files, s.index, []namespace.Entry{files},
			func(int) error { return s.checkHolders(e) })
		if res[0].Err != nil {
			return res[0].Err
		}
		s.endJob(&j, Done, "", e.Rows)
		if j.EpochOf != 0 && !e.Key.IsZero() {
			s.beginNextEpoch(old, e.Key)
		}
		return nil
	}
	s.putJob(&j)
	return nil
}

// serversToAvoid returns the servers that a job's next attempt should avoid. These are the servers
// that caused this attempt to fail. The list also includes servers that caused other recent
// failures, as long as some servers remain available. Without this, the job could use up its
// attempts by alternating between two dead servers before either is detected as dead.
func (s *State) serversToAvoid(j *Job, suspects []Holder) []Holder {
	suspects = suspects[:min(len(suspects), maxAvoided)]
	if n := len(j.Failed); n == 0 || s.logTime-j.Failed[n-1] >= failedSpan {
		return suspects
	}
	all := slices.Clone(suspects)
	for _, h := range j.Avoid {
		if len(all) < maxAvoided && !slices.Contains(all, h) {
			all = append(all, h)
		}
	}
	for n := range s.Nodes() {
		if n.Status == Active && n.Slots > 0 && !slices.Contains(all, Holder{Node: n.ID, Incarnation: n.Incarnation}) {
			return all
		}
	}
	return suspects
}

// submitJob creates a job, or moves an existing job to another gateway.
func (s *State) submitJob(e Entry) error {
	refuse := func(reason error, detail string) error { return &Refusal{Reason: reason, Detail: detail} }
	if e.Key.IsZero() || len(e.Servers) != 1 || e.Width < 1 {
		return refuse(ErrEntry, "a job must have a key, a gateway and a slot count")
	}
	old, known := s.JobByKey(e.Key)
	switch {
	case known && old.Status.HasEnded():
		return nil // the client will see the job's outcome
	case e.Stream != 0 && !s.isDriver(e.Stream, e.Servers[0]):
		return refuse(ErrAttempt, "the continuous job that started this epoch has moved to another server")
	case known && old.Attempts >= maxAttempts:
		j := *old
		s.endJob(&j, Failed, fmt.Sprintf(gatewayLostFormat, j.Attempts), 0)
		return nil
	case known:
		j := *old
		j.Gateway, j.Status, j.Slots = e.Servers[0], Queued, nil // invalidates any earlier attempt
		if old.Gateway != j.Gateway {
			j.Avoid = []Holder{old.Gateway} // avoid the old gateway, which the client could not reach
		}
		s.putJob(&j)
		return nil
	case s.jobsOpen.Len() >= maxOpenJobs:
		return refuse(ErrJobs, "")
	}
	j := &Job{
		ID: s.index, Key: e.Key, User: e.Name, Text: Truncate(e.Value), Width: min(e.Width, MaxSlots),
		Gateway: e.Servers[0],
		Status:  Queued, Submitted: s.logTime, EpochOf: e.Stream,
	}
	s.jobKeys = s.jobKeys.With(j.Key[:], j.ID)
	s.putJob(j)
	return nil
}

// Truncate shortens a string to the length that the log stores. Proposers also call it, to keep
// entries within the size limit.
func Truncate(text string) string {
	if len(text) <= MaxText {
		return text
	}
	n := MaxText
	for n > 0 && text[n]&0xC0 == 0x80 { // do not split a UTF-8 sequence
		n--
	}
	return text[:n]
}

func (s *State) putJob(j *Job) {
	s.jobs = s.jobs.With(jobKey(j.ID), j)
	if j.Status.HasEnded() {
		s.jobsOpen = s.jobsOpen.Without(jobKey(j.ID))
	} else {
		s.jobsOpen = s.jobsOpen.With(jobKey(j.ID), j)
	}
}

// endJob ends job j. If too many finished jobs are retained, it drops the jobs that ended first. A
// job that is dropped too early would run again if its client retried. Jobs are therefore dropped
// by end time rather than submission order, and are kept long enough for a briefly disconnected
// client to come back.
func (s *State) endJob(j *Job, status JobStatus, reason string, rows int64) {
	j.Status, j.Slots, j.Avoid, j.Ended, j.Reason, j.Rows = status, nil, nil, s.logTime, Truncate(reason), rows
	s.putJob(j)
	if j.EpochOf != 0 {
		s.recordEpochEnd(j)
		return
	}
	for key, old := range s.jobsOver.All() {
		if n := s.jobsOver.Len() + 1; n <= maxEndedJobs || n <= maxEndedAtPeak && old.Ended > s.logTime-endedJobSpan {
			break
		}
		s.jobs = s.jobs.Without(jobKey(old.ID))
		s.jobKeys = s.jobKeys.Without(old.Key[:])
		s.jobsOver = s.jobsOver.Without(key)
	}
	s.jobsOver = s.jobsOver.With(endedKey(j), j)
}

// endedKey orders finished jobs by end time and then by ID.
func endedKey(j *Job) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(j.Ended)), j.ID)
}
