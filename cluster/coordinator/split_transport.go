package coordinator

import (
	"errors"
	"net"
	"sync"

	"github.com/hashicorp/raft"
)

// splitTransport sends through one raft transport and receives through another.
//
// A transport pools idle connections by peer, each with a 256 KB buffer, and never drops those of a peer
// that has left. Its only remedy, CloseStreams, also closes the connections on which it receives, which
// would fail the next heartbeat or vote. On a transport that only sends, it has no such effect.
type splitTransport struct {
	*raft.NetworkTransport // sends
	receiver               *raft.NetworkTransport
}

func newSplitTransport(cfg raft.NetworkTransportConfig) *splitTransport {
	sending := cfg
	sending.Stream = &dialOnlyLayer{StreamLayer: cfg.Stream, closed: make(chan struct{})}
	return &splitTransport{raft.NewNetworkTransportWithConfig(&sending), raft.NewNetworkTransportWithConfig(&cfg)}
}

// Consumer implements raft.Transport.
func (t *splitTransport) Consumer() <-chan raft.RPC { return t.receiver.Consumer() }

// SetHeartbeatHandler implements raft.Transport.
func (t *splitTransport) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.receiver.SetHeartbeatHandler(handle)
}

// Close implements raft.WithClose.
func (t *splitTransport) Close() error {
	return errors.Join(t.NetworkTransport.Close(), t.receiver.Close())
}

// dialOnlyLayer accepts no connections, and does not own the layer that it dials through.
type dialOnlyLayer struct {
	raft.StreamLayer
	closed    chan struct{}
	closeOnce sync.Once
}

// Accept implements net.Listener.
func (l *dialOnlyLayer) Accept() (net.Conn, error) {
	<-l.closed
	return nil, net.ErrClosed
}

// Close implements net.Listener.
func (l *dialOnlyLayer) Close() error {
	l.closeOnce.Do(func() { close(l.closed) })
	return nil
}

// closeConnectionsToRemovedPeers empties the pool of idle connections whenever this node, as the leader,
// stops replicating to a peer.
func (c *Coordinator) closeConnectionsToRemovedPeers() {
	removed := make(chan raft.Observation, 1)
	o := raft.NewObserver(removed, false, func(o *raft.Observation) bool {
		peer, ok := o.Data.(raft.PeerObservation)
		return ok && peer.Removed
	})
	c.raft.RegisterObserver(o)
	defer c.raft.DeregisterObserver(o)
	for {
		select {
		case <-removed:
			c.transport.CloseStreams()
		case <-c.ctx.Done():
			return
		}
	}
}
