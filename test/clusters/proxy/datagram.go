package proxy

import (
	"net"
	"net/netip"
	"time"
)

const (
	maxDatagram = 65507
	maxInFlight = 4096 // limit on datagrams in flight; any excess is dropped
	maxClients  = 256  // beyond this many clients, the least recently active one is evicted
)

// A client is a sender of datagrams. Its conn is the proxy's socket to the target.
type client struct {
	addr netip.AddrPort
	conn *net.UDPConn
	seen time.Time // guarded by the proxy's lock
}

// receive reads datagrams from clients and forwards them to the target.
func (p *Proxy) receive() {
	buf := make([]byte, maxDatagram)
	for {
		k, addr, err := p.udp.ReadFromUDPAddrPort(buf)
		if err != nil {
			select {
			case <-p.ctx.Done():
				return
			default:
				continue // a client's host reported an error for an earlier reply
			}
		}
		c := p.client(addr)
		if c == nil {
			continue
		}
		p.forward(to, buf[:k], func(b []byte) { _, _ = c.conn.Write(b) })
	}
}

// client returns the client for addr, creating it on first use. It returns nil if no socket can be
// opened.
func (p *Proxy) client(addr netip.AddrPort) *client {
	p.mu.Lock()
	defer p.mu.Unlock()
	key := addr.String()
	if c := p.clients[key]; c != nil {
		c.seen = time.Now()
		return c
	}
	if p.closed {
		return nil
	}
	target, err := net.ResolveUDPAddr("udp", p.target)
	if err != nil {
		return nil
	}
	conn, err := net.DialUDP("udp", nil, target)
	if err != nil {
		return nil
	}
	if len(p.clients) >= maxClients {
		p.evict()
	}
	c := &client{addr: addr, conn: conn, seen: time.Now()}
	p.clients[key] = c
	p.wg.Go(func() { p.answer(c) })
	return c
}

// evict removes the least recently active client. The lock must be held.
func (p *Proxy) evict() {
	var oldest *client
	for _, c := range p.clients {
		if oldest == nil || c.seen.Before(oldest.seen) {
			oldest = c
		}
	}
	delete(p.clients, oldest.addr.String())
	_ = oldest.conn.Close()
}

// answer forwards the target's datagrams to a client until the client's socket is closed.
func (p *Proxy) answer(c *client) {
	buf := make([]byte, maxDatagram)
	for {
		k, err := c.conn.Read(buf)
		if err != nil {
			p.mu.Lock()
			gone := p.closed || p.clients[c.addr.String()] != c
			p.mu.Unlock()
			if gone {
				return
			}
			continue // the target's port is closed but may be reopened
		}
		p.forward(from, buf[:k], func(b []byte) { _, _ = p.udp.WriteToUDPAddrPort(b, c.addr) })
	}
}

// forward sends a datagram after the configured delay, or drops it.
func (p *Proxy) forward(dir int, b []byte, send func([]byte)) {
	p.mu.Lock()
	w := p.ways[dir]
	if w.closed() || w.isLost() || p.flying >= maxInFlight {
		p.mu.Unlock()
		return
	}
	if w.delay <= 0 {
		p.mu.Unlock()
		send(b)
		return
	}
	p.flying++
	p.mu.Unlock()
	b = append([]byte(nil), b...)
	time.AfterFunc(w.delay, func() {
		p.mu.Lock()
		p.flying--
		lost := p.closed || p.ways[dir].closed()
		p.mu.Unlock()
		if !lost {
			send(b)
		}
	})
}
