package formats_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// TestColumnsNotThere checks that a scan fails if it requests a column that the file lacks, as
// happens when the file is replaced after planning.
func TestColumnsNotThere(t *testing.T) {
	cols := smallColumns(t)
	defer release(cols)
	for _, format := range []string{"csv", "jsonl", "json", "parquet", "arrow", "arrows"} {
		var out bytes.Buffer
		s, err := formats.NewWriter(&out, format, smallSchema, connect.Options{})
		if err == nil {
			err = errors.Join(s.Write(cols, 2), s.Commit())
		}
		if err != nil {
			t.Fatal(err)
		}
		src, err := formats.Open(t.Context(), conntest.File{Data: out.Bytes()}, "t", "t",
			connect.Options{Format: format})
		if err != nil {
			t.Fatal(err)
		}
		for index, there := range map[int]bool{-1: false, 0: true, 1: true, 2: false, 9: false} {
			got, err := conntest.Read(src, 0, memory.DefaultAllocator, []connect.Column{{Index: index}}, 0)
			if (err == nil) != there || there && len(got.Rows) != 2 {
				t.Errorf("%s, column %d: %q, %v", format, index, got.Rows, err)
			}
		}
		if err := src.Close(); err != nil {
			t.Error(err)
		}
	}
}
