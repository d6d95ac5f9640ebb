package proxy

import (
	"errors"
	"io"
	"net"
	"sync"
	"time"
)

const (
	pieceSize   = 16 << 10
	bufferSize  = 256 << 10 // buffer size for each direction of a connection
	overhead    = 256       // buffer space charged per piece on top of its data
	maxSessions = 4096
)

// A session is a TCP connection through the proxy.
type session struct {
	near, far *net.TCPConn // the far side is nil until the target accepts
	ended     bool         // guarded by the proxy's lock, as is the "far" field
}

// end closes both sides. Data that was already forwarded is still delivered. The proxy's lock must
// be held.
func (s *session) end() {
	s.ended = true
	for _, c := range []*net.TCPConn{s.near, s.far} {
		if c != nil {
			_ = c.Close()
		}
	}
}

// abort resets both sides. The proxy's lock must be held.
func (s *session) abort() {
	for _, c := range []*net.TCPConn{s.near, s.far} {
		if c != nil {
			_ = c.SetLinger(0)
		}
	}
	s.end()
}

func (p *Proxy) accept() {
	for {
		near, err := p.tcp.AcceptTCP()
		if err != nil {
			select {
			case <-p.ctx.Done():
				return
			case <-time.After(10 * time.Millisecond): // retry after an error, such as running out of file descriptors
				continue
			}
		}
		s := &session{near: near}
		p.mu.Lock()
		if p.closed || len(p.sessions) >= maxSessions {
			s.abort()
		} else {
			p.sessions[s] = struct{}{}
			p.wg.Go(func() { p.serve(s) })
		}
		p.mu.Unlock()
	}
}

// serve connects to the target and forwards data until both directions have finished.
func (p *Proxy) serve(s *session) {
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.sessions, s)
		s.end()
	}()
	if far := p.dial(); far != nil {
		p.mu.Lock()
		s.far = far
		if s.ended {
			s.abort()
		}
		p.mu.Unlock()
	}
	if s.far == nil {
		_ = s.near.SetLinger(0)
		return
	}
	out := newPump(p, to, s.near, s.far)
	in := newPump(p, from, s.far, s.near)
	out.back, in.back = in, out
	var reads, writes sync.WaitGroup
	reads.Go(out.read)
	reads.Go(in.read)
	writes.Go(out.write)
	writes.Go(in.write)
	writes.Wait()
	// Stop any remaining reader, since its data can no longer be forwarded.
	p.mu.Lock()
	s.end()
	p.mu.Unlock()
	out.stop()
	in.stop()
	reads.Wait()
}

// dial connects to the target once both directions are unblocked. It returns nil on failure.
func (p *Proxy) dial() *net.TCPConn {
	w, _ := p.way(to)
	if !p.pass(to, time.Now().Add(w.delay)) {
		return nil
	}
	var d net.Dialer
	c, err := d.DialContext(p.ctx, "tcp", p.target)
	if w, _ = p.way(from); !p.pass(from, time.Now().Add(w.delay)) || err != nil {
		if err == nil {
			_ = c.Close()
		}
		return nil
	}
	return c.(*net.TCPConn)
}

// Piece kinds.
const (
	data  = iota
	fin   // the sender will write no more data
	reset // the connection broke on the sender's side
)

type piece struct {
	kind int
	data []byte
	at   time.Time
}

func (p piece) cost() int { return len(p.data) + overhead }

// A pump forwards one direction of a connection. It queues pieces in read() and sends them in order
// in write().
type pump struct {
	proxy    *Proxy
	dir      int
	src, dst *net.TCPConn
	back     *pump

	mu      sync.Mutex
	cond    *sync.Cond
	queue   []piece
	queued  int
	last    time.Time // send time of the most recently queued piece
	stopped bool      // no more pieces are queued or sent
}

func newPump(p *Proxy, dir int, src, dst *net.TCPConn) *pump {
	u := &pump{proxy: p, dir: dir, src: src, dst: dst}
	u.cond = sync.NewCond(&u.mu)
	return u
}

func (u *pump) read() {
	buf := make([]byte, pieceSize)
	for {
		k, err := u.src.Read(buf)
		if k > 0 && !u.push(piece{data: append([]byte(nil), buf[:k]...)}) {
			return
		}
		switch {
		case errors.Is(err, io.EOF):
			u.push(piece{kind: fin})
			return
		case err != nil:
			u.push(piece{kind: reset})
			return
		}
	}
}

// push queues a piece. A data piece blocks until there is buffer space.
func (u *pump) push(p piece) bool {
	w, _ := u.proxy.way(u.dir)
	u.mu.Lock()
	defer u.mu.Unlock()
	for p.kind == data && u.queued+p.cost() > bufferSize && !u.stopped {
		u.cond.Wait()
	}
	if u.stopped {
		return false
	}
	p.at = time.Now().Add(w.delay + w.resendDelay())
	if p.at.Before(u.last) {
		p.at = u.last
	}
	u.last = p.at
	u.queue = append(u.queue, p)
	u.queued += p.cost()
	u.cond.Broadcast()
	return true
}

// next returns the first queued piece. The piece counts against the buffer limit until done() is
// called.
func (u *pump) next() (piece, bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for len(u.queue) == 0 && !u.stopped {
		u.cond.Wait()
	}
	if u.stopped {
		return piece{}, false
	}
	return u.queue[0], true
}

func (u *pump) done(p piece) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.stopped {
		return
	}
	u.queue[0] = piece{}
	u.queue = u.queue[1:]
	u.queued -= p.cost()
	u.cond.Broadcast()
}

func (u *pump) stop() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.stopped = true
	u.queue, u.queued = nil, 0
	u.cond.Broadcast()
}

// write sends queued pieces until the direction is closed.
func (u *pump) write() {
	defer u.stop()
	for {
		p, ok := u.next()
		if !ok || !u.proxy.pass(u.dir, p.at) {
			return
		}
		switch p.kind {
		case fin:
			_ = u.dst.CloseWrite()
			return
		case reset:
			_ = u.dst.SetLinger(0)
			_ = u.dst.Close()
			u.back.stop() // the opposite direction no longer has a reader
			return
		}
		if _, err := u.dst.Write(p.data); err != nil {
			// Send the reset through the opposite direction so that it is subject to that
			// direction's faults.
			u.back.push(piece{kind: reset})
			return
		}
		u.done(p)
	}
}
