package memnet

import (
	"bytes"
	"time"
)

// bufferSize limits the bytes that are in flight, unread or unacknowledged in one direction of a
// connection. Writers block when the limit is reached.
const bufferSize = 256 << 10

// Segment kinds.
const (
	data  = iota
	fin   // the sender will write no more data
	gone  // the sender has closed and will neither write nor read
	reset // the connection was aborted
)

type segment struct {
	kind int
	data []byte
	at   time.Time // arrival time; zero if not yet sent
}

// A pipe is one direction of a connection. It is guarded by the network's lock.
type pipe struct {
	id        int
	src, dst  *conn
	out, back *link
	queue     []segment // segments in flight, followed by unsent segments
	queued    int       // total bytes in the queue
	last      time.Time // arrival time of the most recently sent segment
	timer     *time.Timer
	buf       bytes.Buffer // data received but not yet read
	owed      int          // bytes read but not yet acknowledged to the writer
	ended     bool         // reads return EOF once buf is drained
	broken    bool         // reads return ECONNRESET once buf is drained
	deaf      bool         // the peer no longer accepts data
	stopped   bool
}

// join creates the pipe from src to dst.
func join(src, dst *conn) {
	n := src.proc.host.net
	n.nextID++
	p := &pipe{
		id: n.nextID, src: src, dst: dst,
		out: n.link(src.proc.host, dst.proc.host), back: n.link(dst.proc.host, src.proc.host),
	}
	src.out, dst.in = p, p
	n.pipes[p] = struct{}{}
}

func (p *pipe) room() int { return bufferSize - p.queued - p.buf.Len() - p.owed }

// push queues a segment for sending.
func (p *pipe) push(s segment) {
	if p.stopped {
		return
	}
	p.src.proc.host.countSent(p.src.local.Port, p.src.remote.Port, len(s.data))
	p.queue = append(p.queue, s)
	p.queued += len(s.data)
	p.depart()
}

// depart sends the unsent segments unless the link is blocked or the sender is frozen.
func (p *pipe) depart() {
	if p.stopped || p.out.closed() || p.src.proc.host.frozen {
		return
	}
	now := time.Now()
	for i := range p.queue {
		s := &p.queue[i]
		if !s.at.IsZero() {
			continue
		}
		s.at = now.Add(p.out.transit() + p.out.resendDelay(resend))
		if s.at.Before(p.last) {
			s.at = p.last
		}
		p.last = s.at
	}
	p.arrive(now)
}

// arrive delivers the segments that are due and sets a timer for the next one.
func (p *pipe) arrive(now time.Time) {
	for len(p.queue) > 0 && !p.queue[0].at.IsZero() {
		s := p.queue[0]
		if wait := s.at.Sub(now); wait > 0 {
			if p.timer == nil {
				p.timer = time.AfterFunc(wait, p.due)
			} else {
				p.timer.Reset(wait)
			}
			return
		}
		if p.out.closed() {
			// This segment and all later ones were lost in transit. Resend them when the link is
			// unblocked.
			for i := range p.queue {
				p.queue[i].at = time.Time{}
			}
			p.last = time.Time{}
			return
		}
		p.queue[0].data = nil
		p.queue = p.queue[1:]
		p.queued -= len(s.data)
		p.deliver(s)
	}
}

func (p *pipe) due() {
	n := p.src.proc.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if !p.stopped {
		p.arrive(time.Now())
	}
}

// deliver applies an arriving segment to the receiving end.
func (p *pipe) deliver(s segment) {
	switch s.kind {
	case data:
		if p.dst.closed { // discard the data and wake any blocked writer
			p.src.cond.Broadcast()
			return
		}
		p.buf.Write(s.data)
	case fin:
		p.ended = true
	case gone:
		p.ended, p.deaf = true, true
	case reset:
		p.broken = true
	}
	p.dst.cond.Broadcast()
}

// read consumes buffered data and acknowledges it to the writer as soon as the reverse link allows.
func (p *pipe) read(b []byte) int {
	k, _ := p.buf.Read(b)
	p.owed += k
	p.acknowledge()
	return k
}

func (p *pipe) acknowledge() {
	if p.owed > 0 && !p.back.closed() {
		p.owed = 0
		p.src.cond.Broadcast()
	}
}

// discardUnread drops received data that will never be read.
func (p *pipe) discardUnread() {
	p.owed += p.buf.Len()
	p.buf = bytes.Buffer{}
	p.acknowledge()
}

// stop releases the pipe after both ends have been closed.
func (p *pipe) stop() {
	p.stopped = true
	p.queue, p.queued = nil, 0
	p.buf = bytes.Buffer{}
	if p.timer != nil {
		p.timer.Stop()
	}
	delete(p.src.proc.host.net.pipes, p)
}
