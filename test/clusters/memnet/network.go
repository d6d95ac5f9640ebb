// Package memnet implements an in-memory network of hosts, with streams, packets and fault
// injection. It blocks only on sync.Cond and channels and measures time only with timers. It
// therefore works in a testing/synctest bubble, where delays and timeouts take no real time. Only
// Gossip starts goroutines.
//
// Faults are directional. A blocked direction drops packets and, like TCP, stalls streams and dials
// until it is unblocked or the caller's deadline expires. Stalled data is then delivered
// immediately, because TCP's backoff is not simulated in this case. A blocked direction also stalls
// the acknowledgments for the opposite direction, so a stream that is cut one way stops in both
// directions once its buffer is full.
//
// Jitter and loss come from one random generator per direction, seeded by New. A test is
// deterministic only if its goroutines send in a deterministic order.
package memnet

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// A Network is a set of hosts and the links between them. It is safe for concurrent use. A single
// lock guards all of its hosts, links, connections and listeners.
type Network struct {
	mu     sync.Mutex
	seed   uint64
	hosts  []*Host // indexed by host ID
	names  map[string]*Host
	links  map[[2]int]*link
	pipes  map[*pipe]struct{}
	nextID int
	closed bool
	// changed is closed and replaced whenever a fault or a listener's backlog changes. Blocked
	// dials wait on it.
	changed chan struct{}
}

// New returns a network with no hosts. A network that is used in a synctest bubble must be created
// in that bubble.
func New(seed uint64) *Network {
	return &Network{
		seed:    seed,
		names:   map[string]*Host{},
		links:   map[[2]int]*link{},
		pipes:   map[*pipe]struct{}{},
		changed: make(chan struct{}),
	}
}

// Host returns the host with the given name, creating it on first use. Addresses are assigned
// sequentially, starting at 10.0.0.1.
func (n *Network) Host(name string) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	if h := n.names[name]; h != nil {
		return h
	}
	h := &Host{net: n, id: len(n.hosts), name: name, port: firstPort}
	h.ip = fmt.Sprintf("10.%d.%d.%d", (h.id+1)>>16&255, (h.id+1)>>8&255, (h.id+1)&255)
	h.now = newProcess(h)
	n.hosts = append(n.hosts, h)
	n.names[name] = h
	return h
}

// Close shuts down the network. Pending and subsequent calls fail with net.ErrClosed.
func (n *Network) Close() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.closed = true
	for _, h := range n.hosts {
		h.now.end()
	}
	for p := range n.pipes {
		p.stop()
	}
	n.recheckWaiters()
}

// Block stops all traffic from one host to another. The opposite direction is unaffected.
func (n *Network) Block(from, to *Host) { n.change(func() { n.link(from, to).blocked = true }) }

// Unblock undoes Block.
func (n *Network) Unblock(from, to *Host) { n.change(func() { n.link(from, to).blocked = false }) }

// Partition blocks traffic in both directions between hosts in different groups. Existing blocks
// stay in place, and hosts that are in no group are unaffected.
func (n *Network) Partition(groups ...[]*Host) {
	n.change(func() {
		for i, group := range groups {
			for j, other := range groups {
				if i == j {
					continue
				}
				for _, from := range group {
					for _, to := range other {
						n.link(from, to).blocked = true
					}
				}
			}
		}
	})
}

// Heal unblocks all links. It does not reset delay or loss.
func (n *Network) Heal() {
	n.change(func() {
		for _, l := range n.links {
			l.blocked = false
		}
	})
}

// SetDelay delays subsequent traffic by d plus a random amount up to the given jitter. Jitter can
// reorder packets but never reorders a stream.
func (n *Network) SetDelay(from, to *Host, d, jitter time.Duration) {
	n.change(func() {
		l := n.link(from, to)
		l.delay, l.jitter = d, jitter
	})
}

// SetLoss drops each packet with probability p. Stream segments of up to 16 KB are dropped with the
// same probability and retransmitted after 200 ms, then 400 ms, and so on. A probability of 1
// blocks the direction.
func (n *Network) SetLoss(from, to *Host, p float64) {
	n.change(func() { n.link(from, to).loss = p })
}

// change calls fn with the lock held and then wakes any operations that the change may have
// unblocked.
func (n *Network) change(fn func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	fn()
	n.recheckWaiters()
}

// recheckWaiters wakes all blocked operations so that they recheck their conditions.
func (n *Network) recheckWaiters() {
	n.wakeDials()
	// Sort the pipes so that the random generators are used in a deterministic order.
	pipes := make([]*pipe, 0, len(n.pipes))
	for p := range n.pipes {
		pipes = append(pipes, p)
	}
	slices.SortFunc(pipes, func(a, b *pipe) int { return cmp.Compare(a.id, b.id) })
	for _, p := range pipes {
		p.depart()
		p.acknowledge()
		p.dst.cond.Broadcast()
	}
	for _, h := range n.hosts {
		h.now.wake()
	}
}

func (n *Network) wakeDials() {
	close(n.changed)
	n.changed = make(chan struct{})
}

// link returns the link from one host to another, creating it on first use.
func (n *Network) link(from, to *Host) *link {
	key := [2]int{from.id, to.id}
	l := n.links[key]
	if l == nil {
		l = &link{rng: rand.New(rand.NewPCG(n.seed, uint64(from.id)<<32|uint64(to.id)))}
		n.links[key] = l
	}
	return l
}
