package main

import (
	"bufio"
	"io"
	"os"
	"strings"
	"testing"
)

// A client can keep a session open through a pipe, reading each result before it sends the next
// statement.
func TestSessionThroughPipe(t *testing.T) {
	for _, args := range [][]string{nil, {"-f", "-"}} {
		pipe := func() (r, w *os.File) {
			r, w, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			return r, w
		}
		in, write := pipe()
		read, out := pipe()
		errs, errOut := pipe()
		code := make(chan int)
		go func() {
			c := run(args, streams{in: in, out: out, err: errOut})
			_, _ = out.Close(), errOut.Close()
			code <- c
		}()
		answers := bufio.NewReader(read)
		for _, c := range [][2]string{
			{"LET t = (FROM range(3)); FROM t AGGREGATE sum(value) AS s;", "s\n3\n"},
			{"\nSET timezone = 'Asia/Tokyo';\nFROM t -- ;\n FILTER value > 1", ""},
			{" TRANSFORM ';' || value AS v;\n", "v\n;2\n"},
			{"TRANSFORM hour(TIMESTAMP '2026-01-01 00:00:00Z') AS h;\n", "h\n9\n"},
		} {
			if _, err := io.WriteString(write, c[0]); err != nil {
				t.Fatal(err)
			}
			got := make([]byte, len(c[1]))
			if _, err := io.ReadFull(answers, got); err != nil || string(got) != c[1] {
				t.Fatalf("%q gives %q, %v", c[0], got, err)
			}
		}
		// The script has no final semicolon.
		if _, err := io.WriteString(write, "TRANSFORM 1 AS one;\nFROM t\n  FILTER vlue = 1"); err != nil {
			t.Fatal(err)
		}
		if err := write.Close(); err != nil {
			t.Fatal(err)
		}
		message, _ := io.ReadAll(errs)
		if got := <-code; got != exitFailed ||
			!strings.Contains(string(message), "stdin:8:10: column \"vlue\" does not exist in t\n  8 |   FILTER vlue = 1") {
			t.Errorf("status %d, %s", got, message)
		}
	}
}

func TestScriptOnStdinIsNoSource(t *testing.T) {
	for _, text := range []string{"FROM stdin", "FROM stdin FOLLOW"} {
		for _, args := range [][]string{nil, {"-f", "-"}} {
			if code, _, errs := invoke(t, text, args...); code != exitFailed ||
				!strings.HasPrefix(errs, "stdin:1:6: cannot read rows from standard input because the script is read from it") {
				t.Errorf("%s: status %d, %s", text, code, errs)
			}
		}
	}
}
