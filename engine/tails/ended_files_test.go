package tails_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/planner/analyze"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantRanges checks the ranges that a poll finds and marks them as read.
func wantRanges(t *testing.T, tail tails.Tail, want ...string) {
	t.Helper()
	list, err := tail.FindNewRanges(t.Context())
	var got []string
	for _, r := range list {
		text := fmt.Sprintf("%s %d-%d", r.Name, r.From, r.To)
		if r.Last {
			text += " last"
		}
		if r.Growing != nil {
			text += " unchecked"
		}
		got = append(got, text)
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%q, %v, not %q", got, err, want)
	}
	tail.MarkRead()
}

// followLocal follows a path in a new working directory, with exactEnds disabled.
func followLocal(t *testing.T, path, format string) *tails.LocalTail {
	t.Helper()
	t.Chdir(t.TempDir())
	tail, err := tails.NewLocalTail(path, analyze.Table{Options: connect.Options{Format: format}}, false,
		tails.Positions{}, func(text string) { t.Log(text) })
	must(t, err)
	t.Cleanup(func() { must(t, tail.Close()) })
	return tail
}

// A removed file is read completely, including a last row without a newline, before the next file
// with the same name.
func TestRemovedFile(t *testing.T) {
	for _, lines := range []int{1, 5 << 10} { // for a large growing file, the scan for the last row is skipped
		synctest.Test(t, func(t *testing.T) {
			tail := followLocal(t, "./a.log", "text")
			text := strings.Repeat(strings.Repeat("x", 1023)+"\n", lines) + "y"
			must(t, os.WriteFile("a.log", []byte(text), 0o600))
			look(t, tail)
			must(t, errors.Join(os.Remove("a.log"), os.WriteFile("a.log", []byte("new\n"), 0o600)))
			look(t, tail)
			wantRanges(t, tail, fmt.Sprintf("./a.log 0-%d last", len(text)))
			wantRanges(t, tail, "./a.log 0-4")
		})
	}
}

// look polls without reading the ranges, then advances the clock by a minute.
func look(t *testing.T, tail tails.Tail) {
	t.Helper()
	_, err := tail.FindNewRanges(t.Context())
	must(t, err)
	time.Sleep(time.Minute)
}

// A file that cannot be read incrementally becomes a single range once it stops changing. Skipping
// such a file can be canceled.
func TestWholeLocalFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tail := followLocal(t, "./*.txt.gz", "")
		must(t, os.WriteFile("a.txt.gz", []byte("12345"), 0o600))
		look(t, tail)
		wantRanges(t, tail, "./a.txt.gz 0-5 last")
		ctx, cancel := context.WithTimeout(t.Context(), 3*follow.Still) // this timeout expires during the second wait
		defer cancel()
		if err := tail.SkipPresent(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
	})
}

// An epoch reads a bounded part of a huge file. Only the final part of an ended file is marked as
// last.
func TestHugeLocalFile(t *testing.T) {
	const part = 256 << 20
	for _, tc := range []struct {
		size    int64
		removed bool
	}{{5 * part, false}, {part + 2, true}} {
		synctest.Test(t, func(t *testing.T) {
			tail := followLocal(t, "./a.log", "text")
			f, err := os.Create("a.log") // a sparse file
			must(t, err)
			for _, at := range []int64{0, part - 2, tc.size - 2} {
				_, err = f.WriteAt([]byte("x\n"), at)
				must(t, err)
			}
			must(t, f.Close())
			if tc.removed {
				look(t, tail)
				must(t, os.Remove("a.log"))
				look(t, tail)
			}
			wantRanges(t, tail, fmt.Sprintf("./a.log 0-%d", part))
			if tc.removed {
				wantRanges(t, tail, fmt.Sprintf("./a.log %d-%d last", part, tc.size))
			}
		})
	}
}
