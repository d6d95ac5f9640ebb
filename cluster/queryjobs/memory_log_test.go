package queryjobs

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
)

// fixedLog is a Log whose state never changes.
type fixedLog struct{ s *state.State }

func (l fixedLog) State() *state.State                                       { return l.s }
func (l fixedLog) Watch() (*state.State, <-chan struct{})                    { return l.s, nil }
func (l fixedLog) WaitApplied(context.Context, uint64) (*state.State, error) { return l.s, nil }

// memoryLogOf returns a memoryLog for a cluster of one server with two slots.
func memoryLogOf(t *testing.T) (*memoryLog, state.Holder) {
	self := state.Holder{Node: state.ID{7, 15: 9}, Incarnation: 1}
	s := state.New()
	for i, e := range []state.Entry{
		{Kind: state.Found, Cluster: state.ID{1}},
		{
			Kind: state.Join, Node: self.Node, Incarnation: 1, Name: "n1", Addr: "a:1", Gossip: "a:2",
			HTTP: "a:3", Slots: 2,
		},
		{Kind: state.Ready, Node: self.Node, Incarnation: 1},
	} {
		var res state.Result
		if s, res = state.Apply(s, uint64(i+1), e); res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	yes := func(state.ID, uint64) bool { return true }
	no := func(state.ID, uint64) bool { return false }
	return newMemoryLog(Config{Self: self, Log: fixedLog{s}, IsAlive: yes, IsStopping: no}), self
}

// TestMemoryLog checks that a queued job starts when another job ends or is blocked by a slow
// client. It also checks that watchers are notified and that finished jobs leave no state behind.
func TestMemoryLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, self := memoryLogOf(t)
		submit := func(key byte) uint64 {
			o := l.record(state.Entry{
				Kind: state.JobSubmit, Key: state.ID{key}, Width: 2, Servers: []state.Holder{self},
			}, key == 3)
			if o.Err != nil || !isUnlogged(o.Index) || o.Index >= 1<<53 ||
				o.Index&(1<<ownerBits-1) != ownerOf(self.Node) {
				t.Fatal(o)
			}
			return o.Index
		}
		status := func(id uint64) state.JobStatus {
			j, _ := l.state().Job(id)
			return j.Status
		}
		first, second := submit(1), submit(2)
		_, changed := l.watchJob(second)
		if status(first) != state.Running || status(second) != state.Queued || second <= first {
			t.Error("the second does not wait")
		}
		l.setIdle(first, true)
		<-changed
		if status(second) != state.Running {
			t.Error("a job whose client does not read keeps its slots")
		}
		l.setIdle(first, false)
		low, fourth := submit(3), submit(4)
		for _, id := range []uint64{first, second} {
			if o, err := l.propose(t.Context(),
				state.Entry{Kind: state.JobEnd, Job: id, Outcome: state.Done}); err != nil || o.Err != nil {
				t.Error(o, err)
			}
		}
		if status(low) != state.Queued || status(fourth) != state.Running {
			t.Errorf("low priority is %s, the other %s", status(low), status(fourth))
		}
		time.Sleep(time.Minute)
		l.scheduleAgain()
		if status(low) != state.Running {
			t.Error("low priority never begins")
		}
		for _, id := range []uint64{low, fourth} {
			l.watchJob(id)
			_, _ = l.propose(t.Context(), state.Entry{Kind: state.JobEnd, Job: id, Outcome: state.Done})
			l.watchJob(id)
		}
		if len(l.watchers)+len(l.idle)+len(l.low)+len(l.runningJobs()) != 0 {
			t.Errorf("%v, %v, %v are left", l.watchers, l.idle, l.low)
		}
	})
}

// TestUnloggedIDs checks that IDs keep increasing even if the clock jumps.
func TestUnloggedIDs(t *testing.T) {
	last := uint64(0)
	for _, at := range []time.Time{
		{}, time.Unix(0, 0), unloggedIDEpoch.AddDate(2, 0, 0), unloggedIDEpoch.AddDate(1, 0, 0),
		unloggedIDEpoch.AddDate(200, 0, 0),
	} {
		for range 2 {
			id := nextUnloggedID(last, at, 5)
			if id <= last || !isUnlogged(id) || id&(1<<ownerBits-1) != 5 || id >= 1<<53 {
				t.Errorf("%d after %d at %v", id, last, at)
			}
			last = id
		}
	}
}

// TestSlotsThatOthersSee checks that a job blocked on its client does not count as using slots, and
// that finished jobs are not tracked as idle.
func TestSlotsThatOthersSee(t *testing.T) {
	g := aloneGateway(t, identity.Node)
	l, job := g.unlogged, submitJob(t, g, 1, 1)
	for _, idle := range []bool{true, false} {
		if l.setIdle(job, idle); (len(l.runningJobs()) == 0) != idle {
			t.Errorf("idle: %t: %d jobs have slots", idle, len(l.runningJobs()))
		}
	}
	l.record(state.Entry{Kind: state.JobEnd, Job: job, Outcome: state.Done}, false)
	l.setIdle(job, true)
	if o := l.record(state.Entry{Kind: state.JobSubmit}, true); o.Err == nil || len(l.idle)+len(l.low) > 0 {
		t.Errorf("%v; %v and %v are left", o.Err, l.idle, l.low)
	}
}

// TestNoSlotsOnEarlierVersion checks that unlogged jobs are not assigned to a server that is too
// old to run them.
func TestNoSlotsOnEarlierVersion(t *testing.T) {
	g := aloneGateway(t, identity.Node)
	g.unlogged.recordEarlierVersion(g.cfg.Self)
	job := submitJob(t, g, 1, 1)
	if j, _ := g.unlogged.state().Job(job); j.Status != state.Queued {
		t.Error(j.Status)
	}
}
