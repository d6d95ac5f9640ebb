package queryjobs

import (
	"context"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// validateTimeout bounds the wait for the leader. A client whose files are not validated in time opens them, and knows what to do without a leader.
const validateTimeout = 3 * time.Second

// validateFiles reports whether files, which planning had in a cache, are the current versions: as of now, so that a query sees all that was acknowledged before
// it began.
func (r *gatewayJob) validateFiles(files []*api.File) bool {
	if len(files) == 0 {
		return true
	}
	s, err := r.gateway.stateReads.join(r.ctx)
	if err != nil {
		return false
	}
	for _, f := range files {
		now, ok := s.Files().Get(f.GetName())
		if !ok || now.ID != f.GetId() || now.Generation != f.GetGeneration() || now.Blocks.Size() != f.GetBytes() {
			return false
		}
	}
	r.validated = true
	return true
}

func (g *Gateway) readState() (*state.State, error) {
	ctx, cancel := context.WithTimeout(g.ctx, validateTimeout)
	defer cancel()
	return g.gatewayCfg.ReadState(ctx)
}

// sharedReads reads the latest state for many callers at once. Safe for concurrent use.
type sharedReads struct {
	read  func() (*state.State, error)
	start func(work func()) // begins a goroutine

	mu      sync.Mutex
	next    *sharedRead // has not begun; nil: no caller waits for it
	reading bool
}

type sharedRead struct {
	done  chan struct{}
	state *state.State
	err   error
}

// join returns the result of a read that begins after the call: one that is under way may miss the latest changes.
func (s *sharedReads) join(ctx context.Context) (*state.State, error) {
	s.mu.Lock()
	if s.next == nil {
		s.next = &sharedRead{done: make(chan struct{})}
	}
	own := s.next
	if !s.reading {
		s.reading = true
		s.start(s.run)
	}
	s.mu.Unlock()
	select {
	case <-own.done:
		return own.state, own.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// run reads until no caller waits.
func (s *sharedReads) run() {
	for {
		s.mu.Lock()
		one := s.next
		s.next, s.reading = nil, one != nil
		s.mu.Unlock()
		if one == nil {
			return
		}
		one.state, one.err = s.read()
		close(one.done)
	}
}
