package arrowipc

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/internal/damage"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// wanted is the contents of testdata/want.json, which lists the data that
// ../parquet/testdata/make.py wrote to the files.
type wanted struct {
	Files  map[string]int
	Tables []struct {
		Columns [][2]string
		Rows    [][]string
	}
}

func readWanted(t *testing.T) (w wanted) {
	t.Helper()
	b, err := os.ReadFile("testdata/want.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(b, &w); err != nil {
		t.Fatal(err)
	}
	return w
}

// checked returns an allocator that fails the test if any memory is leaked.
func checked(t testing.TB) *memory.CheckedAllocator {
	t.Helper()
	alloc := memory.NewCheckedAllocator(memory.NewGoAllocator())
	t.Cleanup(func() { alloc.AssertSize(t, 0) })
	return alloc
}

func open(t testing.TB, data []byte, o connect.Options) connect.Source {
	t.Helper()
	src, err := Open(context.Background(), conntest.File{Data: data}, "f.arrow", o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { src.Close() })
	return src
}

func schemaOf(t *testing.T, columns [][2]string) (s types.Schema) {
	t.Helper()
	for _, c := range columns {
		typ, err := types.Parse(c[1])
		if err != nil {
			t.Fatal(err)
		}
		s = append(s, types.Field{Name: c[0], Type: typ})
	}
	return s
}

// TestFilesOfOthers checks that files written by other tools are read correctly at any batch size.
func TestFilesOfOthers(t *testing.T) {
	w := readWanted(t)
	for name, table := range w.Files {
		t.Run(name, func(t *testing.T) {
			want := w.Tables[table]
			data, err := os.ReadFile(filepath.Join("testdata", name))
			if err != nil {
				t.Fatal(err)
			}
			src := open(t, data, connect.Options{})
			if s := schemaOf(t, want.Columns); !src.Schema().Equal(s) {
				t.Fatalf("schema %v, want %v", src.Schema(), s)
			}
			for _, batch := range []int{0, 1, 5} {
				got, err := conntest.Read(src, 0, checked(t), conntest.Columns(src), batch)
				if err != nil {
					t.Fatal(err)
				}
				compare(t, got.Rows, want.Rows)
				for i, line := range got.Lines {
					if line != int64(i)+1 {
						t.Fatalf("row %d is said to be row %d", i+1, line)
					}
				}
			}
			for i := range want.Columns { // read each column by itself
				got, err := conntest.Read(src, 1<<30, checked(t),
					[]connect.Column{{Index: i}, {Index: -1, Pseudo: connect.PseudoOffset}}, 3)
				if err != nil {
					t.Fatal(err)
				}
				if len(got.Rows) != len(want.Rows) {
					t.Fatalf("%d rows, want %d", len(got.Rows), len(want.Rows))
				}
				for k, row := range got.Rows {
					if row[0] != want.Rows[k][i] {
						t.Fatalf("column %s, row %d: %s, want %s", want.Columns[i][0], k, row[0], want.Rows[k][i])
					}
				}
			}
		})
	}
}

func compare(t testing.TB, got, want [][]string) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("%d rows, want %d", len(got), len(want))
	}
	for i := range want {
		if !slices.Equal(got[i], want[i]) {
			t.Fatalf("row %d:\n got %q\nwant %q", i, got[i], want[i])
		}
	}
}

// TestColumnsOption checks that the columns option rejects a missing column and an incompatible
// type.
func TestColumnsOption(t *testing.T) {
	for want, column := range map[string]types.Field{
		"missing": {Name: "missing", Type: types.INT},
		"stored as INT and cannot be read as DATE": {Name: "n", Type: types.DATE},
	} {
		_, err := Open(t.Context(), conntest.File{Data: smallFile(t)}, "f",
			connect.Options{Columns: types.Schema{column}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// TestCancelledRead checks that canceling the context makes both reading and opening fail with its
// cause.
func TestCancelledRead(t *testing.T) {
	src := open(t, smallFile(t), connect.Options{})
	if err := conntest.CheckCancelledRead(t.Context(), src,
		connect.Scan{Columns: conntest.Columns(src), Alloc: checked(t)}); err != nil {
		t.Error(err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	cause := errors.New("enough")
	cancel(cause)
	if _, err := Open(ctx, conntest.File{Data: smallFile(t)}, "f", connect.Options{}); !errors.Is(err, cause) {
		t.Errorf("the opening: %v", err)
	}
}

// TestSplitsAtBounds checks that record batches are merged into one split if their total size is
// exactly the target size. It also checks that a split is rejected if it ends inside its first
// record batch.
func TestSplitsAtBounds(t *testing.T) {
	src := open(t, smallFile(t), connect.Options{})
	whole, err := src.Splits(0)
	if err != nil {
		t.Fatal(err)
	}
	for target, want := range map[int64]int{whole[0].Length: 1, whole[0].Length - 1: 2} {
		if splits, err := src.Splits(target); err != nil || len(splits) != want {
			t.Errorf("%d bytes: %v, %v", target, splits, err)
		}
	}
	whole[0].Length = 1
	if _, err := src.Open(t.Context(), whole[0], connect.Scan{Alloc: checked(t)}); err == nil ||
		!strings.Contains(err.Error(), "the file has changed since it was opened") {
		t.Error(err)
	}
}

// TestLongBodyFromPipe reads a record batch that arrives in several chunks.
func TestLongBodyFromPipe(t *testing.T) {
	values := make([]int64, 5*pieceBytes/8)
	for i := range values {
		values[i] = int64(i)
	}
	body := le64(values...)
	in := input{in: pipe{scan.NewBufferedStream(bytes.NewReader(body))}, read: new(int64)}
	buf, err := in.buffer(checked(t), 0, int64(len(body)))
	if err != nil {
		t.Fatal(err)
	}
	defer buf.Release()
	if !bytes.Equal(buf.Bytes(), body) {
		t.Error("the bytes differ")
	}
}

// TestIndexLongerThanFile checks that an index that would overlap the file header is rejected.
func TestIndexLongerThanFile(t *testing.T) {
	data := smallFile(t)
	n := len(data) - len(magic) - 4
	copy(data[n:], le32(int32(n)))
	if _, err := damage.Read(t, Open, data); err == nil ||
		!strings.Contains(err.Error(), fmt.Sprintf("declares an index of %d bytes", n)) {
		t.Error(err)
	}
}
