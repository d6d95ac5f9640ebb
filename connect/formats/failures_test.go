package formats_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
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

// failing counts its calls and makes one of them fail with an I/O error.
type failing struct {
	conntest.File
	bytes.Buffer
	calls, at int
	lasting   bool // if set, all later calls fail too
}

func (f *failing) call() error {
	if f.calls++; f.calls == f.at || f.lasting && f.calls > f.at {
		return syscall.EIO
	}
	return nil
}

func (f *failing) ReadAt(p []byte, off int64) (int, error) {
	if err := f.call(); err != nil {
		return 0, err
	}
	return f.File.ReadAt(p, off)
}

func (f *failing) Write(p []byte) (int, error) {
	if err := f.call(); err != nil {
		return 0, err
	}
	return f.Buffer.Write(p)
}

// linesOf reads the first column of a source. It does not request line numbers, because they would
// require additional reads.
func linesOf(ctx context.Context, src connect.Source, alloc memory.Allocator) (lines []string, err error) {
	splits, err := src.Splits(200_000)
	if err != nil {
		return nil, err
	}
	for _, s := range splits {
		r, err := src.Open(ctx, s, connect.Scan{Columns: []connect.Column{{Index: 0}}, Alloc: alloc})
		if err != nil {
			return nil, err
		}
		for err == nil {
			var b *connect.Batch
			if b, err = r.Next(); err == nil {
				for i := range b.Rows {
					lines = append(lines, conntest.Cell(b.Columns[0], i))
				}
				b.Release()
			}
		}
		if errors.Is(err, io.EOF) {
			err = nil
		}
		if err = errors.Join(err, r.Close()); err != nil {
			return nil, err
		}
	}
	return lines, nil
}

// TestFailedCalls makes each disk call fail in turn. If there are many calls, it tries only a
// sample. A writer must report an incomplete file, and a reader must return either the error or all
// rows.
func TestFailedCalls(t *testing.T) {
	const maxTried = 16
	schema := types.Schema{{Name: "line", Type: types.STRING}}
	b := array.NewStringBuilder(memory.DefaultAllocator)
	for i := range 30_000 { // enough data for several reads
		b.Append(fmt.Sprintf("%d %x", i, uint64(i)*0x9e3779b97f4a7c15))
	}
	col := b.NewArray()
	defer col.Release()
	for _, format := range []string{
		"csv", "csv.gz", "tsv.zst", "jsonl", "json", "json.gz", "text", "parquet", "arrow", "arrows",
	} {
		t.Run(format, func(t *testing.T) {
			write := func(at int) (*failing, error) {
				out := &failing{at: at}
				s, err := formats.NewWriter(out, format, schema, connect.Options{})
				if err != nil {
					return out, err
				}
				for from := 0; from < col.Len() && err == nil; from += 5000 {
					part := array.NewSlice(col, int64(from), int64(from+5000))
					err = s.Write([]arrow.Array{part}, part.Len())
					part.Release()
				}
				if err != nil {
					return out, errors.Join(err, s.Abort())
				}
				return out, s.Commit()
			}
			whole, err := write(0)
			if err != nil {
				t.Fatal(err)
			}
			for at := 1; at <= whole.calls; at += 1 + whole.calls/maxTried {
				if _, err := write(at); !errors.Is(err, syscall.EIO) {
					t.Errorf("write %d of %d fails: %v", at, whole.calls, err)
				}
			}
			var o connect.Options
			read := func(at int) (int, []string, error) {
				alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
				defer alloc.AssertSize(t, 0)
				in := &failing{File: conntest.File{Data: whole.Bytes()}, at: at}
				src, err := formats.Open(t.Context(), in, "t."+format, "t."+format, o)
				if err != nil {
					return in.calls, nil, err
				}
				lines, err := linesOf(t.Context(), src, alloc)
				return in.calls, lines, errors.Join(err, src.Close())
			}
			// sampling all rows would require reopening a compressed file
			for _, o.SampleAllRows = range []bool{false, !strings.Contains(format, ".")} {
				calls, want, err := read(0)
				if err != nil || len(want) != col.Len() || !strings.HasPrefix(want[1], "1 ") {
					t.Fatalf("%d rows, %v", len(want), err)
				}
				for at := 1; at <= calls; at += 1 + calls/maxTried {
					if _, got, err := read(at); !errors.Is(err, syscall.EIO) &&
						(err != nil || !slices.Equal(got, want)) {
						t.Errorf("types of all rows: %t, read %d of %d fails: %d rows, %v",
							o.SampleAllRows, at, calls, len(got), err)
					}
				}
			}
			if !formats.CanFollow("t."+format, connect.Options{Format: format}) {
				return
			}
			lines := 2
			end := func(at int) (int, int64, error) {
				in := &failing{File: conntest.File{Data: whole.Bytes()}, at: at}
				end, err := formats.WholeRowsEnd(t.Context(), in, 0, 0, "t."+format,
					connect.Options{Format: format, Skip: &lines})
				return in.calls, end, err
			}
			calls, want, err := end(0)
			if behind := int64(whole.Len()) - want; err != nil ||
				behind != 0 && (format != "json" || behind != int64(len("\n]\n"))) {
				t.Fatalf("whole rows end at %d of %d: %v", want, whole.Len(), err)
			}
			for at := 1; at <= calls; at += 1 + calls/maxTried {
				if _, got, err := end(at); !errors.Is(err, syscall.EIO) && (err != nil || got != want) {
					t.Errorf("whole rows end at %d if read %d of %d fails: %v", got, at, calls, err)
				}
			}
		})
	}
}

// readWithFailures reads columns of a file while making each disk read fail in turn. If there are
// many reads, it tries only a sample. Each attempt must return either an error or all rows.
func readWithFailures(
	t *testing.T, path string, o connect.Options, columns []connect.Column, want [][]string, alloc memory.Allocator,
) {
	t.Helper()
	const maxTried = 8
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	read := func(at int) (calls int, rows [][]string, err error) {
		in := &failing{File: conntest.File{Data: data}, at: at}
		src, err := formats.Open(t.Context(), in, path, path, o)
		if err != nil {
			return in.calls, nil, err
		}
		got, err := conntest.Read(src, 500, alloc, columns, 0)
		return in.calls, got.Rows, errors.Join(err, src.Close())
	}
	calls, rows, err := read(0)
	for at := 1; err == nil && at <= calls; at += 1 + calls/maxTried {
		if _, got, failed := read(at); !errors.Is(failed, syscall.EIO) &&
			(failed != nil || !slices.EqualFunc(got, want, slices.Equal)) {
			t.Errorf("%s: read %d of %d fails: %d rows, %v", path, at, calls, len(got), failed)
		}
	}
	if err != nil || !slices.EqualFunc(rows, want, slices.Equal) {
		t.Errorf("%s: %d rows, not %d: %v", path, len(rows), len(want), err)
	}
}
