package formats_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/scan"
)

// pipe is an input that can be read only once.
type pipe struct{ *scan.BufferedStream }

func (pipe) Close() error { return nil }

// TestColumnsCutAnywhere reads columnar files that are truncated at every possible length. Formats
// with a footer must be rejected. A stream must return its complete record batches, followed by an
// error unless it ends at a batch boundary.
func TestColumnsCutAnywhere(t *testing.T) {
	var cols []arrow.Array
	for i, values := range []string{
		`[1, 2, 3, 4, 5, 6]`, `["x", null, "a text of more than twelve bytes", "", "y", "z"]`,
	} {
		col, _, err := array.FromJSON(memory.DefaultAllocator, smallSchema[i].Type.Arrow(), strings.NewReader(values))
		if err != nil {
			t.Fatal(err)
		}
		cols = append(cols, col)
	}
	defer release(cols)
	for _, format := range []string{"parquet", "arrow", "arrows"} {
		var out bytes.Buffer
		s, err := formats.NewWriter(&out, format, smallSchema, connect.Options{})
		for from := int64(0); from < 6 && err == nil; from += 2 {
			part := []arrow.Array{array.NewSlice(cols[0], from, from+2), array.NewSlice(cols[1], from, from+2)}
			err = s.Write(part, 2)
			if f, ok := s.(interface{ Flush() error }); ok && err == nil {
				err = f.Flush() // write each part as a separate record batch
			}
			release(part)
		}
		if err := errors.Join(err, s.Commit()); err != nil {
			t.Fatal(err)
		}
		read := func(n int, once bool) ([][]string, error) {
			alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
			defer alloc.AssertSize(t, 0)
			var in scan.Input = conntest.File{Data: out.Bytes()[:n]}
			if once {
				in = pipe{scan.NewBufferedStream(bytes.NewReader(out.Bytes()[:n]))}
			}
			src, err := formats.Open(t.Context(), in, "t", "t", connect.Options{Format: format})
			if err != nil {
				return nil, err
			}
			got, err := conntest.Read(src, 0, alloc, conntest.Columns(src), 0)
			return got.Rows, errors.Join(err, src.Close())
		}
		whole, err := read(out.Len(), false)
		if err != nil || len(whole) != 6 {
			t.Fatalf("%s: %q, %v", format, whole, err)
		}
		ends := 0 // number of truncation points that are read without an error
		for n := range out.Len() {
			for _, once := range []bool{false, true} {
				got, err := read(n, once)
				if err == nil {
					ends++
				}
				if err == nil && (format == "parquet" || format == "arrow" && !once) || len(got)%2 > 0 ||
					!slices.EqualFunc(got, whole[:min(len(got), 6)], slices.Equal) {
					t.Errorf("%s, %d of %d bytes, a pipe: %t: %q, %v", format, n, out.Len(), once, got, err)
				}
			}
		}
		// A stream may validly end only in the padding after the schema or a batch.
		if format == "arrows" && ends > out.Len()/10 {
			t.Errorf("a stream ends well at %d of %d places", ends, out.Len())
		}
	}
}
