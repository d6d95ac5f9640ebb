package supervise

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
)

var epoch = time.UnixMicro(1e15)

// parse builds a View from one word per node. A word consists of the node's number, a letter for
// its status (p, a, l, d or e), and any of these flags:
//
//   - leader
//     V        voter
//     n        non-voter in the Raft configuration
//     D        has handed off its blocks
//     x, X     dead in gossip, recently or for an hour
//     r, R, Q  refusing connections for 0.1, 1 or 6 s
//     b        behind in the log
//     m        address has changed
//     s        a recent step for the node failed
func parse(t *testing.T, text string, voters int) View {
	t.Helper()
	v := View{
		Now: epoch, Dead: map[state.ID]time.Time{}, Refused: map[state.ID]time.Time{}, Behind: map[state.ID]bool{},
		Skip: map[state.ID]bool{}, Voters: voters, DownAfter: 5 * time.Second, EvictAfter: time.Minute,
	}
	for _, word := range strings.Fields(text) {
		n := &state.Node{ID: state.ID{15: word[0] - '0'}, Addr: "a", Joined: uint64(word[0])}
		for _, c := range word[1:] {
			switch c {
			case 'p', 'a', 'l', 'd', 'e':
				n.Status = state.NodeStatus(strings.IndexRune(" palde", c))
			case 'V', 'n':
				v.Servers = append(v.Servers, Server{ID: n.ID, Addr: "a", Voter: c == 'V'})
			case 'x':
				v.Dead[n.ID] = epoch.Add(-10 * time.Second)
			case 'X':
				v.Dead[n.ID] = epoch.Add(-time.Hour)
			case 'r':
				v.Refused[n.ID] = epoch.Add(-100 * time.Millisecond)
			case 'R':
				v.Refused[n.ID] = epoch.Add(-time.Second)
			case 'Q':
				v.Refused[n.ID] = epoch.Add(-6 * time.Second)
			case 'm':
				n.Addr = "b"
			case 's':
				v.Skip[n.ID] = true
			case 'b':
				v.Behind[n.ID] = true
			case 'D':
				n.Drained = true
			case '*':
				v.Self = n.ID
			default:
				t.Fatalf("%q", word)
			}
		}
		v.Nodes = append(v.Nodes, n)
	}
	return v
}

func TestNext(t *testing.T) {
	for _, tc := range []struct {
		cluster string
		most    int
		want    string
	}{
		{"1aV*", 5, "-"},
		{"1aV* 2p", 5, "admit 2"},
		{"1aV* 2pn", 5, "-"},
		{"1aV* 2an", 5, "-"}, // two voters could not tolerate any failure
		{"1aV* 2an 3an", 5, "promote 2"},
		{"1aV* 2anb 3an", 5, "promote 3"},
		{"1aV* 2aV 3an", 5, "promote 3"},
		{"1aV* 2aV 3aV", 5, "-"},
		{"1aV* 2aV 3aV 4an", 5, "-"},
		{"1aV* 2aV 3aV 4an 5an", 5, "promote 4"},
		{"1aV* 2aV 3aV 4an 5an", 3, "-"},
		{"1aV* 2aV 3aV 4aV 5aV", 3, "demote 5"},
		{"1aV* 2aV 3aVx", 5, "mark down 3"},
		{"1aV* 2aV 3aVr", 5, "-"},
		{"1aV* 2aV 3aVR", 5, "mark down 3"},
		{"1aV* 2aV 3dVR", 5, "-"},
		{"1aV* 2aV 3dVQ", 5, "-"},             // the node is not evicted either
		{"1aV* 2aV 3dVR 4an", 5, "-"},         // node 3 may be restarting, so it keeps its vote
		{"1aV* 2aV 3dVQ 4an", 5, "promote 4"}, // node 3 has been refusing connections for too long to be restarting
		{"1aV* 2aV 3dV", 5, "mark up 3"},
		{"1aV* 2aV 3dVx", 5, "-"}, // node 3 keeps its vote until it is replaced
		{"1aV* 2aV 3dVx 4an", 5, "promote 4"},
		{"1aV* 2aV 3dVx 4aV", 5, "demote 3"},
		{"1aV* 2aV 3dV", 5, "mark up 3"},
		{"1aV* 2aV 3dVX", 5, "evict 3"},
		{"1aV* 2aV 3aVm", 5, "promote 3"},
		{"1aV* 2aV 3anm", 5, "admit 3"},
		{"1aV* 2aV 3aV 4p 5en", 5, "admit 4"},
		{"1aV* 2aV 3aV 4ps 5en", 5, "remove 5"}, // a failed step does not block other steps
		{"1aV* 2aV 3dVxs 4aV 5en", 5, "remove 5"},
		{"1aV* 2aV 3eV", 5, "demote 3"},
		{"1aV* 2aV 3en", 5, "demote 2"}, // two servers remain, so only one votes
		{"1aV* 2an 3en", 5, "remove 3"},
		{"1aV* 2aV 3lV", 5, "demote 3"},
		{"1aV* 2aV 3ln", 5, "demote 2"},
		{"1aV* 2an 3ln", 5, "-"}, // node 3 has not handed off its blocks yet
		{"1aV* 2an 3lnD", 5, "evict 3"},
		{"1lV* 2aV 3aV", 5, "hand over 2"},
		{"1lV* 2an", 5, "promote 2"},
		{"1aV* 2aV 3aV 4dnx 5an", 5, "-"}, // three of the four eligible nodes vote
		{"1aV* 2aV 3aV 4dnx 5aV", 5, "demote 5"},
		{"1aV* 2aV 3aV 4dVx 5dVx", 5, "-"}, // three of five voters are still a majority
		{"1aV* 2aV 3aV 4dVx 5dVx 6an", 5, "promote 6"},
	} {
		got := "-"
		if step, ok := Next(parse(t, tc.cluster, tc.most)); ok {
			got = fmt.Sprint(step.Kind, " ", step.Node[15])
		}
		if got != tc.want {
			t.Errorf("%s, at most %d: %s, want %s", tc.cluster, tc.most, got, tc.want)
		}
	}
}

// TestFullLeader checks that a leader that is drained or has a full disk transfers leadership to
// the oldest live voter with free space. If there is no such voter, it remains the leader.
func TestFullLeader(t *testing.T) {
	v := View{Now: time.Now(), Self: state.ID{1}, Voters: 3, DownAfter: time.Second}
	for n := byte(1); n <= 3; n++ {
		node := &state.Node{
			ID: state.ID{n}, Status: state.Active, OnRing: true, Incarnation: 1, Addr: "a", Joined: uint64(n),
		}
		v.Nodes, v.Servers = append(v.Nodes, node), append(v.Servers, Server{ID: node.ID, Addr: "a", Voter: true})
	}
	for _, tc := range []struct {
		full []byte
		to   byte
	}{{nil, 0}, {[]byte{2}, 0}, {[]byte{1}, 2}, {[]byte{1, 2}, 3}, {[]byte{1, 2, 3}, 0}} {
		v.Full, v.Drained = map[state.ID]bool{}, nil
		for _, n := range tc.full {
			v.Full[state.ID{n}] = true
		}
		step, ok := Next(v)
		if ok != (tc.to != 0) || ok && (step.Kind != Handover || step.Node != state.ID{tc.to}) {
			t.Errorf("with %v full: %v, %v", tc.full, step, ok)
		}
		v.Full, v.Drained = nil, v.Full
		if step, ok := Next(v); ok != (tc.to != 0) || ok && (step.Kind != Handover || step.Node != state.ID{tc.to}) {
			t.Errorf("with %v drained: %v, %v", tc.full, step, ok)
		}
	}
	v.Full, v.Drained = map[state.ID]bool{{1}: true}, map[state.ID]bool{{2}: true}
	if step, _ := Next(v); step.Node != (state.ID{3}) {
		t.Error("a drained one, though another can lead:", step)
	}
	v.Full[state.ID{3}] = true
	if step, _ := Next(v); step.Node != (state.ID{2}) {
		t.Error("none, though a drained one has room:", step)
	}
}
