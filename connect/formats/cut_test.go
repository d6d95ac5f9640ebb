package formats_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/scan"
)

// TestCutRefuses checks that a row that can never be completed causes an error with its location,
// and that formats that cannot be read incrementally are rejected.
func TestCutRefuses(t *testing.T) {
	long := strings.Repeat("x", scan.MaxRow)
	for _, tc := range []struct{ format, text, want string }{
		{"csv", "a,b\n1,2\n3,5\" pipe\n4,5\n", "t:3: unexpected quote in the middle of a field; double any quote inside a quoted field, or use quote = '' to disable quoting"},
		{"csv", "a,b\n1,2\n\"3\n\"x\",5\n", "t:4: unexpected text after a closing quote; double any quote inside a quoted field, or use quote = '' to disable quoting"},
		{"csv", "a,b\n1,2\n3,\"5\n4,5\n", ""}, // the quote may be closed later
		{"csv", "a,b\n1,2\n3,5\"", ""},        // reported only once the line is complete
		{"csv", "a,b\"\n1,2\n", "t:1: unexpected quote in the middle of a field; double any quote inside a quoted field, or use quote = '' to disable quoting"},
		{"csv", "a,b\n1,2\n\"" + long, "t:3: row is longer than 64 MB; check for an unclosed quote, or use quote = '' to disable quoting"},
		{"csv", long, "t:1: row is longer than 64 MB; check for an unclosed quote, or use quote = '' to disable quoting"},
		{"text", "a\n\n" + long, "t:3: row is longer than 64 MB; specify its actual format: (format = '…')"},
		{"text", "\x00\x00b\n", ""}, // a log that was truncated while being written
		{"parquet", "", "t: format parquet cannot be read incrementally as the file grows; use an uncompressed text format"},
		{"csv.gz", "", "t: format csv.gz cannot be read incrementally as the file grows; use an uncompressed text format"},
	} {
		in, from, got := conntest.File{Data: []byte(tc.text)}, int64(0), ""
		for range 2 { // the first call returns the rows before the error
			to, err := formats.WholeRowsEnd(t.Context(), in, from, 0, "t", connect.Options{Format: tc.format})
			if err != nil {
				got = err.Error()
				break
			}
			from = to
		}
		if got != tc.want {
			t.Errorf("%s %.40q: %q, want %q", tc.format, tc.text, got, tc.want)
		}
	}
}

// TestWholeOnly checks that slices are rejected for formats that must be read from the start.
func TestWholeOnly(t *testing.T) {
	for _, format := range []string{"parquet", "arrow", "arrows", "csv.gz", "jsonl.zst"} {
		in := slice{File: conntest.File{Data: []byte("[{}]")}, from: 1}
		want := "t: format " + format + " cannot be read incrementally as the file grows; use an uncompressed text format"
		if _, err := formats.Open(t.Context(), in, "", "t", connect.Options{Format: format}); err == nil ||
			err.Error() != want {
			t.Errorf("%s: %v", format, err)
		}
	}
}

// BenchmarkCut finds the last row end in a large file after a few or many rows have been appended.
func BenchmarkCut(b *testing.B) {
	row := "12,\"a text, in quotes\",2026-01-01\n"
	for _, format := range []string{"csv", "text"} {
		for _, added := range []int{10, 1_000_000} {
			b.Run(fmt.Sprintf("%s/%d", format, added), func(b *testing.B) {
				in := conntest.File{Data: bytes.Repeat([]byte(row), 1_000_000)}
				b.SetBytes(int64(added * len(row)))
				for b.Loop() {
					to, err := formats.WholeRowsEnd(b.Context(), in, in.Size()-int64(added*len(row)), 0, "t",
						connect.Options{Format: format})
					if err != nil || to != in.Size() {
						b.Fatal(to, err)
					}
				}
			})
		}
	}
}
