package pgwire_test

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
)

// dialFrontend connects as user "me" and returns the protocol frontend and its connection.
func dialFrontend(t *testing.T, at string) (*pgproto3.Frontend, net.Conn) {
	t.Helper()
	conn, err := net.Dial("tcp", at)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	if err := conn.SetDeadline(time.Now().Add(time.Minute)); err != nil { // keep a bug from hanging the test
		t.Fatal(err)
	}
	f := pgproto3.NewFrontend(conn, conn)
	f.Send(&pgproto3.StartupMessage{
		ProtocolVersion: pgproto3.ProtocolVersion32,
		Parameters:      map[string]string{"user": "me", "client_encoding": "'utf-8'", "_pq_.x": "1"},
	})
	if err := f.Flush(); err != nil {
		t.Fatal(err)
	}
	if got := receiveUntil(t, f, "ReadyForQuery"); !strings.HasPrefix(got,
		"NegotiateProtocolVersion AuthenticationOk ParameterStatus") {
		t.Fatal(got)
	}
	return f, conn
}

// receiveUntil returns the names of the messages received, up to and including the given last
// message. A row is named by its first value and an error by its code.
func receiveUntil(t *testing.T, f *pgproto3.Frontend, last string) string {
	t.Helper()
	var list []string
	for {
		m, err := f.Receive()
		if err != nil {
			t.Fatal(list, err)
		}
		name := strings.TrimPrefix(fmt.Sprintf("%T", m), "*pgproto3.")
		switch m := m.(type) {
		case *pgproto3.DataRow:
			name = string(m.Values[0])
		case *pgproto3.ErrorResponse:
			name = m.Code
		case *pgproto3.CommandComplete:
			name = string(m.CommandTag)
		}
		list = append(list, name)
		if name == last {
			return strings.Join(list, " ")
		}
	}
}

// parseBind prepares a query and binds it to a portal.
func parseBind(f *pgproto3.Frontend, query, portal string) {
	f.Send(&pgproto3.Parse{Query: query})
	f.Send(&pgproto3.Bind{DestinationPortal: portal})
}

func TestPortals(t *testing.T) {
	f, _ := dialFrontend(t, serve(t))
	f.Send(&pgproto3.Query{String: "BEGIN"})
	parseBind(f, "SELECT n FROM './a.csv'", "p")
	f.Send(&pgproto3.Describe{ObjectType: 'P', Name: "p"})
	f.Send(&pgproto3.Execute{Portal: "p", MaxRows: 2})
	f.Send(&pgproto3.Flush{})
	f.Send(&pgproto3.Execute{Portal: "p", MaxRows: 1}) // the last row
	f.Send(&pgproto3.Execute{Portal: "p", MaxRows: 1})
	f.Send(&pgproto3.Close{ObjectType: 'P', Name: "p"})
	f.Send(&pgproto3.Execute{Portal: "p"})
	parseBind(f, "SELECT 1", "") // this statement is skipped
	f.Send(&pgproto3.Sync{})
	if err := f.Flush(); err != nil {
		t.Fatal(err)
	}
	want := "BEGIN ReadyForQuery ParseComplete BindComplete RowDescription 1 2 PortalSuspended 3 PortalSuspended SELECT 0 CloseComplete 34000 ReadyForQuery"
	if got := receiveUntil(t, f, "ReadyForQuery") + " " + receiveUntil(t, f, "ReadyForQuery"); got != want {
		t.Errorf("%s\nwant %s", got, want)
	}

	f.Send(&pgproto3.Query{String: "ROLLBACK"})
	parseBind(f, "", "")
	f.Send(&pgproto3.Execute{})
	parseBind(f, "SELECT count(*) FROM range(3000000)", "")
	f.Send(&pgproto3.Execute{})
	f.Send(&pgproto3.Flush{})
	if err := f.Flush(); err != nil { // results must arrive even without Sync
		t.Fatal(err)
	}
	want = "ROLLBACK ReadyForQuery ParseComplete BindComplete EmptyQueryResponse ParseComplete BindComplete 3000000 SELECT 1"
	if got := receiveUntil(t, f, "SELECT 1"); got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
}

// An idle portal blocks its query, and is closed when its client disconnects.
func TestPausedPortal(t *testing.T) {
	f, _ := dialFrontend(t, serve(t))
	f.Send(&pgproto3.Query{String: "BEGIN; DECLARE c CURSOR FOR SELECT value FROM range(1000000000000); FETCH 1 FROM c"})
	parseBind(f, "SELECT value FROM range(1000000000000)", "p")
	f.Send(&pgproto3.Execute{Portal: "p", MaxRows: 1})
	f.Send(&pgproto3.Flush{})
	if err := f.Flush(); err != nil {
		t.Fatal(err)
	}
	if got := receiveUntil(t, f, "PortalSuspended"); !strings.HasSuffix(got,
		"ReadyForQuery ParseComplete BindComplete 0 PortalSuspended") {
		t.Error(got)
	}
}

func TestCancel(t *testing.T) {
	at := serve(t)
	c := connect(t, at, "")
	r := c.Exec(t.Context(), "SELECT value FROM range(1000000000000)")
	if !r.NextResult() || !r.ResultReader().NextRow() {
		t.Fatal("no rows")
	}
	if err := c.CancelRequest(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := r.Close(); err == nil || !strings.Contains(err.Error(), "57014") {
		t.Error(err)
	}
	if got := ask(t, c, "SET statement_timeout = 50; SELECT max(value) AS n FROM range(1000000000000)"); got !=
		"SET\nn\n57014: canceling statement due to statement timeout" {
		t.Error(got)
	}
}

// Closing a connection must cancel its statement. Otherwise, the server shutdown at the end of the
// test hangs.
func TestVanishedClient(t *testing.T) {
	f, conn := dialFrontend(t, serve(t))
	f.Send(&pgproto3.Query{String: "SELECT max(value) AS n FROM range(1000000000000)"})
	if err := f.Flush(); err != nil {
		t.Fatal(err)
	}
	if err := conn.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestWrongMessages(t *testing.T) {
	at := serve(t)
	for _, tt := range []struct{ sent, want string }{
		{"Z\x00\x00\x00\x04", "08P01"},
		{"Q\x7f\xff\xff\xff", "08P01"},
		{"Q\x00\x00\x00\x02", "08P01"},
		{"Q\x00\x00\x00\x05x", "08P01"},
		{"B\x00\x00\x00\x06\x00\x00", "08P01"},
		{"F\x00\x00\x00\x0e\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00", "0A000"},
	} {
		f, conn := dialFrontend(t, at)
		if _, err := conn.Write([]byte(tt.sent)); err != nil {
			t.Fatal(err)
		}
		if got := receiveUntil(t, f, tt.want); got != tt.want {
			t.Errorf("%q: %s", tt.sent, got)
		}
	}
}
