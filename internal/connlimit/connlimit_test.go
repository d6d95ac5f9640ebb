package connlimit_test

import (
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/rainsql/rainsql/internal/connlimit"
	"github.com/rainsql/rainsql/test/pipes"
)

// connect opens a connection to l and returns both ends.
func connect(t *testing.T, from *pipes.Listener, l net.Listener) (client, server net.Conn) {
	t.Helper()
	dialed := make(chan net.Conn)
	go func() {
		c, _ := from.Dial(t.Context(), "") // Dial cannot fail here
		dialed <- c
	}()
	server, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	return <-dialed, server
}

func isOpen(client, server net.Conn) bool {
	go func() { _, _ = server.Write([]byte{1}) }() // the read below reports the outcome
	_, err := io.ReadFull(client, make([]byte, 1))
	return err == nil
}

func TestStrangersDisplaceOnlyOneAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from := pipes.New("127.0.0.1")
		l := connlimit.Wrap(from, connlimit.Limits{Pending: 2, Authenticated: 1})
		userClient, user := connect(t, from, l)
		nodeClient, node := connect(t, from, l)
		if err := connlimit.MarkAuthenticated(user.LocalAddr()); err != nil {
			t.Fatal(err)
		}
		connlimit.Exempt(node.LocalAddr())
		var clients, servers []net.Conn
		for range 5 {
			client, server := connect(t, from, l)
			clients, servers = append(clients, client), append(servers, server)
		}
		for i, want := range []bool{false, false, false, true, true} {
			if got := isOpen(clients[i], servers[i]); got != want {
				t.Errorf("stranger %d is open: %t", i, got)
			}
		}
		if !isOpen(userClient, user) || !isOpen(nodeClient, node) {
			t.Error("an authenticated connection was closed")
		}

		if err := connlimit.MarkAuthenticated(user.LocalAddr()); err != nil {
			t.Errorf("a second request on the same connection: %v", err)
		}
		if err := connlimit.MarkAuthenticated(servers[4].LocalAddr()); !errors.Is(err, connlimit.ErrTooMany) {
			t.Errorf("a second user: %v", err)
		}
		_, _ = user.Close(), user.Close()
		if err := connlimit.MarkAuthenticated(servers[4].LocalAddr()); err != nil {
			t.Errorf("a second user after the first has left: %v", err)
		}
		if err := connlimit.MarkAuthenticated(servers[3].LocalAddr()); !errors.Is(err, connlimit.ErrTooMany) {
			t.Errorf("closing twice freed two slots: %v", err)
		}
	})
}

type failingListener struct {
	net.Listener
	failures int
}

func (l *failingListener) Accept() (net.Conn, error) {
	if l.failures--; l.failures >= 0 {
		return nil, syscall.EMFILE
	}
	return l.Listener.Accept()
}

func TestAcceptSurvivesErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from := pipes.New("127.0.0.1")
		l := connlimit.Wrap(&failingListener{from, 100}, connlimit.ForProcess(0))
		if !isOpen(connect(t, from, l)) {
			t.Error("the connection is closed")
		}
		if err := l.Close(); err != nil {
			t.Error(err)
		}
		if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("after Close: %v", err)
		}
	})
}
