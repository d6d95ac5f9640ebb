package state

import (
	"fmt"
	"iter"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// ContinuousJob is the replicated record of a continuous job. It is immutable. docs/CLUSTER.md
// describes its life cycle.
type ContinuousJob struct {
	ID      uint64 // index of the entry that created the job
	Key     ID     // key of the request that created the job, for deduplication
	Spec    ContinuousJobSpec
	Created int64 // log time in microseconds, like all times in this struct

	Wanted  WantedJobState
	Driver  Holder // server incarnation that runs the epoch loop; zero if none
	Term    uint64 // index of the entry that assigned the latest driver
	Since   int64  // time at which the latest driver was assigned
	Changed uint64 // index of the last entry that changed the job

	Failures int    // consecutive failures of the epoch loop
	Lost     int    // number of consecutive drivers that went down soon after being assigned
	Failed   int64  // time of the last failure or driver loss; 0 if none
	Retry    int64  // earliest time at which to assign a new driver
	Last     Holder // driver that failed last; other servers are preferred
	Reason   string // reason for the last failure
}

// ContinuousJobSpec is the definition of a continuous job. Its maps must not be modified.
type ContinuousJobSpec struct {
	Name             string
	User             string
	Text             string // full text of the pipeline
	Params, Settings map[string]string
	Programs         bool // whether the job may run programs and change system files, as an admin may
}

// WantedJobState is the desired state of a continuous job. The values are part of the log format.
type WantedJobState uint8

// Desired states of a continuous job.
const (
	Run   WantedJobState = 1
	Pause WantedJobState = 2
	Drain WantedJobState = 3 // flush pending results, then end
)

// Limits for continuous jobs.
const (
	MaxStreamName  = 128       // length in bytes
	MaxStreamBytes = 256 << 10 // maximum size of one job's query, parameters and settings
	maxStreams     = 1000
	allStreamBytes = 32 << 20 // total for all jobs, since every snapshot includes them
	keptEpochs     = 4        // number of finished epochs kept per job, so that retried requests can find them

	minRetryDelay = int64(time.Second / time.Microsecond)
	maxRetryDelay = int64(5 * time.Minute / time.Microsecond)
	soonLost      = int64(time.Minute / time.Microsecond)
	// After this time, the leader reassigns a continuous job's slots to reflect membership changes.
	leaseTime = int64(time.Minute / time.Microsecond)
	// toleratedLosses is the number of drivers that may die soon after being assigned to a job
	// before the job starts to back off. The backoff guards against jobs that crash servers.
	toleratedLosses = 2
)

// ContinuousJobFolder returns the directory in the store that holds a continuous job's files. The
// files are removed with the job.
func ContinuousJobFolder(id uint64) string { return fmt.Sprintf("system/jobs/%d/", id) }

// ContinuousJob returns the continuous job with the given ID.
func (s *State) ContinuousJob(id uint64) (*ContinuousJob, bool) { return s.streams.Get(jobKey(id)) }

// ContinuousJobByName returns the continuous job with the given name.
func (s *State) ContinuousJobByName(name string) (*ContinuousJob, bool) {
	for st := range s.ContinuousJobs() {
		if st.Spec.Name == name {
			return st, true
		}
	}
	return nil, false
}

// ContinuousJobs yields the continuous jobs in creation order.
func (s *State) ContinuousJobs() iter.Seq[*ContinuousJob] { return s.streams.Values() }

// HasSameContinuousJobs reports whether the two states have the same continuous jobs. It may return
// false even if the jobs are the same.
func (s *State) HasSameContinuousJobs(other *State) bool { return s.streams == other.streams }

// HadContinuousJobs reports whether the log has ever contained a continuous job. If so, all servers
// that follow the log can decode the entries for continuous jobs.
func (s *State) HadContinuousJobs() bool { return s.streamed }

// NeedsDriver reports whether a continuous job should have a driver.
func (st *ContinuousJob) NeedsDriver() bool { return st.Wanted == Run || st.Wanted == Drain }

// isDriver reports whether a server incarnation is the driver of a continuous job.
func (s *State) isDriver(id uint64, h Holder) bool {
	st, ok := s.ContinuousJob(id)
	return ok && st.Driver == h
}

// ConsecutiveFailures returns the number of consecutive failures. The first few lost drivers are
// not counted, because a machine can fail for reasons unrelated to the job.
func (st *ContinuousJob) ConsecutiveFailures() int { return max(st.Failures, st.Lost-toleratedLosses) }

// applyContinuousJob applies an entry that changes a continuous job.
func (s *State) applyContinuousJob(e Entry) error {
	s.streamed = true
	if e.Kind == StreamAdmit {
		var err error
		if e, err = s.resolveAdmission(e); err != nil {
			return err
		}
	}
	if e.Kind == StreamCreate {
		return s.createContinuousJob(e)
	}
	old, known := s.ContinuousJob(e.Stream)
	if !known {
		return &Refusal{Reason: ErrNoJob, Name: fmt.Sprint(e.Stream)}
	}
	refuse := func(reason error, detail string) error {
		return &Refusal{Reason: reason, Name: old.Spec.Name, Detail: detail}
	}
	st := *old
	st.Changed = s.index
	switch e.Kind {
	case StreamWant:
		if e.Wanted < Run || e.Wanted > Drain {
			return refuse(ErrEntry, fmt.Sprintf("invalid job state %d", e.Wanted))
		}
		if e.Wanted == Pause || e.Wanted == Run && old.Wanted != Run {
			s.releaseDriver(&st, jobStateChangedReason) // a draining loop cannot resume, so start a new one
		}
		if e.Wanted != Pause { // an explicit request clears the backoff
			st.Failures, st.Lost, st.Retry = 0, 0, 0
		}
		st.Wanted = e.Wanted
	case StreamReplace:
		if err := s.admitSpec(e.Spec, old); err != nil {
			return err
		}
		s.releaseDriver(&st, jobReplacedReason)
		st.Spec, st.Failures, st.Lost, st.Retry = e.Spec, 0, 0, 0
	case StreamDrop:
		s.dropContinuousJob(old)
		return nil
	case StreamDrive:
		switch {
		case len(e.Servers) != 1:
			return refuse(ErrEntry, "a continuous job must be assigned to exactly one server")
		case e.Attempt != old.Changed || !old.NeedsDriver():
			return refuse(ErrAttempt, "the job has changed in the meantime")
		}
		s.releaseDriver(&st, driverChangedReason)
		st.Driver, st.Term, st.Since = e.Servers[0], s.index, s.logTime
	case StreamFail, StreamEnd:
		if old.Driver == (Holder{}) || e.Attempt != old.Term {
			return refuse(ErrAttempt, driverChangedReason)
		}
		if e.Kind == StreamEnd && old.Wanted != Drain {
			return refuse(ErrAttempt, "the job is no longer being drained")
		}
		if e.Kind == StreamEnd {
			s.dropContinuousJob(old)
			return nil
		}
		if s.logTime-old.Since >= retryDelay(old.Failures) {
			st.Failures = 0 // the job ran for at least as long as its last backoff
		}
		st.Failures++
		st.Failed, st.Retry, st.Last, st.Reason = s.logTime, s.logTime+retryDelay(st.Failures), old.Driver,
			Truncate(e.Value)
		s.releaseDriver(&st, driverFailedReason)
	}
	s.putContinuousJob(&st)
	return nil
}

// retryDelay returns the backoff in microseconds after the given number of failures.
func retryDelay(failures int) int64 {
	return min(minRetryDelay<<min(max(failures, 1)-1, 20), maxRetryDelay)
}

// RetryDelay returns how long a job waits before it runs again after consecutive failures.
func RetryDelay(failures int) time.Duration {
	return time.Duration(retryDelay(failures)) * time.Microsecond
}

// resolveAdmission converts a StreamAdmit to a StreamCreate or StreamReplace. It fails if another
// job has changed since the proposer checked for conflicts. Only the proposer can do that check,
// because the state machine does not know what jobs read and write.
func (s *State) resolveAdmission(e Entry) (Entry, error) {
	for other := range s.ContinuousJobs() {
		if other.ID != e.Stream && other.Changed > e.Since && !other.wasCreatedBy(e) {
			return e, &Refusal{
				Reason: ErrAttempt, Name: e.Spec.Name,
				Detail: "job " + other.Spec.Name + " has changed in the meantime: try again",
			}
		}
	}
	if e.Kind = StreamReplace; e.Stream == 0 {
		e.Kind = StreamCreate
	}
	return e, nil
}

// wasCreatedBy reports whether entry e is the request that created the job.
func (st *ContinuousJob) wasCreatedBy(e Entry) bool {
	return st.Key == e.Key && st.Spec.Name == e.Spec.Name
}

func (s *State) createContinuousJob(e Entry) error {
	if e.Key.IsZero() {
		return &Refusal{Reason: ErrEntry, Name: e.Spec.Name, Detail: "a job must have a key"}
	}
	for other := range s.ContinuousJobs() {
		if other.wasCreatedBy(e) {
			return nil
		}
	}
	if err := s.admitSpec(e.Spec, nil); err != nil {
		return err
	}
	s.putContinuousJob(&ContinuousJob{
		ID: s.index, Key: e.Key, Spec: e.Spec, Created: s.logTime, Wanted: Run, Changed: s.index,
	})
	return nil
}

// admitSpec rejects a spec that is invalid, has a duplicate name, or exceeds the cluster's limits.
// The argument named old is the job being replaced, or nil.
func (s *State) admitSpec(spec ContinuousJobSpec, old *ContinuousJob) error {
	return AdmitContinuousJob(spec, s.OtherContinuousJobs(old))
}

// OtherContinuousJobs returns the definitions of all continuous jobs except the given one. If the
// argument is nil, it returns all of them.
func (s *State) OtherContinuousJobs(except *ContinuousJob) (specs []ContinuousJobSpec) {
	for job := range s.ContinuousJobs() {
		if except == nil || job.ID != except.ID {
			specs = append(specs, job.Spec)
		}
	}
	return specs
}

// AdmitContinuousJob returns an error if spec is invalid, has the same name as another job, or
// would exceed the combined limits for all jobs.
func AdmitContinuousJob(spec ContinuousJobSpec, others []ContinuousJobSpec) error {
	refuse := func(reason error, detail string) error {
		return &Refusal{Reason: reason, Name: spec.Name, Detail: detail}
	}
	if err := CheckContinuousJob(spec); err != nil {
		return err
	}
	bytes := spec.bytes()
	for _, other := range others {
		if other.Name == spec.Name {
			return refuse(ErrJobName, "")
		}
		bytes += other.bytes()
	}
	switch {
	case len(others) >= maxStreams:
		return refuse(ErrStreams, fmt.Sprintf("the limit is %d; drop a job that is no longer needed", maxStreams))
	case bytes > allStreamBytes:
		return refuse(ErrStreams,
			fmt.Sprintf("the job definitions would exceed %d MB in total; drop a job that is no longer needed",
				allStreamBytes>>20))
	}
	return nil
}

func (p ContinuousJobSpec) bytes() int {
	n := len(p.Text)
	for _, m := range []map[string]string{p.Params, p.Settings} {
		for k, v := range m {
			n += len(k) + len(v)
		}
	}
	return n
}

// CheckContinuousJob returns an error if p is not a valid continuous job.
func CheckContinuousJob(p ContinuousJobSpec) error {
	if err := CheckContinuousJobName(p.Name); err != nil {
		return err
	}
	refuse := func(detail string) error { return &Refusal{Reason: ErrJobSpec, Name: p.Name, Detail: detail} }
	if strings.TrimSpace(p.Text) == "" {
		return refuse("the pipeline is empty")
	}
	for _, m := range []map[string]string{{"text": p.Text}, p.Params, p.Settings} {
		for k, v := range m {
			if !utf8.ValidString(k) || !utf8.ValidString(v) {
				return refuse(fmt.Sprintf("%q is not valid UTF-8", k))
			}
		}
	}
	if n := p.bytes(); n > MaxStreamBytes {
		return refuse(fmt.Sprintf("the query and its parameters are %d KB, but the limit is %d KB; "+
			"put long lists in a file and JOIN it", (n+1023)>>10, MaxStreamBytes>>10))
	}
	return nil
}

// CheckContinuousJobName returns an error unless its argument is a valid name for a continuous job.
func CheckContinuousJobName(name string) error {
	if !isPlainName(name, MaxStreamName) {
		return &Refusal{
			Reason: ErrJobSpec, Name: fmt.Sprintf("%.140s", name),
			Detail: fmt.Sprintf("the name must consist of 1 to %d letters, digits, '-', '_' or '.'", MaxStreamName),
		}
	}
	return nil
}

func (s *State) putContinuousJob(st *ContinuousJob) { s.streams = s.streams.With(jobKey(st.ID), st) }

// releaseDriver unassigns a job's driver and cancels its running epoch, whose results can then no
// longer be committed.
func (s *State) releaseDriver(st *ContinuousJob, reason string) {
	st.Driver = Holder{}
	for j := range s.OpenJobs() {
		if j.EpochOf == st.ID {
			ended := *j
			s.endJob(&ended, Cancelled, reason, 0)
		}
	}
}

// releaseLostDrivers unassigns the jobs of servers that are down, evicted or restarted.
func (s *State) releaseLostDrivers() {
	for old := range s.ContinuousJobs() {
		if old.Driver == (Holder{}) {
			continue
		}
		n, ok := s.Node(old.Driver.Node)
		if ok && n.Incarnation == old.Driver.Incarnation && n.Status != Down && n.Status != Evicted {
			continue
		}
		st := *old
		if s.logTime-old.Since >= soonLost {
			st.Lost = 0
		}
		st.Lost++
		if st.Lost > toleratedLosses {
			st.Retry = s.logTime + retryDelay(st.Lost-toleratedLosses)
			st.Failed, st.Last, st.Reason = s.logTime, Holder{}, fmt.Sprintf(driversLostFormat, st.Lost)
		}
		st.Changed = s.index
		s.releaseDriver(&st, driverLostReason)
		s.putContinuousJob(&st)
	}
}

// dropContinuousJob removes a job, its epochs and its files.
func (s *State) dropContinuousJob(st *ContinuousJob) {
	for j := range s.Jobs() {
		if j.EpochOf == st.ID {
			s.jobs, s.jobsOpen = s.jobs.Without(jobKey(j.ID)), s.jobsOpen.Without(jobKey(j.ID))
			s.jobKeys = s.jobKeys.Without(j.Key[:])
		}
	}
	s.epochs = s.epochs.Without(jobKey(st.ID))
	s.streams = s.streams.Without(jobKey(st.ID))
	var gone []namespace.Entry
	for name := range s.files.Files(ContinuousJobFolder(st.ID)) {
		gone = append(gone, namespace.Entry{Kind: namespace.Remove, Name: name})
	}
	if len(gone) > 0 {
		s.files, _ = namespace.ApplyAll(s.files, s.index, gone, nil)
	}
}

// beginNextEpoch starts the next epoch in the slots of the epoch that was just committed. The new
// epoch needs no log entry, and can run as soon as its stage graph arrives.
func (s *State) beginNextEpoch(previous *Job, key ID) {
	if _, known := s.jobKeys.Get(key[:]); known || s.logTime-previous.Leased >= leaseTime {
		return
	}
	j := &Job{
		ID: s.index, Key: key, User: previous.User, Text: previous.Text, Width: previous.Width,
		Gateway: previous.Gateway, EpochOf: previous.EpochOf, Leased: previous.Leased,
		Status: Running, Attempt: s.index, Attempts: 1, Slots: previous.Slots, Submitted: s.logTime, Began: s.logTime,
	}
	s.jobKeys = s.jobKeys.With(j.Key[:], j.ID)
	s.putJob(j)
}

// recordEpochEnd records a finished epoch, and drops all but the job's last keptEpochs epochs.
// Ordinary jobs are retained separately.
func (s *State) recordEpochEnd(j *Job) {
	key := jobKey(j.EpochOf)
	old, _ := s.epochs.Get(key)
	list := make([]uint64, 0, len(old)+1) // sorted by ID, so that a restored state is identical
	at := 0
	for at < len(old) && old[at] < j.ID {
		at++
	}
	list = append(append(append(list, old[:at]...), j.ID), old[at:]...)
	for len(list) > keptEpochs {
		if first, ok := s.Job(list[0]); ok {
			s.jobs = s.jobs.Without(jobKey(first.ID))
			s.jobKeys = s.jobKeys.Without(first.Key[:])
		}
		list = list[1:]
	}
	s.epochs = s.epochs.With(key, list)
}
