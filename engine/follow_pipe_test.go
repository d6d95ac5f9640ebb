//go:build unix

package engine_test

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// Rows from a pipe are delivered even if the input never pauses, lacks a final newline, or
// initially has only one line.
func TestPipeBeginsAndEnds(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, tc := range []struct{ text, query, want string }{
		{`{"a":1}`, "", "a\n1\n"},
		{"a,b\n1,2", "", "a,b\n1,2\n"},
		{"~host,ms\n~a,5\n", "FILTER ms > 1", "host,ms\na,5\n"},
		{"{}\n~{\"a\":1}\n", "FILTER a = 1", "a\n1\n"},
		{"{\"a\":\"~" + strings.Repeat("x", 70_000) + "~\"}\n{\"a\":\"y\"}\n", "TRANSFORM length(a) AS n",
			"n\n70000\n1\n"},
	} {
		if err := os.RemoveAll("p"); err != nil {
			t.Fatal(err)
		}
		if err := syscall.Mkfifo("p", 0o600); err != nil {
			t.Skip("no pipes here:", err)
		}
		ended := make(chan error)
		go func() {
			f, err := os.OpenFile("p", os.O_WRONLY, 0)
			for _, part := range strings.Split(tc.text, "~") {
				if err == nil {
					_, err = f.WriteString(part)
				}
				time.Sleep(30 * time.Millisecond)
			}
			ended <- errors.Join(err, f.Close())
		}()
		got, err := enginetest.Run(t, engine.Config{}, nil, "test", "SET time_limit = 20s; FROM './p' FOLLOW "+tc.query)
		if err != nil || got != tc.want {
			t.Errorf("%.20q: %.50q, not %q: %v", tc.text, got, tc.want, err)
		}
		if err := <-ended; err != nil {
			t.Errorf("%.20q: %v", tc.text, err)
		}
	}
}

// A query that has reached its LIMIT does not wait for its pipe to close.
func TestQueryEndsBeforePipe(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := syscall.Mkfifo("p", 0o600); err != nil {
		t.Skip("no pipes here:", err)
	}
	closed := make(chan error)
	go func() {
		f, err := os.OpenFile("p", os.O_WRONLY, 0)
		for err == nil {
			_, err = f.WriteString("{\"a\":1}\n")
			time.Sleep(time.Millisecond)
		}
		_ = f.Close()
		closed <- err
	}()
	got, err := enginetest.Run(t, engine.Config{}, nil, "test", "SET time_limit = 20s; FROM './p' FOLLOW LIMIT 2")
	if err != nil || got != "a\n1\n1\n" {
		t.Errorf("%q, %v", got, err)
	}
	if err := <-closed; !errors.Is(err, syscall.EPIPE) {
		t.Error(err)
	}
}
