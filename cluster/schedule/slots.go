package schedule

import (
	"cmp"
	"slices"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
)

// GatewayWait is how long a job waits for its client to reconnect through another server after the
// job's gateway is lost.
const GatewayWait = 10 * time.Second

// ClientGoneReason is the reason recorded for a job whose client did not reconnect within
// GatewayWait. Servers compare this text, so it must not change.
const ClientGoneReason = "the server that ran it is gone, and its client has not come back by way of another"

// maxWait is how long a job waits for regular slots before it may use overflow slots.
const maxWait = 3 * time.Second

// JobView is the leader's view of jobs and servers.
type JobView struct {
	Now   time.Time
	Nodes []*state.Node
	Jobs  []*state.Job // in order of submission
	// Dead holds the servers that have announced their shutdown or that gossip considers dead,
	// regardless of their status in the log.
	Dead map[state.ID]bool
	// Cordoned holds the servers that get no tasks, except for the epochs of continuous jobs that
	// they drive.
	Cordoned map[state.ID]bool
	// GatewayLost maps each job that has lost its gateway to the time when the leader first noticed
	// the loss.
	GatewayLost map[uint64]time.Time
	// UserSlots returns the maximum number of slots for a user's jobs, or 0 for no limit. If it is
	// nil, there are no limits.
	UserSlots func(user string) int
	// Low holds the low-priority jobs, which start after all others.
	Low map[uint64]bool

	useOverflow bool // count overflow slots as well as regular slots
}

// A JobStep starts an attempt of a job in the given slots. If Slots is empty, it ends the job
// instead.
type JobStep struct {
	Job    uint64
	Slots  []state.Holder
	Reason string // why the job is being ended
}

// Next returns the next scheduling step, or false if there is nothing to do.
func Next(v JobView) (JobStep, bool) {
	for _, j := range v.Jobs {
		since, lost := v.GatewayLost[j.ID]
		if !j.Status.HasEnded() && lost && v.Now.Sub(since) >= GatewayWait {
			return JobStep{Job: j.ID, Reason: ClientGoneReason}, true
		}
	}
	return nextAttempt(v)
}

// IsGatewayGone reports whether a job's gateway is down, has been removed, or has restarted since
// the job was submitted.
func IsGatewayGone(s *state.State, j *state.Job) bool {
	n, ok := s.Node(j.Gateway.Node)
	return !ok || n.Incarnation != j.Gateway.Incarnation || n.Status == state.Down || n.Status == state.Evicted
}

// nextAttempt assigns slots to an epoch, a small job, or the next large job.
func nextAttempt(v JobView) (JobStep, bool) {
	var next *state.Job
	under := 0
	slotsOf := v.slotsByUser()
	for _, j := range v.Jobs {
		if j.Status.HasEnded() {
			continue
		}
		if j.EpochOf != 0 {
			if step, ok := v.nextEpochStep(j); ok {
				return step, true
			}
			continue
		}
		under++
		if _, lost := v.GatewayLost[j.ID]; lost || j.Status != state.Queued {
			continue
		}
		if v.slotsLeft(j.User, slotsOf[j.User]) == 0 {
			continue
		}
		if j.Width == 1 {
			if step, ok := v.beginSmall(j); ok {
				return step, true
			}
			continue
		}
		if next == nil || v.Low[next.ID] && !v.Low[j.ID] ||
			v.Low[next.ID] == v.Low[j.ID] && slotsOf[j.User] < slotsOf[next.User] {
			next = j
		}
	}
	if next == nil {
		return JobStep{}, false
	}
	free, all := v.freeSlots(next)
	// Require all the slots that the job can use. If other jobs are running or queued, require only
	// the job's fair share, since waiting for more would not help any job.
	most := min(next.Width, v.slotsLeft(next.User, slotsOf[next.User]))
	need := min(most, max(1, all/under))
	if countFree(free) < need &&
		(slotsOf[next.User] == 0 || v.Now.UnixMicro()-next.Submitted >= maxWait.Microseconds()) {
		v.useOverflow = true
		free, _ = v.freeSlots(next)
		need = 1
		most = min(most, max(1, all/under))
	}
	have := countFree(free)
	if have < need {
		return JobStep{}, false
	}
	return JobStep{Job: next.ID, Slots: chooseSlots(free, min(most, have))}, true
}

func countFree(list []serverWithSlots) (sum int) {
	for _, w := range list {
		sum += w.free
	}
	return sum
}

// slotsLeft returns how many more slots a user is allowed.
func (v JobView) slotsLeft(user string, used int) int {
	if v.UserSlots == nil {
		return state.MaxSlots
	}
	limit := v.UserSlots(user)
	if limit == 0 {
		return state.MaxSlots
	}
	return max(0, limit-used)
}

// slotsByUser returns the number of slots held by each user's jobs.
func (v JobView) slotsByUser() map[string]int {
	count := map[string]int{}
	for _, j := range v.Jobs {
		if j.EpochOf == 0 {
			count[j.User] += len(j.Slots)
		}
	}
	return count
}

// beginSmall assigns a regular or overflow slot to a single-task job.
func (v JobView) beginSmall(j *state.Job) (JobStep, bool) {
	overflow := v
	overflow.useOverflow = true
	list, _ := overflow.freeSlots(j)
	if len(list) == 0 {
		return JobStep{}, false
	}
	if i := slices.IndexFunc(list, func(s serverWithSlots) bool { return s.holder == j.Gateway }); i >= 0 {
		list = list[i : i+1]
	}
	return JobStep{Job: j.ID, Slots: chooseSlots(list, 1)}, true
}

// nextEpochStep assigns slots to an epoch of a continuous job. It ignores the slots that queries
// hold, because an epoch is short and must not wait for long queries. The job's driver is
// preferred, so that a small epoch runs locally.
func (v JobView) nextEpochStep(j *state.Job) (JobStep, bool) {
	if _, lost := v.GatewayLost[j.ID]; lost || j.Status != state.Queued {
		return JobStep{}, false
	}
	idle := v
	idle.Jobs = nil
	list, all := idle.freeSlots(j)
	if all == 0 {
		return JobStep{}, false
	}
	slices.SortStableFunc(list, func(a, b serverWithSlots) int {
		switch {
		case a.holder == j.Gateway:
			return -1
		case b.holder == j.Gateway:
			return 1
		}
		return 0
	})
	return JobStep{Job: j.ID, Slots: chooseSlots(list, min(j.Width, all))}, true
}

type serverWithSlots struct {
	holder state.Holder
	free   int
	joined uint64
}

// freeSlots returns the servers that have free slots for a job. It also returns the total number of
// slots that the job could use, including slots that are in use. The total excludes servers that
// the job avoids. Otherwise, the job would wait forever for slots that it cannot get.
func (v JobView) freeSlots(j *state.Job) (list []serverWithSlots, all int) {
	used := map[state.Holder]int{}
	for _, other := range v.Jobs {
		for _, h := range other.Slots {
			if other.EpochOf == 0 {
				used[h]++
			}
		}
	}
	var avoided []serverWithSlots
	avoidedAll := 0
	others := false // whether any usable server exists that the job does not avoid, even if it has no free slots
	for _, n := range v.Nodes {
		if n.Status != state.Active || v.Dead[n.ID] || v.Cordoned[n.ID] && !(j.EpochOf != 0 && j.Gateway.Node == n.ID) {
			continue
		}
		w := serverWithSlots{holder: state.Holder{Node: n.ID, Incarnation: n.Incarnation}, joined: n.Joined}
		avoid := slices.Contains(j.Avoid, w.holder)
		if avoid {
			avoidedAll += n.Slots
		} else {
			all += n.Slots
		}
		others = others || !avoid && n.Slots > 0
		capacity := n.Slots
		if v.useOverflow {
			capacity *= 2
		}
		switch w.free = capacity - used[w.holder]; {
		case w.free <= 0:
		case avoid:
			avoided = append(avoided, w)
		default:
			list = append(list, w)
		}
	}
	if !others {
		// Fall back to the servers that the job avoids, because there is no alternative and their
		// failure may have been transient.
		list, all = avoided, avoidedAll
	}
	slices.SortFunc(list, func(a, b serverWithSlots) int {
		return cmp.Or(cmp.Compare(a.joined, b.joined), slices.Compare(a.holder.Node[:], b.holder.Node[:]))
	})
	return list, all
}

// chooseSlots picks n slots, each from the server with the most free slots, so that adjacent slots
// tend to be on different servers.
func chooseSlots(list []serverWithSlots, n int) []state.Holder {
	var slots []state.Holder
	for range n {
		best := 0
		for i := range list {
			if list[i].free > list[best].free {
				best = i
			}
		}
		list[best].free--
		slots = append(slots, list[best].holder)
	}
	return slots
}
