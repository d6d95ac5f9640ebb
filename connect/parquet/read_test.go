package parquet

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

// wanted is the contents of testdata/want.json, which lists the data that testdata/make.py wrote to
// the files.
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

// checkedFor is like the checked function, but closes the source before checking for leaks, because
// an open source pools the memory of its readers.
func checkedFor(t testing.TB, src connect.Source) *memory.CheckedAllocator {
	t.Helper()
	alloc := checked(t)
	t.Cleanup(func() { src.Close() })
	return alloc
}

func open(t testing.TB, data []byte, o connect.Options) connect.Source {
	t.Helper()
	src, err := Open(context.Background(), conntest.File{Data: data}, "f.parquet", o)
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
				got, err := conntest.Read(src, 0, checkedFor(t, src), conntest.Columns(src), batch)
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
				got, err := conntest.Read(src, 1<<30, checkedFor(t, src),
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

// TestPseudoColumns reads _file, _line and _offset, with and without stored columns.
func TestPseudoColumns(t *testing.T) {
	data := writeTable(t, types.Schema{{Name: "n", Type: types.INT}}, []arrow.Array{numbers(t, 10, 15)}, 2, 2)
	file, line, offset := connect.Column{
		Index: -1, Pseudo: connect.PseudoFile,
	}, connect.Column{Index: -1, Pseudo: connect.PseudoLine}, connect.Column{Index: -1, Pseudo: connect.PseudoOffset}
	for _, batch := range []int{0, 1} {
		src := open(t, data, connect.Options{})
		mem := checkedFor(t, src)
		for _, c := range []struct {
			columns []connect.Column
			want    string
		}{
			{[]connect.Column{file, {Index: 0}, line, offset},
				"[[f.parquet 10 1 0] [f.parquet 11 2 1] [f.parquet 12 3 2] [f.parquet 13 4 3] [f.parquet 14 5 4]]"},
			{[]connect.Column{offset, file}, "[[0 f.parquet] [1 f.parquet] [2 f.parquet] [3 f.parquet] [4 f.parquet]]"},
			{[]connect.Column{line}, "[[1] [2] [3] [4] [5]]"},
		} {
			got, err := conntest.Read(src, 0, mem, c.columns, batch)
			if err != nil || fmt.Sprint(got.Rows) != c.want || !slices.Equal(got.Lines, []int64{1, 2, 3, 4, 5}) {
				t.Errorf("batches of %d: %v in lines %v, %v, want %s", batch, got.Rows, got.Lines, err, c.want)
			}
		}
	}
}

// TestCancelledRead checks that canceling the context makes a read fail with the context's cause.
func TestCancelledRead(t *testing.T) {
	src := open(t, smallFileWith(true, func(*smallFile) {}), connect.Options{})
	if err := conntest.CheckCancelledRead(t.Context(), src, connect.Scan{
		Columns: conntest.Columns(src), BatchRows: 2, Alloc: checkedFor(t, src),
	}); err != nil {
		t.Error(err)
	}
}

// TestSplitOfAnotherFile checks that a split is rejected if it starts at a row group boundary but
// does not end at one.
func TestSplitOfAnotherFile(t *testing.T) {
	src := open(t, smallFileWith(true, func(*smallFile) {}), connect.Options{})
	splits, err := src.Splits(0)
	if err != nil {
		t.Fatal(err)
	}
	for _, more := range []int64{-1, 1} {
		split := splits[0]
		split.Length += more
		_, err := src.Open(t.Context(), split, connect.Scan{Alloc: memory.DefaultAllocator})
		if err == nil || !strings.Contains(err.Error(), "the file has changed since it was opened") {
			t.Errorf("%d bytes more: %v", more, err)
		}
	}
}
