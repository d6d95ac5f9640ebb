package queryjobs

import (
	"context"
	"slices"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/state"
)

// refusingLeader is a fake leader that returns a fixed result for every proposal.
type refusingLeader struct {
	Leader
	refusal, err error
}

func (l refusingLeader) Propose(context.Context, state.Entry) (state.Result, uint64, error) {
	return state.Result{Err: l.refusal}, 0, l.err
}

// TestFailedStepIsNoProgress checks that the scheduler waits after a failed proposal instead of
// retrying immediately.
func TestFailedStepIsNoProgress(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1)
	r.record.must(t, state.Entry{
		Kind: state.JobSubmit, Key: state.ID{8}, Name: "ann", Width: 1, Servers: []state.Holder{nodeOf(1)},
	})
	r.record.must(t, state.Entry{
		Kind: state.StreamCreate, Key: state.ID{3},
		Spec: state.ContinuousJobSpec{Name: "hot", User: "ann", Text: "FROM t FOLLOW"},
	})
	for l, want := range map[refusingLeader]bool{
		{}: true, {refusal: state.ErrAttempt}: false, {err: errNoAnswer}: false,
	} {
		s := &Scheduler{
			leader: l, isAlive: r.gateway.cfg.IsAlive, isStopping: r.gateway.cfg.IsStopping, logger: zap.NewNop(),
			orphaned: map[uint64]time.Time{},
		}
		if job, driver := s.advanceJob(t.Context(), r.record.State()), s.assignDriver(t.Context(),
			r.record.State()); job != want || driver != want {
			t.Errorf("%v, %v: a job begins: %t, a driver is found: %t", l.refusal, l.err, job, driver)
		}
	}
}

// TestUnloggedJobsInView checks that the scheduler requests the unlogged jobs only while the queue
// contains a query that needs several slots.
func TestUnloggedJobsInView(t *testing.T) {
	for width, want := range map[int]bool{1: false, 2: true} {
		r := recordJob(t, rowsGraph(), 1)
		r.record.must(t, state.Entry{
			Kind: state.JobSubmit, Key: state.ID{8}, Name: "ann", Width: width, Servers: []state.Holder{nodeOf(1)},
		})
		unlogged := &state.Job{}
		s := &Scheduler{isAlive: r.gateway.cfg.IsAlive, isStopping: r.gateway.cfg.IsStopping}
		s.unlogged = func(context.Context) []*state.Job { return []*state.Job{unlogged} }
		if got := slices.Contains(s.buildView(t.Context(), r.record.State()).Jobs, unlogged); got != want {
			t.Errorf("a job of width %d waits: the view has unlogged jobs: %t", width, got)
		}
	}
}

// TestDriverOnNewServer checks that a continuous job without a driver gets one as soon as a server
// joins.
func TestDriverOnNewServer(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1)
	r.record.must(t, state.Entry{
		Kind: state.StreamCreate, Key: state.ID{3},
		Spec: state.ContinuousJobSpec{Name: "hot", User: "ann", Text: "FROM t FOLLOW"},
	})
	isAlive := func(id state.ID, _ uint64) bool { return id == nodeOf(4).Node }
	s := &Scheduler{
		leader: refusingLeader{}, isAlive: isAlive, isStopping: r.gateway.cfg.IsStopping, logger: zap.NewNop(),
	}
	if s.assignDriver(t.Context(), r.record.State()) {
		t.Error("a dead server drives the job")
	}
	r.record.must(t, state.Entry{
		Kind: state.Join, Node: nodeOf(4).Node, Incarnation: 1, Name: "n4", Addr: "n4:1", Gossip: "n4:2",
		HTTP: "n4:3", Slots: 2,
	})
	r.record.must(t, state.Entry{Kind: state.Ready, Node: nodeOf(4).Node, Incarnation: 1})
	if !s.assignDriver(t.Context(), r.record.State()) {
		t.Error("the job has no driver")
	}
}
