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

// Servers apply the same entries, and so have the same state. One whose memory or disk has changed a bit has another, and would give other answers or remove
// files that the others have. So each compares the checksum of its copy with those of others, about once a minute while there are changes.

// compareInterval is how often a node looks for a new checksum. The others have theirs of the same entry by the next time.
const compareInterval = 5 * time.Second

// errStateDiffers is why a node does not serve while it replaces its copy of the state.
var errStateDiffers = errors.New("its copy of the cluster's state is damaged, and being replaced")

// compareStates compares the checksums of this node with those of others, until the node stops.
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
			n.log.Error("this server's copy of the cluster's state differs from others", zap.Uint64("entry", latest.Index), zap.Error(err))
		}
	}
}

// someOtherNodes returns some living nodes: the leader, and others at random.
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

// agreesOnState reports whether no node has another checksum for the same entry.
func (n *Node) agreesOnState(own coordinator.StateChecksum, nodes []*state.Node) bool {
	for sum := range n.checksumsAt(own.Index, nodes) {
		if sum != own.Sum {
			return false
		}
	}
	return true
}

// checksumsAt asks nodes for the checksums of their states after an entry, and returns the nodes that have each. Nodes of another version may write a state otherwise, and do not count.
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

// resolveDifference asks all nodes. If most have another state than this one, its own is replaced; if most have the same, another node's is wrong, and that one finds out itself.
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
	return errors.New("no majority has the same, so it cannot be said whose is damaged: compare 'rainsql fs ls' at each server, and replace the server that lacks files or has others")
}

// replaceState takes the state of one of the nodes. Until it has that, this node serves no clients.
func (n *Node) replaceState(nodes []*state.Node) error {
	n.log.Error("this server's copy of the cluster's state is damaged, as most others have the same and this one another; it takes a whole copy from them")
	n.stateDiffers.Store(true)
	for n.ctx.Err() == nil {
		err := n.coord.HandOver(n.ctx)
		if err == nil {
			err = n.copyStateFrom(nodes[rand.N(len(nodes))])
		}
		if err == nil {
			n.stateDiffers.Store(false)
			n.log.Info("the copy of the cluster's state is replaced")
			return nil
		}
		n.log.Warn("the copy of the cluster's state is not replaced yet", zap.Error(err))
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
		return fmt.Errorf("the copy of %s: %w", other.Name, err)
	}
	return n.coord.ReplaceState(copied)
}

// stateReader reads a snapshot that comes in parts.
type stateReader struct {
	stream grpc.ServerStreamingClient[api.StateData]
	rest   []byte
}

func (r *stateReader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		part, err := r.stream.Recv()
		if err != nil {
			return 0, err // io.EOF at the end
		}
		r.rest = part.GetData()
	}
	k := copy(p, r.rest)
	r.rest = r.rest[k:]
	return k, nil
}

// CopyState is described in the .proto file.
func (s *coordinatorService) CopyState(_ *api.CopyStateRequest, stream grpc.ServerStreamingServer[api.StateData]) error {
	if err := requireRole(stream.Context(), identity.Node); err != nil {
		return err
	}
	w := &stateWriter{stream: stream}
	if err := s.n.coord.State().Snapshot(w); err != nil {
		return err
	}
	return w.flush()
}

// stateWriter sends a snapshot in parts of some size.
type stateWriter struct {
	stream grpc.ServerStreamingServer[api.StateData]
	data   []byte
}

// statePartBytes is the size of a part, below the 4 MB that gRPC takes by default.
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
	w.data = nil // gRPC may still read what it was given
	return w.stream.Send(&api.StateData{Data: data})
}

var _ io.Writer = (*stateWriter)(nil)
