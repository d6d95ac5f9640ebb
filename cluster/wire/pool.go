package wire

import (
	"net"
	"sync"

	"google.golang.org/grpc"
)

// A Pool holds the gRPC connections to each node. It is safe for concurrent use.
type Pool struct {
	d    Dialer
	opts []grpc.DialOption

	mu     sync.Mutex
	conns  map[string]*Conn
	closed bool
}

// NewPool returns an empty pool.
func NewPool(d Dialer, opts ...grpc.DialOption) *Pool {
	return &Pool{d: d, opts: opts, conns: map[string]*Conn{}}
}

// Get returns the connection to an address. The pool owns the connection.
func (p *Pool) Get(addr string) (*Conn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, net.ErrClosed
	}
	if c, ok := p.conns[addr]; ok {
		return c, nil
	}
	c, err := newConn(p.d, addr, p.opts)
	if err != nil {
		return nil, err
	}
	p.conns[addr] = c
	return c, nil
}

// Reconnect makes any failed connections to an address redial immediately.
func (p *Pool) Reconnect(addr string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c, ok := p.conns[addr]; ok {
		c.resetBackoff()
	}
}

// CloseOthers closes the connections to all addresses that are not in addrs.
func (p *Pool) CloseOthers(addrs map[string]bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for addr, c := range p.conns {
		if !addrs[addr] {
			c.close()
			delete(p.conns, addr)
		}
	}
}

// Close closes all connections and prevents new ones.
func (p *Pool) Close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.CloseOthers(nil)
}
