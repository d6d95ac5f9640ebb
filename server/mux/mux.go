// Package mux lets one port serve HTTP, gRPC and the PostgreSQL protocol. The first bytes of a
// connection identify the protocol.
package mux

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/rainsql/rainsql/server/session"
)

// maxSilence is how long a new connection may wait before sending its first bytes.
const maxSilence = 10 * time.Second

// A Port provides one listener per protocol. If nothing accepts from a listener, its connections
// wait until Close.
type Port struct {
	// HTTP accepts HTTP/1 connections, over TLS if the port is configured for it.
	HTTP net.Listener
	// GRPC accepts HTTP/2 connections. Only gRPC uses HTTP/2 here; browsers negotiate HTTP/1.
	GRPC net.Listener
	// Postgres accepts PostgreSQL connections. Most PostgreSQL clients negotiate TLS within the
	// protocol.
	Postgres net.Listener

	from        net.Listener
	tls         *tls.Config
	allowsPlain bool
	closed      context.Context
	end         context.CancelCauseFunc
	open        sync.WaitGroup
}

// Split starts accepting connections from l and routes them by protocol. The encryption argument is
// nil for a port without TLS. The first Accept error closes the port, so l should retry temporary
// errors, as connlimit.Wrap does.
func Split(l net.Listener, encryption *session.TLS) *Port {
	p := &Port{from: l, allowsPlain: encryption == nil || encryption.Optional}
	p.closed, p.end = context.WithCancelCause(context.Background())
	if encryption != nil {
		p.tls = encryption.Config.Clone()
		p.tls.NextProtos = []string{"http/1.1", "h2", "postgresql"} // in order of preference
	}
	web, grpc, postgres := p.newListener(), p.newListener(), p.newListener()
	p.HTTP, p.GRPC, p.Postgres = web, grpc, postgres
	p.open.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				p.end(err)
				return
			}
			p.open.Go(func() {
				to, conn, err := p.route(conn, web, grpc, postgres)
				if err != nil || !to.offer(conn) {
					_ = conn.Close() // the connection was never served
				}
			})
		}
	})
	return p
}

// Close closes the port. Connections that were already accepted stay open.
func (p *Port) Close() error {
	p.end(net.ErrClosed)
	err := p.from.Close()
	p.open.Wait()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// route detects a connection's protocol and returns the matching listener.
func (p *Port) route(raw net.Conn, web, grpc, postgres *listener) (*listener, net.Conn, error) {
	defer context.AfterFunc(p.closed, func() { _ = raw.SetDeadline(time.Now()) })()
	_ = raw.SetDeadline(time.Now().Add(maxSilence))
	conn := &peekedConn{Conn: raw, ahead: bufio.NewReaderSize(raw, 512)}
	first, err := conn.ahead.Peek(1)
	switch {
	case err != nil:
		return nil, conn, err
	case first[0] == 0: // the high byte of a PostgreSQL startup message's length
		return postgres, conn, raw.SetDeadline(time.Time{})
	case p.allowsPlain && first[0] == 'P':
		preface, err := conn.ahead.Peek(3)
		if err == nil && string(preface) == "PRI" {
			return grpc, conn, raw.SetDeadline(time.Time{})
		}
		return web, conn, errors.Join(err, raw.SetDeadline(time.Time{}))
	case p.tls == nil, p.allowsPlain && first[0] != tlsHandshake:
		return web, conn, raw.SetDeadline(time.Time{})
	case first[0] != tlsHandshake: // let the HTTP server report that TLS is required
		return web, tls.Server(conn, p.tls), raw.SetDeadline(time.Time{})
	}
	secure := tls.Server(conn, p.tls)
	if err := secure.HandshakeContext(p.closed); err != nil {
		return nil, conn, err
	}
	to := web
	switch secure.ConnectionState().NegotiatedProtocol {
	case "h2":
		to = grpc
	case "postgresql": // PostgreSQL clients can also use direct TLS
		to = postgres
	}
	return to, secure, raw.SetDeadline(time.Time{})
}

// tlsHandshake is the first byte of a TLS handshake.
const tlsHandshake = 22

// peekedConn is a connection whose first bytes have been buffered.
type peekedConn struct {
	net.Conn
	ahead *bufio.Reader // nil once the buffered bytes are consumed
}

// Read implements net.Conn.
func (c *peekedConn) Read(p []byte) (int, error) {
	if c.ahead != nil && c.ahead.Buffered() > 0 {
		return c.ahead.Read(p)
	}
	c.ahead = nil
	return c.Conn.Read(p)
}

// listener accepts the connections of one protocol.
type listener struct {
	port  *Port
	conns chan net.Conn
	done  context.Context // canceled when this listener is closed
	end   context.CancelFunc
}

func (p *Port) newListener() *listener {
	l := &listener{port: p, conns: make(chan net.Conn)}
	l.done, l.end = context.WithCancel(p.closed)
	return l
}

// offer passes c to the next Accept call. It returns false if the listener is closed.
func (l *listener) offer(c net.Conn) bool {
	select {
	case l.conns <- c:
		return true
	case <-l.done.Done():
		return false
	}
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.done.Done():
		if err := context.Cause(l.port.closed); err != nil {
			return nil, err
		}
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener. New connections for the listener's protocol are closed from then
// on.
func (l *listener) Close() error {
	l.end()
	return nil
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr { return l.port.from.Addr() }
