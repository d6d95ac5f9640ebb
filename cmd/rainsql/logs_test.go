package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestLogs checks that the logs of two servers are merged.
func TestLogs(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"n1/logs/rainsql-2026-01-01T00-00-00.000.log": `{"level":"info","time":"2026-01-01T10:00:00Z","msg":"began"}` +
			"\n",
		"n1/logs/rainsql.log": `{"level":"warn","time":"2026-01-01T10:00:02.5Z","msg":"a job failed","job":17,"reason":"no \"room\""}` +
			"\n" + `{"level":"info","time":"2026`,
		"n2/logs/rainsql.log": `{"level":"debug","time":"2026-01-01T10:00:01Z","msg":"x"}` +
			"\n" + `{"level":"error","time":"2026-01-01T10:00:03Z","msg":"ended","job":18}` + "\n",
	} {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	addrs := servers(t, dir, nil, "n1", "n2")
	const (
		began  = "2026-01-01T10:00:00.000Z INFO  n1 began\n"
		debug  = "2026-01-01T10:00:01.000Z DEBUG n2 x\n"
		failed = "2026-01-01T10:00:02.500Z WARN  n1 a job failed job=17 reason=\"no \\\"room\\\"\"\n"
		ended  = "2026-01-01T10:00:03.000Z ERROR n2 ended job=18\n"
	)
	for i, s := range []struct {
		args string
		code int
		out  string
		errs string
	}{
		{args: "", out: began + debug + failed + ended},
		{args: "--level warn", out: failed + ended},
		{args: "--job 17", out: failed},
		{args: "--node n2", out: debug + ended},
		{args: "--grep be(gan|come)", out: began},
		{args: "--since 1m"},
		{args: "--level loud", code: 1, errs: "unrecognized level"},
		{args: "--grep (", code: 1, errs: "unclosed group"},
	} {
		code, out, errs := invoke(t, "",
			append([]string{"logs", "--connect", addrs[i%2]}, strings.Fields(s.args)...)...)
		if code != s.code || out != s.out || !strings.Contains(errs, s.errs) || s.errs == "" && errs != "" {
			t.Errorf("rainsql logs %s: exit status %d, standard output %q, standard error %q\nwant %d, %q, %q",
				s.args, code, out, errs, s.code, s.out, s.errs)
		}
	}
}

// TestLogsFollowed checks that new log lines are shown, including after a rotation, until the
// command is interrupted.
func TestLogsFollowed(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	addrs := servers(t, dir, nil, "n1", "n2")
	logged := 0
	add := func(server string, lines int) {
		t.Helper()
		path := filepath.Join(dir, server, "logs")
		if err := os.MkdirAll(path, 0o700); err != nil {
			t.Fatal(err)
		}
		f, err := os.OpenFile(filepath.Join(path, "rainsql.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		for range lines {
			logged++
			if _, err := fmt.Fprintf(f, `{"level":"info","time":"2999-01-01T00:00:00Z","msg":"%d"}`+"\n",
				logged); err != nil {
				t.Fatal(err)
			}
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
	in, out, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	interrupted := errors.New("interrupted")
	ended := make(chan error, 1)
	go func() {
		cmd := newRoot(&commonFlags{std: streams{in: os.Stdin, out: out, err: os.Stderr}})
		cmd.SetArgs([]string{"logs", "-f", "--connect", addrs[0]})
		cmd.SilenceErrors, cmd.SilenceUsage = true, true
		ended <- errors.Join(cmd.ExecuteContext(ctx), out.Close())
	}()
	lines := bufio.NewScanner(in)
	expect := func(first, last int) {
		t.Helper()
		var got, want []int
		for n := first; n <= last; n++ {
			want = append(want, n)
			var at int
			if !lines.Scan() {
				t.Fatal("the command has ended", lines.Err())
			}
			if _, err := fmt.Sscan(lines.Text()[strings.LastIndexByte(lines.Text(), ' ')+1:], &at); err != nil {
				t.Fatal(err)
			}
			got = append(got, at)
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Fatalf("%v, not %v", got, want)
		}
	}
	add("n1", 3)
	add("n2", 3)
	expect(1, 6)
	add("n1", 2)
	if err := os.Rename(filepath.Join(dir, "n1", "logs", "rainsql.log"),
		filepath.Join(dir, "n1", "logs", "rainsql-2999-01-01T00-00-00.000.log")); err != nil {
		t.Fatal(err)
	}
	add("n1", 2)
	add("n2", 1)
	expect(7, 11)
	cancel(interrupted)
	if err := <-ended; !errors.Is(err, interrupted) {
		t.Error(err)
	}
	if err := in.Close(); err != nil {
		t.Error(err)
	}
}
