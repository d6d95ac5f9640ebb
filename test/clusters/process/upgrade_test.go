package process

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
)

// upgradeFrom is the environment variable that names the commit from which TestUpgrade upgrades.
// Building that commit takes minutes.
const upgradeFrom = "RAINSQL_TEST_UPGRADE_FROM"

// earlier builds the rainsql binary of a commit in a temporary Git worktree.
func earlier(t *testing.T, commit string) string {
	t.Helper()
	dir := t.TempDir()
	tree, bin := filepath.Join(dir, "tree"), filepath.Join(dir, "rainsql")
	run := func(in string, command ...string) {
		t.Helper()
		cmd := exec.Command(command[0], command[1:]...)
		cmd.Dir = in
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", command, err, out)
		}
	}
	run("", "git", "worktree", "add", "--detach", tree, commit)
	defer run("", "git", "worktree", "remove", "--force", tree)
	run(tree, "go", "build", "-o", bin, "./cmd/rainsql")
	return bin
}

// refused uses the current version of rainsql to run a command against a server, and checks that it
// fails with a message that contains the given reason.
func refused(t *testing.T, s *Server, why string, command ...string) {
	t.Helper()
	out, err := exec.Command(program(t), append(command, "--connect", s.Addr())...).CombinedOutput()
	if err == nil || !strings.Contains(string(out), why) {
		t.Errorf("%v: %v, %s; want %s", command, err, out, why)
	}
}

// TestUpgrade performs a rolling upgrade of three servers, as the manual describes, while clients
// modify the namespace, append, read and run queries. No request may be lost or rejected, and no
// change may be delayed for longer than a restart. New settings must not break old servers, and
// commands that need an upgraded leader must report that.
func TestUpgrade(t *testing.T) {
	from := os.Getenv(upgradeFrom)
	if from == "" {
		t.Skip("make upgrade runs it")
	}
	now := program(t)
	c := New(t, earlier(t, from), Options{Servers: 3})
	k, q := &keeper{want: map[string][]byte{}}, newQuerying(t, c, 100_000)
	files := store(t, c)
	k.put(t, files)
	old := strings.HasPrefix(from, "f7d52f5") // later releases support these commands
	if old {
		refused(t, c.Servers[1], "n2 is cordoned but will still get work, because the leader runs an older version", "cordon", "n2")
		refused(t, c.Servers[1], "the server runs an older version", "lead", "n2")
		refused(t, c.Servers[1], "the leader runs an older version", "set")
	}
	load := c.Load(3)
	appending(t, c, func() {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var asking sync.WaitGroup
		defer asking.Wait()
		defer cancel()
		asking.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				q.check(asked[n%len(asked)])
			}
		})
		for i, s := range c.Servers {
			load.Gap()
			began := time.Now()
			s.Terminate()
			if err := s.Wait(time.Minute); err != nil {
				t.Error(s.Name, err)
			}
			s.bin = now
			s.Start()
			c.WaitReady()
			took, gap := time.Since(began), load.Gap()
			t.Logf("%s has the new version after %v; a change took %v at most", s.Name, took, gap)
			if gap > took {
				t.Errorf("no change was acknowledged for %v", gap)
			}
			if old && i == 0 { // the restart moved leadership to an old server
				refused(t, s, "older version of rainsql that cannot transfer leadership to a specific node", "lead", "n1")
			}
			st, err := s.Status()
			if err != nil {
				t.Fatal(err)
			}
			for _, e := range []state.Entry{
				state.NoWork.SettingEntry(state.ID(st.GetId())),
				{Kind: state.Set, Name: state.LogLevelSetting, Value: "debug"},
				state.NoCordon.SettingEntry(state.ID(st.GetId())),
			} {
				if o, err := c.Client(i).Propose(t.Context(), e); err != nil || o.Err != nil {
					t.Errorf("%s=%s: %v, %v", e.Name, e.Value, err, o.Err)
				}
			}
			k.reads(t, files)
		}
	})
	total, err := load.Stop()
	if err != nil {
		t.Error(err)
	}
	k.reads(t, files)
	for _, src := range asked {
		q.check(src)
	}
	t.Logf("%d changes", total)
}
