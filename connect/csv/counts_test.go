package csv_test

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// remoteCounts is a fake connect.Counts that holds the counts published by other processes.
type remoteCounts struct {
	tallies   map[int]connect.SplitCounts
	asked     int
	withdrawn []int
}

func (e *remoteCounts) Counted(split int) bool {
	_, ok := e.tallies[split]
	return ok
}
func (e *remoteCounts) Publish(split int, t connect.SplitCounts) { e.tallies[split] = t }
func (e *remoteCounts) Withdraw(split int)                       { e.withdrawn = append(e.withdrawn, split) }

func (e *remoteCounts) Before(_ context.Context, split int) (sum connect.SplitCounts, upto int, err error) {
	e.asked++
	for i := range split {
		t, ok := e.tallies[i]
		if !ok {
			return sum, i, nil
		}
		sum = sum.Add(t)
	}
	return sum, split, nil
}

// failing is a file whose reads fail past a given offset. It counts the bytes read.
type failing struct {
	conntest.File
	from, read *atomic.Int64
}

func (f failing) ReadAt(p []byte, off int64) (int, error) {
	if from := f.from.Load(); from > 0 && off+int64(len(p)) > from {
		return 0, errors.New("bad disk")
	}
	n, err := f.File.ReadAt(p, off)
	f.read.Add(int64(n))
	return n, err
}

func TestWhoCounts(t *testing.T) {
	line := connect.Scan{Columns: []connect.Column{{Index: -1, Pseudo: connect.PseudoLine}}}
	for quote, want := range map[string][2]bool{`"`: {true, true}, "": {false, true}} {
		src, err := open(t, "a,b\n1,2\n", connect.Options{Quote: ptr(quote)})
		if err != nil {
			t.Fatal(err)
		}
		defer src.Close()
		if got := [2]bool{src.NeedsCounts(connect.Scan{}), src.NeedsCounts(line)}; got != want {
			t.Errorf("quote %q: %v", quote, got)
		}
		e := &remoteCounts{tallies: map[int]connect.SplitCounts{}}
		splits, _ := src.Splits(3)
		for _, s := range splits {
			src.CountSplit(context.Background(), s, connect.Scan{Counts: e, Alloc: memory.DefaultAllocator}, true)
			if _, err := rowsOf(src, s, connect.Scan{
				Columns: conntest.Columns(src), Counts: e, Alloc: memory.DefaultAllocator,
			}); err != nil {
				t.Error(err)
			}
		}
		if got := e.asked > 0 || len(e.tallies) > 0 || len(e.withdrawn) > 0; got != want[0] {
			t.Errorf("quote %q: %+v", quote, e)
		}
	}
	stream, err := csv.Open(context.Background(), conntest.File{Data: []byte("a,b\n1,2\n"), Stream: true}, "t.csv",
		"csv", connect.Options{})
	if err != nil || stream.NeedsCounts(line) {
		t.Errorf("a stream's readers count for others, %v", err)
	}
}

func rowsOf(src connect.Source, s connect.Split, scan connect.Scan) (rows [][]string, err error) {
	r, err := src.Open(context.Background(), s, scan)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	for {
		b, err := r.Next()
		if errors.Is(err, io.EOF) {
			return rows, nil
		}
		if err != nil {
			return rows, err
		}
		for i := range b.Rows {
			rows = append(rows, conntest.Row(b.Columns, i))
		}
		b.Release()
	}
}

// TestCounts reads some splits of a file. The other splits belong to another process, which may or
// may not have counted their quotes and lines.
func TestCounts(t *testing.T) {
	data := "a,b\n" + strings.Repeat("1,\"x\ny\"\n\"2\",z\n", 40)
	_, want, err := read(t, data, 0, connect.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for size := int64(1); size < 100; size += 3 {
		for _, known := range []bool{true, false} {
			for _, ahead := range []int{0, 1, 2} {
				src, err := open(t, data, connect.Options{})
				if err != nil {
					t.Fatal(err)
				}
				splits, _ := src.Splits(size)
				alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
				var got [][]string
				for i, s := range splits {
					e := &remoteCounts{tallies: map[int]connect.SplitCounts{}}
					for k, other := range splits[:i] {
						if part := data[other.Offset : other.Offset+other.Length]; known || k%3 == 0 {
							e.tallies[k] = connect.SplitCounts{Quotes: int64(strings.Count(part, `"`))}
						}
					}
					scan := connect.Scan{Columns: conntest.Columns(src), Counts: e, Alloc: alloc}
					if ahead > 0 {
						src.CountSplit(context.Background(), s, scan, ahead == 2)
					}
					rows, err := rowsOf(src, s, scan)
					if err != nil {
						t.Fatal(err)
					}
					got = append(got, rows...)
					if own := int64(strings.Count(data[s.Offset:s.Offset+s.Length], `"`)); e.tallies[i].Quotes != own ||
						len(e.withdrawn) > 0 {
						t.Fatalf("split %d of %d bytes: %+v, and it has %d", i, size, e, own)
					}
				}
				if !slices.EqualFunc(got, want.Rows, slices.Equal) {
					t.Fatalf("splits of %d, known %v, ahead %v: %q", size, known, ahead, got)
				}
				src.Close()
				alloc.AssertSize(t, 0)
			}
		}
	}
}

// TestCountAhead tests splits whose quotes and lines are counted in advance. The bytes of such a
// split must not be read again, and must be released if the split is never opened. If a split
// cannot be read, or is closed before it is counted, it must be withdrawn from counting.
func TestCountAhead(t *testing.T) {
	data := "a,b\n" + strings.Repeat("1,\"x\ny\"\n", 1000)
	var bytes, from atomic.Int64
	in := failing{File: conntest.File{Data: []byte(data)}, from: &from, read: &bytes}
	src, err := csv.Open(context.Background(), in, "t.csv", "csv", connect.Options{})
	if err != nil {
		t.Fatal(err)
	}
	splits, _ := src.Splits(1000)
	alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
	e := &remoteCounts{tallies: map[int]connect.SplitCounts{}}
	scan := connect.Scan{Columns: conntest.Columns(src), Counts: e, Alloc: alloc}
	for _, s := range splits {
		src.CountSplit(context.Background(), s, scan, true)
	}
	before := bytes.Load()
	// skip the first split, which is read again because the header is not part of its rows
	for _, s := range splits[1:4] {
		if _, err := rowsOf(src, s, scan); err != nil {
			t.Fatal(err)
		}
	}
	if bytes.Load() != before {
		t.Errorf("%d bytes were read again", bytes.Load()-before)
	}
	r, err := src.Open(context.Background(), connect.Split{Ordinal: 99, Offset: 1000, Length: 1000}, scan)
	if err != nil {
		t.Fatal(err)
	}
	r.Close()
	src.Close()
	alloc.AssertSize(t, 0)
	if len(e.tallies) != len(splits) || !slices.Equal(e.withdrawn, []int{99}) {
		t.Errorf("%d counted of %d, %v withdrawn", len(e.tallies), len(splits), e.withdrawn)
	}

	src, err = csv.Open(context.Background(), in, "t.csv", "csv", connect.Options{})
	if err != nil {
		t.Fatal(err)
	}
	from.Store(7000)
	delete(e.tallies, 7)
	src.CountSplit(context.Background(), splits[7], scan, true)
	if !slices.Equal(e.withdrawn, []int{99, 7}) {
		t.Errorf("%v withdrawn", e.withdrawn)
	}
	if _, err := rowsOf(src, splits[7], scan); err == nil || !strings.Contains(err.Error(), "bad disk") {
		t.Error(err)
	}
	src.Close()
	alloc.AssertSize(t, 0)
}

// failingOnce is a file on which exactly one read fails.
type failingOnce struct {
	conntest.File
	calls *int
	at    int
}

var errDisk = errors.New("bad disk")

func (f failingOnce) ReadAt(p []byte, off int64) (int, error) {
	if *f.calls++; *f.calls == f.at {
		return 0, errDisk
	}
	return f.File.ReadAt(p, off)
}

// TestReadFailsOnce makes each read of a file fail in turn. It opens the splits both in order and
// in reverse, with and without counts from other processes. Either the error must be returned, or
// the rows and line numbers must be correct.
func TestReadFailsOnce(t *testing.T) {
	data := "a,b\n" + strings.Repeat("1,\"x\ny\"\n\"2\",z\n", 12)
	for _, size := range []int64{7, 40, 90, 1000} {
		for _, counted := range []bool{false, true} {
			for _, backwards := range []bool{false, true} {
				scanAll := func(at int) (rows [][]string, calls int, err error) {
					opened := 0
					in := failingOnce{File: conntest.File{Data: []byte(data)}, calls: &opened}
					if _, err = csv.Open(t.Context(), in, "t.csv", "csv", connect.Options{}); err != nil {
						t.Fatal(err)
					}
					in.calls, in.at = &calls, at+opened
					src, err := csv.Open(t.Context(), in, "t.csv", "csv", connect.Options{})
					if err != nil {
						t.Fatal(err)
					}
					defer src.Close()
					alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
					defer alloc.AssertSize(t, 0)
					scan := connect.Scan{
						Columns: append(conntest.Columns(src), connect.Column{Index: -1, Pseudo: connect.PseudoLine}),
						Alloc:   alloc,
					}
					if counted {
						scan.Counts = &remoteCounts{tallies: map[int]connect.SplitCounts{}}
					}
					splits, _ := src.Splits(size)
					parts := make([][][]string, len(splits))
					for i := range splits {
						if backwards {
							i = len(splits) - 1 - i
						}
						if parts[i], err = rowsOf(src, splits[i], scan); err != nil {
							return nil, calls - opened, err
						}
					}
					return slices.Concat(parts...), calls - opened, nil
				}
				want, calls, err := scanAll(-1000)
				if err != nil || len(want) != 24 || want[23][2] != "37" {
					t.Fatalf("splits of %d bytes: %v, %v", size, want, err)
				}
				for at := 1; at <= calls; at++ {
					if got, _, err := scanAll(at); err != nil && !errors.Is(err, errDisk) ||
						err == nil && !slices.EqualFunc(got, want, slices.Equal) {
						t.Errorf("splits of %d bytes, counted %t, backwards %t, read %d of %d fails: %v, %v",
							size, counted, backwards, at, calls, got, err)
					}
				}
			}
		}
	}
}
