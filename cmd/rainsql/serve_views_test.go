package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	"github.com/jackc/pgx/v5/pgconn"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/rainsql/rainsql/test/objectstore"
)

func (s *localServer) postgres() *pgconn.PgConn {
	s.t.Helper()
	pg, err := pgconn.Connect(s.t.Context(), "postgres://me@"+s.addr+"/db?sslmode=disable")
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = pg.Close(context.Background()) })
	return pg
}

// postgresRows returns the rows of a query as comma-separated values, joined by spaces.
func postgresRows(t *testing.T, pg *pgconn.PgConn, query string) string {
	t.Helper()
	results, err := pg.Exec(t.Context(), query).ReadAll()
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	var rows []string
	for _, row := range results[len(results)-1].Rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			cells[i] = string(cell)
		}
		rows = append(rows, strings.Join(cells, ","))
	}
	return strings.Join(rows, " ")
}

func TestServeViews(t *testing.T) {
	t.Chdir(t.TempDir())
	store := t.TempDir()
	s := startLocalServer(t, store)
	pg := s.postgres()
	appendToFile(t, "in.csv", "k,n\na,1\nb,2\n")
	postgresRows(t, pg,
		"CREATE MATERIALIZED VIEW sums AS SELECT k, sum(n) AS total FROM './in.csv' FOLLOW GROUP BY k")
	s.run("CREATE TABLE names AS SELECT 'a' AS k, 'Ann' AS name")
	s.run("CREATE MATERIALIZED VIEW named AS FROM sums FOLLOW JOIN names FOLLOW USING (k) TRANSFORM name, total")
	s.run("CREATE JOB top AS FROM sums FOLLOW AGGREGATE max(total) AS most INTO 'top.csv'")
	for query, want := range map[string]string{
		"SELECT * FROM sums ORDER BY k":                                  "a,1 b,2",
		"SELECT * FROM named":                                            "Ann,1",
		"SELECT relname FROM pg_class WHERE relkind = 'm' ORDER BY 1":    "named sums",
		"SELECT matviewname FROM pg_matviews ORDER BY 1":                 "named sums",
		"SELECT tablename FROM pg_tables WHERE tablename LIKE 'name%'":   "names",
		"SELECT count(*) FROM pg_views WHERE schemaname = 'public'":      "0",
		"SELECT count(*) FROM sums a JOIN sums b ON a.total <= b.total ": "3",
	} {
		if got := postgresRows(t, pg, query); got != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
	appendToFile(t, "in.csv", "a,10\n")
	postgresRows(t, pg, "INSERT INTO names VALUES ('b', 'Bo')")
	s.await("FROM named SORT name", "name,total Ann,11 Bo,2")
	s.await("FROM 'top.csv'", "most 11")
	s.fails("DROP JOB sums", "DROP MATERIALIZED VIEW sums")
	s.fails("CREATE MATERIALIZED VIEW sums AS FROM './in.csv' FOLLOW", "already exists")
	s.fails("INSERT INTO sums VALUES ('a', 1)", "view")
	s.fails("CREATE TABLE sums (n INT)", "already exists as a materialized view")
	s.fails(`CREATE OR REPLACE VIEW "sums" AS SELECT 1 AS n`, "already exists as a materialized view")
	s.fails("FROM range(1) INTO 'sums.mview' (format = 'csv')", "only its own job")
	s.fails("DROP TABLE sums", "MATERIALIZED VIEW")
	s.fails("CREATE MATERIALIZED VIEW top2 AS FROM './in.csv' FOLLOW TRANSFORM 1 // (n - 2) AS x", "division by zero")
	s.await("FROM system.jobs TRANSFORM name", "name sums named top")

	s.stop()
	if got := runOnStore(t, store, "--format", "csv", "-c", "FROM sums SORT k"); got != "k,total\na,11\nb,2\n" {
		t.Errorf("without a server: %q", got)
	}
	runOnStore(t, store, "fs", "check")
	appendToFile(t, "in.csv", "b,20\n")
	s = startLocalServer(t, store)
	s.await("FROM named SORT name", "name,total Ann,11 Bo,22")
	s.await("FROM 'top.csv'", "most 22")

	s.run("SELECT 1 AS n INTO 'named.csv'") // a file with the same name must not prevent DROP
	s.run("DROP JOB top; DROP MATERIALIZED VIEW named; DROP MATERIALIZED VIEW sums")
	results, err := s.postgres().Exec(t.Context(), "DROP MATERIALIZED VIEW IF EXISTS sums").ReadAll()
	if err != nil || results[0].CommandTag.String() != "DROP MATERIALIZED VIEW" {
		t.Error(results, err)
	}
	s.fails("FROM sums", "sums")
	s.await("FROM system.files TRANSFORM name", "name named.csv names.parquet top.csv")
}

// A client that reads a materialized view receives a notice if the view's job is not running.
func TestServeStaleView(t *testing.T) {
	t.Chdir(t.TempDir())
	s := startLocalServer(t, t.TempDir())
	appendToFile(t, "in.csv", "n\n1\n")
	s.run("CREATE MATERIALIZED VIEW v AS FROM './in.csv' FOLLOW TRANSFORM 6 // n AS x")
	cfg, err := pgconn.ParseConfig("postgres://me@" + s.addr + "/db?sslmode=disable")
	if err != nil {
		t.Fatal(err)
	}
	var notices string
	cfg.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { notices += n.Message }
	pg, err := pgconn.ConnectConfig(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer pg.Close(context.Background())
	read := func() string {
		notices = ""
		if got := postgresRows(t, pg, "FROM v"); got != "6" {
			t.Fatalf("got %q, want 6", got)
		}
		return notices
	}
	if got := read(); got != "" {
		t.Errorf("a running job: %s", got)
	}
	s.run("PAUSE JOB v")
	if got := read(); !strings.Contains(got, "its job is paused") {
		t.Errorf("a paused job: %q", got)
	}
	appendToFile(t, "in.csv", "0\n")
	s.run("RESUME JOB v")
	s.await("FROM system.jobs TRANSFORM left(status, 7) AS status", "status failing")
	if got := read(); !strings.Contains(got, "its job is failing: ") || !strings.Contains(got, "division by zero") {
		t.Errorf("a failing job: %q", got)
	}
}

// TestServeViewChanges follows a view with EMIT CHANGES over each protocol.
func TestServeViewChanges(t *testing.T) {
	t.Chdir(t.TempDir())
	s := startLocalServer(t, t.TempDir())
	s.run("CREATE TABLE t AS SELECT 1 AS n")
	s.run("CREATE MATERIALIZED VIEW v AS FROM t FOLLOW AGGREGATE sum(n) AS total")
	const query = "FROM v FOLLOW EMIT CHANGES"
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
	defer cancel()

	resp := s.post(ctx, query)
	defer resp.Body.Close()
	overHTTP := bufio.NewScanner(resp.Body)
	overHTTP.Scan() // skip the header line

	pg, copied := s.postgres(), make(chan struct{})
	fromCopy, toCopy := io.Pipe()
	go func() {
		defer close(copied)
		_, err := pg.CopyTo(ctx, toCopy, "COPY ("+query+") TO STDOUT (FORMAT csv)")
		toCopy.CloseWithError(err)
	}()
	defer func() { cancel(); fromCopy.Close(); <-copied }()
	overPostgres := bufio.NewScanner(fromCopy)

	flight, err := flightsql.NewClient(s.addr, nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer flight.Close()
	info, err := flight.Execute(ctx, query)
	if err != nil {
		t.Fatal(err)
	}
	batches, err := flight.DoGet(ctx, info.Endpoint[0].Ticket)
	if err != nil {
		t.Fatal(err)
	}
	defer batches.Release()

	expect := func(want ...string) {
		t.Helper()
		got := map[string][]string{}
		for name, lines := range map[string]*bufio.Scanner{"HTTP": overHTTP, "PostgreSQL": overPostgres} {
			for len(got[name]) < len(want) && lines.Scan() {
				got[name] = append(got[name], lines.Text())
			}
		}
		for len(got["Flight SQL"]) < len(want) && batches.Next() {
			b := batches.RecordBatch()
			for i := range int(b.NumRows()) {
				got["Flight SQL"] = append(got["Flight SQL"], b.Column(0).ValueStr(i)+","+b.Column(1).ValueStr(i))
			}
		}
		for _, name := range []string{"HTTP", "PostgreSQL", "Flight SQL"} {
			if !slices.Equal(got[name], want) {
				t.Errorf("%s: got %q, want %q", name, got[name], want)
			}
		}
	}
	expect("insert,1")
	s.run("INSERT INTO t VALUES (2)")
	expect("delete,1", "insert,3")
}

// TestServeViewUnderLoad checks that each read of a view sees the result of exactly one epoch, even
// while the view's sorted runs are being merged.
func TestServeViewUnderLoad(t *testing.T) {
	t.Chdir(t.TempDir())
	s := startLocalServer(t, t.TempDir())
	appendToFile(t, "in.csv", "k,n\n0,0\n")
	s.run("SET checkpoint_interval = '1ms';" +
		"CREATE MATERIALIZED VIEW v AS FROM './in.csv' FOLLOW AGGREGATE sum(n) AS total, count(*) AS c BY k")
	s.run("CREATE MATERIALIZED VIEW w AS FROM v FOLLOW AGGREGATE sum(total) AS total, sum(c) AS c")
	const rounds = 150
	for i := range rounds {
		appendToFile(t, "in.csv", fmt.Sprintf("%d,%d\n%d,-%[2]d\n", i%7, i+1, i%11))
		if got := s.run("FROM v AGGREGATE sum(total) AS total"); got != "total\n0\n" {
			t.Fatalf("round %d: %q", i, got)
		}
	}
	s.await("FROM w", fmt.Sprintf("total,c 0,%d", 2*rounds+1))
}

func TestServeViewsOfObjects(t *testing.T) {
	t.Chdir(t.TempDir())
	objects := objectstore.Start(t)
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	for _, name := range []string{"AWS_ENDPOINT_URL", "AWS_REGION", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"} {
		t.Setenv(name, objects.Getenv(name))
	}
	s := startLocalServer(t, t.TempDir())
	old := "n\n" + strings.Repeat("1\n", 50000)
	objects.Put("b/log/a.csv", old)
	s.run("SELECT 5 AS n INTO 's3://b/t.parquet'")
	s.run("CREATE MATERIALIZED VIEW of_log AS FROM 's3://b/log/*.csv' FOLLOW AGGREGATE sum(n) AS total")
	s.run("CREATE MATERIALIZED VIEW of_table AS FROM 's3://b/t.parquet' FOLLOW AGGREGATE sum(n) AS total")
	s.await("FROM of_table", "total 5")
	objects.Put("b/log/a.csv", old+"2\n")
	s.run("SELECT 7 AS n INTO 's3://b/t.parquet' (mode = 'replace')")
	s.await("FROM of_log", "total 50002")
	s.await("FROM of_table", "total 7")
}
