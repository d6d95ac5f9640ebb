package memnet

import (
	"bytes"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// A conn is one end of a connection. Like the connections of package net, it is safe for concurrent
// use: writes are not interleaved, and Close unblocks pending calls. Its fields are guarded by the
// network's lock.
type conn struct {
	proc          *Process
	local, remote *net.TCPAddr
	cond          *sync.Cond // shared by readers and writers
	in, out       *pipe
	closed        bool
	finished      bool // CloseWrite was called
	writing       bool // used instead of a mutex, because waiting for a mutex stops the synctest clock
	read, write   deadline
}

func newConn(p *Process, local, remote *net.TCPAddr) *conn {
	c := &conn{proc: p, local: local, remote: remote, cond: sync.NewCond(&p.host.net.mu)}
	p.conns[c] = struct{}{}
	return c
}

// Read implements net.Conn.
func (c *conn) Read(b []byte) (int, error) {
	n := c.proc.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	for {
		switch {
		case c.closed:
			return 0, c.fail("read", net.ErrClosed)
		case c.read.passed:
			return 0, c.fail("read", os.ErrDeadlineExceeded)
		case len(b) == 0:
			return 0, nil
		case c.proc.host.frozen:
		case c.in.buf.Len() > 0:
			return c.in.read(b), nil
		case c.in.broken:
			return 0, c.fail("read", os.NewSyscallError("read", syscall.ECONNRESET))
		case c.in.ended:
			return 0, io.EOF
		}
		c.cond.Wait()
	}
}

// Write implements net.Conn. It returns once all of b is in the buffer.
func (c *conn) Write(b []byte) (int, error) {
	n := c.proc.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	mine := false
	defer func() {
		if mine {
			c.writing = false
			c.cond.Broadcast()
		}
	}()
	done := 0
	for {
		switch {
		case c.closed:
			return done, c.fail("write", net.ErrClosed)
		case c.write.passed:
			return done, c.fail("write", os.ErrDeadlineExceeded)
		case c.in.broken:
			return done, c.fail("write", os.NewSyscallError("write", syscall.ECONNRESET))
		case c.in.deaf, c.finished:
			return done, c.fail("write", os.NewSyscallError("write", syscall.EPIPE))
		case done == len(b):
			return done, nil
		}
		room := c.out.room()
		if c.proc.host.frozen || c.writing && !mine || room <= 0 {
			c.cond.Wait()
			continue
		}
		mine, c.writing = true, true
		k := min(room, segmentSize, len(b)-done)
		c.out.push(segment{data: bytes.Clone(b[done : done+k])})
		done += k
		if done == len(b) {
			return done, nil
		}
	}
}

// CloseWrite shuts down the writing side. The peer reads the remaining data and then io.EOF. This
// end can still read.
func (c *conn) CloseWrite() error {
	n := c.proc.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.closed {
		return c.fail("close", net.ErrClosed)
	}
	if !c.finished {
		c.finished = true
		c.out.push(segment{kind: fin})
		c.cond.Broadcast()
	}
	return nil
}

// Close implements net.Conn. Data that was already written is still delivered.
func (c *conn) Close() error {
	n := c.proc.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.closed {
		return c.fail("close", net.ErrClosed)
	}
	c.end(segment{kind: gone})
	return nil
}

// end closes this end of the connection and sends the given final segment to the peer. The
// network's lock must be held.
func (c *conn) end(last segment) {
	if c.closed {
		return
	}
	c.closed = true
	delete(c.proc.conns, c)
	c.read.stop()
	c.write.stop()
	c.cond.Broadcast()
	if c.in.src.closed {
		c.in.stop()
		c.out.stop()
		return
	}
	c.in.discardUnread()
	c.out.push(last)
}

// LocalAddr implements net.Conn.
func (c *conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr implements net.Conn.
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline implements net.Conn.
func (c *conn) SetDeadline(t time.Time) error { return c.setDeadlines(t, &c.read, &c.write) }

// SetReadDeadline implements net.Conn.
func (c *conn) SetReadDeadline(t time.Time) error { return c.setDeadlines(t, &c.read) }

// SetWriteDeadline implements net.Conn.
func (c *conn) SetWriteDeadline(t time.Time) error { return c.setDeadlines(t, &c.write) }

func (c *conn) setDeadlines(t time.Time, which ...*deadline) error {
	n := c.proc.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.closed {
		return c.fail("set", net.ErrClosed)
	}
	for _, d := range which {
		d.reset(t, c.cond)
	}
	return nil
}

func (c *conn) fail(op string, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Source: c.local, Addr: c.remote, Err: err}
}
