package coordinator

import (
	"sync"

	"github.com/rainsql/rainsql/cluster/state"
)

// unconfirmed caches the last result of the Unconfirmed method, which may have to replay thousands
// of log entries on top of the applied state.
type unconfirmed struct {
	mu   sync.Mutex
	from *state.State // the applied state from which s was computed
	last uint64       // the last log index that s includes
	s    *state.State
}

// Unconfirmed returns the state that results from applying all entries in this node's log, even
// those that may be uncommitted. It supports best-effort reads while there is no leader, because a
// restarted node then has applied only its last snapshot.
func (c *Coordinator) Unconfirmed() (*state.State, error) {
	u, log := &c.unconfirmed, c.cfg.Stores.Log
	u.mu.Lock()
	defer u.mu.Unlock()
	first, err := log.FirstIndex()
	if err != nil {
		return nil, err
	}
	last, err := log.LastIndex()
	if err != nil {
		return nil, err
	}
	from := c.machine.current()
	if u.from == from && u.last == last {
		return u.s, nil
	}
	s, err := applyLogged(from, log, max(first, from.Index()+1), last)
	if err != nil {
		return nil, err
	}
	u.from, u.last, u.s = from, last, s
	return s, nil
}
