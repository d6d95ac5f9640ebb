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

// askTimeout is the timeout for a small request to another server.
const askTimeout = 3 * time.Second

// latestState returns a state that includes all changes acknowledged before the call.
func (s *Service) latestState(ctx context.Context) (*state.State, error) {
	// Pin is called only to get the log index.
	pin, err := s.cluster.Pin(ctx, &api.PinRequest{Session: rand.Uint64(), End: true})
	if err != nil {
		return nil, err
	}
	return s.waitApplied(ctx, pin.GetIndex())
}

// waitApplied waits for this server to apply a log index. The wait is short, because the client can
// retry on a server that is further ahead.
func (s *Service) waitApplied(ctx context.Context, index uint64) (*state.State, error) {
	wait, cancel := context.WithTimeout(ctx, logWait)
	defer cancel()
	st, err := s.cluster.WaitApplied(wait, index)
	if err != nil {
		return nil, status.Errorf(codes.Aborted, "this server has not caught up with the Raft log: %v", err)
	}
	return st, nil
}

// reachableServers returns all servers that are neither down nor evicted.
func reachableServers(st *state.State) []*state.Node {
	var list []*state.Node
	for n := range st.Nodes() {
		if n.Status != state.Down && n.Status != state.Evicted {
			list = append(list, n)
		}
	}
	return list
}

// forEachServer calls the given function concurrently for each server and waits for the calls to
// return.
func forEachServer(nodes []*state.Node, ask func(i int, n *state.Node)) {
	var work sync.WaitGroup
	for i, n := range nodes {
		work.Go(func() { ask(i, n) })
	}
	work.Wait()
}

// blocksClient returns a client for a server's block store.
func (s *Service) blocksClient(v *blocks.Placement, id state.ID) (api.BlocksClient, error) {
	conn, err := s.blocks.ConnectTo(v, id)
	if err != nil {
		return nil, err
	}
	return api.NewBlocksClient(conn), nil
}

// nextPositions walks the ring from the given position and returns the first position that it finds
// for each of the given servers. Servers that are not on the ring are omitted.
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
