// Package pipelines tests the Kafka and PostgreSQL connectors through the rainsql binary. The
// broker is kfake unless the tests run through "make pipelines", which uses a real one.
package pipelines

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rainsql/rainsql/test/clusters/process"
)

var binaryDir string

func TestMain(m *testing.M) {
	var err error
	if binaryDir, err = os.MkdirTemp("", "rainsql-pipelines-"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	code := m.Run()
	if err := os.RemoveAll(binaryDir); err != nil {
		fmt.Println(err)
		code = 1
	}
	os.Exit(code)
}

var build = sync.OnceValues(func() (string, error) {
	path := filepath.Join(binaryDir, "rainsql")
	cmd := exec.Command("go", "build", "-o", path, "github.com/rainsql/rainsql/cmd/rainsql")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w\n%s", err, out)
	}
	return path, nil
})

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A user runs rainsql in an empty home directory.
type user struct {
	t      testing.TB
	binary string
	home   string
	env    []string
}

func newUser(t testing.TB, env ...string) user {
	t.Helper()
	binary, err := build()
	check(t, err)
	home := t.TempDir()
	return user{t, binary, home, append(env, "HOME="+home, "TMPDIR="+os.TempDir())}
}

// newCluster starts servers that may connect to the given URLs, and returns a user who is connected
// to them. The secrets are lines such as "PGUSER=app".
func newCluster(t testing.TB, servers int, allowed []string, secrets ...string) (user, *process.Cluster) {
	t.Helper()
	u := newUser(t)
	c := process.New(t, u.binary, process.Options{Servers: servers, Args: []string{
		"--allow-places", strings.Join(allowed, ","), "--secrets", u.write("secrets", strings.Join(secrets, "\n")),
	}})
	var addresses []string
	for _, s := range c.Servers {
		addresses = append(addresses, s.Addr())
	}
	u.env = append(u.env, "RAINSQL_CONNECT="+strings.Join(addresses, ","))
	return u, c
}

// in returns a copy of the user for use in a subtest.
func (u user) in(t testing.TB) user {
	u.t = t
	return u
}

// write creates a file in the home directory and returns its path.
func (u user) write(name, text string) string {
	u.t.Helper()
	path := filepath.Join(u.home, name)
	check(u.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (u user) command(args ...string) (stdout, stderr string, err error) {
	cmd := exec.CommandContext(u.t.Context(), u.binary, args...)
	var out, messages bytes.Buffer
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = u.home, u.env, &out, &messages
	err = cmd.Run()
	return out.String(), messages.String(), err
}

// output returns everything that a command prints, whether or not it fails.
func (u user) output(args ...string) string {
	stdout, stderr, _ := u.command(args...)
	return stdout + stderr
}

// run runs a script and returns its CSV rows, without the header.
func (u user) run(script string) string {
	u.t.Helper()
	stdout, stderr, err := u.command("-c", script)
	if err != nil {
		u.t.Fatalf("%.1000s\n%v\n%s", script, err, stderr)
	}
	_, rows, _ := strings.Cut(stdout, "\n")
	return rows
}

// rows is like run(), but returns the error message if the script fails.
func (u user) rows(script string) string {
	stdout, stderr, err := u.command("-c", script)
	if err != nil {
		return stderr
	}
	_, rows, _ := strings.Cut(stdout, "\n")
	return rows
}

func lines(rows ...string) string { return strings.Join(append(rows, ""), "\n") }

func sorted(text string) string { return strings.Join(slices.Sorted(strings.Lines(text)), "") }

func (u user) expect(script string, rows ...string) {
	u.t.Helper()
	if got := u.run(script); got != lines(rows...) {
		u.t.Errorf("%s\ngot:\n%swant:\n%s", script, got, lines(rows...))
	}
}

// expectError checks that a script fails with a message that has all of the given parts.
func (u user) expectError(script string, parts ...string) {
	u.t.Helper()
	_, stderr, err := u.command("-c", script)
	if err == nil || !containsAll(stderr, parts) {
		u.t.Errorf("%.500s\ngot %v: %s\nwant an error with %q", script, err, stderr, parts)
	}
}

func containsAll(text string, parts []string) bool {
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
}

const patience = 2 * time.Minute

// await polls a function until it returns the wanted text.
func await(t testing.TB, want string, get func() string) {
	t.Helper()
	var got string
	for began, pause := time.Now(), 20*time.Millisecond; time.Since(began) < patience; pause = min(2*pause,
		time.Second/4) {
		if got = get(); got == want {
			return
		}
		time.Sleep(pause)
	}
	t.Fatalf("got:\n%.3000s\nwant:\n%.3000s", got, want)
}

func (u user) awaitRows(script string, rows ...string) {
	u.t.Helper()
	await(u.t, lines(rows...), func() string { return u.rows(script) })
}

// awaitOutput waits until a command prints all of the given parts.
func (u user) awaitOutput(command string, parts ...string) {
	u.t.Helper()
	want := fmt.Sprintf("output with %q", parts)
	await(u.t, want, func() string {
		out := strings.Join(strings.Fields(u.output(strings.Fields(command)...)), " ")
		if containsAll(out, parts) {
			return want
		}
		return out
	})
}

// pause pauses a job, and waits until it has stopped.
func (u user) pause(job string) {
	u.t.Helper()
	u.run("PAUSE JOB " + job)
	u.awaitOutput("job show "+job, "paused")
}

// expectNoSecret checks that no file below a directory contains a secret.
func expectNoSecret(t testing.TB, dir, secret string) {
	t.Helper()
	// a server may remove files during the walk
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		if data, _ := os.ReadFile(path); bytes.Contains(data, []byte(secret)) {
			t.Errorf("%s contains the secret", path)
		}
		return nil
	})
}

// messages returns Kafka records for a partition. Each string is a plain value, "KEY=VALUE", or
// "KEY=" for a tombstone.
func messages(partition int32, texts ...string) (records []*kgo.Record) {
	for _, text := range texts {
		r := &kgo.Record{Partition: partition, Value: []byte(text)}
		if key, value, hasKey := strings.Cut(text, "="); hasKey {
			if r.Key, r.Value = []byte(key), nil; value != "" {
				r.Value = []byte(value)
			}
		}
		records = append(records, r)
	}
	return records
}

// texts is the inverse of messages(). It returns one line for each record.
func texts(records []*kgo.Record) string {
	var all strings.Builder
	for _, r := range records {
		if r.Key != nil {
			fmt.Fprintf(&all, "%s=", r.Key)
		}
		fmt.Fprintf(&all, "%s\n", r.Value)
	}
	return all.String()
}

// compacted returns the sorted values that would remain after log compaction of the given records.
func compacted(records []*kgo.Record) string {
	latest := map[string]string{}
	for _, r := range records {
		if latest[string(r.Key)] = string(r.Value); r.Value == nil {
			delete(latest, string(r.Key))
		}
	}
	return lines(slices.Sorted(maps.Values(latest))...)
}
