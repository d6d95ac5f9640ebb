//go:build unix

package formats_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

// TestFIFO reads from and writes to a named pipe, which has no size and is not seekable.
func TestFIFO(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Skip("no pipes here:", err)
	}
	schema := types.Schema{{Name: "n", Type: types.INT}, {Name: "s", Type: types.STRING}}
	done := make(chan error)
	const batches, perBatch = 300, 1000 // more than one chunk
	go func() {
		s, err := formats.NewSink(formats.Local{}, path, path, schema, connect.Options{Format: "csv"})
		if err != nil {
			done <- err
			return
		}
		nb, sb := array.NewInt64Builder(memory.DefaultAllocator), array.NewStringViewBuilder(memory.DefaultAllocator)
		for i := range perBatch {
			nb.Append(int64(i))
			sb.Append(fmt.Sprint("text number ", i))
		}
		cols := []arrow.Array{nb.NewArray(), sb.NewArray()}
		for range batches {
			err = errors.Join(err, s.Write(cols, perBatch))
		}
		done <- errors.Join(err, s.Commit())
	}()
	src, err := formats.OpenSource(context.Background(), formats.Local{}, path, path, connect.Options{Format: "csv"})
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
	r, err := conntest.Read(src, 0, alloc, conntest.Columns(src), 0)
	if err := errors.Join(err, <-done); err != nil {
		t.Fatal(err)
	}
	if len(r.Rows) != batches*perBatch || r.Lines[len(r.Lines)-1] != batches*perBatch+1 {
		t.Fatalf("%d rows", len(r.Rows))
	}
	for i, row := range r.Rows {
		if row[0] != fmt.Sprint(i%perBatch) || row[1] != "text number "+row[0] {
			t.Fatalf("row %d: %q", i, row)
		}
	}
}
