// Package connlimit limits the connections of a listener, so that unauthenticated clients cannot
// exhaust a server's file descriptors or memory, or lock out its users.
//
// A connection is pending until its client has authenticated. Pending and authenticated connections
// have separate limits. When the pending limit is reached, the oldest pending connection is closed,
// so health checks and logins still get through.
package connlimit

import (
	"container/list"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/rainsql/rainsql/internal/errkind"
)

// Limits specifies the maximum numbers of open connections for a listener. Both must be positive.
type Limits struct{ Pending, Authenticated int }

// ForProcess returns the limits for one port of this process, leaving most file descriptors for
// other uses. The memory argument is the process's memory limit in bytes, or 0 if there is no
// limit.
func ForProcess(memory int64) Limits {
	const bytesPerConnection = 256 << 10 // four times the memory of an idle connection
	files := maxOpenFiles()
	l := Limits{Pending: max(4, min(256, files/8)), Authenticated: max(4, min(10_000, files/2))}
	if memory > 0 {
		l.Authenticated = min(l.Authenticated, max(1000, int(memory/bytesPerConnection)))
	}
	return l
}

// ErrTooMany is wrapped by the error that MarkAuthenticated returns when the limit is reached.
var ErrTooMany = errkind.TooManyConnections.New("too many connections")

const (
	// gracePeriod is the minimum age at which a pending connection may be closed in favor of a
	// newer one.
	gracePeriod = 500 * time.Millisecond
	// retryPause is the delay after a failed Accept and between checks for a free slot.
	retryPause = 20 * time.Millisecond
)

type listener struct {
	net.Listener
	limits    Limits
	closed    chan struct{}
	closeOnce sync.Once

	mu            sync.Mutex
	pending       list.List // *conn elements, oldest first
	authenticated int
}

// Wrap returns a listener that enforces limits. Its Accept method must be called from a single
// goroutine. Accept retries after errors such as EMFILE and fails only when the listener is closed.
func Wrap(l net.Listener, limits Limits) net.Listener {
	return &listener{Listener: l, limits: limits, closed: make(chan struct{})}
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	for {
		accepted, err := l.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil, err
		}
		if err != nil {
			if !l.pause() {
				return nil, net.ErrClosed
			}
			continue
		}
		c := &conn{Conn: accepted, listener: l}
		for !l.addPending(c) {
			if !l.pause() {
				return nil, errors.Join(net.ErrClosed, accepted.Close())
			}
		}
		return c, nil
	}
}

// pause waits before a retry. It returns false if the listener was closed.
func (l *listener) pause() bool {
	select {
	case <-l.closed:
		return false
	case <-time.After(retryPause):
		return true
	}
}

// addPending tries to register c as pending, evicting the oldest pending connection if necessary.
// It reports whether it succeeded.
func (l *listener) addPending(c *conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.pending.Len() >= l.limits.Pending {
		oldest := l.pending.Front().Value.(*conn)
		if time.Since(oldest.accepted) < gracePeriod {
			return false
		}
		oldest.release()
		_ = oldest.Conn.Close() // the connection's owner sees an error on its next read
	}
	c.accepted = time.Now()
	c.element = l.pending.PushBack(c)
	return true
}

// Close implements net.Listener. Open connections stay open.
func (l *listener) Close() error {
	l.closeOnce.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

// conn is an accepted connection. The fields after "accepted" are guarded by the listener's mutex.
type conn struct {
	net.Conn
	listener *listener
	accepted time.Time
	element  *list.Element // entry in listener.pending; nil once the connection is authenticated or closed
	counted  bool          // counted in listener.authenticated
}

// release frees the connection's slot. The listener's mutex must be held.
func (c *conn) release() {
	if c.element != nil {
		c.listener.pending.Remove(c.element)
		c.element = nil
	}
	if c.counted {
		c.listener.authenticated--
		c.counted = false
	}
}

// Close implements net.Conn.
func (c *conn) Close() error {
	c.listener.mu.Lock()
	c.release()
	c.listener.mu.Unlock()
	return c.Conn.Close()
}

// localAddr is a local address that refers back to its connection. The local address is the only
// value that TLS, net/http and gRPC all pass through to the code that authenticates a request.
type localAddr struct {
	net.Addr
	conn *conn
}

// LocalAddr implements net.Conn.
func (c *conn) LocalAddr() net.Addr { return localAddr{c.Conn.LocalAddr(), c} }

// MarkAuthenticated records that the client of the connection with this local address has
// authenticated. If the listener is at its limit, it returns an error, the connection stays
// pending, and the request should be rejected. Repeated calls, and calls with addresses from other
// listeners, have no effect.
func MarkAuthenticated(local net.Addr) error {
	addr, ok := local.(localAddr)
	if !ok {
		return nil
	}
	c, l := addr.conn, addr.conn.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case c.element == nil:
		return nil
	case l.authenticated >= l.limits.Authenticated:
		return fmt.Errorf("%w: the server allows %d; close some and retry", ErrTooMany, l.limits.Authenticated)
	}
	c.release()
	c.counted = true
	l.authenticated++
	return nil
}

// Exempt removes the connection with this local address from all limits. It is intended for
// connections between servers, whose number grows with the size of the cluster.
func Exempt(local net.Addr) {
	if addr, ok := local.(localAddr); ok {
		addr.conn.listener.mu.Lock()
		defer addr.conn.listener.mu.Unlock()
		addr.conn.release()
	}
}
