package node

import (
	"context"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// programVersions caches the rainsql versions that other nodes have reported. A node's version
// cannot change without a restart, so each incarnation is queried only once. The zero value is an
// empty cache.
type programVersions struct {
	mu sync.Mutex
	of map[state.Holder]string
}

// versionTime limits how long to wait for nodes to report their versions.
const versionTime = 500 * time.Millisecond

// nodeVersions returns the versions of the nodes in s. If the flag named ask is set, versions that
// are not cached are requested from the nodes. Nodes that are dead or do not respond in time are
// omitted.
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
		} else if ask && other.ID != n.self.id && other.Status != state.Evicted &&
			n.isAlive(other.ID, other.Incarnation) {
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
	if ask { // replacing the cache drops old incarnations
		v.mu.Lock()
		v.of = now
		v.mu.Unlock()
	}
	return now
}
