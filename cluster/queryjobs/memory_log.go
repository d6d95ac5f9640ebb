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

// memoryLog has the unlogged jobs of a gateway: they write nothing, so the cluster's log need not know them. If the gateway is lost so are they, and their clients ask
// another one. The entries follow the rules of package state, and package schedule gives the slots, so that a job is the same wherever it is recorded.
type memoryLog struct {
	cluster    Log                 // has the servers, and the jobs that write
	others     func() []*state.Job // those of other gateways that have slots
	isAlive    func(id state.ID, incarnation uint64) bool
	isStopping func(id state.ID, incarnation uint64) bool
	owner      uint64 // the part of each id that tells the gateway

	mu       sync.Mutex
	s        *state.State
	lastID   uint64
	watchers map[uint64]chan struct{} // by job
	earlier  map[state.Holder]bool    // servers whose version knows only the jobs of the cluster's log
	idle     map[uint64]bool          // jobs that wait for their clients to read: their slots are free
	low      map[uint64]bool          // jobs with low priority
}

// Ids of unlogged jobs follow from the time in ms and the gateway, so that they are unique without an agreement. All are larger than the indexes of a log, and
// small enough for a JSON number.
const (
	ownerBits       = 10
	firstUnloggedID = uint64(1) << 40
)

var unloggedIDEpoch = time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)

// nextUnloggedID returns the id after last.
func nextUnloggedID(last uint64, now time.Time, owner uint64) uint64 {
	ms := firstUnloggedID>>ownerBits + uint64(max(0, now.Sub(unloggedIDEpoch).Milliseconds())) // a clock may be far behind
	return max(ms, last>>ownerBits+1)<<ownerBits | owner
}

// isUnlogged reports whether a job, or an attempt, is in a memoryLog and not in the cluster's log.
func isUnlogged(id uint64) bool { return id >= firstUnloggedID }

// ownerOf returns the part of an id that tells the gateway. Several servers may have the same.
func ownerOf(node state.ID) uint64 { return binary.BigEndian.Uint64(node[8:]) & (1<<ownerBits - 1) }

func newMemoryLog(cfg Config) *memoryLog {
	return &memoryLog{
		others: func() []*state.Job { return nil }, cluster: cfg.Log, isAlive: cfg.IsAlive, isStopping: cfg.IsStopping, owner: ownerOf(cfg.Self.Node),
		s: state.New(), watchers: map[uint64]chan struct{}{}, earlier: map[state.Holder]bool{}, idle: map[uint64]bool{}, low: map[uint64]bool{},
	}
}

// state returns the jobs, with the servers as the cluster's log has them now.
func (l *memoryLog) state() *state.State {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.current()
}

// current is state, with the lock held.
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
		return s, nil // it does not change any more
	}
	if l.watchers[id] == nil {
		l.watchers[id] = make(chan struct{})
	}
	return s, l.watchers[id]
}

// WaitApplied returns the state: each entry is applied as soon as it has an index.
func (l *memoryLog) WaitApplied(context.Context, uint64) (*state.State, error) { return l.state(), nil }

func (l *memoryLog) propose(_ context.Context, e state.Entry) (client.Outcome, error) {
	return l.record(e, false), nil
}

// record applies an entry, and gives slots if it has freed or asked for some. A new job may have low priority.
func (l *memoryLog) record(e state.Entry, low bool) client.Outcome {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.current()
	res, index := l.apply(e)
	if low && res.Err == nil {
		l.low[index] = true
	}
	if res.Err == nil {
		l.giveSlots()
	}
	return client.Outcome{Index: index, Err: res.Err}
}

// newID returns an id that no job of this log has or will get.
func (l *memoryLog) newID() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastID = nextUnloggedID(l.lastID, time.Now(), l.owner)
	return l.lastID
}

// apply applies an entry. Called with the lock held.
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

// giveSlots begins the jobs whose turn it is. Called with the lock held.
func (l *memoryLog) giveSlots() {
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

// buildView returns what scheduling needs to know, and whether a job waits.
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
	v.Now, v.Dead, v.Cordoned, v.Low, v.UserSlots = time.Now(), map[state.ID]bool{}, map[state.ID]bool{}, l.low, l.s.UserSlots
	for n := range l.s.Nodes() {
		v.Nodes = append(v.Nodes, n)
		v.Dead[n.ID] = !l.isAlive(n.ID, n.Incarnation) || l.isStopping(n.ID, n.Incarnation) || l.earlier[state.Holder{Node: n.ID, Incarnation: n.Incarnation}]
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

// scheduleAgain gives slots that have become free by what this log does not record.
func (l *memoryLog) scheduleAgain() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.current()
	l.giveSlots()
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

// setIdle notes that a job waits for its client to read, or no longer does.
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
		l.giveSlots()
	}
}

// recordEarlierVersion notes that a server does not run such jobs.
func (l *memoryLog) recordEarlierVersion(h state.Holder) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.earlier[h] = true
}
