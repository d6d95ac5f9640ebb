package main

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestGrep searches the files of two servers, connecting to each in turn.
func TestGrep(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write := func(server, name, text string) {
		t.Helper()
		folder := filepath.Join(dir, server, "watched")
		if err := os.MkdirAll(folder, 0o755); err != nil {
			t.Fatal(err)
		}
		writeLog(t, filepath.Join(folder, name), text)
	}
	write("n1", "app.log", "2020-01-01 00:00:00 error one\nall is well\nError two\n")
	write("n1", "app.log.1.gz", "an old error\n")
	write("n2", "app.log", "2999-01-01T00:00:00Z nothing\n  of note\nan error: x=7\n")
	long := strings.Repeat("0123456789", 300_000)
	write("n1", "long.log", "x\n"+long+" end\nan end\n")
	write("n1", "mixed.log", "of an earlier file\n2020-01-01 11:00:00 GMT two\n2020-01-01 12:00:00 UTC three\n\tat four\n2020-01-01 14:00:00Z five\n2020-01-01 14:30:00 +0200 six\n"+
		"2020-01-01 11:30:00Z seven\n2020-01-01 12:10:00Z eight\n")
	write("n2", "app.log.2.xz", "\xfd7zXZ\x00")
	addrs := servers(t, dir, nil, "n1", "n2")
	at := func(server, name string) string { return server + ":" + filepath.Join(dir, server, "watched", name) }
	n1, n2, packed := at("n1", "app.log"), at("n2", "app.log"), at("n1", "app.log.1.gz")
	for i, s := range []struct {
		args string
		code int
		out  string
		errs string // expected substring of standard error
	}{
		{args: "error app.log", out: n1 + ":2020-01-01 00:00:00 error one\n" + n2 + ":an error: x=7\n"},
		{args: "-ci error app.log*", code: 1,
			out:  n1 + ":2\n" + packed + ":1\n" + n2 + ":1\n" + at("n2", "app.log.2.xz") + ":0\ntotal 4\n",
			errs: at("n2", "app.log.2.xz") + " was not searched: unexpected EOF"},
		{args: "-n -B1 -m1 two app.log", out: strings.Replace(n1, ":", "-", 1) + "-2-all is well\n" + n1 +
			":3:Error two\n"},
		{args: "-on -E x=[0-9]+ app.log --node n2", out: n2 + ":3:x=7\n"},
		{args: "--since 1h . app.log", out: n2 + ":2999-01-01T00:00:00Z nothing\n" + n2 + ":  of note\n" + n2 +
			":an error: x=7\n"},
		{args: "end long.log", out: at("n1", "long.log") + ":" + long + " end\n" + at("n1", "long.log") + ":an end\n"},
		{args: "nowhere app.log", code: 1},
		// This file is not among the watched files.
		{args: "root /etc/passwd", code: 2, errs: "/etc/passwd: no matching file on any server\n"},
		{args: "error ap.log", code: 2, errs: "ap.log: no matching file on any server\n"},
		// This matches the behavior of GNU grep.
		{args: "two ap.log app.log", code: 2, out: n1 + ":Error two\n",
			errs: "ap.log: no matching file on any server\n"},
		{args: "end long.log --node n2", code: 2, errs: "long.log: no matching file on any server"},
		{args: "-c . mixed.log --since 2020-01-01T12:00Z --until 2020-01-01T13:00Z",
			out: at("n1", "mixed.log") + ":4\ntotal 4\n"},
		{args: "-n . mixed.log --since 2020-01-01T12:00Z --until 2020-01-01T13:00Z",
			out: strings.ReplaceAll(
				"@:3:2020-01-01 12:00:00 UTC three\n@:4:\tat four\n@:6:2020-01-01 14:30:00 +0200 six\n@:8:2020-01-01 12:10:00Z eight\n", "@", at("n1", "mixed.log"))},
		{args: "-v eight mixed.log --until 2020-01-01T11:59Z", out: at("n1", "mixed.log") +
			":2020-01-01 11:00:00 GMT two\n" + at("n1", "mixed.log") + ":2020-01-01 11:30:00Z seven\n"},
		{args: "x --since soon", code: 2, errs: "expected a duration, such as 10m, or a time"},
		{args: "x --since -5m", code: 2, errs: "must not be negative"},
		{args: "x --since 5m --until 10m", code: 2, errs: "--until 10m is before --since 5m"},
		{args: `\(a\)\1`, code: 1, errs: "backreference"},
		{args: "-E -F x", code: 2, errs: "-E and -F cannot be used together"},
		{args: "x --node n3", code: 1, errs: `server "n3" does not exist`},
		{args: "x [a", code: 1, errs: "invalid file pattern"},
	} {
		code, out, errs := invoke(t, "",
			append([]string{"grep", "--connect", addrs[i%2]}, strings.Fields(s.args)...)...)
		if code != s.code || out != s.out || !strings.Contains(errs, s.errs) || s.errs == "" && errs != "" {
			t.Errorf("rainsql grep %s: exit status %d, standard output %.500q, standard error %q\nwant %d, %.500q, %q",
				s.args, code, out, errs, s.code, s.out, s.errs)
		}
	}
}

func TestSearchOfUnreachableCluster(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			_ = conn.Close()
		}
	}()
	for _, command := range []string{"grep", "logs"} {
		if code, _, errs := invoke(t, "", command, "x", "--connect", l.Addr().String(), "--wait",
			"300ms"); code != exitUnreachable {
			t.Errorf("%s: exit status %d, %s", command, code, errs)
		}
	}
}
