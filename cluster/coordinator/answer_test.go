package coordinator

import (
	"errors"
	"io"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// stuck is a state machine that blocks in Apply.
type stuck struct{ entered, leave chan struct{} }

func (s stuck) Apply(*raft.Log) any {
	s.entered <- struct{}{}
	<-s.leave
	return nil
}
func (stuck) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.ErrUnsupported }
func (stuck) Restore(io.ReadCloser) error         { return errors.ErrUnsupported }

// TestAnswerEnds checks that a caller waiting for a blocked entry returns when the node shuts down,
// without leaking a goroutine.
func TestAnswerEnds(t *testing.T) {
	conf := raft.DefaultConfig()
	conf.LocalID, conf.LogOutput = "a", io.Discard
	conf.HeartbeatTimeout, conf.ElectionTimeout, conf.LeaderLeaseTimeout = 50*time.Millisecond, 50*time.Millisecond,
		50*time.Millisecond
	store := raft.NewInmemStore()
	addr, transport := raft.NewInmemTransport("")
	machine := stuck{entered: make(chan struct{}, 2), leave: make(chan struct{})}
	r, err := raft.NewRaft(conf, machine, store, store, raft.NewInmemSnapshotStore(), transport)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: addr}}}).
		Error(); err != nil {
		t.Fatal(err)
	}
	<-r.LeaderCh()
	c := &Coordinator{raftEnded: make(chan struct{})}
	first := c.awaitInBackground(r.Apply([]byte("1"), 0))
	<-machine.entered
	second := c.awaitInBackground(r.Apply([]byte("2"), 0))
	close(c.raftEnded)
	for _, answer := range []<-chan error{first, second} {
		if err := <-answer; !errors.Is(err, raft.ErrRaftShutdown) {
			t.Error(err)
		}
	}
	close(machine.leave)
	if err := r.Shutdown().Error(); err != nil {
		t.Error(err)
	}
}
