package coordinator

import (
	"io"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// confirmingTransport is raft's transport. For each other node it records when the latest call began by whose answer the node accepted this one as leader.
//
// raft's VerifyLeader counts every answer that arrives after it was called, even an answer to an older
// call: a leader that was paused would trust the old answers in its sockets.
type confirmingTransport struct {
	*splitTransport

	mu       sync.Mutex
	term     uint64
	accepted map[raft.ServerID]time.Time // of the latest call in the term that the node accepted

	leads   func(term uint64, id raft.ServerID) bool // whether this node leads in a term, and still sends entries to a node
	done    <-chan struct{}                          // this node is stopping
	delayed map[raft.ServerID]chan struct{}          // closed when the node answers
}

// AppendEntries is described at raft.Transport.
func (t *confirmingTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	// After the call raft takes args.Entries for sent, and sends the rest in the next call: 64 large entries would not arrive within the timeout of one.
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

// InstallSnapshot is described at raft.Transport.
func (t *confirmingTransport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	err := t.NetworkTransport.InstallSnapshot(id, target, args, resp, data)
	if err != nil {
		t.waitForHeartbeatAnswer(id, args.Term)
	}
	return err
}

// isHeartbeat tells raft's heartbeats from the calls that bring a node's log up to date: each node gets both, from two goroutines.
func isHeartbeat(args *raft.AppendEntriesRequest) bool {
	return len(args.Entries) == 0 && args.PrevLogEntry == 0 && args.LeaderCommitIndex == 0
}

// delayCheckInterval is how often a held call checks whether this node still sends entries to the other.
const delayCheckInterval = time.Second

// waitForHeartbeatAnswer holds back the error of a failed call until the node answers heartbeats. raft pauses after each failed call, up to ten seconds
// in the end. A node that comes back during a pause would get no entries until its end, and its clients would wait.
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

// sendsEntriesTo reports whether this node leads in a term and sends its entries to another node.
func (c *Coordinator) sendsEntriesTo(term uint64, id raft.ServerID) bool {
	return c.started.Load() && c.raft.State() == raft.Leader && c.raft.CurrentTerm() == term &&
		slices.ContainsFunc(c.servers(), func(s raft.Server) bool { return s.ID == id })
}

// nextAnswer returns a channel that is closed at a node's next answer.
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

// lastAccepted returns when the latest call of a term began that a node has accepted; zero if there is none.
func (t *confirmingTransport) lastAccepted(id raft.ServerID, term uint64) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.term != term {
		return time.Time{}
	}
	return t.accepted[id]
}

// hasMajoritySince reports whether a majority of the voters, self among them, has accepted this node as the leader of a term, in answer
// to calls that began at the given time or later.
func (t *confirmingTransport) hasMajoritySince(self raft.ServerID, term uint64, at time.Time, servers []raft.Server) bool {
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
