// Package proxy implements a loopback TCP and UDP proxy that can delay, drop or block the traffic
// to a port. It provides for real processes the faults that memnet provides within one process.
//
// The proxy terminates connections on both sides, so it cannot prevent a client from connecting.
// While the path to the target is blocked or the target is unresponsive, a connect succeeds but no
// data arrives. The target sees UDP datagrams as coming from the proxy's ports.
package proxy

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"time"
)

const (
	resend    = 200 * time.Millisecond // initial delay of a lost chunk; doubles with each loss
	maxResend = time.Second            // lower than in TCP, so that high loss rates can be tested
)

// These constants identify the two directions of traffic, relative to the target.
const (
	to = iota
	from
)

// directionFaults holds the faults configured for one direction.
type directionFaults struct {
	delay   time.Duration
	loss    float64
	blocked bool
}

func (w directionFaults) closed() bool { return w.blocked || w.loss >= 1 }

func (w directionFaults) isLost() bool { return w.loss > 0 && rand.Float64() < w.loss }

// resendDelay returns the extra delay of a stream chunk caused by simulated loss.
func (w directionFaults) resendDelay() time.Duration {
	var late time.Duration
	wait := resend
	for !w.closed() && w.isLost() {
		late += wait
		wait = min(2*wait, maxResend)
	}
	return late
}

// A Proxy forwards one port. It is safe for concurrent use. It buffers at most 256 KB per
// connection and direction, and at most 4,096 datagrams.
type Proxy struct {
	target string
	tcp    *net.TCPListener
	udp    *net.UDPConn
	wg     sync.WaitGroup
	ctx    context.Context // canceled by Close
	cancel context.CancelFunc

	mu       sync.Mutex
	closed   bool
	ways     [2]directionFaults
	changed  chan struct{} // closed and replaced when the faults change
	sessions map[*session]struct{}
	clients  map[string]*client
	flying   int // number of datagrams in flight
}

// New starts a proxy on a free port of 127.0.0.1, using the same port for TCP and UDP. It forwards
// to target, such as "127.0.0.1:7400", which does not have to be listening yet. The caller must
// call Close.
func New(target string) (*Proxy, error) {
	p := &Proxy{
		target: target, changed: make(chan struct{}),
		sessions: map[*session]struct{}{}, clients: map[string]*client{},
	}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	// Retry, because the port assigned for TCP may already be in use for UDP.
	var err error
	for range 50 {
		if err = p.listen(); err == nil {
			p.wg.Go(p.accept)
			p.wg.Go(p.receive)
			return p, nil
		}
	}
	p.cancel()
	return nil, fmt.Errorf("proxy: no port is free for both TCP and UDP: %w", err)
}

func (p *Proxy) listen() error {
	loopback := net.IPv4(127, 0, 0, 1)
	tcp, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: loopback})
	if err != nil {
		return err
	}
	udp, err := net.ListenUDP("udp4", &net.UDPAddr{IP: loopback, Port: tcp.Addr().(*net.TCPAddr).Port})
	if err != nil {
		return errors.Join(err, tcp.Close())
	}
	p.tcp, p.udp = tcp, udp
	return nil
}

// Addr returns the proxy's listening address, such as "127.0.0.1:41234".
func (p *Proxy) Addr() string { return p.tcp.Addr().String() }

// SetDelay sets the latency that is added to subsequent traffic in each direction.
func (p *Proxy) SetDelay(toTarget, fromTarget time.Duration) {
	p.change(func() { p.ways[to].delay, p.ways[from].delay = toTarget, fromTarget })
}

// SetLoss sets the probability of dropping a datagram in each direction. With the same probability,
// a stream chunk of up to 16 KB is delayed by 200 ms, then by another 400 ms, and so on. A
// probability of 1 blocks the direction.
func (p *Proxy) SetLoss(toTarget, fromTarget float64) {
	p.change(func() { p.ways[to].loss, p.ways[from].loss = toTarget, fromTarget })
}

// Block sets which directions are blocked. A blocked direction drops datagrams and stalls streams,
// including their closes and resets.
func (p *Proxy) Block(toTarget, fromTarget bool) {
	p.change(func() { p.ways[to].blocked, p.ways[from].blocked = toTarget, fromTarget })
}

func (p *Proxy) change(fn func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	fn()
	close(p.changed)
	p.changed = make(chan struct{})
}

func (p *Proxy) way(dir int) (directionFaults, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.ways[dir], p.changed
}

// pass waits until the direction is unblocked and the given time has passed. It returns false if
// the proxy is closed first.
func (p *Proxy) pass(dir int, at time.Time) bool {
	for {
		w, changed := p.way(dir)
		var due <-chan time.Time
		var timer *time.Timer
		if !w.closed() {
			wait := time.Until(at)
			if wait <= 0 {
				return true
			}
			timer = time.NewTimer(wait)
			due = timer.C
		}
		open := true
		select {
		case <-changed:
		case <-due:
		case <-p.ctx.Done():
			open = false
		}
		if timer != nil {
			timer.Stop()
		}
		if !open {
			return false
		}
	}
}

// Close closes all connections and waits for the proxy's goroutines to exit. It is safe to call
// more than once.
func (p *Proxy) Close() error {
	p.mu.Lock()
	if p.closed {
		p.mu.Unlock()
		return nil
	}
	p.closed = true
	p.cancel()
	for s := range p.sessions {
		s.abort()
	}
	for _, c := range p.clients {
		_ = c.conn.Close()
	}
	p.mu.Unlock()
	err := errors.Join(p.tcp.Close(), p.udp.Close())
	p.wg.Wait()
	return err
}
