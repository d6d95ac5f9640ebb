package queryjobs

import (
	"context"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/state"
)

// refusingLeader is a leader whose proposals come to nothing.
type refusingLeader struct {
	Leader
	refusal, err error
}

func (l refusingLeader) Propose(context.Context, state.Entry) (state.Result, uint64, error) {
	return state.Result{Err: l.refusal}, 0, l.err
}

// TestFailedStepIsNoProgress: after a proposal that has failed the scheduler waits, and does not propose it again at once.
func TestFailedStepIsNoProgress(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1)
	r.record.must(t, state.Entry{Kind: state.JobSubmit, Key: state.ID{8}, Name: "ann", Width: 1, Servers: []state.Holder{nodeOf(1)}})
	r.record.must(t, state.Entry{Kind: state.StreamCreate, Key: state.ID{3}, Spec: state.ContinuousJobSpec{Name: "hot", User: "ann", Text: "FROM t FOLLOW"}})
	for l, want := range map[refusingLeader]bool{{}: true, {refusal: state.ErrAttempt}: false, {err: errNoAnswer}: false} {
		s := &Scheduler{leader: l, isAlive: r.gateway.cfg.IsAlive, isStopping: r.gateway.cfg.IsStopping, logger: zap.NewNop(), orphaned: map[uint64]time.Time{}}
		if job, driver := s.advanceJob(t.Context(), r.record.State()), s.assignDriver(t.Context(), r.record.State()); job != want || driver != want {
			t.Errorf("%v, %v: a job begins: %t, a driver is found: %t", l.refusal, l.err, job, driver)
		}
	}
}
