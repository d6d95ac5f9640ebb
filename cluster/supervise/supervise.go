// Package supervise makes the leader's membership decisions: which nodes join the Raft
// configuration, which vote, and which are marked down or evicted. It computes one step at a time
// as a pure function of the leader's view, so its tests need no clock or network.
package supervise

import (
	"cmp"
	"slices"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
)

// View is the leader's view of the members.
type View struct {
	Now     time.Time
	Self    state.ID
	Nodes   []*state.Node
	Servers []Server               // the Raft configuration
	Dead    map[state.ID]time.Time // when gossip first reported each node as dead
	// Refused records the time at which each node started refusing connections. A refused
	// connection means that the node's process has exited.
	Refused map[state.ID]time.Time
	// Behind contains the nodes that are too far behind in the log to become voters, or that do not
	// respond.
	Behind map[state.ID]bool
	// Full contains the nodes whose disks are full. The disks of other nodes matter only if this
	// node's own disk is full.
	Full map[state.ID]bool
	// Drained contains the nodes that should not be the leader if another node can take that role.
	Drained map[state.ID]bool
	// Skip contains the nodes for which a step failed recently. They are skipped, so that steps for
	// other nodes can run.
	Skip map[state.ID]bool

	Voters     int           // maximum number of voters
	DownAfter  time.Duration // how long a node must be dead in gossip to be marked down
	EvictAfter time.Duration // additional time until a node that is down is evicted
}

// RefusedAfter is how long a node must refuse connections before it is marked down. The process of
// such a node has certainly exited, but it may be restarting.
const RefusedAfter = 500 * time.Millisecond

// Server is a member of the Raft configuration.
type Server struct {
	ID    state.ID
	Addr  string
	Voter bool
}

// StepKind is the type of a Step.
type StepKind int

// Step kinds.
const (
	MarkDown StepKind = iota + 1 // propose marking the node down
	MarkUp                       // propose marking the node up
	Evict                        // propose evicting the node
	Admit                        // add the node to Raft, or update its address
	Promote                      // make the node a voter
	Demote                       // make the node a non-voter
	Remove                       // remove the node from Raft
	Handover                     // transfer leadership to the node
)

// A Step is one action for the leader to take.
type Step struct {
	Kind StepKind
	Node state.ID
	Addr string
}

// Next returns the next step, or false if there is nothing to do. Each step must commit before the
// next one is executed.
func Next(v View) (Step, bool) {
	for _, rule := range []func(View) (Step, bool){nextLiveness, nextLeader, nextAdmission, nextVoter, nextRemoval} {
		if step, ok := rule(v); ok {
			return step, true
		}
	}
	return Step{}, false
}

// nextLiveness reconciles the statuses in the log with gossip.
func nextLiveness(v View) (Step, bool) {
	for _, n := range v.Nodes {
		since, dead := v.Dead[n.ID]
		gone, refused := v.Refused[n.ID]
		silent := v.Now.Sub(since) // measured only within this leader's term, so that cluster-wide outages do not count
		switch {
		case n.Status == state.Evicted || n.ID == v.Self || v.Skip[n.ID]:
		case n.Status != state.Down && dead && silent >= v.DownAfter:
			return Step{Kind: MarkDown, Node: n.ID}, true
		case n.Status != state.Down && refused && v.Now.Sub(gone) >= RefusedAfter:
			return Step{Kind: MarkDown, Node: n.ID}, true
		case n.Status == state.Down && !dead && !refused:
			return Step{Kind: MarkUp, Node: n.ID}, true
		case n.Status == state.Down && dead && v.EvictAfter > 0 && silent >= v.DownAfter+v.EvictAfter &&
			!isLastActive(v, n):
			return Step{Kind: Evict, Node: n.ID}, true
		}
	}
	return Step{}, false
}

// isLastActive reports whether n is the only active node, in which case no other node could take
// over its data.
func isLastActive(v View, n *state.Node) bool {
	return !slices.ContainsFunc(v.Nodes, func(o *state.Node) bool { return o.ID != n.ID && o.Status == state.Active })
}

// nextAdmission returns a step that adds a node from the log to the Raft configuration, at the
// node's current address.
func nextAdmission(v View) (Step, bool) {
	for _, n := range v.Nodes {
		if n.Status == state.Evicted || v.Skip[n.ID] {
			continue
		}
		s, known := v.server(n.ID)
		if !known || s.Addr != n.Addr {
			step := Step{Kind: Admit, Node: n.ID, Addr: n.Addr}
			if known && s.Voter {
				step.Kind = Promote // update the address without taking away the node's vote
			}
			return step, true
		}
	}
	return Step{}, false
}

// nextRemoval removes leaving nodes that have handed off their data. After nextVoter has demoted
// such a node, it is evicted from the cluster and then removed from Raft.
func nextRemoval(v View) (Step, bool) {
	for _, n := range v.Nodes {
		s, known := v.server(n.ID)
		switch {
		case v.Skip[n.ID]:
		case n.Status == state.Leaving && n.Drained && n.ID != v.Self && !(known && s.Voter):
			return Step{Kind: Evict, Node: n.ID}, true
		case n.Status == state.Evicted && known && !s.Voter && n.ID != v.Self:
			return Step{Kind: Remove, Node: n.ID}, true
		}
	}
	for _, s := range v.Servers { // also remove servers that are not in the log
		if _, ok := v.node(s.ID); !ok && !s.Voter && s.ID != v.Self && !v.Skip[s.ID] {
			return Step{Kind: Remove, Node: s.ID}, true
		}
	}
	return Step{}, false
}

func (v View) server(id state.ID) (Server, bool) {
	i := slices.IndexFunc(v.Servers, func(s Server) bool { return s.ID == id })
	if i < 0 {
		return Server{}, false
	}
	return v.Servers[i], true
}

func (v View) node(id state.ID) (*state.Node, bool) {
	i := slices.IndexFunc(v.Nodes, func(n *state.Node) bool { return n.ID == id })
	if i < 0 {
		return nil, false
	}
	return v.Nodes[i], true
}

// byAge orders nodes by when they joined, oldest first.
func byAge(a, b *state.Node) int {
	return cmp.Or(cmp.Compare(a.Joined, b.Joined), slices.Compare(a.ID[:], b.ID[:]))
}

func (w StepKind) String() string {
	return [...]string{"", "mark down", "mark up", "evict", "admit", "promote", "demote", "remove", "hand over"}[w]
}
