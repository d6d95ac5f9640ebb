package queryjobs

import (
	"context"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/queryjobs/report"
	"github.com/rainsql/rainsql/cluster/schedule"
	"github.com/rainsql/rainsql/cluster/state"
)

// An idleCheck records the time and the cluster state of the last check in which no continuous job
// needed a new driver.
type idleCheck struct {
	at time.Time
	st *state.State
}

// assignDriver assigns a driver to the next continuous job that needs one, and reports whether it
// did so.
func (s *Scheduler) assignDriver(ctx context.Context, st *state.State) bool {
	if l := s.lastIdleCheck; l.st != nil && st.HasSameContinuousJobs(l.st) && st.SameMembers(l.st) &&
		time.Since(l.at) < pollInterval {
		return false
	}
	v := schedule.DriverView{Now: report.CurrentLogTime(st)}
	for one := range st.ContinuousJobs() {
		v.Streams = append(v.Streams, one)
	}
	if len(v.Streams) > 0 {
		v.Dead, v.Stopping, v.Cordoned = map[state.ID]bool{}, map[state.ID]bool{}, map[state.ID]bool{}
		for n := range st.Nodes() {
			v.Nodes = append(v.Nodes, n)
			v.Dead[n.ID] = !s.isAlive(n.ID, n.Incarnation)
			cordon := st.Cordon(n.ID)
			v.Stopping[n.ID] = s.isStopping(n.ID, n.Incarnation) || cordon == state.NoWork
			v.Cordoned[n.ID] = cordon != state.NoCordon
		}
		if step, ok := schedule.NextDriver(v); ok {
			return s.proposeDriver(ctx, step)
		}
	}
	s.lastIdleCheck = idleCheck{time.Now(), st}
	return false
}

func (s *Scheduler) proposeDriver(ctx context.Context, step schedule.DriverStep) bool {
	res, _, err := s.leader.Propose(ctx, state.Entry{
		Kind: state.StreamDrive, Stream: step.Stream, Attempt: step.Changed, Servers: []state.Holder{step.Driver},
	})
	if err == nil {
		err = res.Err
	}
	if err != nil {
		s.logger.Info("cannot assign a continuous job to a server", zap.Uint64("job", step.Stream), zap.Error(err))
		return false
	}
	s.logger.Info("assigned a continuous job to a server", zap.Uint64("job", step.Stream),
		zap.String("node", step.Driver.Node.Short()))
	return true
}
