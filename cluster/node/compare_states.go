package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"time"

	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
)

// All servers apply the same entries, so they should have the same state. If memory or disk
// corruption changes one server's copy, that server could return wrong results or delete files that
// are still in use. To detect this, each server compares the checksum of its state with those of
// other servers, about once a minute while the state is changing.

// compareInterval is how often a node checks for a new state checksum. The node compares the
// checksum one interval later, by which time the other nodes have applied the same entry.
const compareInterval = 5 * time.Second

// errStateDiffers is returned to clients while a node is replacing its copy of the state.
var errStateDiffers = errors.New("this server's copy of the cluster state is damaged and is being replaced")

// compareStates compares this node's state checksums with those of other nodes until the node
// stops.
func (n *Node) compareStates() {
	var compared uint64
	for {
		own := n.coord.StateChecksums()
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(compareInterval):
		}
		if len(own) == 0 || own[len(own)-1].Index == compared {
			continue
		}
		latest := own[len(own)-1]
		compared = latest.Index
		if n.agreesOnState(latest, n.someOtherNodes(2)) {
			continue
		}
		if err := n.resolveDifference(latest); err != nil {
			n.log.Error("this server's copy of the cluster state differs from that of other servers",
				zap.Uint64("entry", latest.Index), zap.Error(err))
		}
	}
}

// someOtherNodes returns a limited number of other live nodes. The leader comes first, followed by
// the rest in random order.
func (n *Node) someOtherNodes(most int) (list []*state.Node) {
	leader, _ := n.coord.Leader()
	for other := range n.coord.State().Nodes() {
		if other.ID != n.self.id && n.isAlive(other.ID, other.Incarnation) {
			list = append(list, other)
		}
	}
	rand.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	for i, other := range list {
		if other.ID == leader {
			list[0], list[i] = list[i], list[0]
		}
	}
	return list[:min(len(list), most)]
}

// agreesOnState reports whether the given nodes agree with this node. It returns false if any of
// them has a different state checksum for the same log entry.
func (n *Node) agreesOnState(own coordinator.StateChecksum, nodes []*state.Node) bool {
	for sum := range n.checksumsAt(own.Index, nodes) {
		if sum != own.Sum {
			return false
		}
	}
	return true
}

// checksumsAt requests each node's state checksum as of the given entry, and groups the nodes by
// checksum. Nodes that run another version are ignored, because they may encode the state
// differently.
func (n *Node) checksumsAt(index uint64, nodes []*state.Node) map[uint64][]*state.Node {
	ctx, cancel := context.WithTimeout(n.ctx, forwardTime)
	defer cancel()
	having := map[uint64][]*state.Node{}
	var mu sync.Mutex
	var all sync.WaitGroup
	for _, other := range nodes {
		all.Go(func() {
			conn, err := n.pool.Get(other.Addr)
			if err != nil {
				return
			}
			resp, err := api.NewNodeClient(conn).Status(ctx, &api.StatusRequest{})
			if err != nil || resp.GetVersion() != n.cfg.Version || parseID(resp.GetId()) != other.ID {
				return
			}
			for _, sum := range resp.GetChecksums() {
				if sum.GetIndex() == index {
					mu.Lock()
					having[sum.GetSum()] = append(having[sum.GetSum()], other)
					mu.Unlock()
				}
			}
		})
	}
	all.Wait()
	return having
}

// resolveDifference compares checksums with all nodes, and replaces the local state if a majority
// agrees on a different checksum. If the majority agrees with this node, the damaged node will
// detect the difference itself.
func (n *Node) resolveDifference(own coordinator.StateChecksum) error {
	having := n.checksumsAt(own.Index, n.someOtherNodes(maxAddresses))
	total := 1
	for _, nodes := range having {
		total += len(nodes)
	}
	if same := 1 + len(having[own.Sum]); 2*same > total || total == 1 {
		return nil
	}
	for sum, nodes := range having {
		if sum != own.Sum && 2*len(nodes) > total {
			return n.replaceState(nodes)
		}
	}
	return errors.New("cannot determine which copy is damaged because no majority agrees; " +
		"compare the output of 'rainsql fs ls' on each server, and replace the server with missing or extra files")
}

// replaceState replaces the local state with a copy from one of the given nodes. This node rejects
// client requests until the copy is complete.
func (n *Node) replaceState(nodes []*state.Node) error {
	n.log.Error("this server's copy of the cluster state is damaged (it differs from the majority); " +
		"fetching a full copy from another server")
	n.stateDiffers.Store(true)
	for n.ctx.Err() == nil {
		err := n.coord.HandOver(n.ctx)
		if err == nil {
			err = n.copyStateFrom(nodes[rand.N(len(nodes))])
		}
		if err == nil {
			n.stateDiffers.Store(false)
			n.log.Info("replaced this server's copy of the cluster state")
			return nil
		}
		n.log.Warn("cannot replace this server's copy of the cluster state; retrying", zap.Error(err))
		select {
		case <-n.ctx.Done():
		case <-time.After(compareInterval):
		}
	}
	return n.ctx.Err()
}

func (n *Node) copyStateFrom(other *state.Node) error {
	conn, err := n.pool.Get(other.Addr)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(n.ctx)
	defer cancel()
	stream, err := api.NewCoordinatorClient(conn).CopyState(ctx, &api.CopyStateRequest{})
	if err != nil {
		return err
	}
	copied, err := state.Restore(&stateReader{stream: stream})
	if err != nil {
		return fmt.Errorf("cannot copy the state from %s: %w", other.Name, err)
	}
	return n.coord.ReplaceState(copied)
}

// stateReader reads a snapshot that arrives in chunks.
type stateReader struct {
	stream grpc.ServerStreamingClient[api.StateData]
	rest   []byte
}

func (r *stateReader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		part, err := r.stream.Recv()
		if err != nil {
			return 0, err // err is io.EOF at the end of the stream
		}
		r.rest = part.GetData()
	}
	k := copy(p, r.rest)
	r.rest = r.rest[k:]
	return k, nil
}

// CopyState implements api.CoordinatorServer.
func (s *coordinatorService) CopyState(
	_ *api.CopyStateRequest, stream grpc.ServerStreamingServer[api.StateData],
) error {
	if err := requireRole(stream.Context(), identity.Node); err != nil {
		return err
	}
	w := &stateWriter{stream: stream}
	if err := s.n.coord.State().Snapshot(w); err != nil {
		return err
	}
	return w.flush()
}

// stateWriter sends a snapshot in chunks of about statePartBytes.
type stateWriter struct {
	stream grpc.ServerStreamingServer[api.StateData]
	data   []byte
}

// statePartBytes is the chunk size. It must stay below gRPC's default message limit of 4 MB.
const statePartBytes = 1 << 20

func (w *stateWriter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		k := min(len(rest), statePartBytes-len(w.data))
		w.data, rest = append(w.data, rest[:k]...), rest[k:]
		if len(w.data) == statePartBytes {
			if err := w.flush(); err != nil {
				return 0, err
			}
		}
	}
	return len(p), nil
}

func (w *stateWriter) flush() error {
	data := w.data
	w.data = nil // gRPC may still be reading the old buffer
	return w.stream.Send(&api.StateData{Data: data})
}

var _ io.Writer = (*stateWriter)(nil)
