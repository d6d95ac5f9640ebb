package coordinator

import (
	"io"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// confirmingTransport is a Raft transport that tracks the calls in which a peer accepted this node
// as the leader. It records the start time of the latest such call for each peer.
//
// Raft's VerifyLeader counts every response that arrives after it is called, even responses to
// older calls. A leader that was paused would therefore trust stale responses in its socket
// buffers.
type confirmingTransport struct {
	*splitTransport

	mu   sync.Mutex
	term uint64
	// for each node, the start time of the latest call that it accepted in this term
	accepted map[raft.ServerID]time.Time

	// leads reports whether this node is the leader in the given term and replicates its log to the
	// given node.
	leads   func(term uint64, id raft.ServerID) bool
	done    <-chan struct{}                 // closed when this node is stopping
	delayed map[raft.ServerID]chan struct{} // for each node, a channel that is closed when the node responds
}

// AppendEntries implements raft.Transport.
func (t *confirmingTransport) AppendEntries(
	id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	// Limit the size of the call, because 64 large entries would not arrive within one timeout.
	// Raft treats only args.Entries as sent, and sends the rest in the next call.
	args.Entries = args.Entries[:entriesWithinLimit(args.Entries)]
	began := time.Now()
	err := t.NetworkTransport.AppendEntries(id, target, args, resp)
	if err == nil && resp.Term == args.Term {
		t.recordAccepted(id, args.Term, began)
	}
	if err != nil && !isHeartbeat(args) {
		t.waitForHeartbeatAnswer(id, args.Term)
	}
	return err
}

// InstallSnapshot implements raft.Transport.
func (t *confirmingTransport) InstallSnapshot(
	id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse,
	data io.Reader,
) error {
	err := t.NetworkTransport.InstallSnapshot(id, target, args, resp, data)
	if err != nil {
		t.waitForHeartbeatAnswer(id, args.Term)
	}
	return err
}

// isHeartbeat reports whether a call is a heartbeat rather than log replication. Raft sends both
// kinds to each node, from separate goroutines.
func isHeartbeat(args *raft.AppendEntriesRequest) bool {
	return len(args.Entries) == 0 && args.PrevLogEntry == 0 && args.LeaderCommitIndex == 0
}

// delayCheckInterval is how often a delayed call checks whether this node still replicates to the
// peer.
const delayCheckInterval = time.Second

// waitForHeartbeatAnswer delays returning the error of a failed call until the node responds to a
// heartbeat. Without this delay, Raft would back off for up to ten seconds after failed calls. A
// node that came back during the backoff would receive no entries until the backoff ended, and its
// clients would have to wait.
func (t *confirmingTransport) waitForHeartbeatAnswer(id raft.ServerID, term uint64) {
	if t.leads == nil {
		return
	}
	answers := t.nextAnswer(id)
	turn := time.NewTicker(delayCheckInterval)
	defer turn.Stop()
	for t.leads(term, id) {
		select {
		case <-answers:
			return
		case <-turn.C:
		case <-t.done:
			return
		}
	}
}

// sendsEntriesTo reports whether this node is the leader in the given term and replicates its log
// to the given node.
func (c *Coordinator) sendsEntriesTo(term uint64, id raft.ServerID) bool {
	return c.started.Load() && c.raft.State() == raft.Leader && c.raft.CurrentTerm() == term &&
		slices.ContainsFunc(c.servers(), func(s raft.Server) bool { return s.ID == id })
}

// nextAnswer returns a channel that is closed when the node next responds.
func (t *confirmingTransport) nextAnswer(id raft.ServerID) chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.delayed == nil {
		t.delayed = map[raft.ServerID]chan struct{}{}
	}
	if t.delayed[id] == nil {
		t.delayed[id] = make(chan struct{})
	}
	return t.delayed[id]
}

func (t *confirmingTransport) recordAccepted(id raft.ServerID, term uint64, began time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if held := t.delayed[id]; held != nil {
		close(held)
		delete(t.delayed, id)
	}
	if term < t.term {
		return
	}
	if term > t.term || t.accepted == nil {
		t.term, t.accepted = term, map[raft.ServerID]time.Time{}
	}
	if began.After(t.accepted[id]) {
		t.accepted[id] = began
	}
}

// lastAccepted returns the start time of the latest call that a node accepted in the given term, or
// the zero time if there is none.
func (t *confirmingTransport) lastAccepted(id raft.ServerID, term uint64) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.term != term {
		return time.Time{}
	}
	return t.accepted[id]
}

// hasMajoritySince reports whether a majority of voters, including this node, accepted this node as
// the leader of the given term. Only responses to calls that started at or after the given time
// count.
func (t *confirmingTransport) hasMajoritySince(
	self raft.ServerID, term uint64, at time.Time, servers []raft.Server,
) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	voters, votes := 0, 0
	for _, s := range servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == self || t.term == term && !t.accepted[s.ID].Before(at) {
			votes++
		}
	}
	return 2*votes > voters
}
