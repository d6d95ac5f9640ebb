package formats_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// TestRewrittenSlices checks that text that is rewritten during reading yields the same rows and
// line numbers whether it is read in slices or in full.
func TestRewrittenSlices(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, tc := range []struct {
		format, before, after string
		row                   func(i int) string
	}{
		{"combined", "", "", func(i int) string {
			return fmt.Sprintf("10.0.0.%d - - [10/Mar/2026:13:55:37 +0000] \"GET /%d HTTP/1.1\" 200 10 \"-\" \"c\"\n", i%250, i)
		}},
		{"logfmt", "", "", func(i int) string { return fmt.Sprintf("level=info n=%d msg=\"a \\\"b\\\" %[1]d\"\n", i) }},
		{"syslog", "", "", func(i int) string {
			return fmt.Sprintf("Mar  1 10:00:%02d h app[1]: number %d\n", i%60, i)
		}},
		{"json", "[\n", "]\n", func(i int) string {
			return fmt.Sprintf("%s{\"n\": %d,\n \"s\": \"]}, {\"}", strings.Repeat(",", min(i, 1)), i)
		}},
		{"json", "", "", func(i int) string {
			return fmt.Sprintf("{\"n\": %d, \"s\": \"x\"}%s", i, []string{"", "\n"}[i%2])
		}},
		{"csv", "a, b\n", "", func(i int) string { return fmt.Sprintf("%d , x %[1]d\n", i) }},
		{"csv", "a,b\n", "", func(i int) string { return fmt.Sprintf("%d,\"say \\\"%[1]d\\\", twice\"\n", i) }},
		{"csv", "a,b\n", "", func(i int) string { return fmt.Sprintf("%d,x\n# no row\n", i) }},
		{"csv", "a\n", "", func(i int) string { return fmt.Sprintf("%d\" pipe\n", i) }},
	} {
		for range 20 {
			text := tc.before
			for i := range 3 + r.IntN(40) {
				text += tc.row(i)
			}
			text += tc.after
			o, want, lines := connect.Options{Format: tc.format}, [][]string(nil), []int64(nil)
			read := func(in slice) {
				t.Helper()
				src, err := formats.Open(t.Context(), in, "", "t", o)
				if err != nil {
					t.Fatalf("%s: %v", tc.format, err)
				}
				defer src.Close() //nolint:errcheck // read-only
				got, err := conntest.Read(src, 0, memory.DefaultAllocator, conntest.Columns(src), 0)
				if err != nil {
					t.Fatalf("%s %q: %v", tc.format, text, err)
				}
				want, lines = append(want, got.Rows...), append(lines, got.Lines...)
				if o.FixedColumns {
					return
				}
				o.FixedColumns, o.KnownColumns = true, src.Schema()
				if w, ok := src.(interface {
					Written() (*connect.TextLayout, error)
				}); ok {
					how, err := w.Written()
					if err != nil {
						t.Fatal(err)
					}
					o.Reading = &connect.Reading{Written: how}
				}
			}
			read(slice{File: conntest.File{Data: []byte(text)}})
			whole, wholeLines := want, lines
			want, lines = nil, nil
			from := int64(0)
			for size := 0; size < len(text); {
				size = min(len(text), size+1+r.IntN(120))
				for {
					to, err := formats.WholeRowsEnd(t.Context(), conntest.File{Data: []byte(text[:size])}, from,
						int64(r.IntN(200)), "t", o)
					if err != nil {
						t.Fatal(err)
					}
					if to == from {
						break
					}
					read(slice{File: conntest.File{Data: []byte(text[:to])}, from: from})
					from = to
				}
			}
			if !slices.EqualFunc(want, whole, slices.Equal) || !slices.Equal(lines, wholeLines) {
				t.Fatalf("%s %q:\n%q %v\nnot\n%q %v", tc.format, text, want, lines, whole, wholeLines)
			}
		}
	}
}
