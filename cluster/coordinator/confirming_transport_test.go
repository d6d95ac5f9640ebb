package coordinator

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// TestConfirm checks that a response confirms leadership for a read only if the call started after
// the read began and belongs to the same term.
func TestConfirm(t *testing.T) {
	servers := []raft.Server{{ID: "me"}, {ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "d"}, {ID: "x", Suffrage: raft.Nonvoter}}
	at := time.Now()
	before, after := at.Add(-time.Millisecond), at.Add(time.Millisecond)
	c := &confirmingTransport{}
	for _, step := range []struct {
		id    raft.ServerID
		term  uint64
		began time.Time
		want  bool
	}{
		{"a", 7, before, false},
		{"b", 7, before, false},
		{"x", 7, after, false}, // not a voter
		{"a", 7, after, false},
		{"a", 7, after, false}, // a duplicate does not count twice
		{"c", 6, after, false}, // wrong term
		{"c", 7, at, true},
		{"c", 7, before, true}, // a late response to an older call has no effect
	} {
		c.recordAccepted(step.id, step.term, step.began)
		if got := c.hasMajoritySince("me", 7, at, servers); got != step.want {
			t.Errorf("after %+v: %v", step, got)
		}
	}
	if c.recordAccepted("a", 8, after); c.hasMajoritySince("me", 7, at, servers) {
		t.Error("confirmed for a term that is over")
	}
}
