// Package pipes provides in-memory connections, so that tests can use a fake clock.
package pipes

import (
	"context"
	"net"
)

// Listener is a net.Listener for clients that call Dial.
type Listener struct {
	peer  string
	conns chan net.Conn
	done  context.Context
	end   context.CancelFunc
}

// New returns a listener whose connections appear to come from the given IP address.
func New(peer string) *Listener {
	l := &Listener{peer: peer, conns: make(chan net.Conn)}
	l.done, l.end = context.WithCancel(context.Background())
	return l
}

type conn struct {
	net.Conn
	peer string
}

func (c conn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.peer), Port: 1} }

// Accept implements net.Listener.
func (l *Listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return conn{c, l.peer}, nil
	case <-l.done.Done():
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *Listener) Close() error {
	l.end()
	return nil
}

// Addr implements net.Listener.
func (l *Listener) Addr() net.Addr { return conn{peer: l.peer}.RemoteAddr() }

// Dial connects a client to the listener. The connection is unbuffered, so a write blocks until the
// other side reads it.
func (l *Listener) Dial(context.Context, string) (net.Conn, error) {
	here, there := net.Pipe()
	l.conns <- there
	return here, nil
}
