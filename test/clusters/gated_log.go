package clusters

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// A gate controls whether writes succeed, block or fail.
type gate struct {
	mu   sync.Mutex
	hung bool
	err  error
	open chan struct{} // closed when the process exits
	once sync.Once
}

func (g *gate) hang() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.hung = true
}

func (g *gate) fail(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.err = err
}

func (g *gate) release() { g.once.Do(func() { close(g.open) }) }

var errGone = errors.New("the process is gone")

func (g *gate) pass() error {
	g.mu.Lock()
	hung, err := g.hung, g.err
	g.mu.Unlock()
	select {
	case <-g.open:
		return errGone
	default:
	}
	if hung {
		<-g.open
		return errGone
	}
	return err
}

// A gatedLog is a Raft log store whose writes are controlled by a gate.
type gatedLog struct {
	raft.LogStore
	g    *gate
	disk func([]*raft.Log) error
	cuts *atomic.Bool
}

func (l gatedLog) DeleteRange(from, to uint64) error {
	if l.cuts.Load() {
		return errors.Join(l.LogStore.DeleteRange(from, (from+to)/2), errGone)
	}
	return l.LogStore.DeleteRange(from, to)
}

func (l gatedLog) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

func (l gatedLog) StoreLogs(logs []*raft.Log) error {
	if err := errors.Join(l.g.pass(), l.disk(logs)); err != nil {
		return err
	}
	return l.LogStore.StoreLogs(logs)
}

// A gatedStable is a Raft stable store (term and vote) whose writes are controlled by a gate.
type gatedStable struct {
	raft.StableStore
	g *gate
}

func (s gatedStable) SetUint64(key []byte, v uint64) error {
	if err := s.g.pass(); err != nil {
		return err
	}
	return s.StableStore.SetUint64(key, v)
}
