package queryjobs

import (
	"context"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// validateTimeout limits how long validation waits for the leader. After a timeout, the client
// opens the files itself, which also works when there is no leader.
const validateTimeout = 3 * time.Second

// validateFiles reports whether the cached file versions used for planning are still current. It
// checks against the latest state, so that a query sees every change acknowledged before it
// started.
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

// sharedReads lets concurrent callers share one read of the latest state. It is safe for concurrent
// use.
type sharedReads struct {
	read  func() (*state.State, error)
	start func(work func()) // starts a goroutine

	mu      sync.Mutex
	next    *sharedRead // the pending read; nil if no caller is waiting for one
	reading bool
}

type sharedRead struct {
	done  chan struct{}
	state *state.State
	err   error
}

// join returns the result of a read that starts after join is called. It does not share a read that
// is already in progress, because that read could miss the latest changes.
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

// run performs reads until no callers are waiting.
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
