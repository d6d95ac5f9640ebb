package files

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/ring"
)

// askTimeout bounds the wait for a server's answer to a small question.
const askTimeout = 3 * time.Second

// latestState returns a state with all changes that were acknowledged before.
func (s *Service) latestState(ctx context.Context) (*state.State, error) {
	pin, err := s.cluster.Pin(ctx, &api.PinRequest{Session: rand.Uint64(), End: true}) // for the index alone
	if err != nil {
		return nil, err
	}
	return s.waitApplied(ctx, pin.GetIndex())
}

// waitApplied waits for an index of the log, but not long: another server may be further.
func (s *Service) waitApplied(ctx context.Context, index uint64) (*state.State, error) {
	wait, cancel := context.WithTimeout(ctx, logWait)
	defer cancel()
	st, err := s.cluster.WaitApplied(wait, index)
	if err != nil {
		return nil, status.Errorf(codes.Aborted, "this server is behind in the log: %v", err)
	}
	return st, nil
}

// reachableServers returns the servers that may answer: all but those that are down in the log or gone.
func reachableServers(st *state.State) []*state.Node {
	var list []*state.Node
	for n := range st.Nodes() {
		if n.Status != state.Down && n.Status != state.Evicted {
			list = append(list, n)
		}
	}
	return list
}

// forEachServer asks servers, all at once, and waits for them.
func forEachServer(nodes []*state.Node, ask func(i int, n *state.Node)) {
	var work sync.WaitGroup
	for i, n := range nodes {
		work.Go(func() { ask(i, n) })
	}
	work.Wait()
}

// blocksClient is the block store of a server.
func (s *Service) blocksClient(v *blocks.Placement, id state.ID) (api.BlocksClient, error) {
	conn, err := s.blocks.ConnectTo(v, id)
	if err != nil {
		return nil, err
	}
	return api.NewBlocksClient(conn), nil
}

// nextPositions returns the first position of each of some servers on the ring, from a place on. Servers that are not on the ring have none.
func nextPositions(r *ring.Ring, at uint64, of []state.ID) map[state.ID]uint64 {
	next := map[state.ID]uint64{}
	for i, first := range r.NodesFrom(at) {
		if id := state.ID(r.Nodes()[i]); slices.Contains(of, id) {
			next[id] = first
		}
		if len(next) == len(of) {
			break
		}
	}
	return next
}
