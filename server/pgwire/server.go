// Package pgwire answers the clients of PostgreSQL: psql, drivers, dashboards. It speaks version 3 of their protocol, and runs each statement in a session of
// the engine that goes on from the one before.
//
// One goroutine handles a client's messages. A statement that returns rows runs in a second one, which
// waits while its rows are sent. So a slow client or an idle cursor holds the query back, along with
// its buffers, until the remaining rows are moved to disk (paused_rows.go). A third goroutine watches
// the connection while a statement runs, since a disconnect cancels the statement.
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

// maxClients is how many clients are served at once. One without a statement costs a few KB.
const maxClients = 1000

type server struct {
	access   session.Access
	tls      *tls.Config // nil: there is none
	needsTLS bool        // for a login with a token

	mu      sync.Mutex
	clients map[uint32]*client // by the number that cancels their statements
}

// Serve serves the clients of a listener until it is closed or ctx ends, which closes all
// connections. encryption is nil where there are no certificates.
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

// add gives a client its number and its key; ok is false if there are too many.
func (s *server) add(c *client) (ok bool) {
	var random [8]byte
	_, _ = rand.Read(random[:]) // it never fails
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

// cancel ends the statement that a client runs, if the key is its.
func (s *server) cancel(id uint32, key []byte) {
	s.mu.Lock()
	c := s.clients[id]
	s.mu.Unlock()
	if c != nil && subtle.ConstantTimeCompare(c.key, key) == 1 {
		c.interrupt(errCanceled)
	}
}
