package scan_test

import (
	"bytes"
	"context"
	"syscall"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// brokenFile fails every read.
type brokenFile struct{ conntest.File }

func (brokenFile) ReadAt([]byte, int64) (int, error) { return 0, syscall.EIO }

// TestPlaces checks the offset ranges of splits, and that line numbers are available only while the
// file is readable.
func TestPlaces(t *testing.T) {
	file := conntest.File{Data: []byte("one\ntwo\nthree\n")}
	format := scan.Format{Quote: -1, Schema: types.Schema{{Name: "line", Type: types.STRING}}}
	src := scan.NewSource(file, format)
	splits, err := src.Splits(4)
	if err != nil || len(splits) < 2 {
		t.Fatal(splits, err)
	}
	for _, s := range splits {
		least, most, ok := src.SplitRange(s, connect.Column{Index: -1, Pseudo: connect.PseudoOffset})
		if !ok || least != float64(s.Offset) || most != float64(s.Offset+s.Length) {
			t.Errorf("%+v: offsets %v to %v, %t", s, least, most, ok)
		}
		for _, c := range []connect.Column{{Index: 0}, {Index: -1, Pseudo: connect.PseudoLine}} {
			if _, _, ok := src.SplitRange(s, c); ok {
				t.Errorf("%+v: the values of %+v are known", s, c)
			}
		}
	}
	stream := scan.NewSource(conntest.File{Data: file.Data, Stream: true}, format)
	if _, _, ok := stream.SplitRange(connect.Split{Length: -1},
		connect.Column{Index: -1, Pseudo: connect.PseudoOffset}); ok {
		t.Error("it is known where a stream ends")
	}
	for at, want := range map[int64]int64{0: 1, 3: 1, 4: 2, 8: 3, 13: 3} {
		if got := src.Line(at); got != want {
			t.Errorf("byte %d is in line %d, not %d", at, got, want)
		}
	}
	if line := scan.NewSource(brokenFile{file}, format).Line(8); line != 0 {
		t.Errorf("the line %d is told of a file that cannot be read", line)
	}
}

// TestAnnouncedRanges checks that a published count is used, that a withdrawn range is read
// instead, and that ranges with the same end are not confused.
func TestAnnouncedRanges(t *testing.T) {
	in := conntest.File{Data: bytes.Repeat([]byte("nine more\n"), 30)}
	for _, tt := range []struct {
		what string
		do   func(k *scan.Counter)
		want int64 // expected count before byte 200; the true count is 20, but the test publishes false counts
	}{
		{"nothing", func(*scan.Counter) {}, 20},
		{"published", func(k *scan.Counter) { k.Announce(100, 200); k.Publish(100, 200, 7) }, 17},
		{"published twice", func(k *scan.Counter) {
			k.Announce(100, 200)
			k.Publish(100, 200, 7)
			k.Publish(100, 200, 8)
		}, 17},
		{"published, and withdrawn as a reader ends", func(k *scan.Counter) {
			k.Announce(100, 200)
			k.Publish(100, 200, 7)
			k.Withdraw(100, 200)
		}, 17},
		{"withdrawn", func(k *scan.Counter) { k.Announce(100, 200); k.Withdraw(100, 200) }, 20},
		{"withdrawn by one of two", func(k *scan.Counter) {
			k.Announce(100, 200)
			k.Announce(100, 200)
			k.Withdraw(100, 200)
			k.Publish(100, 200, 7)
		}, 17},
		{"another is withdrawn", func(k *scan.Counter) {
			k.Announce(100, 200)
			k.Announce(150, 200)
			k.Withdraw(150, 200)
			k.Publish(100, 200, 7)
		}, 17},
		{"another is published", func(k *scan.Counter) {
			k.Announce(100, 200)
			k.Publish(150, 200, 3)
			k.Publish(100, 200, 7)
		}, 17},
		{"two in a row", func(k *scan.Counter) {
			k.Announce(100, 200)
			k.Publish(100, 200, 7)
			k.Announce(0, 100)
			k.Publish(0, 100, 6)
		}, 13},
	} {
		k := scan.NewCounter(in, '\n', 0)
		tt.do(k)
		ctx, stop := context.WithTimeout(t.Context(), time.Second)
		if got, err := k.Before(ctx, 200); got != tt.want || err != nil {
			t.Errorf("%s: %d, %v, want %d", tt.what, got, err, tt.want)
		}
		stop()
	}
}

// TestLinesOfBatch checks that each row in a batch has a line number, and that an out-of-range row
// does not.
func TestLinesOfBatch(t *testing.T) {
	src := linesOf(conntest.File{Data: []byte(threeLines)})
	r, err := src.Open(t.Context(), connect.Split{Length: -1}, connect.Scan{
		Columns: conntest.Columns(src), BatchRows: 2, Alloc: memory.DefaultAllocator,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	b, err := r.Next()
	if err != nil {
		t.Fatal(err)
	}
	defer b.Release()
	for row, want := range []int64{1, 2, 0, 0} {
		if _, line := b.Origin.Locate(row); line != want {
			t.Errorf("row %d is in line %d, not %d", row, line, want)
		}
	}
}
