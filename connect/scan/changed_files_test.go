package scan_test

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/lines"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// changingFile is a file that may report a size larger than its data. The field named unreadable
// holds an offset. Any read that covers that offset fails, unless the offset is -1.
type changingFile struct {
	conntest.File
	size, from, unreadable int64
}

func (f *changingFile) Size() int64 { return f.size }
func (f *changingFile) From() int64 { return f.from }

func (f *changingFile) ReadAt(p []byte, off int64) (int, error) {
	n, err := f.File.ReadAt(p, off)
	switch end := off + int64(n); {
	case off <= f.unreadable && f.unreadable < f.from:
		return 0, syscall.EIO
	case off <= f.unreadable && f.unreadable < end:
		return n, syscall.EIO // return an error even though the read was complete
	case end == int64(len(f.Data)):
		return n, io.EOF // io.ReaderAt may return EOF along with the last byte
	}
	return n, err
}

const threeLines = "one\ntwo\nthree\n"

func linesOf(in scan.Input) *scan.Source {
	return scan.NewSource(in, scan.Format{
		Display: "f", Quote: -1, Schema: types.Schema{{Name: "line", Type: types.STRING}},
		Walker: func([]int, bool) scan.Walker { return lines.NewWalker() },
	})
}

// TestReadsThatFail checks that a truncated or unreadable file causes an error rather than a
// shorter table.
func TestReadsThatFail(t *testing.T) {
	const size = int64(len(threeLines))
	for _, c := range []struct {
		name                   string
		size, from, unreadable int64
		want                   string
	}{
		{"a whole file", size, 0, -1, "[[1 one] [2 two] [3 three]]"},
		{"a slice", size, 4, -1, "[[2 two] [3 three]]"},
		{"a file that has shrunk", size + 10, 0, -1, "f: was truncated while being read"},
		{"an error with all bytes", size, 0, 5, "f: read failed"},
		{"an error above a slice, where its lines are counted", size, 8, 0, "f: read failed"},
	} {
		src := linesOf(&changingFile{conntest.File{Data: []byte(threeLines)}, c.size, c.from, c.unreadable})
		got, err := conntest.Read(src, 0, memory.DefaultAllocator,
			[]connect.Column{{Index: -1, Pseudo: connect.PseudoLine}, {}}, 0)
		if err == nil && fmt.Sprint(got.Rows) != c.want || err != nil && !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%s: %v, %v, want %s", c.name, got.Rows, err, c.want)
		}
		if got, err := conntest.Read(src, 0, memory.DefaultAllocator, nil, 0); c.from == 0 &&
			(err == nil) != (c.want[0] == '[') {
			t.Errorf("%s: %d rows are counted, %v", c.name, got.Count, err)
		}
	}
}

// TestPlansOfOtherFiles opens splits and columns that were planned for a different version of the
// file.
func TestPlansOfOtherFiles(t *testing.T) {
	file, stream, empty := conntest.File{Data: []byte(threeLines)}, conntest.File{
		Data: []byte(threeLines), Stream: true,
	}, conntest.File{}
	for _, c := range []struct {
		name   string
		in     conntest.File
		split  connect.Split
		column connect.Column
		rows   int // -1 if an error is expected
	}{
		{"all of a file", file, connect.Split{Length: -1}, connect.Column{}, 3},
		{"no bytes", file, connect.Split{Offset: 4}, connect.Column{}, 0},
		{"all of an empty file", empty, connect.Split{Length: -1}, connect.Column{}, 0},
		{"beyond the end", file, connect.Split{Offset: 4, Length: 100}, connect.Column{}, -1},
		{"the rest behind the end", file, connect.Split{Offset: 100, Length: -1}, connect.Column{}, -1},
		{"bytes of an empty file", empty, connect.Split{Length: 4}, connect.Column{}, -1},
		{"the middle of a stream", stream, connect.Split{Offset: 4, Length: 4}, connect.Column{}, -1},
		{"another type", file, connect.Split{Length: -1}, connect.Column{Type: &types.JSON}, -1},
	} {
		got, err := conntest.Read(oneSplit{linesOf(c.in), c.split}, 0, memory.DefaultAllocator,
			[]connect.Column{c.column}, 0)
		if c.rows < 0 && (err == nil || !strings.HasPrefix(err.Error(), "f: the file has changed since")) ||
			c.rows >= 0 && (err != nil || got.Count != c.rows) {
			t.Errorf("%s: %d rows, %v", c.name, got.Count, err)
		}
	}
}

// oneSplit is a source with a single, fixed split.
type oneSplit struct {
	connect.Source
	split connect.Split
}

func (s oneSplit) Splits(int64) ([]connect.Split, error) { return []connect.Split{s.split}, nil }

// growingFile records where partial rows start. It implements scan.GrowingInput.
type growingFile struct {
	conntest.File
	rests *[]int64
}

func (f growingFile) Rest(off int64) { *f.rests = append(*f.rests, off) }

// TestRestOfGrowingFile checks that the Rest method is called only for an incomplete last row, and
// never while sampling.
func TestRestOfGrowingFile(t *testing.T) {
	for text, want := range map[string][]int64{"one\ntwo\n": nil, "one\ntw": {4}} {
		var rests []int64
		in := growingFile{conntest.File{Data: []byte(text)}, &rests}
		src := linesOf(in)
		format := src.Format
		format.How = make([]column.ColumnDetails, 1)
		if err := format.Infer(t.Context(), in, []int{0}, connect.Options{}); err != nil {
			t.Fatal(err)
		}
		if _, err := conntest.Read(src, 0, memory.DefaultAllocator, conntest.Columns(src), 0); err != nil ||
			!slices.Equal(rests, want) {
			t.Errorf("%q: rests at %d, %v", text, rests, err)
		}
	}
}
