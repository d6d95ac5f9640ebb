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

// maxSilence is how long a new connection may send nothing.
const maxSilence = 10 * time.Second

// Port has a listener for each protocol. Connections of a protocol that nothing accepts wait until Close.
type Port struct {
	// HTTP yields connections of HTTP/1, by TLS if the port has it.
	HTTP net.Listener
	// GRPC yields those of HTTP/2, which only gRPC speaks here: browsers are given HTTP/1.
	GRPC net.Listener
	// Postgres yields those of PostgreSQL. Most of its clients ask for TLS themselves.
	Postgres net.Listener

	from        net.Listener
	tls         *tls.Config
	allowsPlain bool
	closed      context.Context
	end         context.CancelCauseFunc
	open        sync.WaitGroup
}

// Split begins to accept the connections of a listener. encryption is nil for a port without TLS. The
// first error of Accept closes the port, so l should retry temporary errors, as connlimit.Wrap does.
func Split(l net.Listener, encryption *session.TLS) *Port {
	p := &Port{from: l, allowsPlain: encryption == nil || encryption.Optional}
	p.closed, p.end = context.WithCancelCause(context.Background())
	if encryption != nil {
		p.tls = encryption.Config.Clone()
		p.tls.NextProtos = []string{"http/1.1", "h2", "postgresql"} // the first that the client has, too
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
				to, conn, err := p.sort(conn, web, grpc, postgres)
				if err != nil || !to.offer(conn) {
					_ = conn.Close() // it was of no use to its client
				}
			})
		}
	})
	return p
}

// Close ends the port. Connections that were accepted go on.
func (p *Port) Close() error {
	p.end(net.ErrClosed)
	err := p.from.Close()
	p.open.Wait()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// sort finds the listener that a connection is for.
func (p *Port) sort(raw net.Conn, web, grpc, postgres *listener) (*listener, net.Conn, error) {
	defer context.AfterFunc(p.closed, func() { _ = raw.SetDeadline(time.Now()) })()
	_ = raw.SetDeadline(time.Now().Add(maxSilence))
	conn := &peekedConn{Conn: raw, ahead: bufio.NewReaderSize(raw, 512)}
	first, err := conn.ahead.Peek(1)
	switch {
	case err != nil:
		return nil, conn, err
	case first[0] == 0: // the length of a startup message, which is short
		return postgres, conn, raw.SetDeadline(time.Time{})
	case p.allowsPlain && first[0] == 'P':
		preface, err := conn.ahead.Peek(3)
		if err == nil && string(preface) == "PRI" {
			return grpc, conn, raw.SetDeadline(time.Time{})
		}
		return web, conn, errors.Join(err, raw.SetDeadline(time.Time{}))
	case p.tls == nil, p.allowsPlain && first[0] != tlsHandshake:
		return web, conn, raw.SetDeadline(time.Time{})
	case first[0] != tlsHandshake: // the HTTP server tells the client that it needs TLS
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
	case "postgresql": // its clients may begin with TLS, too
		to = postgres
	}
	return to, secure, raw.SetDeadline(time.Time{})
}

// tlsHandshake is the first byte of a client that begins with TLS.
const tlsHandshake = 22

// peekedConn is a connection whose first bytes were looked at.
type peekedConn struct {
	net.Conn
	ahead *bufio.Reader // nil: all that it had is read
}

// Read implements net.Conn.
func (c *peekedConn) Read(p []byte) (int, error) {
	if c.ahead != nil && c.ahead.Buffered() > 0 {
		return c.ahead.Read(p)
	}
	c.ahead = nil
	return c.Conn.Read(p)
}

// listener yields the connections of one protocol.
type listener struct {
	port  *Port
	conns chan net.Conn
	done  context.Context // of this listener alone
	end   context.CancelFunc
}

func (p *Port) newListener() *listener {
	l := &listener{port: p, conns: make(chan net.Conn)}
	l.done, l.end = context.WithCancel(p.closed)
	return l
}

// offer hands a connection to the next Accept. It returns false after Close.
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

// Close implements net.Listener: new connections of its protocol are closed.
func (l *listener) Close() error {
	l.end()
	return nil
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr { return l.port.from.Addr() }
