package members

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
)

// TimingProfile holds the timings for failure detection. All nodes of a cluster use the same
// profile.
//
// A node that fails a probe becomes suspect. If enough other nodes confirm the suspicion, it is
// declared dead after
//
//	SuspicionMult · max(1, log10 of the number of nodes) · ProbeInterval
//
// Without confirmation, this takes up to SuspicionMax times as long. If a node's own probes are
// late, the node assumes that it is the slow one and waits up to eight times as long. This is the
// Lifeguard extension of SWIM.
type TimingProfile struct {
	Name string

	ProbeInterval time.Duration // how often each node probes one other node
	ProbeTimeout  time.Duration // after this timeout, three other nodes probe indirectly
	SuspicionMult int
	SuspicionMax  int

	GossipInterval   time.Duration // how often updates are sent to three nodes
	PushPullInterval time.Duration // how often two nodes exchange their full state
	DeadTime         time.Duration // how long dead nodes still receive gossip, so they can refute their death
	Reconnect        time.Duration // how often one failed node is retried, which heals partitions
}

// profiles maps names to timing profiles.
var profiles = map[string]TimingProfile{
	// This profile is for machines on a network. It tolerates pauses of a few seconds.
	"lan": {
		Name: "lan", ProbeInterval: time.Second, ProbeTimeout: 500 * time.Millisecond, SuspicionMult: 4,
		SuspicionMax:   6,
		GossipInterval: 200 * time.Millisecond, PushPullInterval: 30 * time.Second, DeadTime: 30 * time.Second,
		Reconnect: 10 * time.Second,
	},
	// This profile is for nodes on a single machine.
	"local": {
		Name: "local", ProbeInterval: time.Second, ProbeTimeout: 200 * time.Millisecond, SuspicionMult: 3,
		SuspicionMax:   6,
		GossipInterval: 100 * time.Millisecond, PushPullInterval: 15 * time.Second, DeadTime: 15 * time.Second,
		Reconnect: 5 * time.Second,
	},
}

// FindTimingProfile returns the profile with the given name.
func FindTimingProfile(name string) (TimingProfile, error) {
	p, ok := profiles[name]
	if !ok {
		return TimingProfile{}, fmt.Errorf("unknown gossip profile %q: use %s",
			name, strings.Join(slices.Sorted(maps.Keys(profiles)), " or "))
	}
	return p, nil
}

func (p TimingProfile) memberlist() *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.ProbeInterval, c.ProbeTimeout = p.ProbeInterval, p.ProbeTimeout
	c.SuspicionMult, c.SuspicionMaxTimeoutMult = p.SuspicionMult, p.SuspicionMax
	c.GossipInterval, c.PushPullInterval = p.GossipInterval, p.PushPullInterval
	c.GossipToTheDeadTime = p.DeadTime
	c.TCPTimeout = 5 * time.Second
	return c
}
