// Package state is the replicated state machine of a cluster, covering its nodes, tokens, settings,
// files and jobs. It is deterministic and uses no disk, network or clock, so applying the same
// entries in the same order produces the same state on every node. docs/CLUSTER.md explains the
// entries.
package state

import (
	"encoding/hex"
	"fmt"
	"iter"

	"github.com/rainsql/rainsql/internal/persistent"
	"github.com/rainsql/rainsql/sdfs/dedup"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// State is the state of a cluster at one log index. It is immutable and safe for concurrent use.
type State struct {
	index    uint64
	changed  uint64 // index of the last entry other than a Tick; not stored in snapshots
	logTime  int64  // latest time of any entry, in microseconds
	cluster  ID
	epoch    uint64
	nodes    persistent.Map[*Node]  // keyed by ID
	names    persistent.Map[ID]     // node IDs, keyed by name and ID
	tokens   persistent.Map[Token]  // keyed by name
	settings persistent.Map[string] // keyed by name
	retries  dedup.Table
	files    *namespace.State
	owners   persistent.Map[Holder] // owning server of each lease
	jobs     persistent.Map[*Job]   // keyed by ID
	jobsOpen persistent.Map[*Job]   // queued and running jobs
	jobKeys  persistent.Map[uint64] // job IDs, keyed by the job's client-chosen key
	jobsOver persistent.Map[*Job]   // finished jobs other than epochs, by end time

	streams  persistent.Map[*ContinuousJob] // keyed by ID
	streamed bool                           // set once the cluster has had a continuous job
	// for each continuous job, the sorted IDs of the finished epochs that are retained
	epochs persistent.Map[[]uint64]
}

// An ID identifies a node or a cluster. It consists of 128 random bits and is never reused.
type ID [16]byte

// String returns the full ID as 32 hexadecimal digits.
func (id ID) String() string { return hex.EncodeToString(id[:]) }

// Short returns a prefix of the ID that is long enough to be distinctive in a listing.
func (id ID) Short() string { return hex.EncodeToString(id[:4]) }

// IsZero reports whether the ID is unset.
func (id ID) IsZero() bool { return id == ID{} }

// ParseID parses an ID in the format of ID.String.
func ParseID(text string) (ID, error) {
	var id ID
	if len(text) != 2*len(id) { // a longer input would overflow the id array
		return ID{}, fmt.Errorf("invalid ID %.40q: expected 32 hexadecimal digits", text)
	}
	if _, err := hex.Decode(id[:], []byte(text)); err != nil {
		return ID{}, fmt.Errorf("invalid ID %.40q: expected 32 hexadecimal digits", text)
	}
	return id, nil
}

// NodeStatus is the status of a node in the log. The values are part of the log format.
type NodeStatus uint8

// Node statuses. There is no status for a node that gossip suspects, because suspicion is local to
// each observer.
const (
	Pending NodeStatus = 1 // the node has joined and follows the log, but is not active yet
	Active  NodeStatus = 2
	Leaving NodeStatus = 3 // the node gets no new work, and is evicted once it has handed off its blocks
	Down    NodeStatus = 4 // declared dead by the leader; the ring is unchanged
	Evicted NodeStatus = 5 // the node can never rejoin under this ID
)

var statusNames = []string{"", "pending", "active", "leaving", "down", "evicted"}

func (s NodeStatus) String() string {
	if int(s) >= len(statusNames) || s == 0 {
		return fmt.Sprintf("status %d", uint8(s))
	}
	return statusNames[s]
}

// Node is the replicated record of a server. It is immutable.
type Node struct {
	ID           ID
	Name         string // user-assigned; unique among nodes that are neither down nor evicted
	Status       NodeStatus
	AskedToLeave bool   // set once the node is asked to leave; stays set even if the Status field changes
	Drained      bool   // the node is leaving and has handed off its blocks
	OnRing       bool   // whether the node owns ring positions; true from its first activation until its eviction
	Incarnation  uint64 // incremented at each start
	Addr         string // host:port of the gRPC endpoint
	Gossip       string
	HTTP         string
	DiskFull     bool   // the node last reported that its disk is full
	Zone         string // the node's failure domain, or "" if unset; replicas are spread across zones
	Slots        int    // concurrent tasks per query stage; 0 if not reported
	Joined       uint64 // index of the entry that added the node
	Since        int64  // log time of the last status change, in microseconds
}

// Token is the replicated record of a client's token. It holds only a hash of the secret.
type Token struct {
	Name string
	Role string // read, write or admin
	Hash [32]byte
	Made int64 // creation time in microseconds of log time
}

// New returns the empty state, before the first entry.
func New() *State {
	return &State{files: namespace.New()}
}

// Index returns the index of the last applied entry, or 0 if there is none.
func (s *State) Index() uint64 { return s.index }

// Changed returns the index of the last entry that did more than advance the log time. Any state
// that includes that entry is recent enough to serve reads. Changed is never greater than Index.
func (s *State) Changed() uint64 { return s.changed }

// Time returns the log time in Unix microseconds.
func (s *State) Time() int64 { return s.logTime }

// Cluster returns the cluster's ID, which is zero before the first entry.
func (s *State) Cluster() ID { return s.cluster }

// Epoch returns the index of the last entry that changed block placement, that is, the ring's nodes
// or their zones.
func (s *State) Epoch() uint64 { return s.epoch }

// Files returns the namespace of the file store.
func (s *State) Files() *namespace.State { return s.files }

// Node returns the node with the given ID, even if it is evicted.
func (s *State) Node(id ID) (*Node, bool) { return s.nodes.Get(id[:]) }

// Nodes yields all nodes, including evicted ones, sorted by ID.
func (s *State) Nodes() iter.Seq[*Node] { return s.nodes.Values() }

// NodeCount returns the number of nodes, including evicted ones.
func (s *State) NodeCount() int { return s.nodes.Len() }

// nodesNamed yields the nodes with the given name.
func (s *State) nodesNamed(name string) iter.Seq[*Node] {
	return func(yield func(*Node) bool) {
		for _, id := range s.names.Prefix(nameKey(name, ID{})[:len(name)+1]) {
			if n, ok := s.Node(id); ok && !yield(n) {
				return
			}
		}
	}
}

// nameKey returns a node's key in State.names. Names cannot contain a zero byte.
func nameKey(name string, id ID) []byte { return append(append([]byte(name), 0), id[:]...) }

// Setting returns the value of a setting, and whether it is set.
func (s *State) Setting(name string) (string, bool) { return s.settings.Get([]byte(name)) }

// SameMembers reports whether the two states have the same nodes and settings. It may return false
// even if they are the same.
func (s *State) SameMembers(other *State) bool {
	return s.nodes == other.nodes && s.settings == other.settings && s.epoch == other.epoch
}

// WithMembers returns a copy of s with the nodes and settings of another state.
func (s *State) WithMembers(of *State) *State {
	next := *s
	next.cluster, next.epoch, next.nodes, next.names, next.settings = of.cluster, of.epoch, of.nodes,
		of.names, of.settings
	return &next
}

// HasZones reports whether any node has a zone.
func (s *State) HasZones() bool {
	for n := range s.Nodes() {
		if n.Zone != "" {
			return true
		}
	}
	return false
}

// Token returns the token with the given name.
func (s *State) Token(name string) (Token, bool) { return s.tokens.Get([]byte(name)) }

// Tokens yields the tokens, sorted by name.
func (s *State) Tokens() iter.Seq[Token] { return s.tokens.Values() }

// Settings yields the settings, sorted by name.
func (s *State) Settings() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for k, v := range s.settings.All() {
			if !yield(string(k), v) {
				return
			}
		}
	}
}
