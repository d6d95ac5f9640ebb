package wire

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"sync"
	"time"
)

// raftPreface starts every Raft connection, and is followed by the 16-byte ID of the target node. A
// gRPC connection instead starts with the HTTP/2 preface "PRI ".
const raftPreface = "RAFT"

// handshakeTimeout is how long a new connection may take to identify its protocol.
const handshakeTimeout = 10 * time.Second

// A Mux serves gRPC and Raft on one listener. It identifies the protocol by the first bytes of a
// connection, after the TLS handshake if there is one.
type Mux struct {
	l     net.Listener
	self  [16]byte
	tls   *tls.Config // nil disables TLS
	allow func(*tls.Conn) error

	grpc, raft *protocolListener

	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup
}

// NewMux returns a Mux that serves listener l until the Mux is closed. It rejects Raft connections
// that are addressed to a node ID other than the self argument. If conf is not nil, every
// connection starts with a TLS handshake, and the allow callback checks the peer's certificate to
// decide whether the peer may use Raft.
func NewMux(l net.Listener, self [16]byte, conf *tls.Config, allow func(*tls.Conn) error) *Mux {
	m := &Mux{l: l, self: self, tls: conf, allow: allow}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.grpc, m.raft = m.newListener(), m.newListener()
	m.work.Go(m.accept)
	return m
}

// GRPC returns the listener for gRPC connections. After it is closed, such connections are
// rejected.
func (m *Mux) GRPC() net.Listener { return m.grpc }

// Raft returns the listener for Raft connections. After it is closed, such connections are
// rejected.
func (m *Mux) Raft() net.Listener { return m.raft }

// Close stops listening and waits for pending handshakes to end.
func (m *Mux) Close() error {
	m.cancel()
	err := m.l.Close()
	m.work.Wait()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

func (m *Mux) accept() {
	for {
		conn, err := m.l.Accept()
		if m.ctx.Err() != nil {
			if err == nil {
				_ = conn.Close()
			}
			return
		}
		if err != nil { // the error may be temporary, such as too many open files
			select {
			case <-m.ctx.Done():
				return
			case <-time.After(50 * time.Millisecond):
			}
			continue
		}
		m.work.Go(func() { m.handshake(conn) })
	}
}

func (m *Mux) handshake(conn net.Conn) {
	stop := context.AfterFunc(m.ctx, func() { _ = conn.Close() })
	b, greeted := m.classify(conn)
	if b == nil || !stop() || !b.deliver(greeted) {
		_ = conn.Close()
	}
}

// classify returns the listener for a connection's protocol, or nil if the connection is rejected.
func (m *Mux) classify(conn net.Conn) (*protocolListener, net.Conn) {
	if conn.SetDeadline(time.Now().Add(handshakeTimeout)) != nil {
		return nil, nil
	}
	var secure *tls.Conn
	if m.tls != nil {
		secure = tls.Server(conn, m.tls)
		if secure.HandshakeContext(m.ctx) != nil {
			return nil, nil
		}
		conn = secure
	}
	r := bufio.NewReaderSize(conn, 32)
	first, err := r.Peek(len(raftPreface))
	if err != nil {
		return nil, nil
	}
	// Everything that is not Raft goes to the gRPC server, which closes connections that are not
	// gRPC.
	to := m.grpc
	if string(first) == raftPreface {
		if secure != nil && m.allow != nil && m.allow(secure) != nil || !m.isForThisNode(r) {
			return nil, nil
		}
		to = m.raft
	}
	if conn.SetDeadline(time.Time{}) != nil {
		return nil, nil
	}
	return to, &peekedConn{Conn: conn, secure: secure, r: r}
}

// isForThisNode reads a Raft preface and reports whether it names this node.
func (m *Mux) isForThisNode(r *bufio.Reader) bool {
	var preface [len(raftPreface) + 16]byte
	_, err := io.ReadFull(r, preface[:])
	return err == nil && [16]byte(preface[len(raftPreface):]) == m.self
}

// peekedConn is a connection whose first bytes are buffered.
type peekedConn struct {
	net.Conn
	secure *tls.Conn // nil without TLS
	r      *bufio.Reader
}

func (p *peekedConn) Read(b []byte) (int, error) {
	if p.r == nil {
		return p.Conn.Read(b)
	}
	n, err := p.r.Read(b)
	if p.r.Buffered() == 0 {
		p.r = nil // drop the tiny buffer once it is drained
	}
	return n, err
}

// protocolListener is the listener for one protocol.
type protocolListener struct {
	m      *Mux
	conns  chan net.Conn
	once   sync.Once
	closed chan struct{}
}

func (m *Mux) newListener() *protocolListener {
	return &protocolListener{m: m, conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (b *protocolListener) deliver(conn net.Conn) bool {
	select {
	case b.conns <- conn:
		return true
	case <-b.closed:
	case <-b.m.ctx.Done():
	}
	return false
}

func (b *protocolListener) Accept() (net.Conn, error) {
	select {
	case conn := <-b.conns:
		return conn, nil
	case <-b.closed:
	case <-b.m.ctx.Done():
	}
	return nil, net.ErrClosed
}

func (b *protocolListener) Close() error {
	b.once.Do(func() { close(b.closed) })
	return nil
}

func (b *protocolListener) Addr() net.Addr { return b.m.l.Addr() }
