package flightsql_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/apache/arrow-go/v18/arrow/flight"
	client "github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/server/flightsql"
	"github.com/rainsql/rainsql/server/session"
	"github.com/rainsql/rainsql/test/pipes"
)

// access is a session.Access that accepts a fixed set of tokens and reports each query's outcome on
// its "ended" channel.
type access struct {
	session.Access
	tokens []string // if empty, authentication is disabled
	ended  chan error
}

func (a access) Identify(c session.Credentials) (session.Caller, error) {
	switch {
	case len(a.tokens) == 0:
		return a.Access.Identify(c)
	case !slices.Contains(a.tokens, c.Token):
		return session.Caller{}, session.ErrLogin
	}
	return session.Caller{Name: "user", Role: "write", Token: c.Token}, nil
}

func (a access) Open(ctx context.Context) (*engine.Session, func(error) error, error) {
	s, done, err := a.Access.Open(ctx)
	return s, func(err error) error {
		if a.ended != nil {
			a.ended <- err
		}
		return done(err)
	}, err
}

// followed is a streaming query that initially returns one row.
const followed = "FROM './a.csv' FOLLOW"

func newFollowed(t *testing.T) access {
	t.Helper()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("a.csv", []byte("n\n1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	e := engine.New(engine.Config{})
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
	return access{Access: session.Open(e), ended: make(chan error, 1)}
}

func TestCancel(t *testing.T) {
	a := newFollowed(t)
	c := connect(t, listen(t, a))
	info, err := c.Execute(t.Context(), followed)
	if err != nil {
		t.Fatal(err)
	}
	r, err := c.DoGet(t.Context(), info.Endpoint[0].Ticket)
	if err != nil || !r.Next() || r.RecordBatch().NumRows() != 1 {
		t.Fatalf("no first row: %v", err)
	}
	defer r.Release()
	done, err := c.CancelFlightInfo(t.Context(), &flight.CancelFlightInfoRequest{Info: info})
	if err != nil || done.Status != flight.CancelStatusCancelled {
		t.Errorf("%v, %v", done, err)
	}
	if r.Next() || status.Code(r.Err()) != codes.Canceled {
		t.Errorf("the rows go on, or end with %v", r.Err())
	}
	if err := <-a.ended; err == nil {
		t.Error("the query has ended well")
	}
	if _, err := c.CancelFlightInfo(t.Context(),
		&flight.CancelFlightInfoRequest{Info: info}); status.Code(err) != codes.NotFound {
		t.Errorf("cancelled twice: %v", err)
	}
}

func TestVanishedClients(t *testing.T) {
	a := newFollowed(t)
	at := listen(t, a)
	for _, fetches := range []bool{false, true} {
		c, err := client.NewClient(at, nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			t.Fatal(err)
		}
		info, err := c.Execute(t.Context(), followed)
		if err != nil {
			t.Fatal(err)
		}
		if fetches {
			r, err := c.DoGet(t.Context(), info.Endpoint[0].Ticket)
			if err != nil || !r.Next() {
				t.Fatalf("no first row: %v", err)
			}
			defer r.Release()
		}
		if err := c.Close(); err != nil {
			t.Error(err)
		}
		if err := <-a.ended; err == nil {
			t.Error("the query has ended well")
		}
	}
}

// A query that is waiting to be fetched must end when the connection closes, without waiting for
// the ticket to expire.
func TestDisconnectEndsBlockedQuery(t *testing.T) {
	a := newFollowed(t)
	c, err := client.NewClient(listen(t, a), nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Execute(t.Context(), "FROM range(1000000000000)"); err != nil {
		t.Fatal(err)
	}
	if _, err := c.ExecuteUpdate(t.Context(), "FROM range(1000000) INTO './meanwhile.csv'"); err != nil ||
		<-a.ended != nil {
		t.Fatal(err)
	}
	if err := c.Close(); err != nil {
		t.Error(err)
	}
	if err := <-a.ended; !errors.Is(err, context.Canceled) {
		t.Errorf("the query ended with %v", err)
	}
}

// An abandoned query ends after a minute, whether or not the client has started fetching rows.
func TestForgottenResults(t *testing.T) {
	a := newFollowed(t)
	if err := os.WriteFile("a.csv", []byte("n\n"+strings.Repeat("1234567890\n", 1_000_000)), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, fetches := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			a.ended = make(chan error, 1)
			l := pipes.New("127.0.0.1")
			ended := make(chan error, 1)
			ctx, end := context.WithCancel(context.Background())
			go func() { ended <- flightsql.Serve(ctx, l, a) }()
			c, err := client.NewClient("passthrough:///pipe", nil, nil, grpc.WithContextDialer(l.Dial),
				grpc.WithTransportCredentials(insecure.NewCredentials()))
			if err != nil {
				t.Fatal(err)
			}
			info, err := c.Execute(ctx, "FROM './a.csv'")
			if err != nil {
				t.Fatal(err)
			}
			if fetches {
				if _, err := c.Client.DoGet(ctx, info.Endpoint[0].Ticket); err != nil { // never read from the stream
					t.Fatal(err)
				}
			}
			begin := time.Now()
			if err := <-a.ended; err == nil {
				t.Error("the query has ended well")
			}
			if took := time.Since(begin); took < time.Minute || took > 2*time.Minute {
				t.Errorf("it took %v", took)
			}
			if !fetches {
				if _, err := c.DoGet(ctx, info.Endpoint[0].Ticket); status.Code(err) != codes.NotFound {
					t.Errorf("a forgotten result gives %v", err)
				}
			}
			end()
			if err := errors.Join(c.Close(), <-ended); err != nil {
				t.Error(err)
			}
		})
	}
}

// A call times out after a minute if the client sends nothing.
func TestSilentClients(t *testing.T) {
	a := newFollowed(t)
	synctest.Test(t, func(t *testing.T) {
		l := pipes.New("127.0.0.1")
		ended := make(chan error, 1)
		go func() { ended <- flightsql.Serve(t.Context(), l, a) }()
		c, err := client.NewClient("passthrough:///pipe", nil, nil, grpc.WithContextDialer(l.Dial),
			grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			t.Fatal(err)
		}
		put, err := c.Client.DoPut(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := put.Recv(); status.Code(err) != codes.DeadlineExceeded {
			t.Errorf("the call ends with %v", err)
		}
		if err := errors.Join(c.Close(), l.Close(), <-ended); err != nil {
			t.Error(err)
		}
	})
}

func TestLogin(t *testing.T) {
	a := newFollowed(t)
	a.ended, a.tokens = nil, []string{"secret"}
	c := connect(t, listen(t, a))
	query := func(ctx context.Context) string {
		_, err := c.Execute(ctx, "FROM './a.csv'")
		return status.Code(err).String()
	}
	if got := query(t.Context()); got != "Unauthenticated" {
		t.Errorf("without a token: %s", got)
	}
	if got := query(metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer wrong")); got !=
		"Unauthenticated" {
		t.Errorf("with a wrong token: %s", got)
	}
	if _, err := c.Client.AuthenticateBasicToken(t.Context(), "anna",
		"wrong"); status.Code(err) != codes.Unauthenticated {
		t.Errorf("a wrong password gives %v", err)
	}
	ctx, err := c.Client.AuthenticateBasicToken(t.Context(), "anna", "secret")
	if err != nil {
		t.Fatal(err)
	}
	sent, _ := metadata.FromOutgoingContext(ctx)
	if got := sent.Get("authorization"); len(got) != 1 || got[0] != "Bearer secret" {
		t.Errorf("the login gives %q", got)
	}
	if got := query(ctx); got != "OK" {
		t.Errorf("after the login: %s", got)
	}
}

// Without authentication, the server accepts only local clients.
func TestOtherMachines(t *testing.T) {
	for peer, want := range map[string]codes.Code{
		"127.0.0.1": codes.OK, "::1": codes.OK, "192.0.2.1": codes.PermissionDenied,
	} {
		l, a := pipes.New(peer), newFollowed(t)
		ended := make(chan error, 1)
		go func() { ended <- flightsql.Serve(t.Context(), l, a) }()
		c, err := client.NewClient("passthrough:///pipe", nil, nil, grpc.WithContextDialer(l.Dial),
			grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.GetTableTypes(t.Context()); status.Code(err) != want {
			t.Errorf("%s: %v", peer, err)
		}
		if err := errors.Join(c.Close(), l.Close(), <-ended); err != nil {
			t.Error(err)
		}
	}
}

func TestSessionOptions(t *testing.T) {
	c := serve(t)
	set := func(options map[string]any) string {
		t.Helper()
		values, err := flight.NewSessionOptionValues(options)
		if err != nil {
			t.Fatal(err)
		}
		done, err := c.SetSessionOptions(t.Context(), &flight.SetSessionOptionsRequest{SessionOptions: values})
		if err != nil {
			t.Fatal(err)
		}
		for name, fault := range done.Errors {
			return name + " " + fault.Value.String()
		}
		return ""
	}
	for _, tt := range []struct {
		options map[string]any
		want    string
	}{
		{map[string]any{"catalog": "rainsql", "row_limit": int64(1)}, ""},
		{map[string]any{"catalog": "other"}, "catalog INVALID_VALUE"},
		{map[string]any{"colour": "red"}, "colour INVALID_NAME"},
		{map[string]any{"timezone": "Nowhere"}, "timezone INVALID_VALUE"},
	} {
		if got := set(tt.options); got != tt.want {
			t.Errorf("%v: %q", tt.options, got)
		}
	}
	options, err := c.GetSessionOptions(t.Context(), &flight.GetSessionOptionsRequest{})
	if err != nil || len(options.SessionOptions) != 2 || options.SessionOptions["row_limit"].GetInt64Value() != 1 {
		t.Errorf("%v, %v", options, err)
	}
	info, err := c.Execute(t.Context(), "FROM a")
	if got := rowsOf(c, info, err); !strings.Contains(got, "row_limit = 1") {
		t.Errorf("the option does nothing: %s", got)
	}
	if _, err := c.CloseSession(t.Context(), &flight.CloseSessionRequest{}); err != nil {
		t.Error(err)
	}
	info, err = c.Execute(t.Context(), "FROM a")
	if got := rowsOf(c, info, err); !strings.HasSuffix(got, "2,y") {
		t.Errorf("the option outlives its session: %s", got)
	}
	tx, err := c.BeginTransaction(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := tx.Commit(t.Context()); err != nil {
		t.Error(err)
	}
}

// Two users who share a connection, as they might through a proxy, must not share results or
// definitions.
func TestIdentitiesAreSeparate(t *testing.T) {
	a := newFollowed(t)
	a.ended, a.tokens = nil, []string{"ann", "bob"}
	c := connect(t, listen(t, a))
	ann := metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer ann")
	bob := metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer bob")
	if _, err := c.ExecuteUpdate(ann, "LET mine = (FROM range(3))"); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Execute(bob, "FROM mine"); status.Code(err) != codes.InvalidArgument {
		t.Errorf("bob reads ann's LET: %v", err)
	}
	info, err := c.Execute(ann, "FROM mine")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.DoGet(bob, info.Endpoint[0].Ticket); status.Code(err) != codes.NotFound {
		t.Errorf("bob uses ann's ticket: %v", err)
	}
	if _, err := c.CancelFlightInfo(bob,
		&flight.CancelFlightInfoRequest{Info: info}); status.Code(err) != codes.NotFound {
		t.Errorf("bob cancels ann's query: %v", err)
	}
	r, err := c.DoGet(ann, info.Endpoint[0].Ticket)
	if err != nil || !r.Next() || r.RecordBatch().NumRows() != 3 {
		t.Fatalf("ann uses her ticket afterwards: %v", err)
	}
	r.Release()
}

// A request that exceeds the memory budget fails without breaking the connection or leaking memory.
func TestRequestBeyondMemory(t *testing.T) {
	budget := op.NewMemory(4 << 20)
	a := newFollowed(t)
	a.ended, a.Access.(*session.LocalAccess).Budget = nil, budget
	c := connect(t, listen(t, a))
	if _, err := c.Execute(t.Context(),
		"SELECT 1"+strings.Repeat(" ", 8<<20)); status.Code(err) != codes.ResourceExhausted {
		t.Errorf("a large request: %v", err)
	}
	if _, err := c.ExecuteUpdate(t.Context(), "SET parallelism = 1"+strings.Repeat(" ", 100<<10)); err != nil {
		t.Errorf("a smaller request afterwards: %v", err)
	}
	for deadline := time.Now().Add(time.Minute); budget.Used() != 0; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d bytes are still reserved", budget.Used())
		}
	}
}
