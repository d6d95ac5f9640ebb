package scan_test

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/scan"
)

// TestMayContain checks that a string is found at any offset in a large file, and that partial
// matches are ignored.
func TestMayContain(t *testing.T) {
	const size, sought = 5<<19 + 7, "needle"
	text := bytes.Repeat([]byte("need\n"), size/5+1)[:size]
	src := scan.NewSource(conntest.File{Data: text}, scan.Format{Quote: -1})
	for _, at := range []int{-1, 0, 1, 1<<20 - 6, 1<<20 - 5, 1<<20 - 1, 1 << 20, 2<<20 - 3, 2 << 20, size - 6} {
		before := bytes.Clone(text[max(0, at):][:6])
		if at >= 0 {
			copy(text[at:], sought)
		}
		if found, err := src.MayContain(t.Context(), sought); err != nil || found != (at >= 0) {
			t.Errorf("at %d: %t, %v", at, found, err)
		}
		copy(text[max(0, at):], before)
	}
	if found, err := scan.NewSource(conntest.File{Data: text, Stream: true}, scan.Format{Quote: -1}).
		MayContain(t.Context(), sought); !found || err != nil {
		t.Errorf("a stream, which cannot be read twice: %t, %v", found, err)
	}
}

// TestRowEndsOfLargeFiles finds the last complete row in files whose rows exceed the read size,
// with and without quoted newlines.
func TestRowEndsOfLargeFiles(t *testing.T) {
	r := rand.New(rand.NewPCG(8, 1))
	for _, quote := range []int{-1, '"'} {
		var text strings.Builder
		ends := []int64{0}
		for text.Len() < 4<<20 {
			long := strings.Repeat("x", r.IntN([]int{10, 100_000, 900_000}[r.IntN(3)]))
			if quote > 0 && r.IntN(2) == 0 {
				long = `"` + long + "\n" + `""` + long + "\n" + `"`
			}
			text.WriteString(long + "\n")
			ends = append(ends, int64(text.Len()))
		}
		data := []byte(text.String())
		for range 150 {
			first := r.IntN(len(ends))
			from, most := ends[first], int64(r.IntN(3)*r.IntN(2<<20))
			now := from + r.Int64N(int64(len(data))-from+1)
			want := from
			for i, end := range ends[first:] {
				if end <= now && (most == 0 || end-from <= most || i == 1) {
					want = end
				}
			}
			c := scan.RowEndFinder{Display: "t", Quote: quote}
			if to, err := c.LastRowEnd(t.Context(), conntest.File{Data: data[:now]}, from,
				most); err != nil || to != want {
				t.Fatalf("quote %d, from %d, %d bytes at most, %d are there: to %d, not %d, %v",
					quote, from, most, now, to, want, err)
			}
		}
	}
}

// TestLinesOfLargeFiles checks line numbers at arbitrary offsets in a file larger than the read
// size, regardless of which ranges readers have published.
func TestLinesOfLargeFiles(t *testing.T) {
	text := bytes.Repeat([]byte("nine more\n"), 90_000)
	in := conntest.File{Data: text}
	src := scan.NewSource(in, scan.Format{Quote: -1})
	k := scan.NewCounter(in, '\n', 0)
	k.Announce(300_000, 600_000)
	k.Publish(300_000, 600_000, 30_000)
	for _, at := range []int64{899_999, 5, 600_000, 300_009, 300_010, 899_990} {
		if got, want := src.Line(at), at/10+1; got != want {
			t.Errorf("byte %d is in line %d, not %d", at, got, want)
		}
		if got, err := k.Before(t.Context(), at); err != nil || got != at/10 {
			t.Errorf("before byte %d are %d line ends, not %d, %v", at, got, at/10, err)
		}
	}
	k.Withdraw(300_000, 600_000)
}

// TestFirstRowEnd checks that skipped lines and the header are not treated as rows.
func TestFirstRowEnd(t *testing.T) {
	const text = "title\n\"a\nb\"\n1\n2\n"
	for _, tt := range []struct {
		skip   int
		header bool
		size   int
		want   int64
	}{
		{0, false, len(text), 6}, {1, false, len(text), 12}, {1, true, len(text), 14}, {0, true, len(text), 12},
		{1, true, 12, 0}, {1, true, 11, 0}, {1, false, 5, 0}, {9, false, len(text), 0},
	} {
		c := scan.RowEndFinder{Display: "t", Quote: '"', Skip: tt.skip, Header: tt.header}
		to, err := c.LastRowEnd(t.Context(), conntest.File{Data: []byte(text[:tt.size])}, 0, 1)
		if err != nil || to != tt.want {
			t.Errorf("%+v: to %d, %v", tt, to, err)
		}
	}
}

func TestCancelledSearch(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if found, err := linesOf(conntest.File{Data: []byte(threeLines)}).MayContain(ctx, "four"); !errors.Is(err,
		context.Canceled) {
		t.Error(found, err)
	}
}
