package schedule

import (
	"time"

	"github.com/rainsql/rainsql/cluster/state"
)

// DriverView is the leader's view of continuous jobs.
type DriverView struct {
	Now     int64 // log time in microseconds
	Nodes   []*state.Node
	Streams []*state.ContinuousJob
	// Dead holds the servers that gossip considers dead, regardless of their status in the log.
	// They get no new jobs.
	Dead map[state.ID]bool
	// Stopping holds the servers that have announced their shutdown or are being drained. They get
	// no new jobs, and their jobs are moved to other servers.
	Stopping map[state.ID]bool
	// Cordoned holds the servers that get no new jobs but keep their current ones.
	Cordoned map[state.ID]bool
}

// A DriverStep assigns a continuous job to a server.
type DriverStep struct {
	Stream  uint64
	Changed uint64 // the value of the job's Changed field when the DriverView was built
	Driver  state.Holder
}

// SettledTime is how long a server must be active before it takes over jobs from other servers.
// Such rebalancing is needed because, after a cluster restart, the first server to come back
// initially gets all jobs. The delay keeps jobs off unstable servers.
const SettledTime = 10 * time.Second

// driverCandidate is a server that can drive jobs.
type driverCandidate struct {
	holder state.Holder
	node   *state.Node
	load   int
}

// comesBefore reports whether candidate d should get the next job rather than candidate o.
func (d *driverCandidate) comesBefore(o *driverCandidate) bool {
	if d.load != o.load {
		return d.load < o.load
	}
	if d.node.Joined != o.node.Joined {
		return d.node.Joined < o.node.Joined
	}
	return string(d.node.ID[:]) < string(o.node.ID[:])
}

// NextDriver returns the next driver assignment, or false if none is needed. It first assigns jobs
// that are due to run but have no driver, and jobs whose servers are leaving or stopping. If there
// are no such jobs, it moves a job off the busiest server, if another server has at least two fewer
// jobs.
func NextDriver(v DriverView) (DriverStep, bool) {
	var list []*driverCandidate
	at := map[state.Holder]*driverCandidate{}
	for _, n := range v.Nodes {
		if n.Status == state.Active && n.Slots > 0 && !v.Dead[n.ID] && !v.Stopping[n.ID] && !v.Cordoned[n.ID] {
			d := &driverCandidate{holder: state.Holder{Node: n.ID, Incarnation: n.Incarnation}, node: n}
			list, at[d.holder] = append(list, d), d
		}
	}
	if len(list) == 0 {
		return DriverStep{}, false
	}
	leaving := map[state.ID]bool{}
	for _, n := range v.Nodes {
		leaving[n.ID] = n.Status == state.Leaving || v.Stopping[n.ID]
	}
	var waits *state.ContinuousJob
	for _, st := range v.Streams {
		if d := at[st.Driver]; d != nil {
			d.load++
		}
		if waits == nil && st.NeedsDriver() &&
			(st.Driver == state.Holder{} && st.Retry <= v.Now || leaving[st.Driver.Node]) {
			waits = st
		}
	}
	if waits != nil {
		return newDriverStep(waits, leastLoaded(list, waits.Last)), true
	}
	return rebalance(v, list)
}

func newDriverStep(st *state.ContinuousJob, to *driverCandidate) DriverStep {
	return DriverStep{Stream: st.ID, Changed: st.Changed, Driver: to.holder}
}

// leastLoaded returns the server with the fewest jobs. It avoids the server on which the job last
// failed, unless there is no other server.
func leastLoaded(list []*driverCandidate, last state.Holder) *driverCandidate {
	var best *driverCandidate
	for _, d := range list {
		if (d.holder != last || len(list) == 1) && (best == nil || d.comesBefore(best)) {
			best = d
		}
	}
	return best
}

// rebalance moves a job from the busiest server to the least busy one.
func rebalance(v DriverView, list []*driverCandidate) (DriverStep, bool) {
	var least, most *driverCandidate
	for _, d := range list {
		if v.Now-d.node.Since >= int64(SettledTime/time.Microsecond) && (least == nil || d.comesBefore(least)) {
			least = d
		}
		if most == nil || most.comesBefore(d) {
			most = d
		}
	}
	if least == nil || most.load-least.load < 2 {
		return DriverStep{}, false
	}
	for _, st := range v.Streams {
		if st.Driver == most.holder && st.Last != least.holder && st.Wanted == state.Run {
			return newDriverStep(st, least), true
		}
	}
	return DriverStep{}, false
}
