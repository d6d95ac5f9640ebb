package supervise

import (
	"slices"

	"github.com/rainsql/rainsql/cluster/state"
)

// votersWanted returns the desired number of voters for a number of servers. The result is always
// odd, because an even number of voters tolerates no more failures than the next lower odd number.
// In particular, two servers have one voter, because two voters could not tolerate any failure.
func votersWanted(servers, maxVoters int) int {
	n := 1
	for _, k := range []int{3, 5} {
		if servers >= k && maxVoters >= k {
			n = k
		}
	}
	return n
}

// nextVoter returns a step that promotes or demotes a node. It never demotes a voter if the
// remaining live voters would not be a majority.
func nextVoter(v View) (Step, bool) {
	var fit, spare []*state.Node // healthy voters and healthy non-voters
	var unfit []*state.Node      // voters that are down, leaving or evicted
	var unsure int               // voters that are pending or dead in gossip, but not yet down
	var strangers []state.ID     // voters that are not in the log
	servers := 0
	for _, n := range v.Nodes {
		s, known := v.server(n.ID)
		_, dead := v.Dead[n.ID]
		// A non-voter that is down cannot be promoted, so counting it could result in an even
		// number of voters.
		if n.Status == state.Evicted || n.Status == state.Leaving ||
			(n.Status == state.Down || dead) && !(known && s.Voter) {
			continue
		}
		servers++
	}
	for _, s := range v.Servers {
		if _, ok := v.node(s.ID); !ok && s.Voter && s.ID != v.Self {
			strangers = append(strangers, s.ID)
		}
	}
	for _, n := range v.Nodes {
		s, known := v.server(n.ID)
		_, dead := v.Dead[n.ID]
		voter := known && s.Voter
		switch {
		case voter && n.Status == state.Down && v.isRestarting(n):
			unsure++
		case voter && (n.Status == state.Down || n.Status == state.Leaving || n.Status == state.Evicted):
			unfit = append(unfit, n)
		case voter && (dead || n.Status != state.Active):
			unsure++
		case voter:
			fit = append(fit, n)
		case known && n.Status == state.Active && !dead && !v.Behind[n.ID] && !v.Skip[n.ID]:
			spare = append(spare, n)
		}
	}
	slices.SortFunc(fit, byAge)
	slices.SortFunc(spare, byAge)
	slices.SortFunc(unfit, byAge)
	want := votersWanted(servers, v.Voters)
	voters := len(fit) + unsure + len(unfit) + len(strangers)
	mayLose := func(alive int) bool { return 2*alive > voters-1 }

	switch {
	case len(fit)+unsure < want && len(spare) > 0:
		return Step{Kind: Promote, Node: spare[0].ID, Addr: spare[0].Addr}, true
	case len(strangers) > 0 && mayLose(len(fit)) && !v.Skip[strangers[0]]:
		return Step{Kind: Demote, Node: strangers[0]}, true
	}
	// A node that is down keeps its vote until it has been replaced, because it may come back.
	for _, n := range unfit {
		switch {
		case v.Skip[n.ID]:
		case n.Status == state.Down && len(fit)+unsure < want:
		case n.ID == v.Self && len(fit) > 0:
			return Step{Kind: Handover, Node: fit[0].ID, Addr: fit[0].Addr}, true
		case n.ID != v.Self && mayLose(len(fit)):
			return Step{Kind: Demote, Node: n.ID}, true
		}
	}
	if len(fit)+unsure > want && len(fit) > 1 {
		n := fit[len(fit)-1]
		if n.ID == v.Self {
			n = fit[len(fit)-2]
		}
		if mayLose(len(fit)-1) && !v.Skip[n.ID] {
			return Step{Kind: Demote, Node: n.ID}, true
		}
	}
	return Step{}, false
}

// nextLeader returns a step that transfers leadership away from a leader with a full disk, because
// such a leader cannot append to its log and accepts no changes. The new leader is the oldest voter
// with free space. A drained leader also transfers leadership, but not to another drained node.
func nextLeader(v View) (Step, bool) {
	if !v.Full[v.Self] && !v.Drained[v.Self] {
		return Step{}, false
	}
	var fit, drained []*state.Node
	for _, n := range v.Nodes {
		s, known := v.server(n.ID)
		_, dead := v.Dead[n.ID]
		switch {
		case n.ID == v.Self || !known || !s.Voter || n.Status != state.Active || dead || v.Full[n.ID] ||
			n.DiskFull || v.Skip[n.ID]:
		case v.Drained[n.ID]:
			drained = append(drained, n)
		default:
			fit = append(fit, n)
		}
	}
	if len(fit) == 0 && v.Full[v.Self] {
		fit = drained
	}
	if len(fit) == 0 {
		return Step{}, false
	}
	n := slices.MinFunc(fit, byAge)
	return Step{Kind: Handover, Node: n.ID, Addr: n.Addr}, true
}

// isRestarting reports whether a node is marked down only because it recently started refusing
// connections. Such a node may be restarting, so it keeps its vote.
func (v View) isRestarting(n *state.Node) bool {
	gone, refused := v.Refused[n.ID]
	return refused && v.Now.Sub(gone) < v.DownAfter
}
