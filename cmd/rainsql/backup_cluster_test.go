package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/node"
	"github.com/rainsql/rainsql/server"
)

// TestRestoreCluster checks that a new cluster restores settings, tokens and jobs from a backup,
// and that each job resumes at the first row that it had not read.
func TestRestoreCluster(t *testing.T) {
	t.Chdir(t.TempDir())
	certs := makeCerts(t)
	for name, text := range map[string]string{"unrelated": "x", "in.csv": "n\n1\n2\n", "more.csv": "3\n"} {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	start := func() func(want int, args ...string) string {
		addr := serversWith(t, t.TempDir(), func(c *node.Config) {
			c.Certs, c.Streams = certs, server.Config{}.NodeConfig().Streams
		}, "n1")[0]
		return func(want int, args ...string) string {
			t.Helper()
			if !slices.Contains(args, "--certs") {
				args = append(args, "--certs", "certs/boss")
			}
			code, out, errs := invoke(t, "", append(args, "--connect", addr)...)
			if code != want {
				t.Fatal(args, code, errs)
			}
			return out + errs
		}
	}
	waitFor := func(run func(int, ...string) string, file, want string) {
		t.Helper()
		got := ""
		for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(20 * time.Millisecond) {
			if strings.Contains(run(0, "fs", "ls"), file+"\n") {
				if got = run(0, "fs", "cat", file); got == want {
					return
				}
			}
		}
		t.Fatalf("%s has %q, not %q", file, got, want)
	}

	first := start()
	secret := strings.TrimSpace(first(0, "token", "add", "reports", "--role", "read"))
	first(0, "set", "replicas", "2")
	first(0, "fs", "put", "in.csv", "in.csv")
	if code, _, errs := invoke(t, "", "cert", "client", "loader", "--role", "write"); code != 0 {
		t.Fatal(errs)
	}
	first(0, "-c", "CREATE JOB rows AS FROM 'in.csv' FOLLOW INTO 'rows.csv'", "--certs", "certs/loader")
	first(0, "-c", "CREATE JOB sums AS FROM 'in.csv' FOLLOW AGGREGATE sum(n) AS total INTO 'sums.csv'")
	waitFor(first, "rows.csv", "n\n1\n2\n")
	waitFor(first, "sums.csv", "total\n3\n")
	first(0, "-c", "PAUSE JOB sums")
	first(0, "backup", "saved")

	second := start()
	for range 5 { // make sure that the restored files get different IDs than the originals
		second(0, "fs", "put", "-f", "unrelated", "unrelated")
		second(0, "fs", "rm", "unrelated")
	}
	if out := second(0, "restore", "saved", "--cluster"); !strings.Contains(out,
		"3 settings, 1 token and 2 continuous jobs restored") {
		t.Error(out)
	}
	second(0, "restore", "saved", "--cluster") // run it again, as if retrying after an error
	second(0, "fs", "append", "more.csv", "in.csv")
	waitFor(second, "rows.csv", "n\n1\n2\n3\n")
	if out := second(0, "jobs"); !strings.Contains(out, "sums") || !strings.Contains(out, "paused") {
		t.Error(out)
	}
	second(0, "-c", "RESUME JOB sums")
	waitFor(second, "sums.csv", "total\n6\n")
	if out := second(0, "set", "--format", "csv"); !strings.Contains(out, "replicas,2,") {
		t.Error(out)
	}
	if out := second(0, "fs", "cat", "sums.csv", "--token", secret); out != "total\n6\n" {
		t.Error(out)
	}

	second(0, "backup", "again")
	var saved struct {
		Jobs []struct {
			Name         string
			WithoutAdmin bool `json:"without_admin"`
		}
	}
	text, err := os.ReadFile(filepath.Join("again", "cluster.json"))
	if err == nil {
		err = json.Unmarshal(text, &saved)
	}
	if err != nil || len(saved.Jobs) != 2 {
		t.Fatal(saved, err)
	}
	for _, job := range saved.Jobs {
		if isWriters := job.Name == "rows"; job.WithoutAdmin != isWriters {
			t.Errorf("restored job %s: without admin rights: %t", job.Name, job.WithoutAdmin)
		}
	}
	if out := second(0, "restore", "saved", "--cluster", "-f"); !strings.Contains(out,
		"existing jobs keep their progress") {
		t.Errorf("no warning about replacing the output of jobs: %s", out)
	}
}
