package process

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestRecover permanently kills two of three servers and recovers using only rainsql commands. It
// copies files from the survivor, recovers the survivor despite a kill -9 during recovery, and
// finally rejoins one of the lost servers with its blocks.
func TestRecover(t *testing.T) {
	if *chaos == 0 {
		t.Parallel()
	}
	c := New(t, program(t), Options{Servers: 3, Args: []string{"--profile", "local"}})
	left := c.Servers[2]
	run := func(status int, args ...string) (out, errs string) {
		t.Helper()
		var o, e bytes.Buffer
		cmd := exec.Command(c.bin, args...)
		cmd.Env = append(os.Environ(), "RAINSQL_CONNECT="+left.Addr())
		cmd.Stdout, cmd.Stderr = &o, &e
		err := cmd.Run()
		if cmd.ProcessState == nil || cmd.ProcessState.ExitCode() != status {
			t.Errorf("%s: %v\n%s%s", strings.Join(args, " "), err, o.String(), e.String())
		}
		return o.String(), e.String()
	}
	local := filepath.Join(t.TempDir(), "local")
	if err := os.WriteFile(local, bytes.Repeat([]byte("a line of text\n"), 200_000), 0o600); err != nil {
		t.Fatal(err)
	}
	want, err := os.ReadFile(local)
	if err != nil {
		t.Fatal(err)
	}
	run(0, "fs", "put", local, "a/file")
	for _, s := range c.Servers {
		s.Kill()
	}

	left.Start()
	for _, args := range [][]string{{"fs", "ls", "--from", "n3"}, {"fs", "get", "--from", "n3", "a/file", "-"}} {
		out, errs := run(0, args...)
		if !strings.Contains(errs, "has no leader") || out != "a/file\n" && out != string(want) {
			t.Errorf("%q: %d bytes, and %s", args, len(out), errs)
		}
	}
	left.Kill()

	left.args = append(left.args, "--recover")
	for _, after := range []time.Duration{5 * time.Second, 5400 * time.Millisecond} {
		left.Start()
		time.Sleep(after)
		left.Kill()
	}
	began := time.Now()
	left.Start()
	if out, _ := run(0, "fs", "cat", "a/file", "--wait", "1m"); out != string(want) {
		t.Errorf("%d bytes", len(out))
	}
	t.Logf("read %v after the start", time.Since(began))
	run(0, "fs", "put", local, "b")

	back := c.Servers[1]
	for _, name := range []string{"node.json", "peers.json", "raft"} {
		if err := os.RemoveAll(filepath.Join(back.Dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	back.args = append(back.args, "--join", left.Addr())
	back.Start()
	c.WaitUntil("it has joined", time.Minute, func() string {
		st, err := back.Status()
		if err != nil {
			return err.Error()
		}
		return st.GetWhyNotReady()
	})
	run(0, "fs", "check")
}
