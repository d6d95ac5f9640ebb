package node

import (
	"context"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// programVersions are the versions of the other nodes' programs, as they said themselves. One start of a node runs one program, so each start is asked once.
// The zero value has none.
type programVersions struct {
	mu sync.Mutex
	of map[state.Holder]string
}

// versionTime bounds the wait for the nodes that have not said their version yet.
const versionTime = 500 * time.Millisecond

// nodeVersions returns the versions of the nodes in a state. Those that are not alive, or do not answer in time, have none. With ask false only those
// that are known are given.
func (n *Node) nodeVersions(ctx context.Context, s *state.State, ask bool) map[state.Holder]string {
	ctx, cancel := context.WithTimeout(ctx, versionTime)
	defer cancel()
	now := map[state.Holder]string{n.selfAsHolder(): n.cfg.Version}
	var mu sync.Mutex
	var asked sync.WaitGroup
	v := &n.versions
	v.mu.Lock()
	known := v.of
	v.mu.Unlock()
	for other := range s.Nodes() {
		start := state.Holder{Node: other.ID, Incarnation: other.Incarnation}
		if version, ok := known[start]; ok {
			mu.Lock()
			now[start] = version
			mu.Unlock()
		} else if ask && other.ID != n.self.id && other.Status != state.Evicted && n.isAlive(other.ID, other.Incarnation) {
			asked.Go(func() {
				conn, err := n.pool.Get(other.Addr)
				if err != nil {
					return
				}
				resp, err := api.NewNodeClient(conn).Status(ctx, &api.StatusRequest{})
				if err == nil && resp.GetIncarnation() == other.Incarnation && parseID(resp.GetId()) == other.ID {
					mu.Lock()
					now[start] = resp.GetVersion()
					mu.Unlock()
				}
			})
		}
	}
	asked.Wait()
	if ask { // now has no starts that are over
		v.mu.Lock()
		v.of = now
		v.mu.Unlock()
	}
	return now
}
