package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/server"
)

// A localServer is an in-process `rainsql serve`.
type localServer struct {
	t    *testing.T
	addr string
	stop func()
}

func startLocalServer(t *testing.T, store string) *localServer {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ready, ended := make(chan struct{}), make(chan error, 1)
	go func() {
		ended <- server.ServeLocal(ctx, l, netip.MustParseAddrPort(l.Addr().String()), server.LocalConfig{
			Store: sdfs.Config{Dir: store}, Memory: 2 << 30, OnReady: func(bool) { close(ready) },
			Warn: func(text string) { t.Log(text) },
		})
	}()
	<-ready
	s := &localServer{t: t, addr: l.Addr().String(), stop: sync.OnceFunc(func() {
		http.DefaultClient.CloseIdleConnections()
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})}
	t.Cleanup(s.stop)
	return s
}

// post sends a query and returns the response, whose rows are CSV. The caller must close its body.
func (s *localServer) post(ctx context.Context, query string) *http.Response {
	s.t.Helper()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+s.addr+"/query?format=csv",
		strings.NewReader(query))
	if err != nil {
		s.t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	return resp
}

func (s *localServer) try(query string) (text string, ok bool) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 30*time.Second)
	defer cancel()
	resp := s.post(ctx, query)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return string(body), err == nil && resp.StatusCode == http.StatusOK
}

func (s *localServer) run(query string) string {
	s.t.Helper()
	text, ok := s.try(query)
	if !ok {
		s.t.Fatalf("%s: %s", query, text)
	}
	return text
}

func (s *localServer) fails(query, want string) {
	s.t.Helper()
	if text, ok := s.try(query); ok || !strings.Contains(text, want) {
		s.t.Errorf("%s: got %q, want an error with %q", query, text, want)
	}
}

// await repeats a query until its output, with the lines joined by spaces, equals the want
// argument.
func (s *localServer) await(query, want string) {
	s.t.Helper()
	for began := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		text, _ := s.try(query)
		if got := strings.ReplaceAll(strings.TrimSpace(text), "\n", " "); got == want {
			return
		} else if time.Since(began) > 15*time.Second {
			jobs, _ := s.try("FROM system.jobs TRANSFORM name, status, reason")
			s.t.Fatalf("%s: got %q, want %q\n%s", query, got, want, jobs)
		}
	}
}

func appendToFile(t *testing.T, name, text string) {
	t.Helper()
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteString(text); err != nil {
		t.Fatal(err)
	}
}

// runOnStore runs rainsql on an embedded store and returns its standard output.
func runOnStore(t *testing.T, store string, args ...string) string {
	t.Helper()
	code, out, errs := invoke(t, "", append(args, "--data", store)...)
	if code != 0 {
		t.Fatal(args, errs)
	}
	return out
}

const jobStatuses = "FROM system.jobs TRANSFORM name, status"

func TestServeJobs(t *testing.T) {
	t.Chdir(t.TempDir())
	store := filepath.Join(t.TempDir(), "store")
	s := startLocalServer(t, store)
	s.await(jobStatuses, "name,status")
	if _, err := os.Stat(store); err == nil {
		t.Error("listing the jobs has created the store")
	}
	s.fails("SHOW NODES", "requires a cluster")
	s.fails("FROM system.tasks", "requires a cluster")
	s.fails("PAUSE JOB none", "none")

	appendToFile(t, "in.csv", "n\n1\n2\n")
	s.run("CREATE JOB copy AS FROM './in.csv' FOLLOW INTO 'copy.csv'")
	s.await("FROM 'copy.csv'", "n 1 2")
	s.await("FROM system.jobs TRANSFORM name, status, rows", "name,status,rows copy,running,2")
	if text := s.run("SHOW JOBS"); !strings.HasPrefix(text, "id,name,status,user,submitted,") {
		t.Error(text)
	}
	s.fails("CREATE JOB copy AS FROM './in.csv' FOLLOW INTO 'other.csv'", "already exists")
	s.fails("CREATE JOB second AS FROM './in.csv' FOLLOW INTO 'copy.csv'", "conflicts with job copy")
	s.fails(`CREATE JOB "a b" AS FROM './in.csv' FOLLOW INTO 'other.csv'`, "the name must consist of")

	s.run("PAUSE JOB copy")
	appendToFile(t, "in.csv", "3\n")
	s.stop()
	s = startLocalServer(t, store)
	s.await(jobStatuses, "name,status copy,paused")
	s.await("FROM 'copy.csv'", "n 1 2")
	s.run("RESUME JOB copy")
	s.await("FROM 'copy.csv'", "n 1 2 3")
	s.run("CREATE OR REPLACE JOB copy AS FROM './in.csv' FOLLOW TRANSFORM n * 10 AS n INTO 'copy.csv'")
	appendToFile(t, "in.csv", "4\n")
	s.await("FROM 'copy.csv'", "n 1 2 3 40")

	s.stop()
	appendToFile(t, "in.csv", "5\n")
	s = startLocalServer(t, store)
	// the job must resume even though no statement has referred to any job since the restart
	s.await("FROM 'copy.csv'", "n 1 2 3 40 50")
	s.run("DROP JOB copy DRAIN")
	s.await(jobStatuses, "name,status")
	s.await("FROM system.files TRANSFORM name", "name copy.csv")
	s.stop()

	startLocalServer(t, store)
	runOnStore(t, store, "-c", "FROM 'copy.csv'") // a server without jobs does not lock the store
}

func TestServeJobInAnotherDirectory(t *testing.T) {
	first, second, store := t.TempDir(), t.TempDir(), t.TempDir()
	absolute := filepath.Join(first, "in.csv")
	appendToFile(t, absolute, "n\n1\n")
	appendToFile(t, filepath.Join(second, "in.csv"), "n\n7\n8\n")
	t.Chdir(first)
	s := startLocalServer(t, store)
	s.run("CREATE MATERIALIZED VIEW near AS FROM './in.csv' FOLLOW")
	s.run(fmt.Sprintf("CREATE MATERIALIZED VIEW far AS FROM '%s' FOLLOW", absolute))
	s.stop()

	t.Chdir(second)
	appendToFile(t, absolute, "2\n")
	s = startLocalServer(t, store)
	s.await("FROM far SORT n", "n 1 2")
	s.await("SELECT name FROM system.jobs WHERE reason LIKE '%another directory%'", "name near")
	s.await("FROM near", "n 1")
	s.stop()

	t.Chdir(first)
	startLocalServer(t, store).await("FROM near SORT n", "n 1 2")
}

func TestServeJobsOverEmptySources(t *testing.T) {
	t.Chdir(t.TempDir())
	s := startLocalServer(t, t.TempDir())
	appendToFile(t, "app.log", "")
	appendToFile(t, "header.csv", "k\n")
	appendToFile(t, "empty.jsonl", "")
	s.run("CREATE TABLE t (k STRING, n INT)")
	s.run("CREATE JOB sums AS FROM t FOLLOW AGGREGATE sum(n) AS total BY k INTO 'sums.csv'")
	for name, source := range map[string]string{
		"of_table": "t", "of_log": "'./app.log'", "of_header": "'./header.csv'",
		"of_declared": "'./empty.jsonl' (columns = (n INT))",
	} {
		s.run("CREATE MATERIALIZED VIEW " + name + " AS FROM " + source + " FOLLOW AGGREGATE count(*) AS c")
		s.await("FROM "+name, "c 0")
	}
	s.run("CREATE MATERIALIZED VIEW lines AS FROM './app.log' FOLLOW")
	s.await("FROM lines", "line")
	s.run("INSERT INTO t VALUES ('a', 2)")
	appendToFile(t, "app.log", "started\n")
	appendToFile(t, "header.csv", "a\n")
	appendToFile(t, "empty.jsonl", `{"n": 1}`+"\n")
	for _, name := range []string{"of_table", "of_log", "of_header", "of_declared"} {
		s.await("FROM "+name, "c 1")
	}
	s.await("FROM lines", "line started")
	s.await("FROM 'sums.csv'", "k,total a,2")
}

func TestServeRestoresJobs(t *testing.T) {
	t.Chdir(t.TempDir())
	appendToFile(t, "in.csv", "n\n1\n2\n")
	appendToFile(t, "more.csv", "3\n")
	runOnStore(t, "old", "fs", "put", "in.csv", "in.csv")
	s := startLocalServer(t, "old")
	s.run("CREATE MATERIALIZED VIEW v AS FROM 'in.csv' FOLLOW AGGREGATE sum(n) AS total")
	s.stop()
	runOnStore(t, "old", "backup", "saved")

	for i := range 5 { // make sure that the restored files get different IDs than the originals
		runOnStore(t, "new", "fs", "put", "more.csv", fmt.Sprint("unrelated", i))
	}
	runOnStore(t, "new", "restore", "saved")
	runOnStore(t, "new", "restore", "saved")
	runOnStore(t, "new", "fs", "append", "more.csv", "in.csv")
	startLocalServer(t, "new").await("FROM v", "total 6")
}

// A job holds back a new local file because the file may be incomplete. DRAIN must read that file
// anyway.
func TestServeDrainsNewFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	s := startLocalServer(t, t.TempDir())
	for _, extension := range []string{"csv.gz", "parquet"} {
		s.run("FROM range(3) INTO './in1." + extension + "'")
		s.run("CREATE JOB j AS FROM './in*." + extension + "' FOLLOW AGGREGATE count(*) AS n INTO '" +
			extension + ".csv'")
		s.run("FROM range(4) INTO './in2." + extension + "'; DROP JOB j DRAIN")
		s.await("FROM system.jobs AGGREGATE count(*) AS jobs", "jobs 0")
		s.await("FROM '"+extension+".csv'", "n 7")
	}
}
