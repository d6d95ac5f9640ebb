package memnet

import (
	"context"
	"errors"
	"net"
	"os"
	"strconv"
	"syscall"
	"time"
)

// A Process represents one run of a host, from its start until Kill. It is safe for concurrent use.
// After Kill, its methods fail with net.ErrClosed.
type Process struct {
	host      *Host
	dead      bool
	listeners map[int]*listener
	packets   map[int]*packetConn
	conns     map[*conn]struct{}
}

func newProcess(h *Host) *Process {
	return &Process{
		host: h, listeners: map[int]*listener{}, packets: map[int]*packetConn{}, conns: map[*conn]struct{}{},
	}
}

// IP returns the host's IP address.
func (p *Process) IP() string { return p.host.ip }

// Host returns the host that the process runs on.
func (p *Process) Host() *Host { return p.host }

func (p *Process) gone() bool { return p.dead || p.host.net.closed }

// end closes all listeners and connections of the process. The network's lock must be held.
func (p *Process) end() {
	p.dead = true
	for _, l := range p.listeners {
		l.end()
	}
	for _, c := range p.packets {
		c.end()
	}
	for c := range p.conns {
		c.end(segment{kind: reset})
	}
}

// wake wakes all calls that are blocked on the process's listeners and packet connections.
func (p *Process) wake() {
	for _, l := range p.listeners {
		l.cond.Broadcast()
	}
	for _, c := range p.packets {
		c.cond.Broadcast()
	}
}

// Listen listens for connections on the given port, or on a free port if port is 0. It returns
// syscall.EADDRINUSE if the port is in use.
func (p *Process) Listen(port int) (net.Listener, error) {
	n := p.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	addr := p.tcp(port)
	if p.gone() {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Addr: addr, Err: net.ErrClosed}
	}
	if port == 0 {
		port = p.host.freePort(func(port int) bool { return p.listeners[port] != nil })
		addr = p.tcp(port)
	}
	if p.listeners[port] != nil {
		return nil, &net.OpError{
			Op: "listen", Net: "tcp", Addr: addr, Err: os.NewSyscallError("bind", syscall.EADDRINUSE),
		}
	}
	l := newListener(p, addr)
	p.listeners[port] = l
	return l, nil
}

// Dial connects to an address such as "10.0.0.2:7400". A host name can be used instead of the IP
// address. Dial returns syscall.ECONNREFUSED if nothing is listening and syscall.EHOSTUNREACH if
// the host does not exist. While either direction is blocked, it waits until ctx is done.
func (p *Process) Dial(ctx context.Context, addr string) (net.Conn, error) {
	c, err := p.dial(ctx, addr)
	if err != nil {
		if errors.Is(err, context.DeadlineExceeded) {
			err = os.ErrDeadlineExceeded // report a timeout, as net.Dialer does
		}
		return nil, &net.OpError{Op: "dial", Net: "tcp", Source: p.tcp(0), Addr: textAddr(addr), Err: err}
	}
	return c, nil
}

func (p *Process) dial(ctx context.Context, addr string) (*conn, error) {
	n := p.host.net
	to, port, err := n.resolve(addr)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	there, back := n.link(p.host, to), n.link(to, p.host)
	// ready is the time at which the handshake completes, or zero if it cannot start yet.
	var ready time.Time
	for {
		switch {
		case p.gone():
			return nil, net.ErrClosed
		case ctx.Err() != nil:
			return nil, ctx.Err()
		}
		var wait time.Duration
		now := time.Now()
		switch open := !there.closed() && !back.closed() && !p.host.frozen && !to.frozen; {
		case !open:
			ready = time.Time{}
		case ready.IsZero():
			ready = now.Add(there.transit() + back.transit() + there.resendDelay(redial) + back.resendDelay(redial))
			fallthrough
		default:
			if wait = ready.Sub(now); wait > 0 {
				break
			}
			l := to.now.listeners[port]
			if l == nil {
				return nil, os.NewSyscallError("connect", syscall.ECONNREFUSED)
			}
			if len(l.backlog) < maxBacklog {
				return l.connect(p), nil
			}
		}
		if err := n.waitDial(ctx, wait); err != nil {
			return nil, err
		}
	}
}

// waitDial releases the lock and blocks until ctx is done, the network changes, or the given
// duration elapses. A duration of 0 means no timeout.
func (n *Network) waitDial(ctx context.Context, wait time.Duration) error {
	changed := n.changed
	n.mu.Unlock()
	defer n.mu.Lock()
	var due <-chan time.Time
	if wait > 0 {
		timer := time.NewTimer(wait)
		defer timer.Stop()
		due = timer.C
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-changed:
	case <-due:
	}
	return nil
}

// resolve returns the host and port that addr refers to.
func (n *Network) resolve(addr string) (*Host, int, error) {
	host, service, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, 0, err
	}
	port, err := strconv.ParseUint(service, 10, 16)
	if err != nil {
		return nil, 0, &net.AddrError{Err: "the port is not a number", Addr: addr}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, h := range n.hosts {
		if h.ip == host || h.name == host {
			return h, int(port), nil
		}
	}
	return nil, 0, os.NewSyscallError("connect", syscall.EHOSTUNREACH)
}

func (p *Process) tcp(port int) *net.TCPAddr {
	return &net.TCPAddr{IP: net.ParseIP(p.host.ip).To4(), Port: port}
}

// textAddr is an unresolved address, used in error messages.
type textAddr string

func (textAddr) Network() string  { return "tcp" }
func (a textAddr) String() string { return string(a) }
