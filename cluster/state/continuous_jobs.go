package state

import (
	"fmt"
	"iter"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// ContinuousJob is a query that does not end, as the log knows it. It is immutable. docs/CLUSTER.md has the rules.
type ContinuousJob struct {
	ID      uint64 // index of the entry that created it
	Key     ID     // of the request that did: if that comes again it is the same job
	Spec    ContinuousJobSpec
	Created int64 // log time, µs, as are those below

	Wanted  WantedJobState
	Driver  Holder // the server that runs its loop, in one of its starts; zero: none
	Term    uint64 // index of the entry that made it the driver, or the last one
	Since   int64  // of that entry
	Changed uint64 // index of the last entry about the job

	Failures int    // of its loop, one after another
	Lost     int    // drivers that went down soon after they got it, one after another
	Failed   int64  // when the last of either was; 0: none was
	Retry    int64  // no driver before that time
	Last     Holder // that failed: others are tried first
	Reason   string // of the last failure
}

// ContinuousJobSpec is the creator's description of a continuous job. Its maps must not be changed.
type ContinuousJobSpec struct {
	Name             string
	User             string
	Text             string // of the pipeline, all of it
	Params, Settings map[string]string
	Programs         bool // it has the rights of an admin: it may run programs and change system files
}

// WantedJobState is the state in which a continuous job should be. The numbers are part of the log's format.
type WantedJobState uint8

// The states in which a continuous job may be wanted.
const (
	Run   WantedJobState = 1
	Pause WantedJobState = 2
	Drain WantedJobState = 3 // write what is open, and end
)

// Bounds of continuous jobs.
const (
	MaxStreamName  = 128       // bytes
	MaxStreamBytes = 256 << 10 // of text, parameters and settings of one
	maxStreams     = 1000
	allStreamBytes = 32 << 20 // of all: they are in every snapshot
	keptEpochs     = 4        // that ended last, of each: their clients may ask again

	minRetryDelay   = int64(time.Second / time.Microsecond)
	maxRetryDelay   = int64(5 * time.Minute / time.Microsecond)
	soonLost        = int64(time.Minute / time.Microsecond)
	leaseTime       = int64(time.Minute / time.Microsecond) // then the leader gives slots anew: servers come and go
	toleratedLosses = 2                                     // drivers that may be lost soon after their start before the next one waits: the job may be what makes its servers crash
)

// ContinuousJobFolder is the folder of a continuous job's files in the store. They go with it.
func ContinuousJobFolder(id uint64) string { return fmt.Sprintf("system/jobs/%d/", id) }

// ContinuousJob finds a continuous job.
func (s *State) ContinuousJob(id uint64) (*ContinuousJob, bool) { return s.streams.Get(jobKey(id)) }

// ContinuousJobByName finds a continuous job by its name.
func (s *State) ContinuousJobByName(name string) (*ContinuousJob, bool) {
	for st := range s.ContinuousJobs() {
		if st.Spec.Name == name {
			return st, true
		}
	}
	return nil, false
}

// ContinuousJobs yields the continuous jobs in the order in which they were created.
func (s *State) ContinuousJobs() iter.Seq[*ContinuousJob] { return s.streams.Values() }

// HasSameContinuousJobs reports whether continuous jobs are those of another state. It may give false though they are.
func (s *State) HasSameContinuousJobs(other *State) bool { return s.streams == other.streams }

// HadContinuousJobs reports whether the log has ever had a continuous job: all servers that follow it can read such entries.
func (s *State) HadContinuousJobs() bool { return s.streamed }

// NeedsDriver reports whether a continuous job should have a driver.
func (st *ContinuousJob) NeedsDriver() bool { return st.Wanted == Run || st.Wanted == Drain }

// isDriver tells whether a server, in one of its starts, is the driver of a continuous job.
func (s *State) isDriver(id uint64, h Holder) bool {
	st, ok := s.ContinuousJob(id)
	return ok && st.Driver == h
}

// ConsecutiveFailures returns how many failures there were one after another. The first lost drivers do not count: machines go down.
func (st *ContinuousJob) ConsecutiveFailures() int { return max(st.Failures, st.Lost-toleratedLosses) }

// applyContinuousJob changes what the log says of a continuous job.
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
			return refuse(ErrEntry, fmt.Sprintf("%d is nothing that a job can do", e.Wanted))
		}
		if e.Wanted == Pause || e.Wanted == Run && old.Wanted != Run {
			s.releaseDriver(&st, jobStateChangedReason) // a loop that drains goes no further: another one begins
		}
		if e.Wanted != Pause { // a job that was asked for runs at once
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
			return refuse(ErrEntry, "a job has one driver")
		case e.Attempt != old.Changed || !old.NeedsDriver():
			return refuse(ErrAttempt, "the job has changed since")
		}
		s.releaseDriver(&st, driverChangedReason)
		st.Driver, st.Term, st.Since = e.Servers[0], s.index, s.logTime
	case StreamFail, StreamEnd:
		if old.Driver == (Holder{}) || e.Attempt != old.Term {
			return refuse(ErrAttempt, driverChangedReason)
		}
		if e.Kind == StreamEnd && old.Wanted != Drain {
			return refuse(ErrAttempt, "it is not to end any more")
		}
		if e.Kind == StreamEnd {
			s.dropContinuousJob(old)
			return nil
		}
		if s.logTime-old.Since >= retryDelay(old.Failures) {
			st.Failures = 0 // it has run well for as long as it had been held back
		}
		st.Failures++
		st.Failed, st.Retry, st.Last, st.Reason = s.logTime, s.logTime+retryDelay(st.Failures), old.Driver, Truncate(e.Value)
		s.releaseDriver(&st, driverFailedReason)
	}
	s.putContinuousJob(&st)
	return nil
}

// retryDelay returns how long a job is held back after so many failures, µs.
func retryDelay(failures int) int64 {
	return min(minRetryDelay<<min(max(failures, 1)-1, 20), maxRetryDelay)
}

// resolveAdmission returns the entry that a StreamAdmit is, unless another job has changed since its proposer looked. The proposer knows what jobs read and write, and
// the state machine does not.
func (s *State) resolveAdmission(e Entry) (Entry, error) {
	for other := range s.ContinuousJobs() {
		if other.ID != e.Stream && other.Changed > e.Since && !other.wasCreatedBy(e) {
			return e, &Refusal{Reason: ErrAttempt, Name: e.Spec.Name, Detail: "job " + other.Spec.Name + " has changed meanwhile: try again"}
		}
	}
	if e.Kind = StreamReplace; e.Stream == 0 {
		e.Kind = StreamCreate
	}
	return e, nil
}

// wasCreatedBy reports whether a request is the one that created the job.
func (st *ContinuousJob) wasCreatedBy(e Entry) bool {
	return st.Key == e.Key && st.Spec.Name == e.Spec.Name
}

func (s *State) createContinuousJob(e Entry) error {
	if e.Key.IsZero() {
		return &Refusal{Reason: ErrEntry, Name: e.Spec.Name, Detail: "a job has a key"}
	}
	for other := range s.ContinuousJobs() {
		if other.wasCreatedBy(e) {
			return nil
		}
	}
	if err := s.admitSpec(e.Spec, nil); err != nil {
		return err
	}
	s.putContinuousJob(&ContinuousJob{ID: s.index, Key: e.Key, Spec: e.Spec, Created: s.logTime, Wanted: Run, Changed: s.index})
	return nil
}

// admitSpec refuses a continuous job that does not fit beside the others; old is the one that it replaces, or nil.
func (s *State) admitSpec(spec ContinuousJobSpec, old *ContinuousJob) error {
	refuse := func(reason error, detail string) error {
		return &Refusal{Reason: reason, Name: spec.Name, Detail: detail}
	}
	if err := CheckContinuousJob(spec); err != nil {
		return err
	}
	bytes := spec.bytes()
	for other := range s.ContinuousJobs() {
		switch {
		case old != nil && other.ID == old.ID:
			continue
		case other.Spec.Name == spec.Name:
			return refuse(ErrJobName, "")
		}
		bytes += other.Spec.bytes()
	}
	switch {
	case old == nil && s.streams.Len() >= maxStreams:
		return refuse(ErrStreams, fmt.Sprintf("%d are the most; drop one that is not needed", maxStreams))
	case bytes > allStreamBytes:
		return refuse(ErrStreams, fmt.Sprintf("their texts would have more than %d MB; drop one that is not needed", allStreamBytes>>20))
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

// CheckContinuousJob refuses a spec that no continuous job can have.
func CheckContinuousJob(p ContinuousJobSpec) error {
	if err := CheckContinuousJobName(p.Name); err != nil {
		return err
	}
	refuse := func(detail string) error { return &Refusal{Reason: ErrJobSpec, Name: p.Name, Detail: detail} }
	if strings.TrimSpace(p.Text) == "" {
		return refuse("it has no pipeline")
	}
	for _, m := range []map[string]string{{"text": p.Text}, p.Params, p.Settings} {
		for k, v := range m {
			if !utf8.ValidString(k) || !utf8.ValidString(v) {
				return refuse(fmt.Sprintf("%q is no UTF-8", k))
			}
		}
	}
	if n := p.bytes(); n > MaxStreamBytes {
		return refuse(fmt.Sprintf("its text and parameters have %d KB, and %d KB are the most; put long lists into a file and JOIN it", (n+1023)>>10, MaxStreamBytes>>10))
	}
	return nil
}

// CheckContinuousJobName accepts names of continuous jobs.
func CheckContinuousJobName(name string) error {
	if !isPlainName(name, MaxStreamName) {
		return &Refusal{Reason: ErrJobSpec, Name: fmt.Sprintf("%.140s", name), Detail: fmt.Sprintf("its name is to be 1 to %d letters, digits, '-', '_' and '.'", MaxStreamName)}
	}
	return nil
}

func (s *State) putContinuousJob(st *ContinuousJob) { s.streams = s.streams.With(jobKey(st.ID), st) }

// releaseDriver takes the driver from a job, and ends the epoch that it runs: the epoch's results are refused from now on.
func (s *State) releaseDriver(st *ContinuousJob, reason string) {
	st.Driver = Holder{}
	for j := range s.OpenJobs() {
		if j.EpochOf == st.ID {
			ended := *j
			s.endJob(&ended, Cancelled, reason, 0)
		}
	}
}

// releaseLostDrivers takes the jobs from servers that are down or gone, or were started anew since.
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

// dropContinuousJob forgets a job, its epochs and its files.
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

// beginNextEpoch begins the epoch after one that was just committed, in the same slots: it is ready when its graph comes, and needs no entry of its own.
func (s *State) beginNextEpoch(previous *Job, key ID) {
	if _, known := s.jobKeys.Get(key[:]); known || s.logTime-previous.Leased >= leaseTime {
		return
	}
	j := &Job{
		ID: s.index, Key: key, User: previous.User, Text: previous.Text, Width: previous.Width, Gateway: previous.Gateway, EpochOf: previous.EpochOf, Leased: previous.Leased,
		Status: Running, Attempt: s.index, Attempts: 1, Slots: previous.Slots, Submitted: s.logTime, Began: s.logTime,
	}
	s.jobKeys = s.jobKeys.With(j.Key[:], j.ID)
	s.putJob(j)
}

// recordEpochEnd notes that an epoch has ended, and forgets the first of those of its job if there are many. Other jobs are remembered apart.
func (s *State) recordEpochEnd(j *Job) {
	key := jobKey(j.EpochOf)
	old, _ := s.epochs.Get(key)
	list := make([]uint64, 0, len(old)+1) // in the order of their ids, so that a restored state has the same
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
