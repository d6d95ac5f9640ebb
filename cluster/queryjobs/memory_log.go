package queryjobs

import (
	"context"
	"encoding/binary"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/schedule"
	"github.com/rainsql/rainsql/cluster/state"
)

// A memoryLog records a gateway's unlogged jobs, which write nothing and so do not need the Raft
// log. If the gateway fails, these jobs are lost and their clients retry on another server. Entries
// are applied by package state and slots are assigned by package schedule, so a job behaves the
// same in either log.
type memoryLog struct {
	cluster    Log                 // the cluster's Raft log, which supplies the servers and the logged jobs
	others     func() []*state.Job // returns the jobs that hold slots on behalf of other gateways
	isAlive    func(id state.ID, incarnation uint64) bool
	isStopping func(id state.ID, incarnation uint64) bool
	owner      uint64 // the bits of each ID that identify this gateway

	mu       sync.Mutex
	s        *state.State
	lastID   uint64
	watchers map[uint64]chan struct{} // keyed by job ID
	earlier  map[state.Holder]bool    // servers too old to run unlogged jobs
	idle     map[uint64]bool          // jobs blocked on a slow client; their slots count as free
	low      map[uint64]bool          // jobs with low priority
}

// The ID of an unlogged job is derived from the gateway's identity and the time in milliseconds, so
// it is unique without coordination. These IDs are larger than any Raft index but small enough for
// a JSON number.
const (
	ownerBits       = 10
	firstUnloggedID = uint64(1) << 40
)

var unloggedIDEpoch = time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)

// nextUnloggedID returns a new ID that is greater than the given last ID.
func nextUnloggedID(last uint64, now time.Time, owner uint64) uint64 {
	// The clock may be set to a time before unloggedIDEpoch.
	ms := firstUnloggedID>>ownerBits + uint64(max(0, now.Sub(unloggedIDEpoch).Milliseconds()))
	return max(ms, last>>ownerBits+1)<<ownerBits | owner
}

// isUnlogged reports whether a job or attempt ID was issued by a memoryLog rather than by the Raft
// log.
func isUnlogged(id uint64) bool { return id >= firstUnloggedID }

// ownerOf returns the bits of a job ID that identify the given gateway. Two servers may have the
// same bits.
func ownerOf(node state.ID) uint64 { return binary.BigEndian.Uint64(node[8:]) & (1<<ownerBits - 1) }

func newMemoryLog(cfg Config) *memoryLog {
	return &memoryLog{
		others: func() []*state.Job { return nil }, cluster: cfg.Log, isAlive: cfg.IsAlive, isStopping: cfg.IsStopping,
		owner: ownerOf(cfg.Self.Node),
		s:     state.New(), watchers: map[uint64]chan struct{}{}, earlier: map[state.Holder]bool{},
		idle: map[uint64]bool{},
		low:  map[uint64]bool{},
	}
}

// state returns the state of the unlogged jobs, combined with the current cluster membership.
func (l *memoryLog) state() *state.State {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.current()
}

// current is like the state method, but the caller must hold l.mu.
func (l *memoryLog) current() *state.State {
	if s := l.cluster.State(); !l.s.SameMembers(s) {
		l.s = l.s.WithMembers(s)
	}
	return l.s
}

func (l *memoryLog) watchJob(id uint64) (*state.State, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.current()
	if j, ok := s.Job(id); !ok || j.Status.HasEnded() {
		return s, nil // the job will not change again
	}
	if l.watchers[id] == nil {
		l.watchers[id] = make(chan struct{})
	}
	return s, l.watchers[id]
}

// WaitApplied returns the current state immediately, because entries are applied synchronously.
func (l *memoryLog) WaitApplied(context.Context, uint64) (*state.State, error) { return l.state(), nil }

func (l *memoryLog) propose(_ context.Context, e state.Entry) (client.Outcome, error) {
	return l.record(e, false), nil
}

// record applies an entry and then assigns any available slots. If the flag named low is set, the
// new job has low priority.
func (l *memoryLog) record(e state.Entry, low bool) client.Outcome {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.current()
	res, index := l.apply(e)
	if low && res.Err == nil {
		l.low[index] = true
	}
	if res.Err == nil {
		l.assignSlots()
	}
	return client.Outcome{Index: index, Err: res.Err}
}

// newID allocates an ID that no job in this log will ever use.
func (l *memoryLog) newID() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastID = nextUnloggedID(l.lastID, time.Now(), l.owner)
	return l.lastID
}

// apply applies an entry. The caller must hold l.mu.
func (l *memoryLog) apply(e state.Entry) (state.Result, uint64) {
	now := time.Now()
	e.Time = now.UnixMicro()
	index := nextUnloggedID(l.lastID, now, l.owner)
	l.lastID = index
	next, res := state.Apply(l.s, index, e)
	l.s = next
	if changed := l.watchers[e.Job]; changed != nil {
		close(changed)
		delete(l.watchers, e.Job)
	}
	if e.Kind == state.JobEnd {
		delete(l.idle, e.Job)
		delete(l.low, e.Job)
	}
	return res, index
}

// assignSlots starts the queued jobs that the scheduler selects. The caller must hold l.mu.
func (l *memoryLog) assignSlots() {
	for {
		v, waiting := l.buildView()
		if !waiting {
			return
		}
		step, ok := schedule.Next(v)
		if !ok {
			return
		}
		if res, _ := l.apply(state.Entry{Kind: state.JobAttempt, Job: step.Job, Servers: step.Slots}); res.Err != nil {
			return
		}
	}
}

// buildView returns the scheduler's input and reports whether any job is queued.
func (l *memoryLog) buildView() (v schedule.JobView, waiting bool) {
	for j := range l.s.OpenJobs() {
		waiting = waiting || j.Status == state.Queued
		if !l.idle[j.ID] {
			v.Jobs = append(v.Jobs, j)
		}
	}
	if !waiting {
		return v, false
	}
	for j := range l.cluster.State().OpenJobs() {
		if j.Status == state.Running {
			v.Jobs = append(v.Jobs, j)
		}
	}
	v.Jobs = append(v.Jobs, l.others()...)
	v.Now, v.Dead, v.Cordoned, v.Low, v.UserSlots = time.Now(), map[state.ID]bool{}, map[state.ID]bool{},
		l.low, l.s.UserSlots
	for n := range l.s.Nodes() {
		v.Nodes = append(v.Nodes, n)
		v.Dead[n.ID] = !l.isAlive(n.ID, n.Incarnation) || l.isStopping(n.ID, n.Incarnation) ||
			l.earlier[state.Holder{Node: n.ID, Incarnation: n.Incarnation}]
		v.Cordoned[n.ID] = l.s.Cordon(n.ID) != state.NoCordon
	}
	return v, true
}

func (l *memoryLog) hasWaitingJob() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for j := range l.s.OpenJobs() {
		if j.Status == state.Queued {
			return true
		}
	}
	return false
}

// scheduleAgain assigns slots that were freed by events that this log does not record.
func (l *memoryLog) scheduleAgain() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.current()
	l.assignSlots()
}

// runningJobs returns the jobs whose slots are in use.
func (l *memoryLog) runningJobs() (list []*state.Job) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for j := range l.s.OpenJobs() {
		if j.Status == state.Running && !l.idle[j.ID] {
			list = append(list, j)
		}
	}
	return list
}

// setIdle records whether a job is blocked waiting for its client to read.
func (l *memoryLog) setIdle(job uint64, idle bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !idle {
		delete(l.idle, job)
		return
	}
	if j, ok := l.s.Job(job); ok && !j.Status.HasEnded() {
		l.idle[job] = true
		l.current()
		l.assignSlots()
	}
}

// recordEarlierVersion records that a server is too old to run unlogged jobs.
func (l *memoryLog) recordEarlierVersion(h state.Holder) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.earlier[h] = true
}
