package formats_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestWrittenBytes checks that a sink counts all bytes of an output that is larger than its buffer.
func TestWrittenBytes(t *testing.T) {
	const rows = 1000
	col, err := vec.FromLiteral(memory.DefaultAllocator, strings.Repeat("x", 1000), types.STRING, rows)
	if err != nil {
		t.Fatal(err)
	}
	defer col.Release()
	for _, format := range []string{"csv", "jsonl", "text", "parquet", "arrow"} {
		var out bytes.Buffer
		sink, err := formats.NewWriter(&out, format, types.Schema{{Name: "a", Type: types.STRING}}, connect.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(sink.Write([]arrow.Array{col}, rows), sink.Commit()); err != nil ||
			sink.Bytes() != int64(out.Len()) {
			t.Errorf("%s: %d bytes are counted of %d, %v", format, sink.Bytes(), out.Len(), err)
		}
	}
}
