package state

import "fmt"

// maxNodeSlots is the maximum number of slots per node.
const maxNodeSlots = 1 << 12

// applyNode applies an entry that changes a node.
func (s *State) applyNode(e Entry) error {
	old, known := s.Node(e.Node)
	if e.Kind == Join {
		return s.join(e, old, known)
	}
	refuse := func(reason error, detail string) error {
		return &Refusal{Reason: reason, Name: e.nodeName(old), Detail: detail}
	}
	if !known {
		return refuse(ErrNoNode, "")
	}
	if old.Status == Evicted {
		if e.Kind == Evict || e.Kind == Leave {
			return nil
		}
		return refuse(ErrEvicted, "")
	}
	if e.Incarnation != 0 && e.Incarnation != old.Incarnation {
		return refuse(ErrOutdated, "")
	}
	to, leaves, drained, full, zone := old.Status, old.AskedToLeave, old.Drained, old.DiskFull, old.Zone
	switch e.Kind {
	case Ready:
		if old.Status == Pending {
			to = Active
		}
	case Leave:
		switch {
		case s.isLastActive(old):
			return refuse(ErrStatus, "it is the last active node")
		case old.Status == Down:
			to = Evicted
		default:
			to, leaves = Leaving, true
		}
	case Room:
		full = e.Full
	case Zone:
		if err := CheckZone(e.Zone); err != nil {
			return err
		}
		zone = e.Zone
	case Drained:
		if old.Status != Leaving {
			return refuse(ErrStatus, "it is "+old.Status.String())
		}
		drained = true
	case MarkDown:
		to = Down
	case MarkUp:
		switch {
		case old.Status == Down && old.OnRing:
			to = Active
		case old.Status == Down:
			to = Pending
		}
	case Evict:
		if old.Status != Leaving && old.Status != Down {
			return refuse(ErrStatus, "it is "+old.Status.String())
		}
		to = Evicted
	}
	if to == Active && leaves {
		to = Leaving // a leaving node is still leaving after an outage or restart
	}
	if to == old.Status && drained == old.Drained && full == old.DiskFull && zone == old.Zone {
		return nil
	}
	if to == Evicted {
		full, zone = false, ""
	}
	n := *old
	if to != old.Status {
		n.Since = s.logTime
	}
	n.Status, n.AskedToLeave, n.Drained, n.DiskFull, n.Zone = to, leaves, drained, full, zone
	n.OnRing = to != Evicted && (n.OnRing || to == Active)
	s.putNode(old, &n)
	return nil
}

func (s *State) join(e Entry, old *Node, known bool) error {
	refuse := func(reason error, detail string) error {
		return &Refusal{Reason: reason, Name: e.Name, Detail: detail}
	}
	if err := CheckName(e.Name); err != nil {
		return err
	}
	for _, addr := range []string{e.Addr, e.Gossip, e.HTTP} {
		if len(addr) > MaxAddr {
			return refuse(ErrEntry, "an address is too long")
		}
	}
	switch {
	case e.Node.IsZero() || e.Incarnation == 0 || e.Addr == "":
		return refuse(ErrEntry, "a node must have an ID, an incarnation and an address")
	case s.cluster.IsZero():
		return refuse(ErrStatus, "the cluster has no ID yet")
	case !e.Cluster.IsZero() && e.Cluster != s.cluster:
		return refuse(ErrCluster, fmt.Sprintf("its data directory belongs to cluster %s, but this is cluster %s",
			e.Cluster.Short(), s.cluster.Short()))
	case known && old.Status == Evicted:
		return refuse(ErrEvicted, "")
	case known && e.Incarnation < old.Incarnation:
		return refuse(ErrOutdated, "")
	}
	for other := range s.nodesNamed(e.Name) {
		if other.ID != e.Node && other.Status != Down && other.Status != Evicted {
			return refuse(ErrNameUsed,
				fmt.Sprintf("the name is used by the %s node %s; choose another name, or remove that node first",
					other.Status, other.ID.Short()))
		}
	}
	n := Node{ID: e.Node, Status: Pending, Joined: s.index, Since: s.logTime}
	if known {
		n = *old
		if e.Incarnation > old.Incarnation && old.Status != Leaving && old.Status != Pending {
			n.Status, n.Since = Pending, s.logTime // the node is pending until it catches up; the ring is unchanged
		}
	}
	if e.Incarnation > n.Incarnation {
		n.Drained = false // the new incarnation must verify again that its blocks were handed off
	}
	n.Name, n.Incarnation, n.Addr, n.Gossip, n.HTTP, n.Slots = e.Name, e.Incarnation, e.Addr, e.Gossip, e.HTTP,
		max(0, min(e.Slots, maxNodeSlots))
	s.putNode(old, &n)
	return nil
}

// putNode stores node record n in place of the old record, which may be nil.
func (s *State) putNode(old, n *Node) {
	if (old != nil && old.OnRing) != n.OnRing || old != nil && old.Zone != n.Zone {
		s.epoch = s.index
	}
	s.nodes = s.nodes.With(n.ID[:], n)
	if old != nil && old.Name == n.Name {
		return
	}
	if old != nil {
		s.names = s.names.Without(nameKey(old.Name, old.ID))
	}
	s.names = s.names.With(nameKey(n.Name, n.ID), n.ID)
}

// isLastActive reports whether no node other than n is active.
func (s *State) isLastActive(n *Node) bool {
	for other := range s.Nodes() {
		if other.ID != n.ID && other.Status == Active {
			return false
		}
	}
	return true
}

func (e Entry) nodeName(n *Node) string {
	if n != nil {
		return n.Name
	}
	return e.Node.Short()
}
