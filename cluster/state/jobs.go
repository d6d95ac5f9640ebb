package state

import (
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Job is a query that a cluster runs, as the log knows it. It is immutable. docs/CLUSTER.md has the rules.
type Job struct {
	ID      uint64 // index of the entry that began it
	Key     ID     // its client's name for it: a repeated request gets the same job
	User    string
	Text    string // of the query, or the beginning of it
	Width   int    // slots that it can use
	Gateway Holder // the server that its client asks, in one of its starts: it runs the attempts
	EpochOf uint64 // the continuous job whose epoch it is; 0: none
	Leased  int64  // log time since which epochs have had these slots, one after another

	Status   JobStatus
	Attempt  uint64   // index of the entry that began the attempt under way, or the last; 0: there was none
	Attempts int      // how many there were
	Slots    []Holder // of the attempt under way: the servers that run it, one for each slot
	Failed   []int64  // log times of attempts that failed in their surroundings, the latest of them
	Avoid    []Holder // servers that made the last attempt fail

	Submitted, Began, Ended int64  // log times, µs; 0: not yet
	Reason                  string // why it failed or was cancelled; of one that runs, why its last attempt failed
	Rows                    int64  // that it gave or wrote, once it is done
}

// JobStatus is the status of a job. The numbers are part of the log's format.
type JobStatus uint8

// The statuses of a job.
const (
	Queued    JobStatus = 1 // waits for slots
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

// HasEnded tells whether the job has ended.
func (s JobStatus) HasEnded() bool { return s >= Done }

// Bounds of jobs.
const (
	MaxSlots          = 64     // of a job
	MaxText           = 4096   // bytes that are kept of a query, and of a reason
	maxOpenJobs       = 1000   // jobs that have not ended
	maxEndedJobs      = 1000   // that have, and are remembered
	maxEndedAtPeak    = 10_000 // at most, where many end in a short time: see endedJobSpan
	maxRecentFailures = 5      // attempts that may fail in their surroundings, within failedSpan
	failedSpan        = int64(time.Minute / time.Microsecond)
	maxAttempts       = 20                                        // attempts in all: the job may be what makes its servers crash
	endedJobSpan      = int64(2 * time.Minute / time.Microsecond) // for so long more than maxEndedJobs are remembered
	maxAvoided        = MaxSlots
)

// Job finds a job.
func (s *State) Job(id uint64) (*Job, bool) { return s.jobs.Get(jobKey(id)) }

// JobByKey finds a job by its client's name for it.
func (s *State) JobByKey(key ID) (*Job, bool) {
	id, ok := s.jobKeys.Get(key[:])
	if !ok {
		return nil, false
	}
	return s.Job(id)
}

// Jobs yields the jobs in the order in which they were submitted.
func (s *State) Jobs() iter.Seq[*Job] { return s.jobs.Values() }

// OpenJobs yields the jobs that have not ended, in the order in which they were submitted.
func (s *State) OpenJobs() iter.Seq[*Job] { return s.jobsOpen.Values() }

func jobKey(id uint64) []byte { return binary.BigEndian.AppendUint64(nil, id) }

// applyJob changes what the log says of a job.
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
		return refuse(ErrAttempt, "another server runs it now")
	case e.Kind == JobAttempt && old.Status != Queued:
		return refuse(ErrAttempt, "it is running")
	case e.Kind != JobAttempt && e.Attempt != 0 && (old.Status != Running || e.Attempt != old.Attempt):
		return refuse(ErrAttempt, "")
	}
	j := *old
	switch e.Kind {
	case JobAttempt:
		if len(e.Servers) == 0 || len(e.Servers) > MaxSlots {
			return refuse(ErrEntry, fmt.Sprintf("an attempt in %d slots", len(e.Servers)))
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
			return refuse(ErrEntry, e.Outcome.String()+" is no end")
		}
		s.endJob(&j, e.Outcome, e.Value, e.Rows)
		return nil
	case JobCommit:
		files := e.Files
		files.Time = s.logTime
		var res []namespace.Result
		s.files, res = namespace.ApplyAll(s.files, s.index, []namespace.Entry{files}, func(int) error { return s.checkHolders(e) })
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

// serversToAvoid returns the servers that the next attempt of a job should do without: those that made this attempt fail and, as long as there are others, those that
// made the ones shortly before it fail. Else attempts would alternate between two dead servers, and all be used up before these are noticed.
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

// submitJob begins a job, or gives one to another gateway.
func (s *State) submitJob(e Entry) error {
	refuse := func(reason error, detail string) error { return &Refusal{Reason: reason, Detail: detail} }
	if e.Key.IsZero() || len(e.Servers) != 1 || e.Width < 1 {
		return refuse(ErrEntry, "a job has a key, a gateway and a width")
	}
	old, known := s.JobByKey(e.Key)
	switch {
	case known && old.Status.HasEnded():
		return nil // the client will see its end
	case e.Stream != 0 && !s.isDriver(e.Stream, e.Servers[0]):
		return refuse(ErrAttempt, "another server drives the continuous job whose epoch it is")
	case known && old.Attempts >= maxAttempts:
		j := *old
		s.endJob(&j, Failed, fmt.Sprintf(gatewayLostFormat, j.Attempts), 0)
		return nil
	case known:
		j := *old
		j.Gateway, j.Status, j.Slots = e.Servers[0], Queued, nil // an earlier attempt is void
		if old.Gateway != j.Gateway {
			j.Avoid = []Holder{old.Gateway} // its client could not reach that one
		}
		s.putJob(&j)
		return nil
	case s.jobsOpen.Len() >= maxOpenJobs:
		return refuse(ErrJobs, "")
	}
	j := &Job{
		ID: s.index, Key: e.Key, User: e.Name, Text: Truncate(e.Value), Width: min(e.Width, MaxSlots), Gateway: e.Servers[0],
		Status: Queued, Submitted: s.logTime, EpochOf: e.Stream,
	}
	s.jobKeys = s.jobKeys.With(j.Key[:], j.ID)
	s.putJob(j)
	return nil
}

// Truncate returns the beginning of a text, as much as the log keeps. The proposer cuts, too, as an entry must not be too long.
func Truncate(text string) string {
	if len(text) <= MaxText {
		return text
	}
	n := MaxText
	for n > 0 && text[n]&0xC0 == 0x80 { // not within a character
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

// endJob ends j, and forgets the jobs that ended first if there are too many. The order of submission does not count, as an early job may have ended last: its
// client, if it asked again, would have it begun anew. So would a client that was cut off for a while, so jobs are kept for some time.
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

// endedKey orders jobs that have ended by when they did, and those of one moment by their ids.
func endedKey(j *Job) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(j.Ended)), j.ID)
}
