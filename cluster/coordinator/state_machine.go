package coordinator

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/rainsql/rainsql/cluster/state"
)

// stateMachine implements raft.FSM. Its state is immutable, so readers and snapshots never block
// it.
type stateMachine struct {
	watchdog *diskWatchdog
	open     *atomic.Bool       // true once Raft is running; snapshots restored after that come from the leader
	onDue    func(*state.State) // called with each state whose checksum is due

	applying sync.Mutex // held while computing the next state
	mu       sync.Mutex
	state    *state.State
	changed  chan struct{} // closed at the next change; nil if there are no waiters
}

// applyResult is the state machine's response to an entry.
type applyResult struct {
	index uint64
	res   state.Result
}

func newMachine(dog *diskWatchdog, isOpen *atomic.Bool, onDue func(*state.State)) *stateMachine {
	return &stateMachine{watchdog: dog, open: isOpen, onDue: onDue, state: state.New()}
}

func (m *stateMachine) current() *state.State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state
}

// watch returns the current state and a channel that is closed when it changes.
func (m *stateMachine) watch() (*state.State, <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.changed == nil {
		m.changed = make(chan struct{})
	}
	return m.state, m.changed
}

func (m *stateMachine) set(s *state.State) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state = s
	if m.changed != nil {
		close(m.changed)
		m.changed = nil
	}
}

// Apply implements raft.FSM and is called from a single goroutine. It must not skip an entry that
// it cannot decode, because this node's state would diverge.
func (m *stateMachine) Apply(l *raft.Log) any {
	e, err := state.Decode(l.Data)
	if err != nil {
		m.watchdog.fail(fmt.Errorf("cannot decode entry %d of the coordinator's log; run the same rainsql version as "+
			"the leader: %w", l.Index, err))
	}
	if m.watchdog.hasFailed() {
		<-m.watchdog.released // no later entry may be applied
		return nil
	}
	m.applying.Lock()
	defer m.applying.Unlock()
	before := m.current()
	next, res := state.Apply(before, l.Index, e)
	m.set(next)
	if before.IsChecksumDue(next.Time()) {
		m.onDue(next)
	}
	return applyResult{index: l.Index, res: res}
}

// replace installs another copy of the state. If the copy is older than the current state, the
// missing entries are reapplied from the log.
func (m *stateMachine) replace(copied *state.State, log raft.LogStore) error {
	m.applying.Lock()
	defer m.applying.Unlock()
	last := m.current().Index()
	if first, err := log.FirstIndex(); err != nil || copied.Index() < last && copied.Index()+1 < first {
		return errors.Join(fmt.Errorf("the log starts at entry %d, but the copied state ends at entry %d",
			first, copied.Index()), err)
	}
	next, err := applyLogged(copied, log, copied.Index()+1, last)
	if err != nil {
		return err
	}
	m.set(next)
	return nil
}

// applyLogged applies the log entries in the range [first, last] to s, and returns the resulting
// state.
func applyLogged(s *state.State, log raft.LogStore, first, last uint64) (*state.State, error) {
	for i := first; i <= last; i++ {
		var l raft.Log
		if err := log.GetLog(i, &l); err != nil {
			return nil, err
		}
		if l.Type != raft.LogCommand {
			continue
		}
		e, err := state.Decode(l.Data)
		if err != nil {
			return nil, err
		}
		s, _ = state.Apply(s, i, e)
	}
	return s, nil
}

func (m *stateMachine) Snapshot() (raft.FSMSnapshot, error) { return snapshot{m.current()}, nil }

func (m *stateMachine) Restore(r io.ReadCloser) error {
	s, err := state.Restore(r)
	if err != nil {
		// If Raft is already running, it would respond to an error by fetching the snapshot again,
		// forever. At startup, Raft falls back to the previous snapshot instead.
		if m.open.Load() {
			m.watchdog.fail(
				fmt.Errorf("cannot read a coordinator snapshot; run the same rainsql version as the leader: %w", err))
		}
		return err
	}
	m.applying.Lock()
	defer m.applying.Unlock()
	m.set(s)
	return nil
}

type snapshot struct{ state *state.State }

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if err := s.state.Snapshot(sink); err != nil {
		_ = sink.Cancel() // ignore this error in favor of the first one
		return err
	}
	return sink.Close()
}

func (snapshot) Release() {}
