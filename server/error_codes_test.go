package server_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	"github.com/jackc/pgx/v5/pgconn"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/node"
	"github.com/rainsql/rainsql/server"
)

func startServer(t *testing.T) *server.Server {
	t.Helper()
	s, err := server.Start(server.Config{Node: node.Config{
		Dir: t.TempDir(), Name: "n1", Listen: "127.0.0.1:0", Profile: "local", ReserveBytes: 1 << 12, MinFreeBytes: 1,
		Drain: time.Second, QueryMemory: 20e6,
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		http.DefaultClient.CloseIdleConnections()
		if err := s.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	})
	if err := s.WaitReady(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s
}

func post(t *testing.T, s *server.Server, path, body string) (code int, response string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+s.HTTP()+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

func flightError(ctx context.Context, c *flightsql.Client, query string) error {
	info, err := c.Execute(ctx, query)
	if err != nil {
		return err
	}
	r, err := c.DoGet(ctx, info.Endpoint[0].Ticket)
	if err != nil {
		return err
	}
	defer r.Release()
	for r.Next() {
	}
	return r.Err()
}

// TestErrorCodes checks the error codes that a cluster returns to clients. Errors that also exist
// in PostgreSQL must use the SQLSTATE from Appendix A of its manual.
func TestErrorCodes(t *testing.T) {
	s := startServer(t)
	pg, err := pgconn.Connect(t.Context(), "postgres://me@"+s.HTTP()+"/db?sslmode=disable")
	if err != nil {
		t.Fatal(err)
	}
	defer pg.Close(t.Context())
	flight, err := flightsql.NewClient(s.HTTP(), nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer flight.Close()
	manual, err := os.ReadFile("../docs/ERRORS.md")
	if err != nil {
		t.Fatal(err)
	}
	if code, text := post(t, s, "/query",
		"CREATE TABLE t AS SELECT 0 AS n, 'time_limit' AS s, '(' AS p; FROM t INTO 'v.csv'"); code != http.StatusOK {
		t.Fatal(text)
	}
	for _, c := range []struct {
		query, state string
		grpc         codes.Code
	}{
		{"SELECT FROM WHERE", "42601", codes.InvalidArgument},
		{"SELECT nothing FROM t", "42703", codes.InvalidArgument},
		{`SELECT "not supported" FROM t`, "42703", codes.InvalidArgument},
		{"SELECT n FROM t AS a, t AS b", "42702", codes.InvalidArgument},
		{"SELECT nothing(n) FROM t", "42883", codes.InvalidArgument},
		{"SELECT * FROM nothing", "42P01", codes.InvalidArgument},
		{"SELECT * FROM 'no column.csv'", "42P01", codes.InvalidArgument},
		{"SELECT * FROM t WHERE n", "42804", codes.InvalidArgument},
		{"CREATE TABLE t AS SELECT 1 AS n", "42P07", codes.InvalidArgument},
		{"SELECT s::INT FROM t", "22P02", codes.InvalidArgument},
		{"FROM 'v.csv' (columns = (s INT))", "22P02", codes.InvalidArgument},
		{"FROM 'v.csv' (columns = (nothing INT))", "42703", codes.InvalidArgument},
		{"DROP VIEW nothing", "42P01", codes.InvalidArgument},
		{"SELECT 1 // n FROM t", "22012", codes.InvalidArgument},
		{"SELECT 9223372036854775807 + (n + 1) FROM t", "22003", codes.InvalidArgument},
		{"SELECT (SELECT value FROM range(2)) FROM t", "21000", codes.InvalidArgument},
		{"FROM t ASSERT n > 0", "23514", codes.InvalidArgument},
		{"SELECT length(repeat(s, 6000000 + n)) FROM t", "53200", codes.ResourceExhausted},
		{"SET time_limit = '50ms'; SELECT sum(value % 7) FROM range(100000000000000)", "57014", codes.DeadlineExceeded},
	} {
		if code, text := post(t, s, "/query", c.query); code != http.StatusBadRequest {
			t.Errorf("%s: HTTP status %d: %s", c.query, code, text)
		}
		_, err := pg.Exec(t.Context(), c.query).ReadAll()
		if e, ok := errors.AsType[*pgconn.PgError](err); !ok || e.Code != c.state {
			t.Errorf("%s: %v, want SQLSTATE %s", c.query, err, c.state)
		}
		if err := flightError(t.Context(), flight, c.query); status.Code(err) != c.grpc {
			t.Errorf("%s: %v, want %v", c.query, err, c.grpc)
		}
		if row := fmt.Sprintf("| %s | 400 |", c.state); !strings.Contains(string(manual), row) {
			t.Errorf("ERRORS.md has no row with %s", row)
		}
	}
}

// TestCommandErrors checks that invalid requests to /cluster/ are reported as client errors.
func TestCommandErrors(t *testing.T) {
	s := startServer(t)
	for path, want := range map[string]string{
		"logs?grep=%28":             "unclosed group",
		"grep?arg=%5B":              "[",
		"logs?node=nobody":          `server \"nobody\" does not exist`,
		"logs?since=soon":           "expected a duration",
		"nodes?format=nothing":      "nothing",
		"nodes?connect=127.0.0.1:1": "not allowed in HTTP requests",
		"job/show":                  "NAME|ID",
		"job/show?arg=nothing":      `continuous job \"nothing\" does not exist`,
		"set?arg=nothing&arg=1":     "nothing",
		"cordon?arg=nobody":         `node \"nobody\" does not exist`,
	} {
		code, text := post(t, s, "/cluster/"+path, "")
		if code != http.StatusBadRequest || !strings.Contains(text, want) || strings.Contains(text, "cluster cannot") {
			t.Errorf("%s: status %d, %s", path, code, text)
		}
	}
}
