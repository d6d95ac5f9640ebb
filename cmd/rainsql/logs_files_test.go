package main

import (
	"bufio"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestLogsOfFiles checks that watched files are merged by timestamp, regardless of the line order
// within each file.
func TestLogsOfFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	at := func(server, name string) string { return filepath.Join(dir, server, "watched", name) }
	for path, text := range map[string]string{
		at("n1", "app.log.1"): "2026-01-01T10:00:00Z INFO began\n2026-01-01T10:00:01Z ERROR one\n",
		at("n1", "app.log"):   "\tat one.java:1\n2026-01-01T10:00:09Z INFO ended\n2026-01-01T09:00:00Z WARN of a slow clock\n",
		at("n2", "web.log"): `{"level":"error","time":"2026-01-01T10:00:03Z","msg":"two","n":2}` + "\n\n" +
			"2026-01-01 10:00:02 UTC [7] LOG:  three\nE0101 10:00:05.000000 7 x.go:1] four\n",
		at("n2", "odd.log"): "no time at all\n",
	} {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	old := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	for _, path := range []string{at("n2", "web.log"), at("n2", "odd.log")} {
		if err := os.Chtimes(path, old, old); err != nil {
			t.Fatal(err)
		}
	}
	addrs := servers(t, dir, nil, "n1", "n2")
	app, web, odd := at("n1", "app.log"), at("n2", "web.log"), at("n2", "odd.log")
	four := time.Date(2026, 1, 1, 10, 0, 5, 0, time.Local).UTC().Format("2006-01-02T15:04:05.000Z") + " ERROR n2 " +
		web + ": E0101 10:00:05.000000 7 x.go:1] four\n"
	lines := map[string]string{
		"slow": "2026-01-01T09:00:00.000Z WARN  n1 " + app + ": WARN of a slow clock\n",
		"0":    "2026-01-01T10:00:00.000Z INFO  n1 " + app + ": INFO began\n",
		"1":    "2026-01-01T10:00:01.000Z ERROR n1 " + app + ": ERROR one\n\tat one.java:1\n",
		"3":    "2026-01-01T10:00:02.000Z INFO  n2 " + web + ": [7] LOG:  three\n",
		"2":    "2026-01-01T10:00:03.000Z ERROR n2 " + web + ": two n=2\n\n",
		"9":    "2026-01-01T10:00:09.000Z INFO  n1 " + app + ": INFO ended\n",
		"odd":  "2026-01-01T12:00:00.000Z       n2 " + odd + ": no time at all\n",
	}
	for i, s := range []struct {
		args, out, errs string // the field named out lists the names of the expected lines
		code            int
	}{
		{args: "", out: "slow 0 1 3 2 4 9 odd"},
		{args: "--level warn", out: "slow 1 2 4"},
		{args: "--grep one.java --level error", out: "1"},
		{args: "--grep one.java -C1", out: "0 1 9"},
		{args: "--grep one.java -B1 app.log", out: "0 1"},
		{args: "--grep one.java -A2 app.log", out: "slow 1 9"}, // sorted by timestamp
		{args: "--since 2026-01-01T10:00:02Z --until 2026-01-01T10:00:03Z", out: "3 2"},
		{args: "--until 2026-01-01T10:00Z", out: "slow 0"},
		{args: "app* --node n1", out: "slow 0 1 9"},
		{args: "ap.log web.log --level error", out: "2 4", code: 2, errs: "ap.log: no matching file on any server"},
		{args: "--since 10m"},
		{args: "-f --until 10m", code: 2, errs: "--follow and --until cannot be used together"},
		{args: "--job 7 app.log", code: 2, errs: "--job applies only to the servers' own logs"},
	} {
		var want strings.Builder
		for name := range strings.FieldsSeq(s.out) {
			if name == "4" {
				want.WriteString(four)
			} else {
				want.WriteString(lines[name])
			}
		}
		code, out, errs := invoke(t, "",
			append([]string{"logs", "--connect", addrs[i%2]}, strings.Fields(s.args)...)...)
		if code != s.code || out != want.String() || !strings.Contains(errs, s.errs) || s.errs == "" && errs != "" {
			t.Errorf("rainsql logs %s: exit status %d, standard error %q, standard output\n%swant %d,\n%s",
				s.args, code, errs, out, s.code, want.String())
		}
	}
}

// TestLogsOfFilesFollowed checks that lines appended to watched files are shown regardless of their
// timestamps, even if the files are rotated.
func TestLogsOfFilesFollowed(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "n2", "watched", "app.log")
	add := func(text string) {
		t.Helper()
		f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.WriteString(text); err != nil {
			t.Fatal(err)
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	add("2026-01-01T10:00:00Z ERROR before\n")
	addrs := servers(t, dir, nil, "n1", "n2")
	in, out, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	interrupted := errors.New("interrupted")
	ended := make(chan error, 1)
	go func() {
		cmd := newRoot(&commonFlags{std: streams{in: os.Stdin, out: out, err: os.Stderr}})
		cmd.SetArgs([]string{
			"logs", "-f", "--since", "2026-01-01", "--level", "error", "--connect", addrs[0], "app.log",
		})
		cmd.SilenceErrors, cmd.SilenceUsage = true, true
		ended <- errors.Join(cmd.ExecuteContext(ctx), out.Close())
	}()
	lines := bufio.NewScanner(in)
	expect := func(want ...string) {
		t.Helper()
		for _, w := range want {
			if !lines.Scan() || !strings.HasSuffix(lines.Text(), w) {
				t.Fatalf("%q, not %q: %v", lines.Text(), w, lines.Err())
			}
		}
	}
	expect("ERROR before")
	add("2020-01-01T10:00:00Z ERROR one\n\tat one.java:1\n2020-01-01T10:00:00Z INFO x\n")
	expect("ERROR one", "one.java:1")
	if err := os.Rename(path, path+".1"); err != nil {
		t.Fatal(err)
	}
	add("2020-01-01T10:00:00Z ERROR two\n")
	expect("ERROR two")
	cancel(interrupted)
	if err := <-ended; !errors.Is(err, interrupted) {
		t.Error(err)
	}
	if err := in.Close(); err != nil {
		t.Error(err)
	}
}
