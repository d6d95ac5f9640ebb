package pgwire_test

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/server/pgwire"
	"github.com/rainsql/rainsql/server/session"
	"github.com/rainsql/rainsql/test/pipes"
)

// TestSlowClients checks that a client is disconnected if it stalls for a minute within a message
// or while reading a result. Shorter stalls and idle time between statements are allowed.
func TestSlowClients(t *testing.T) {
	query, err := (&pgproto3.Query{String: "FROM range(1000000)"}).Encode(nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name    string
		parts   [][]byte // parts of the query, with pauses before, between and after
		pause   time.Duration
		dropped bool
	}{
		{"stops within a message", [][]byte{query[:8]}, 2 * time.Minute, true},
		{"pauses within a message", [][]byte{query[:8], query[8:]}, 50 * time.Second, false},
		{"takes nothing", [][]byte{query}, 2 * time.Minute, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e := engine.New(engine.Config{})
				l := pipes.New("127.0.0.1")
				ctx, end := context.WithCancel(t.Context())
				ended := make(chan error, 1)
				go func() { ended <- pgwire.Serve(ctx, l, session.Open(e), nil) }()
				c, err := l.Dial(ctx, "")
				if err != nil {
					t.Fatal(err)
				}
				logIn(t, c)
				time.Sleep(time.Hour)
				for _, part := range tt.parts {
					time.Sleep(tt.pause)
					if _, err := c.Write(part); err != nil {
						t.Fatal(err)
					}
				}
				time.Sleep(tt.pause)
				if rows, err := countRows(c); (err != nil) != tt.dropped || !tt.dropped && rows != 1_000_000 {
					t.Errorf("%d rows: %v", rows, err)
				}
				end()
				if err := errors.Join(c.Close(), <-ended, e.Close()); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

func logIn(t *testing.T, c net.Conn) {
	t.Helper()
	start, err := (&pgproto3.StartupMessage{
		ProtocolVersion: pgproto3.ProtocolVersion30, Parameters: map[string]string{"user": "me"},
	}).Encode(nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Write(start); err != nil {
		t.Fatal(err)
	}
	if _, err := countRows(c); err != nil {
		t.Fatal(err)
	}
}

// countRows counts DataRow messages until ReadyForQuery.
func countRows(c io.ReadWriter) (rows int, err error) {
	messages := pgproto3.NewFrontend(c, c)
	for {
		switch m, err := messages.Receive(); m.(type) {
		case *pgproto3.DataRow:
			rows++
		case *pgproto3.ReadyForQuery:
			return rows, nil
		default:
			if err != nil {
				return rows, err
			}
		}
	}
}
