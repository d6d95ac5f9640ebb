// Package pgwire implements version 3 of the PostgreSQL wire protocol, for clients such as psql,
// drivers and dashboards. Each statement runs in a new engine session that inherits the state of
// the previous one.
//
// One goroutine handles a client's messages. A statement that returns rows runs in a second
// goroutine, which blocks while its rows are sent. A slow client or an idle cursor therefore stalls
// the query and holds its buffers until the remaining rows are spilled to disk (see
// [session.Cursor]). While a statement runs, a third goroutine watches the connection so that a
// disconnect cancels the statement.
package pgwire

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"net"
	"sync"

	"github.com/rainsql/rainsql/server/session"
)

// maxClients is the maximum number of concurrent clients. An idle client uses a few KB.
const maxClients = 1000

type server struct {
	access   session.Access
	tls      *tls.Config // nil if TLS is not configured
	needsTLS bool        // token authentication requires TLS

	mu      sync.Mutex
	clients map[uint32]*client // keyed by the process ID used in cancel requests
}

// Serve serves clients on l until l is closed or ctx is done, and then closes all connections. The
// encryption argument is nil if the server has no certificates.
func Serve(ctx context.Context, l net.Listener, access session.Access, encryption *session.TLS) error {
	s := &server{access: access, clients: map[uint32]*client{}}
	if encryption != nil {
		s.tls, s.needsTLS = encryption.Config.Clone(), !encryption.Optional
		s.tls.NextProtos = []string{"postgresql"}
	}
	ctx, end := context.WithCancelCause(ctx)
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	var open sync.WaitGroup
	defer open.Wait()
	defer end(errShutdown)
	for {
		conn, err := l.Accept()
		switch {
		case err != nil && (ctx.Err() != nil || errors.Is(err, net.ErrClosed)):
			return nil
		case err != nil:
			return err
		}
		open.Go(func() {
			defer func() { _ = conn.Close() }() // all messages have been flushed
			s.serve(ctx, conn)
		})
	}
}

// add registers c and assigns its cancellation ID and key. It returns false if there are too many
// clients.
func (s *server) add(c *client) (ok bool) {
	var random [8]byte
	_, _ = rand.Read(random[:]) // rand.Read never fails
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.clients) >= maxClients {
		return false
	}
	c.id, c.key = binary.BigEndian.Uint32(random[:])>>1, random[4:]
	for s.clients[c.id] != nil || c.id == 0 {
		c.id = (c.id + 1) & (1<<31 - 1)
	}
	s.clients[c.id] = c
	return true
}

func (s *server) remove(c *client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.clients[c.id] == c {
		delete(s.clients, c.id)
	}
}

// cancel cancels the running statement of the client with the given ID if the key matches.
func (s *server) cancel(id uint32, key []byte) {
	s.mu.Lock()
	c := s.clients[id]
	s.mu.Unlock()
	if c != nil && subtle.ConstantTimeCompare(c.key, key) == 1 {
		c.interrupt(errCanceled)
	}
}
