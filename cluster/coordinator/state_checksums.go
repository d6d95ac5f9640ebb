package coordinator

import (
	"slices"
	"sync"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/state"
)

// StateChecksum is the checksum of the state at a log index. Servers of the same version compute
// the same checksum at the same index unless a state is damaged.
type StateChecksum struct{ Index, Sum uint64 }

// checksumsKept is the number of recent checksums retained for comparison with lagging servers.
const checksumsKept = 4

// stateChecksums computes checksums in the background, which is safe because states are immutable.
type stateChecksums struct {
	mu     sync.Mutex
	recent []StateChecksum
	next   *state.State  // the next state to be checksummed, or nil
	wake   chan struct{} // signaled when the field named next is set
}

// request schedules a checksum of s, replacing any pending request.
func (c *stateChecksums) request(s *state.State) {
	c.mu.Lock()
	c.next = s
	c.mu.Unlock()
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

func (c *stateChecksums) takeNext() *state.State {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.next
	c.next = nil
	return s
}

func (c *stateChecksums) add(sum StateChecksum) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.recent = append(c.recent, sum)
	c.recent = c.recent[max(0, len(c.recent)-checksumsKept):]
}

// forget discards all checksums. It is called after the state has been replaced.
func (c *stateChecksums) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.recent, c.next = nil, nil
}

// StateChecksums returns this node's most recent state checksums, oldest first.
func (c *Coordinator) StateChecksums() []StateChecksum {
	c.checksums.mu.Lock()
	defer c.checksums.mu.Unlock()
	return slices.Clone(c.checksums.recent)
}

// computeChecksums computes the requested checksums until the coordinator is closed.
func (c *Coordinator) computeChecksums() {
	for {
		select {
		case <-c.ctx.Done():
			return
		case <-c.checksums.wake:
		}
		s := c.checksums.takeNext()
		if s == nil || s.Index() < c.lastAtOpen {
			continue // still replaying the log after startup
		}
		sum, err := s.Checksum()
		if err != nil {
			c.cfg.Logger.Warn("cannot compute the state checksum", zap.Error(err))
			continue
		}
		c.checksums.add(StateChecksum{Index: s.Index(), Sum: sum})
	}
}

// hasUncheckedChanges reports whether the state has changed since the last checksum.
func (c *Coordinator) hasUncheckedChanges() bool {
	recent := c.StateChecksums()
	return len(recent) == 0 || recent[len(recent)-1].Index < c.machine.current().Changed()
}

// ReplaceState replaces a damaged state with a copy from another node, and takes a snapshot. If
// this node has applied more entries since the copy was made, they are reapplied to the copy.
func (c *Coordinator) ReplaceState(copied *state.State) error {
	if err := c.machine.replace(copied, c.cfg.Stores.Log); err != nil {
		return err
	}
	c.checksums.forget()
	if err := c.Snapshot(); err != nil { // if this fails, a restart from the old snapshot detects the mismatch again
		c.cfg.Logger.Warn("cannot take a snapshot after replacing the cluster state", zap.Error(err))
	}
	return nil
}
