package flightsql

import (
	"context"
	"net"
	"sync"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/server/flightsql/messages"
	"github.com/rainsql/rainsql/server/session"
)

// client holds the state of one connection. gRPC passes it to each call as the peer address.
type client struct {
	net.Addr
	connected context.Context
	budget    *op.Memory
	inbound   *inboundMeter

	mu sync.Mutex
	// sessions holds a separate session for each user, because a proxy may multiplex several users
	// over one connection. One user must not be able to define names for another.
	sessions map[session.Caller]*clientSession
}

// clientSession holds the state that persists between calls by one user on one connection.
type clientSession struct {
	mu          sync.Mutex
	state       engine.SessionState             // saved after each statement that returns no result, such as SET or LET
	options     map[string]messages.OptionValue // set by SetSessionOptions
	definitions []*op.Reservation               // memory reserved for the definitions in the session state

	initial             engine.SessionState
	dropTemporaryTables func()
}

// sessionOf returns the session of the caller in ctx.
func (c *client) sessionOf(ctx context.Context, access session.Access) *clientSession {
	who := session.CallerOf(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.sessions[who]
	if s == nil {
		state := engine.NewSessionState()
		s = &clientSession{
			state: state, options: map[string]messages.OptionValue{}, initial: state,
			dropTemporaryTables: func() { session.DropTemporaryTables(ctx, access, state) },
		}
		c.sessions[who] = s
		context.AfterFunc(c.connected, s.reset)
	}
	return s
}

// keepState saves the session state for later calls, along with the memory reserved for its new
// definitions. It must not fail for lack of memory, since the script has already taken effect.
func (c caller) keepState(state engine.SessionState, definitions *op.Reservation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.connected.Err() != nil { // the connection is closed, so reset() will not run again
		definitions.Release()
		return
	}
	c.state = state
	if definitions != nil {
		c.definitions = append(c.definitions, definitions)
	}
}

// reset discards the session state and releases its memory.
func (s *clientSession) reset() {
	s.dropTemporaryTables()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state, s.options = s.initial, map[string]messages.OptionValue{}
	for _, reserved := range s.definitions {
		reserved.Release()
	}
	s.definitions = nil
}

// listener is a net.Listener whose connections have a *client as their remote address.
type listener struct {
	net.Listener
	served context.Context
	budget *op.Memory
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	ctx, end := context.WithCancel(l.served)
	c := &client{
		Addr: conn.RemoteAddr(), connected: ctx, budget: l.budget, inbound: newInboundMeter(l.budget),
		sessions: map[session.Caller]*clientSession{},
	}
	return &clientConn{conn, c, end}, nil
}

// clientConn meters incoming bytes and cancels the client's queries when it is closed.
type clientConn struct {
	net.Conn
	client *client
	end    context.CancelFunc
}

// RemoteAddr implements net.Conn.
func (c *clientConn) RemoteAddr() net.Addr { return c.client }

// Read implements net.Conn.
func (c *clientConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.client.inbound.add(n)
	return n, err
}

// Close implements net.Conn.
func (c *clientConn) Close() error {
	c.end()
	return c.Conn.Close()
}
