package spill

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// fileOfOneBatch returns a file with a single batch, tagged {1, 2}, that holds three rows of the
// string "seven".
func fileOfOneBatch(t *testing.T) (*File, memory.Allocator) {
	t.Helper()
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	t.Cleanup(func() { mem.AssertSize(t, 0) })
	col, err := vec.FromLiteral(mem, "seven", types.STRING, 3)
	if err != nil {
		t.Fatal(err)
	}
	defer col.Release()
	f, err := New()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() }) // the test may already have closed it
	if err := f.Append(mem, BatchTag{1, 2}, &op.Batch{Cols: []arrow.Array{col}, Rows: 3}); err != nil {
		t.Fatal(err)
	}
	return f, mem
}

// TestCutFile truncates the file at every offset. A read must return the whole batch or an error,
// but never io.EOF, which callers could mistake for the end.
func TestCutFile(t *testing.T) {
	f, mem := fileOfOneBatch(t)
	failed := 0
	for size := f.Size(); size >= 0; size-- {
		if err := f.f.Truncate(size); err != nil {
			t.Fatal(err)
		}
		tag, b, next, err := f.Read(mem, 0)
		if err != nil {
			failed++
			if size == f.Size() || !strings.HasPrefix(err.Error(), "cannot read the query's temporary file: ") ||
				size < header && !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Fatalf("%d bytes of %d: %v", size, f.Size(), err)
			}
			continue
		}
		if b == nil || tag != (BatchTag{1, 2}) || next != f.Size() || b.Rows != 3 || len(b.Cols) != 1 ||
			vec.ValueAt(b.Cols[0], 2) != "seven" {
			t.Fatalf("%d bytes of %d: the tag %v, and the batch %v up to %d", size, f.Size(), tag, b, next)
		}
		b.Release()
	}
	if failed < header {
		t.Errorf("%d reads have failed", failed)
	}
}

// After a failed write, the error suggests a fix and the file's size is unchanged.
func TestFailedWrite(t *testing.T) {
	f, mem := fileOfOneBatch(t)
	size := f.Size()
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if err := f.Append(mem, BatchTag{}, nil); !errors.Is(err, os.ErrClosed) ||
		!strings.Contains(err.Error(), "TMPDIR") || f.Size() != size {
		t.Errorf("%v, and the file has %d bytes, %d before", err, f.Size(), size)
	}
}
