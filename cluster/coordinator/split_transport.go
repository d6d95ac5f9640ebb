package coordinator

import (
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// splitTransport sends through one Raft transport and receives through another.
//
// A transport pools idle connections per peer, each with a 256 KB buffer, and never drops the
// connections to a peer that has left. The only way to drop them is CloseStreams. That method also
// closes incoming connections, which would make the next heartbeat or vote fail. On a send-only
// transport, CloseStreams is harmless.
type splitTransport struct {
	*raft.NetworkTransport // the sending transport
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

// dialOnlyLayer is a stream layer that never accepts connections. It does not own the underlying
// layer.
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

// closeConnectionsToRemovedPeers empties the pool of idle connections after a peer leaves the
// configuration. It must also run on followers, because they connect to all voters during an
// election.
func (c *Coordinator) closeConnectionsToRemovedPeers() {
	const interval = 5 * time.Second
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for previous := c.servers(); ; {
		select {
		case <-tick.C:
		case <-c.ctx.Done():
			return
		}
		current := c.servers()
		remaining := make(map[raft.ServerID]bool, len(current))
		for _, s := range current {
			remaining[s.ID] = true
		}
		if slices.ContainsFunc(previous, func(s raft.Server) bool { return !remaining[s.ID] }) {
			c.transport.CloseStreams()
		}
		previous = current
	}
}
