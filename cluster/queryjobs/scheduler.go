package queryjobs

import (
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/schedule"
	"github.com/rainsql/rainsql/cluster/state"
)

// Leader is the part of the coordinator that the scheduler uses while this server is the leader.
type Leader interface {
	Log
	IsLeader() bool
	NotifyFollowers()
	Propose(ctx context.Context, e state.Entry) (state.Result, uint64, error)
}

// A Scheduler assigns slots to jobs and drivers to continuous jobs while this server is the leader.
type Scheduler struct {
	leader        Leader
	isAlive       func(id state.ID, incarnation uint64) bool
	isStopping    func(id state.ID, incarnation uint64) bool
	unlogged      func(ctx context.Context) []*state.Job // returns the unlogged jobs that hold slots
	logger        *zap.Logger
	orphaned      map[uint64]time.Time // when each job's gateway was first found to be down
	lastIdleCheck idleCheck

	cancel context.CancelFunc
	work   sync.WaitGroup
}

// NewScheduler starts a scheduler. The two callbacks report whether a server is alive and whether
// it has announced its shutdown. The caller must call Close.
func NewScheduler(
	l Leader, alive, stopping func(state.ID, uint64) bool, unlogged func(context.Context) []*state.Job,
	logger *zap.Logger,
) *Scheduler {
	s := &Scheduler{
		leader: l, isAlive: alive, isStopping: stopping, unlogged: unlogged, logger: logger,
		orphaned: map[uint64]time.Time{},
	}
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	s.work.Go(func() { s.run(ctx) })
	return s
}

// Close stops the scheduler. Entries that it has already proposed still take effect.
func (s *Scheduler) Close() {
	s.cancel()
	s.work.Wait()
}

// pollInterval is how often the scheduler runs when the log is idle, in order to pick up changes in
// gossip.
const pollInterval = 500 * time.Millisecond

func (s *Scheduler) run(ctx context.Context) {
	news := false // there are commits that the followers don't know about yet
	for ctx.Err() == nil {
		st, changed := s.leader.Watch()
		switch {
		case !s.leader.IsLeader():
			clear(s.orphaned)
			news = false
		case s.advanceJob(ctx, st), s.assignDriver(ctx, st):
			news = true
			continue
		case news:
			s.leader.NotifyFollowers() // gateways and workers are waiting for the commit
			news = false
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-time.After(pollInterval):
		}
	}
}

// advanceJob assigns slots to the next job, or ends a job that has lost its gateway. It reports
// whether it did either.
func (s *Scheduler) advanceJob(ctx context.Context, st *state.State) bool {
	step, ok := schedule.Next(s.buildView(ctx, st))
	if !ok {
		return false
	}
	e := state.Entry{Kind: state.JobAttempt, Job: step.Job, Servers: step.Slots}
	if len(step.Slots) == 0 {
		e = state.Entry{Kind: state.JobEnd, Job: step.Job, Outcome: state.Cancelled, Value: step.Reason}
	}
	res, _, err := s.leader.Propose(ctx, e)
	if err == nil {
		err = res.Err
	}
	if err != nil {
		s.logger.Info("cannot apply a scheduling decision", zap.Uint64("job", step.Job), zap.Error(err))
		return false
	}
	s.logger.Debug("applied a scheduling decision", zap.Uint64("job", step.Job), zap.Int("slots", len(step.Slots)),
		zap.String("end", step.Reason))
	return true
}

func (s *Scheduler) buildView(ctx context.Context, st *state.State) schedule.JobView {
	before := s.orphaned
	s.orphaned = map[uint64]time.Time{} // rebuild the map each time, to drop jobs that are no longer in the log
	v := schedule.JobView{
		Now: time.Now(), Dead: map[state.ID]bool{}, Cordoned: map[state.ID]bool{}, GatewayLost: s.orphaned,
		UserSlots: st.UserSlots,
	}
	for n := range st.Nodes() {
		v.Nodes = append(v.Nodes, n)
		v.Dead[n.ID] = !s.isAlive(n.ID, n.Incarnation) || s.isStopping(n.ID, n.Incarnation)
		v.Cordoned[n.ID] = st.Cordon(n.ID) != state.NoCordon
	}
	waits := false
	for j := range st.OpenJobs() {
		if schedule.IsGatewayGone(st, j) {
			since, known := before[j.ID]
			if !known {
				since = v.Now
			}
			s.orphaned[j.ID] = since
		}
		v.Jobs = append(v.Jobs, j)
		waits = waits || j.Status == state.Queued && j.EpochOf == 0 && j.Width > 1
	}
	if waits {
		v.Jobs = append(v.Jobs, s.unlogged(ctx)...)
	}
	return v
}
