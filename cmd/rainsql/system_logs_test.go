package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/node"
)

// TestSystemLogs checks that logs from several days and servers are read as one table, and that
// filters prune files without changing the result.
func TestSystemLogs(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, server := range []string{"n1", "n2"} {
		folder := filepath.Join(dir, server, "watched")
		if err := os.MkdirAll(folder, 0o755); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"app", "web"} {
			var text strings.Builder
			for day := range 4 {
				for hour := range 24 {
					fmt.Fprintf(&text, "2026-01-%02dT%02d:00:00Z %s %s of %s\n",
						day+1, hour, []string{"INFO", "ERROR"}[hour%2], name, server)
				}
			}
			if err := os.WriteFile(filepath.Join(folder, name+".log"), []byte(text.String()), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	addrs := serversWith(t, dir, func(c *node.Config) { c.ShipLogs = true }, "n1", "n2")
	ask := func(query string) string {
		t.Helper()
		code, out, errs := invoke(t, "", "-c", query, "--connect", addrs[0])
		if code != 0 {
			t.Fatalf("%s: %s", query, errs)
		}
		return out
	}
	const lines = "n\n384\n" // two servers, two logs, four days
	for began := time.Now(); ask("FROM system.logs AGGREGATE count(*) AS n") !=
		lines; time.Sleep(50 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatal("the lines do not come")
		}
	}
	app := filepath.Join(dir, "n1", "watched", "app.log")
	files := regexp.MustCompile(`\{(\d+) of 16 files`)
	for _, s := range []struct {
		filter string
		count  int
		files  string // number of files read, out of 16 (one per server, log and day); "" for none
	}{
		{"node = 'n1'", 192, "8"},
		{"node <> 'n1' AND level = 'error'", 96, "8"},
		{"node IN ('n2', 'n3') OR file LIKE '%web.log'", 288, "12"},
		{"file = '" + app + "'", 96, "4"},
		{"node = 'n3'", 0, ""},
		{"time = TIMESTAMP '2026-01-02 00:00:00'", 4, "4"},
		{"time < TIMESTAMP '2026-01-02 00:00:00'", 96, "4"},
		{"time <= TIMESTAMP '2026-01-02 00:00:00'", 100, "8"},
		{"TIMESTAMP '2026-01-03 23:00:00' < time", 96, "8"},
		{"time >= TIMESTAMP '2026-01-03 23:00:00'", 100, "8"},
		{"time BETWEEN TIMESTAMP '2026-01-02 05:00:00' AND TIMESTAMP '2026-01-02 06:00:00' AND node = 'n1'", 4, "2"},
		{"NOT (time < TIMESTAMP '2026-01-04 00:00:00')", 96, "4"},
		{"time < now() - INTERVAL '10 minutes'", 384, "16"},
		{"time > now() - INTERVAL '10 minutes'", 0, ""},
		{"time > TIMESTAMP '2026-01-04 00:00:00' OR message LIKE '%T05:00:00Z%'", 104, "16"},
		{"message LIKE '%ERROR web of%'", 96, "16"},
		{"contains(message, 'of n2') AND level = 'error'", 96, "16"},
		{"message ~ 'ERROR.*app of n1$'", 48, "16"},
		{"line = 1", 4, "16"},
		{"node IS NULL", 0, ""},
		{"service = 'web' AND node = 'n1'", 96, "8"},
		{"text = 'app of n2' AND level = 'error'", 48, "16"},
		{"arrived - time > INTERVAL '100 days'", 384, "16"},
		{"status IS NULL AND address IS NULL AND duration IS NULL", 384, "16"},
	} {
		want := fmt.Sprintf("n\n%d\n", s.count)
		if got := ask("FROM system.logs FILTER " + s.filter + " AGGREGATE count(*) AS n"); got != want {
			t.Errorf("%s: %q, not %q", s.filter, got, want)
		}
		// LIMIT prevents file pruning.
		if got := ask("FROM system.logs LIMIT 1000 FILTER " + s.filter + " AGGREGATE count(*) AS n"); got != want {
			t.Errorf("%s behind a LIMIT: %q, not %q", s.filter, got, want)
		}
		read := ""
		if found := files.FindStringSubmatch(ask("EXPLAIN FROM system.logs FILTER " + s.filter)); found != nil {
			read = found[1]
		}
		if read != s.files {
			t.Errorf("%s: reads %q of 16 files, not %q", s.filter, read, s.files)
		}
	}
	if got, want := ask("FROM system.logs FILTER file = '"+app+
		"' SORT line LIMIT 1 TRANSFORM * EXCEPT (arrived), arrived > TIMESTAMP '2026-06-01 00:00:00' AS late"),
		"time,level,node,file,line,message,fields,text,service,address,method,path,status,bytes,duration,late\n"+
			"2026-01-01T00:00:00Z,info,n1,"+app+
			",1,2026-01-01T00:00:00Z INFO app of n1,,app of n1,app,,,,,,,true\n"; got != want {
		t.Errorf("%q, not %q", got, want)
	}
	if got := ask("FROM system.logs AS a JOIN system.logs AS b ON a.message = b.message AND a.line = 1 AND b.node = 'n1' TRANSFORM a.message SORT message"); got !=
		"message\n2026-01-01T00:00:00Z INFO app of n1\n2026-01-01T00:00:00Z INFO web of n1\n" {
		t.Error(got)
	}
}
