package multi_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/multi"
)

// openTexts opens the given file contents as one table, which is closed when the test ends.
func openTexts(t *testing.T, format string, texts ...string) *multi.Source {
	t.Helper()
	files, names := map[string]string{}, make([]string, len(texts))
	for i, text := range texts {
		names[i] = fmt.Sprint(i, ".", format)
		files[names[i]] = text
	}
	src, err := multi.Open(t.Context(), names, connect.Options{Format: format}, opener(files, new(int)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := src.Close(); err != nil {
			t.Error(err)
		}
	})
	return src
}

// TestNeededCounts checks that a CSV split always needs the quote counts of earlier splits, and
// that a JSON Lines split needs counts only for line numbers.
func TestNeededCounts(t *testing.T) {
	stored := connect.Scan{Columns: []connect.Column{{Index: 0}}}
	numbered := connect.Scan{Columns: []connect.Column{{Index: -1, Pseudo: connect.PseudoLine}}}
	for format, text := range map[string]string{"csv": "a,b\n1,\"x\"\n", "jsonl": `{"a":1}`} {
		src := openTexts(t, format, text, text)
		if got := src.NeedsCounts(stored); got != (format == "csv") {
			t.Errorf("%s needs counts for a stored column: %t", format, got)
		}
		if !src.NeedsCounts(numbered) {
			t.Errorf("%s needs no counts for line numbers", format)
		}
	}
}

func TestSizeOfAllFiles(t *testing.T) {
	if got := openTexts(t, "jsonl", `{"a":1}`, "", `{"a":22}`).Size(); got != 7+8 {
		t.Errorf("%d bytes", got)
	}
}

// TestKeyOfLaterFile checks that a JSON key that is missing from one file's sample is still read
// from that file if a later file adds the key as a column.
func TestKeyOfLaterFile(t *testing.T) {
	src := openTexts(t, "jsonl", `{"a":1}`,
		strings.Repeat(`{"a":1}`+"\n", 3000)+`{"b":7}`+"\n"+strings.Repeat(`{"a":1}`+"\n", 3000), `{"b":2}`)
	got, err := conntest.Read(src, 0, memory.DefaultAllocator, []connect.Column{{Index: 1}}, 0)
	if err != nil || len(got.Rows) != 6003 {
		t.Fatalf("%d rows, %v", len(got.Rows), err)
	}
	if got.Rows[3001][0] != "7" || got.Rows[6002][0] != "2" {
		t.Errorf("%q and %q, not 7 and 2", got.Rows[3001], got.Rows[6002])
	}
}

// TestDatesOfFirstFile checks that the day and month order detected in the first file also applies
// to later files.
func TestDatesOfFirstFile(t *testing.T) {
	for first, want := range map[string]string{"31/01/2026": "2026-03-02", "01/31/2026": "2026-02-03"} {
		src := openTexts(t, "csv", "n,day\n1,"+first+"\n", "n,day\n2,02/03/2026\n")
		got, err := conntest.Read(src, 0, memory.DefaultAllocator, []connect.Column{{Index: 1}}, 0)
		if err != nil || fmt.Sprint(got.Rows) != "[[2026-01-31] ["+want+"]]" {
			t.Errorf("behind %s: %q, %v", first, got.Rows, err)
		}
	}
}
