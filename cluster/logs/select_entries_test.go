package logs

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/internal/grep"
)

// TestSkip checks that skipping lines with the prefilter does not change which entries are
// selected.
func TestSkip(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 4))
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	r, err := grep.Compile(grep.Pattern{Text: "needle"})
	if err != nil {
		t.Fatal(err)
	}
	for round := range 30 {
		var text strings.Builder
		for i := range 20_000 {
			at := start.Add(time.Duration(i)*time.Second - time.Duration(rnd.IntN(2)*rnd.IntN(2)*3600)*time.Second)
			word := "all is well, as it was before"
			if rnd.IntN(2000) == 0 {
				word = "a needle"
			}
			if rnd.IntN(10) == 0 {
				fmt.Fprintf(&text, "\tline %d %s\n", i, word)
			} else {
				fmt.Fprintf(&text, "%s line %d %s\n", at.Format(time.RFC3339), i, word)
			}
		}
		sel := entryFilter{pattern: r.Matcher(), before: rnd.IntN(3) * rnd.IntN(2), after: rnd.IntN(3) * rnd.IntN(2)}
		if round%2 == 0 {
			sel.since = start.Add(time.Duration(rnd.IntN(20_000)) * time.Second)
			sel.until = sel.since.Add(time.Hour)
		}
		find := func(sel entryFilter) (list []string) {
			files := []logFile{
				{path: "x", written: start.Add(6 * time.Hour), open: func() (io.ReadCloser, error) {
					return io.NopCloser(strings.NewReader(text.String())), nil
				}},
			}
			err := sendMerged(context.Background(), groupByLog(files), sel, func(_ string, err error) error {
				return err
			}, func(resp *api.OwnResponse) error {
				for _, l := range resp.GetLines() {
					list = append(list, string(l.GetText()))
				}
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}
			return list
		}
		want := find(sel)
		sel.search = sel.pattern
		if got := find(sel); !slices.Equal(got, want) {
			t.Fatalf("round %d, %d before, %d after: %d entries, not %d, or others",
				round, sel.before, sel.after, len(got), len(want))
		}
	}
}

func TestReadLine(t *testing.T) {
	long := strings.Repeat("x", maxLineBytes+7)
	in := bufio.NewReaderSize(strings.NewReader("one\r\n\n"+long+"\nend"), 16)
	var buf []byte
	for _, want := range []struct {
		size int64
		cut  int
		text string
	}{{5, 0, "one"}, {1, 0, ""}, {int64(len(long)) + 1, 7, long[:maxLineBytes]}, {3, 0, "end"}} {
		line, size, cut, err := readLine(in, &buf)
		if size != want.size || cut != want.cut || !bytes.Equal(line, []byte(want.text)) {
			t.Errorf("%.20q, %d, %d, %v; not %.20q, %d, %d", line, size, cut, err, want.text, want.size, want.cut)
		}
	}
}
