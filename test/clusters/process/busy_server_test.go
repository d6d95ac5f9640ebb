package process

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	"github.com/jackc/pgx/v5/pgconn"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/rainsql/rainsql/internal/race"
)

// A busyServer sends queries over each of the protocols. Its methods return the first value of the
// result.
type busyServer struct{ addr string }

func (s busyServer) viaHTTP(ctx context.Context, query string) (string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+s.addr+"/query?format=csv",
		strings.NewReader(query))
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s (%w)", response.Status, text, err)
	}
	_, value, _ := strings.Cut(strings.TrimSpace(string(text)), "\n")
	return value, nil
}

func (s busyServer) withPostgres(ctx context.Context, do func(*pgconn.PgConn) (string, error)) (string, error) {
	c, err := pgconn.Connect(ctx, "postgres://me@"+s.addr+"/db?sslmode=disable")
	if err != nil {
		return "", err
	}
	defer c.Close(ctx)
	return do(c)
}

func lastResult(ctx context.Context, c *pgconn.PgConn, query string) (string, error) {
	results, err := c.Exec(ctx, query).ReadAll()
	if err != nil {
		return "", err
	}
	return string(results[len(results)-1].Rows[0][0]), nil
}

func (s busyServer) viaPostgres(ctx context.Context, query string) (string, error) {
	return s.withPostgres(ctx, func(c *pgconn.PgConn) (string, error) { return lastResult(ctx, c, query) })
}

// viaIdleCursors opens several cursors for a query, leaves them idle, and then fetches the second
// row from one of them.
func (s busyServer) viaIdleCursors(ctx context.Context, query string) (string, error) {
	return s.withPostgres(ctx, func(c *pgconn.PgConn) (string, error) {
		for i := range 4 {
			if _, err := lastResult(ctx, c, fmt.Sprintf("DECLARE k%d CURSOR WITH HOLD FOR %s; FETCH 1 FROM k%[1]d",
				i, query)); err != nil {
				return "", err
			}
		}
		time.Sleep(2 * time.Second)
		return lastResult(ctx, c, "FETCH 1 FROM k0")
	})
}

func (s busyServer) viaFlight(ctx context.Context, query string) (string, error) {
	c, err := flightsql.NewClient(s.addr, nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return "", err
	}
	defer c.Close()
	info, err := c.Execute(ctx, query, grpc.MaxCallRecvMsgSize(32<<20)) // the response repeats the query
	if err != nil {
		return "", err
	}
	rows, err := c.DoGet(ctx, info.Endpoint[0].Ticket)
	if err != nil {
		return "", err
	}
	defer rows.Release()
	if !rows.Next() {
		return "", fmt.Errorf("no rows: %w", rows.Err())
	}
	return rows.RecordBatch().Column(0).ValueStr(0), nil
}

var memoryError = regexp.MustCompile(`out of memory \(--memory|needs more than memory_limit`)

// TestMemoryOfBusyServer has 32 clients run joins, sorts, large statements and idle cursors on a
// server with --memory 256MB. The resident set size must stay under 384 MB, and each query must
// return the correct value or a memory error.
func TestMemoryOfBusyServer(t *testing.T) {
	if race.Enabled {
		t.Skip("servers are processes of their own, which the race detector does not see")
	}
	const clients, maxResident = 32, 384_000_000
	rows, span, partitions := 300_000, 3*time.Second, ""
	if *chaos > 0 {
		// The rows of one partition must fit within --query-memory.
		rows, span, partitions = 1_000_000, min(*chaos, time.Minute), "PARTITION BY id % 4"
	}
	c := New(t, program(t), Options{Servers: 1, Args: []string{"--memory", "256MB"}})
	s := busyServer{c.Servers[0].HTTPAddr()}
	if _, err := s.viaHTTP(t.Context(),
		fmt.Sprintf("SELECT value AS id, 'customer-' || value::STRING || '-abcdefghijklmnopqrstuvwxyz' AS s FROM range(%d) INTO 'big.parquet'", rows)); err != nil {
		t.Fatal(err)
	}
	var values, inList strings.Builder
	for i := range rows / 10 {
		fmt.Fprintf(&values, "(%d,'s%[1]d',1.5),", i)
		fmt.Fprintf(&inList, "%d,", i)
	}
	// {n} makes each query unique, which bypasses the result cache.
	workloads := []struct{ name, query, want string }{
		{"join", "SELECT count(*) FROM big a JOIN big b ON a.s = b.s WHERE a.id <> {n}", fmt.Sprint(rows)},
		{"sort", fmt.Sprintf("SELECT count(r) FROM (SELECT row_number() OVER (%s ORDER BY s DESC, id) AS r FROM big WHERE id <> {n})",
			partitions), fmt.Sprint(rows)},
		{"VALUES", "SELECT count(*) FROM (VALUES " + values.String() + "({n},'',0)) v(a, b, c)",
			fmt.Sprint(rows/10 + 1)},
		{"IN list", "SELECT count(*) FROM big WHERE id IN (" + inList.String() + "{n})", fmt.Sprint(rows / 10)},
		{"long literal", "SELECT length('" + strings.Repeat("x", 8*rows) + "') + 0 * {n}", fmt.Sprint(8 * rows)},
		{"idle cursors", "SELECT id, s FROM big WHERE id <> {n}", "1"},
	}
	protocols := []func(context.Context, string) (string, error){s.viaHTTP, s.viaPostgres, s.viaFlight}
	var mu sync.Mutex
	succeeded, refused := map[string]int{}, map[string]int{}
	deadline := time.Now().Add(span)
	var work sync.WaitGroup
	for client := range clients {
		work.Go(func() {
			for round := 0; round == 0 || time.Now().Before(deadline); round++ {
				w := workloads[(client+round)%len(workloads)]
				send := protocols[(client/len(workloads)+round)%len(protocols)]
				if w.name == "idle cursors" {
					send = s.viaIdleCursors
				}
				got, err := send(t.Context(), strings.Replace(w.query, "{n}", fmt.Sprint(-1-client-clients*round), 1))
				mu.Lock()
				switch {
				case err == nil && got == w.want:
					succeeded[w.name]++
				case err != nil && memoryError.MatchString(err.Error()):
					refused[w.name]++
				default:
					t.Errorf("%s: %q, %.500v; want %s", w.name, got, err, w.want)
				}
				mu.Unlock()
			}
		})
	}
	work.Wait()
	peak := c.Servers[0].peak(t)
	t.Logf("peak resident size %d MB; succeeded %v; memory errors %v", peak/1e6, succeeded, refused)
	if peak > maxResident {
		t.Errorf("the server has used %d MB. %s", peak/1e6, c.Servers[0].heap(t))
	}
	// If no memory has leaked, every workload succeeds when run alone.
	for _, w := range workloads[:len(workloads)-1] {
		if got, err := s.viaPostgres(t.Context(), strings.Replace(w.query, "{n}", "-1", 1)); err != nil ||
			got != w.want {
			t.Errorf("%s afterwards: %q, %.500v", w.name, got, err)
		}
	}
}

// TestMemoryOfWideRows sends statements with many columns, long rows or one large constant. The
// resident set size must stay under 384 MB, and each statement must return the correct value or a
// memory error.
func TestMemoryOfWideRows(t *testing.T) {
	if race.Enabled {
		t.Skip("servers are processes of their own, which the race detector does not see")
	}
	long(t)
	const clients, maxResident = 4, 384_000_000
	c := New(t, program(t), Options{Servers: 1, Args: []string{"--memory", "256MB"}})
	s := busyServer{c.Servers[0].HTTPAddr()}
	load := func(columns int, columnType, value string, rows int) func(string) (string, error) {
		return func(table string) (string, error) {
			definitions := make([]string, columns)
			for i := range definitions {
				definitions[i] = fmt.Sprintf("c%d %s", i, columnType)
			}
			row := strings.Repeat(value+"\t", columns-1) + value + "\n"
			return s.withPostgres(t.Context(), func(c *pgconn.PgConn) (string, error) {
				if err := c.Exec(t.Context(), "CREATE TABLE "+table+" ("+strings.Join(definitions, ",")+")").
					Close(); err != nil {
					return "", err
				}
				if _, err := c.CopyFrom(t.Context(), strings.NewReader(strings.Repeat(row, rows)),
					"COPY "+table+" FROM STDIN"); err != nil {
					return "", err
				}
				return lastResult(t.Context(), c, "SELECT count(*) FROM "+table)
			})
		}
	}
	query := func(text string) func(string) (string, error) {
		return func(name string) (string, error) { return s.viaPostgres(t.Context(), text+" AS "+name) }
	}
	list := func(n int, brackets string) func(string) (string, error) {
		return query("SELECT length('" + brackets[:1] + strings.Repeat("1,", n-1) + "1" + brackets[1:] + "'::INT[])")
	}
	for i, w := range []struct {
		name  string
		run   func(name string) (string, error)
		want  string
		alone bool // the statement must also succeed when run alone on the idle server
	}{
		{"wide rows", load(1000, "BIGINT", `\N`, 8200), "8200", false},
		{"long rows", load(1, "TEXT", strings.Repeat("x", 10_000), 5000), "5000", false},
		{"JSON list", list(200_000, "[]"), "200000", true},
		{"array", list(200_000, "{}"), "200000", true},
		{"huge JSON list", list(3_000_000, "[]"), "3000000", false},
		{"huge array", list(3_000_000, "{}"), "3000000", false},
	} {
		var work sync.WaitGroup
		for client := range clients {
			work.Go(func() {
				got, err := w.run(fmt.Sprintf("t%d_%d", i, client))
				if err == nil && got != w.want || err != nil && !memoryError.MatchString(err.Error()) {
					t.Errorf("%s: %q, %.500v; want %s", w.name, got, err, w.want)
				}
			})
		}
		work.Wait()
		if w.alone {
			if got, err := w.run(fmt.Sprint("alone", i)); err != nil || got != w.want {
				t.Errorf("%s on its own: %q, %.500v; want %s", w.name, got, err, w.want)
			}
		}
		peak := c.Servers[0].peak(t)
		t.Logf("peak resident size after %s: %d MB", w.name, peak/1e6)
		if peak > maxResident {
			t.Fatalf("%s: the server has used %d MB. %s", w.name, peak/1e6, c.Servers[0].heap(t))
		}
	}
}
