package state

// WithOnlyServer returns the state in which one server continues alone after a majority of the
// servers has been permanently lost. The cluster and the server both get new IDs, and the server is
// placed on the ring. If the lost servers come back, they can neither reach the server by its old
// ID nor join the new cluster. All old IDs are evicted, which ends their leases and unassigns their
// continuous jobs. The change counts as one additional entry, although no log contains it. The
// entry has the given time, in microseconds.
func (s *State) WithOnlyServer(cluster, before, now ID, at int64) *State {
	next := *s
	next.index++
	next.logTime = max(s.logTime, min(at, maxTime))
	next.changed, next.epoch, next.cluster = next.index, next.index, cluster
	heir := Node{Incarnation: 1}
	nodes := s.nodes.Edit()
	for old := range s.Nodes() {
		if old.ID == before {
			heir = *old
		}
		n := *old
		if n.Status != Evicted {
			n.Status, n.Since = Evicted, next.logTime
		}
		n.OnRing, n.DiskFull, n.Zone = false, false, ""
		nodes.Set(n.ID[:], &n)
	}
	heir.ID, heir.Status, heir.Since, heir.Joined = now, Pending, next.logTime, next.index
	// the server need not wait for blocks that are missing from all servers
	heir.OnRing, heir.AskedToLeave, heir.Drained = true, false, false
	nodes.Set(now[:], &heir)
	next.nodes = nodes.Map()
	next.names = next.names.With(nameKey(heir.Name, now), now)
	next.endLostLeases()
	next.releaseLostDrivers()
	return &next
}
