package main

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// awaitOutput repeats a query as the admin until its CSV output equals the want argument.
func (s *testServer) awaitOutput(query, want string) {
	s.t.Helper()
	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		_, got, errs := invoke(s.t, "", "-c", query, "--format", "csv", "--connect", s.Addr(), "--certs", "certs/boss")
		if got == want {
			return
		} else if time.Since(began) > 15*time.Second {
			s.t.Fatalf("%s: got %q, want %q; %s", query, got, want, errs)
		}
	}
}

// TestViewsOnServer tests materialized views on a server: the roles that they require, their audit
// log records, and their backup and restore.
func TestViewsOnServer(t *testing.T) {
	t.Chdir(t.TempDir())
	makeCerts(t)
	s := startServer(t, "--certs=certs/n1")
	reader, writer := s.admin("token", "add", "r", "--role", "read"), s.admin("token", "add", "w", "--role", "write")
	expect := func(token, query string, want int) {
		t.Helper()
		if status, text := s.query(token, query); status != want {
			t.Fatalf("%s: status %d, want %d: %s", query, status, want, text)
		}
	}
	appendToFile(t, "in.csv", "n\n1\n")
	appendToFile(t, "more.csv", "1\n")
	s.admin("fs", "put", "in.csv", "in.csv")
	const create = "CREATE MATERIALIZED VIEW v AS FROM 'in.csv' FOLLOW AGGREGATE sum(n) AS total"
	expect(reader, create, http.StatusForbidden)
	expect(writer, create, http.StatusOK)
	expect(writer, "CREATE MATERIALIZED VIEW w AS FROM v FOLLOW TRANSFORM -total AS total", http.StatusOK)
	expect(reader, "FROM v", http.StatusOK)
	expect(writer, "FROM v FOLLOW EMIT CHANGES LIMIT 1", http.StatusOK)
	expect(reader, "DROP MATERIALIZED VIEW v", http.StatusForbidden)
	for range 20 { // run enough epochs to trigger a merge
		s.admin("fs", "append", "more.csv", "in.csv")
		time.Sleep(60 * time.Millisecond)
	}
	s.awaitOutput("FROM w", "total\n-21\n")
	s.awaitOutput("SELECT count(*) > 0 AS merged FROM system.files WHERE name LIKE '%-m-%'", "merged\ntrue\n")
	s.admin("backup", "saved")
	expect(writer, "DROP MATERIALIZED VIEW w", http.StatusOK)
	s.waitForLog(`"audit"`, "remove files", "w.mview")
	log, err := os.ReadFile(filepath.Join(*s.flags.data, "logs", "rainsql.log"))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, `"audit"`) && strings.Contains(line, "system/jobs/") {
			t.Errorf("a job's own files are audited: %s", line)
		}
	}

	restored := startServer(t, "--certs=certs/n1")
	restored.admin("restore", "saved", "--cluster")
	restored.admin("fs", "append", "more.csv", "in.csv")
	restored.awaitOutput("FROM w", "total\n-22\n")
}
