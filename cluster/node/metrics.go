package node

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/exposition"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/vfs"
)

// metrics holds the counters that the node itself maintains for /metrics.
type metrics struct {
	proposals [len(outcomes)]atomic.Uint64
}

// outcomes are the metric labels for the outcomes of a proposal.
var outcomes = [...]string{applied: "applied", unknown: "unknown", unavailable: "unavailable", failed: "failed"}

const (
	applied = iota
	unknown
	unavailable
	failed
)

// countProposal counts a proposal by its outcome.
func (m *metrics) countProposal(err error) {
	what := failed
	switch {
	case err == nil:
		what = applied
	case errors.Is(err, coordinator.ErrUnknown):
		what = unknown
	case errors.Is(err, coordinator.ErrUnavailable):
		what = unavailable
	}
	m.proposals[what].Add(1)
}

// metricsPage builds the metrics page from the node's current state.
func (n *Node) metricsPage() *exposition.Page {
	p := &exposition.Page{}
	gauge := func(name, help string, value float64) { p.Gauge("rainsql_"+name, help, value) }
	info, s := n.coord.Info(), n.coord.State()
	ready, _ := n.Ready()
	gauge("leader", "1 if this node is the leader and is ready, otherwise 0.",
		boolToFloat(n.coord.IsLeader()))
	gauge("ready", "1 if this node is ready to serve requests, otherwise 0.", boolToFloat(ready))
	gauge("raft_term", "Current Raft term.", float64(info.Term))
	gauge("raft_last_index", "Index of the last entry in this node's Raft log.", float64(info.LastIndex))
	gauge("raft_commit_index", "Index of the last entry that this node knows to be committed.", float64(info.Commit))
	gauge("raft_applied_index", "Index of the last entry that this node has applied.", float64(info.Applied))
	gauge("raft_leader_silence_seconds", "Time since this node last heard from the leader.", info.LastContact.Seconds())
	gauge("raft_voters", "Number of voting nodes.", float64(len(info.Voters)))
	if m := n.gossipMembers(); m != nil {
		gauge("members_alive", "Number of members that gossip considers alive, including this node.",
			float64(m.Count()))
	}
	if n.cfg.Certs != nil {
		gauge("certificate_seconds", "Time until this node's certificate expires.",
			time.Until(n.cfg.Certs.ExpiresAt()).Seconds())
	}
	count := map[state.NodeStatus]int{}
	for m := range s.Nodes() {
		count[m.Status]++
	}
	var nodes []exposition.Sample
	for status := state.Pending; status <= state.Evicted; status++ {
		nodes = append(nodes, exposition.Sample{Label: status.String(), Value: float64(count[status])})
	}
	p.Gauges("rainsql_nodes", "Number of nodes in the cluster, by status.", "status", nodes)
	_, bytes := s.Files().Size()
	gauge("files", "Number of files in the store.", float64(s.Files().Len()))
	gauge("files_bytes", "Total size of the files in the store, not counting replication.", float64(bytes))
	if at := s.LastBackup(); !at.IsZero() {
		gauge("backup_seconds", "Time since the last complete backup of the store. Absent until the first backup.",
			n.cfg.Now().Sub(at).Seconds())
	}
	up := n.store.upkeep.Status()
	gauge("disk_full", "1 if this node's disk has no space for new blocks, otherwise 0.",
		boolToFloat(n.DiskFullError() != nil))
	if free := vfs.Free(n.cfg.FS); free >= 0 {
		gauge("disk_free_bytes", "Free bytes on the disk that holds the data directory.", float64(free))
	}
	gauge("blocks_held", "Block replicas on this node's disk that belong to a file, as of the last check.",
		float64(up.Held))
	gauge("blocks_missing", "Blocks that this node should hold but could not fetch, as of the last check.",
		float64(up.Missing))
	p.Counters("rainsql_blocks_got_bytes_total",
		"Bytes of blocks that this node fetched from other nodes to store as replicas.", "why",
		[]exposition.Sample{{Label: "missing", Value: float64(up.Fetched)}})
	n.addJobMetrics(p, s)
	n.queries.streams.WriteMetrics(p)
	if n.shipper != nil {
		n.shipper.WriteMetrics(p)
	}
	var proposals [len(outcomes)]exposition.Sample
	for i, what := range outcomes {
		proposals[i] = exposition.Sample{Label: what, Value: float64(n.metrics.proposals[i].Load())}
	}
	p.Counters("rainsql_proposals_total", "Raft entries proposed on this node, by outcome.", "outcome", proposals[:])
	p.Runtime()
	return p
}

// addJobMetrics adds the query metrics to p.
func (n *Node) addJobMetrics(p *exposition.Page, s *state.State) {
	count := map[state.JobStatus]int{}
	total, used := 0, 0
	for _, of := range []*state.State{s, n.queries.gateway.Unlogged()} {
		for j := range of.Jobs() {
			if j.EpochOf == 0 {
				count[j.Status]++
				used += len(j.Slots)
			}
		}
	}
	for m := range s.Nodes() {
		if m.Status == state.Active {
			total += m.Slots
		}
	}
	var jobs []exposition.Sample
	for status := state.Queued; status <= state.Cancelled; status++ {
		jobs = append(jobs, exposition.Sample{Label: status.String(), Value: float64(count[status])})
	}
	p.Gauges("rainsql_jobs",
		"Number of jobs by status. Counts jobs that write, from all nodes, and read-only jobs submitted to this node, "+
			"including the last 1,000 finished jobs of each kind. Excludes epochs of continuous jobs.", "status", jobs)
	p.Gauge("rainsql_slots", "Total query slots on all active nodes.", float64(total))
	p.Gauge("rainsql_slots_used", "Slots held by the jobs counted in rainsql_jobs. Excludes epochs of continuous jobs.",
		float64(used))
	p.Gauge("rainsql_job_parts", "Number of jobs that have tasks running on "+
		"this node.", float64(n.queries.worker.RunningParts()))
	p.Histogram("rainsql_query_seconds",
		"Time from a query's arrival at this node to its completion, including time spent waiting for slots and for "+
			"the client. Excludes epochs of continuous jobs.", n.queries.gateway.QueryDurations())
	p.Gauge("rainsql_results_stored_bytes",
		"Bytes of query results on this node's disk that clients have not read yet.",
		float64(n.queries.gateway.StoredResults()))
	p.Counter("rainsql_results_reused_total",
		"Queries that this node served from its result cache.",
		float64(n.queries.gateway.ReusedResults()))
	p.Counter("rainsql_job_attempts_failed_total",
		"Job attempts that failed because of a server or network problem. Counts only jobs coordinated by "+
			"this node.", float64(n.queries.gateway.FailedAttempts()))
}

func boolToFloat(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
