package coordinator

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/state"
)

// Config configures a Coordinator.
type Config struct {
	ID     state.ID
	Addr   string // address at which other nodes reach this node
	Layer  raft.StreamLayer
	Stores Stores
	Timing Timing

	Voters     int           // maximum number of voters: 1, 3 or 5
	DownAfter  time.Duration // how long gossip must report a node as dead before it is marked down
	EvictAfter time.Duration // how long a node must be down before it is evicted; 0 means never

	// MetAddress returns the address at which this node last saw another node, if the incarnation
	// seen there is newer than the one in the log. Otherwise it returns "". It must be safe for
	// concurrent use.
	MetAddress func(state.ID) string
	// IsAlive reports whether gossip considers the given incarnation of a node alive.
	IsAlive func(id state.ID, incarnation uint64) bool
	// IsReachable reports whether a voter appears reachable from this node. If nil, IsAlive is
	// used.
	IsReachable func(id state.ID, incarnation uint64) bool
	// RefusesConnections reports whether connections to addr are refused, which means that no
	// process is listening there. It may be nil.
	RefusesConnections func(ctx context.Context, addr string) bool
	// FetchStatus requests a node's status.
	FetchStatus func(ctx context.Context, addr string) (NodeStatus, error)
	// OnFatal is called once, with an unrecoverable error, after which the process must exit.
	// Nothing that the coordinator does afterward is valid.
	OnFatal func(error)

	// Now returns this node's time. If nil, time.Now is used.
	Now func() time.Time

	Logger *zap.Logger
}

// NodeStatus is the status that the leader requests from a node.
type NodeStatus struct {
	LastIndex uint64    // index of the last entry in the node's log
	Clock     time.Time // the node's own time
	Ready     bool      // whether the node accepts requests; false if its log is out of space
}

// Timing holds the protocol's timeouts and intervals. Zero values select the defaults.
type Timing struct {
	// Heartbeat is how long a follower waits for the leader before starting an election. A leader
	// steps down if it cannot reach a majority for half of this time. With the default of 1s, a
	// killed leader is replaced within 1.3 to 2.6 seconds.
	Heartbeat time.Duration
	// Write is the maximum duration of a log write. A slower write terminates the process, because
	// Raft would otherwise keep leading with a dead disk. With the default of 4s, a new leader is
	// elected within ten seconds after the disk hangs.
	Write time.Duration
	// Tick is how often the leader checks the members. The default is 500ms.
	Tick time.Duration
	// RPC is the timeout for a Raft message. The default is 5s.
	RPC time.Duration
}

func (t Timing) withDefaults() Timing {
	for _, d := range []struct {
		to  *time.Duration
		def time.Duration
	}{
		{&t.Heartbeat, time.Second}, {&t.Write, 4 * time.Second}, {&t.Tick, 500 * time.Millisecond},
		{&t.RPC, 5 * time.Second},
	} {
		if *d.to <= 0 {
			*d.to = d.def
		}
	}
	return t
}

func (c Config) raft() *raft.Config {
	rc := raft.DefaultConfig()
	rc.LocalID = serverID(c.ID)
	rc.HeartbeatTimeout, rc.ElectionTimeout = c.Timing.Heartbeat, c.Timing.Heartbeat
	rc.LeaderLeaseTimeout = c.Timing.Heartbeat / 2
	rc.CommitTimeout = min(rc.CommitTimeout, c.Timing.Heartbeat/20)
	rc.ShutdownOnRemove = false // an evicted node detects and reports its own eviction
	// Use an unbuffered channel, so that no entry is left without a response when Raft shuts down.
	// Entries that are blocked on the channel are still batched and share an fsync.
	rc.BatchApplyCh = false
	rc.NoLegacyTelemetry = true
	return rc
}

func serverID(id state.ID) raft.ServerID { return raft.ServerID(id.String()) }
