package main

import (
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/node"
)

// A writtenLine is a generated log line with its server and timestamp.
type writtenLine struct {
	server, text string
	at           time.Time
}

// loggers holds functions that format a log line in ten common styles.
var loggers = []func(at time.Time, level, text string) string{
	func(at time.Time, level, text string) string {
		return at.UTC().Format("2006-01-02T15:04:05.000Z ") + strings.ToUpper(level) + " " + text
	},
	func(at time.Time, level, text string) string {
		return at.In(time.FixedZone("", 5*3600+1800)).Format("2006-01-02 15:04:05.000 -0700 ") + "[" +
			level + "] " + text
	},
	func(at time.Time, level, text string) string {
		return at.Format("2006-01-02 15:04:05,000 ") + "[main] " + strings.ToUpper(level) + " com.example.App - " + text
	},
	func(at time.Time, _, text string) string {
		return at.Format("<11>Jan _2 15:04:05 ") + "host app[7]: " + text
	},
	func(at time.Time, level, text string) string {
		return at.Format("[Mon Jan 02 15:04:05.000000 2006] ") + "[core:" + level + "] [pid 7] " + text
	},
	func(at time.Time, level, text string) string {
		return at.Format("2006/01/02 15:04:05 ") + "[" + level + "] 7#7: *1 " + text
	},
	func(at time.Time, level, text string) string {
		return strings.ToUpper(level[:1]) + at.Format("0102 15:04:05.000000 ") + "      7 app.go:7] " + text
	},
	func(at time.Time, level, text string) string {
		return fmt.Sprintf(`{"level":%q,"time":%q,"msg":%q}`, level, at.UTC().Format(time.RFC3339Nano), text)
	},
	func(at time.Time, level, text string) string {
		return fmt.Sprintf(`time=%s level=%s msg=%q`, at.Format(time.RFC3339Nano), level, text)
	},
	func(at time.Time, level, text string) string {
		return at.UTC().Format("2006-01-02 15:04:05.000 UTC ") + "[812] " + strings.ToUpper(level) + ":  " + text
	},
}

// TestRandomLogs checks that grep, logs and system.logs find exactly the lines that were written.
// The logs use ten formats, are spread over three servers, and are rotated and compressed. One
// server's clock is an hour behind.
func TestRandomLogs(t *testing.T) {
	t.Parallel()
	const each = 400
	rnd := rand.New(rand.NewPCG(7, 11))
	dir, from := t.TempDir(), time.Now().Add(-4*time.Hour).Truncate(time.Second)
	// avoid DST changes, which make local times ambiguous
	for _, before := from.Zone(); ; from = from.Add(-24 * time.Hour) {
		if _, after := from.Add(4 * time.Hour).Zone(); after == before {
			break
		}
	}
	var all []writtenLine
	for s, server := range []string{"n1", "n2", "n3"} {
		folder := filepath.Join(dir, server, "watched")
		if err := os.MkdirAll(folder, 0o755); err != nil {
			t.Fatal(err)
		}
		for kind, logger := range loggers {
			if (kind+s)%2 == 0 && s > 0 {
				continue // some servers have no log in this format
			}
			var lines []string
			at := from
			for i := range each {
				at = at.Add(time.Duration(rnd.IntN(60)) * time.Second)
				says := at
				if server == "n3" {
					says = at.Add(-time.Hour)
				}
				level := []string{"info", "error"}[rnd.IntN(2)]
				text := fmt.Sprintf("request %d of %s failed", i, []string{"anna", "bert"}[rnd.IntN(2)])
				lines = append(lines, logger(says, level, text))
				all = append(all, writtenLine{server, text, says})
				if kind < 7 && rnd.IntN(20) == 0 {
					lines = append(lines, "\tat app.java: anna")
					all = append(all, writtenLine{server, "anna", says})
				}
			}
			a, b := len(lines)/3, 2*len(lines)/3
			for ; !strings.Contains(lines[a], "request"); a++ {
			}
			for ; !strings.Contains(lines[b], "request"); b++ {
			}
			name := filepath.Join(folder, fmt.Sprintf("app%d.log", kind))
			for path, part := range map[string][]string{
				name + ".2.gz": lines[:a], name + ".1": lines[a:b], name: lines[b:],
			} {
				writeLog(t, path, strings.Join(part, "\n")+"\n")
			}
		}
	}
	addrs := serversWith(t, dir, func(c *node.Config) { c.ShipLogs = true }, "n1", "n2", "n3")
	command := func(args ...string) string {
		t.Helper()
		code, out, errs := invoke(t, "", append(args, "--connect", addrs[rnd.IntN(3)])...)
		if code != 0 && !strings.HasSuffix(out, "total 0\n") {
			t.Fatalf("%q: exit status %d, %s", args, code, errs)
		}
		return out
	}
	total := 0
	for began := time.Now(); total != len(all); time.Sleep(50 * time.Millisecond) {
		out := command("-c", "FROM system.logs FILTER file LIKE '%/watched/%' AGGREGATE count(*) AS n")
		if _, err := fmt.Sscanf(out, "n\n%d", &total); err != nil || time.Since(began) > time.Minute {
			t.Fatalf("%v: %d of %d lines are shipped", err, total, len(all))
		}
	}
	if got, want := command("-c", "FROM system.logs FILTER file LIKE '%/watched/%' AGGREGATE count(*) AS n BY node, file, line FILTER n > 1 OR NOT file LIKE '%.log' AGGREGATE count(*) AS n"), "n\n0\n"; got != want {
		t.Errorf("%q lines share a number, or have a rotated file's name", got)
	}
	for range 10 {
		since := from.Add(time.Duration(rnd.IntN(3*3600)) * time.Second)
		until := since.Add(time.Duration(rnd.IntN(3600)) * time.Second).Add(500 * time.Millisecond)
		word := []string{"anna", "bert", "request 1"}[rnd.IntN(3)]
		want := 0
		for _, l := range all {
			if strings.Contains(l.text, word) && !l.at.Before(since) && !l.at.After(until) {
				want++
			}
		}
		span := []string{
			"--since", since.UTC().Format(time.RFC3339Nano), "--until", until.UTC().Format(time.RFC3339Nano),
		}
		if got := command(append([]string{"grep", "-c", word}, span...)...); !strings.HasSuffix(got,
			fmt.Sprintf("total %d\n", want)) {
			t.Errorf("grep %s %v: %s, not %d", word, span, got[strings.LastIndex(got, "total"):], want)
		}
		got := 0
		for line := range strings.Lines(command(append([]string{"logs", "app*", "--grep", word}, span...)...)) {
			if strings.Contains(line, word) {
				got++
			}
		}
		if got != want {
			t.Errorf("logs --grep %s %v: %d, not %d", word, span, got, want)
		}
		query := fmt.Sprintf("FROM system.logs FILTER contains(message, '%s') AND file LIKE '%%/watched/%%' AND time BETWEEN TIMESTAMP '%s' AND TIMESTAMP '%s' AGGREGATE count(*) AS n",
			word, since.UTC().Format("2006-01-02 15:04:05.000"), until.UTC().Format("2006-01-02 15:04:05.000"))
		if got := command("-c", query); got != fmt.Sprintf("n\n%d\n", want) {
			t.Errorf("%s: %q, not %d", query, got, want)
		}
	}
}

// writeLog writes a string to the file at path, compressing it if the path ends in .gz.
func writeLog(t *testing.T, path, text string) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	if strings.HasSuffix(path, ".gz") {
		z := gzip.NewWriter(f)
		if _, err := z.Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
		if err := z.Close(); err != nil {
			t.Fatal(err)
		}
	} else if _, err := f.WriteString(text); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
}
