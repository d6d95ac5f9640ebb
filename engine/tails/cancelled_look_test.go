package tails_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// endingContext is canceled after a given number of calls to Err.
type endingContext struct {
	context.Context
	left int
}

func (c *endingContext) Err() error {
	if c.left--; c.left < 0 {
		return context.Canceled
	}
	return nil
}

// remembering is a single-file backend that retains the file's earlier generations, as a cluster
// does.
type remembering struct {
	sdfs.Backend
	contents []string // contents by generation, starting at 1
	calls    int
	fails    int  // 1-based index of the failing call, or 0
	forgets  bool // retain only the latest generation
}

var errBroken = errors.New("it is broken")

func (b *remembering) call() error {
	if b.calls++; b.calls == b.fails {
		return errBroken
	}
	return nil
}

func (b *remembering) file(generation uint64) *namespace.File {
	block := namespace.Block{ID: namespace.BlockID{byte(generation)}, Length: uint32(len(b.contents[generation-1]))}
	return &namespace.File{ID: 7, Generation: generation, Version: generation, Blocks: namespace.Blocks{}.Append(block)}
}

func (b *remembering) Stat(_ context.Context, name string) (sdfs.FileInfo, error) {
	return sdfs.NewFileInfo(name, b.file(uint64(len(b.contents)))), b.call()
}

func (b *remembering) Open(context.Context, string) (sdfs.Content, error) {
	return sdfs.Content{File: b.file(uint64(len(b.contents))), Release: func() {}}, b.call()
}

func (b *remembering) OpenLastGeneration(_ context.Context, l sdfs.LastGeneration) (sdfs.Content, error) {
	if err := b.call(); err != nil {
		return sdfs.Content{}, err
	}
	if b.forgets {
		return sdfs.Content{}, sdfs.ErrNotFound
	}
	return sdfs.Content{File: b.file(l.Generation), Release: func() {}}, nil
}

func (b *remembering) Read(_ context.Context, of namespace.Block, off int64, p []byte, _ bool) error {
	copy(p, b.contents[of.ID[0]-1][off:])
	return nil
}

func (*remembering) Close() error { return nil }

// A poll that is canceled at any point returns the cancellation error, and the next poll finds the
// new rows.
func TestCancelledLook(t *testing.T) {
	of := analyze.Table{Options: connect.Options{Format: "csv"}, Schema: types.Schema{{Name: "id", Type: types.INT}}}
	for n := 0; !t.Failed(); n++ {
		b := &remembering{contents: []string{"id\n1\n"}}
		store := sdfs.NewStore(b, sdfs.BlockSizes{Block: 1 << 20, Small: 1 << 10})
		tail := tails.NewStoreTail(places.NewStore(sdfs.Config{}, store, true), "a.csv", of, tails.Positions{}, nil,
			func(text string) { t.Error(text) })
		if _, err := tail.FindNewRanges(t.Context()); err != nil {
			t.Fatal(err)
		}
		tail.MarkRead()
		b.contents = append(b.contents, "id\n1\n2\n")
		list, err := tail.FindNewRanges(&endingContext{t.Context(), n})
		whole := err == nil
		if !whole {
			if !errors.Is(err, context.Canceled) {
				t.Errorf("cancelled at %d: %v", n, err)
			}
			list, err = tail.FindNewRanges(t.Context())
		}
		if err != nil || len(list) != 1 || list[0].From != 5 || list[0].To != 7 {
			t.Errorf("cancelled at %d: %+v, %v", n, list, err)
		}
		if err := errors.Join(tail.Close(), store.Close()); err != nil {
			t.Error(err)
		}
		if whole {
			if n == 0 {
				t.Error("a look does not ask its context")
			}
			return
		}
	}
}

// If a store call fails, the poll returns that error. Later polls find each row once, including the
// rows of replaced file generations that the store still retains.
func TestBrokenLook(t *testing.T) {
	of := analyze.Table{Options: connect.Options{Format: "csv"}, Schema: types.Schema{{Name: "id", Type: types.INT}}}
	const lost = "a.csv was replaced or removed while the query was stopped; rows appended to the old file in that time are lost"
	for _, forgets := range []bool{false, true} {
		want := []string{"1: 0-5", "2: 5-7", "3: 7-9", "4: 0-7", "5: 0-9"}
		if forgets {
			want = []string{"1: 0-5", "2: 5-7", "5: 0-9"}
		}
		for fails, calls := 0, 1; fails <= calls; fails++ {
			b, notices := &remembering{contents: []string{"id\n1\n"}, forgets: forgets, fails: fails}, ""
			store := sdfs.NewStore(b, sdfs.BlockSizes{Block: 1 << 20, Small: 1 << 10})
			tail := tails.NewStoreTail(places.NewStore(sdfs.Config{}, store, true), "a.csv", of, tails.Positions{}, nil,
				func(text string) { notices += text })
			got, broken := []string{}, 0
			for _, more := range [][]string{nil, {"id\n1\n2\n"}, {"id\n1\n2\n3\n", "id\n4\n5\n", "id\n6\n7\n8\n"}} {
				b.contents = append(b.contents, more...)
				for ended := false; !ended && len(got) < 10; {
					list, err := tail.FindNewRanges(t.Context())
					switch {
					case errors.Is(err, errBroken):
						broken++
						continue
					case err != nil:
						t.Fatal(err)
					}
					for _, r := range list {
						got = append(got, fmt.Sprintf("%d: %d-%d", r.Generation, r.From, r.To))
					}
					ended = len(list) == 0
					tail.MarkRead()
				}
			}
			if !slices.Equal(got, want) || broken != min(fails, 1) ||
				fails == 0 && strings.Count(notices, lost) != map[bool]int{true: 1}[forgets] ||
				!forgets && notices != "" {
				t.Errorf("call %d of %d fails: %q, not %q, %d looks have an error, told %q",
					fails, calls, got, want, broken, notices)
			}
			if fails == 0 {
				calls = b.calls
			}
			if err := errors.Join(tail.Close(), store.Close()); err != nil {
				t.Error(err)
			}
		}
	}
}

// When a large file is replaced, reading continues after the old rows if the new file matches the
// first and last bytes of the old one.
func TestLargeReplacedFiles(t *testing.T) {
	of := analyze.Table{Options: connect.Options{Format: "csv"}, Schema: types.Schema{{Name: "id", Type: types.INT}}}
	const row = "1234567\n"
	old := "id\n" + strings.Repeat(row, 5000) // 40 KB
	size := len(old)
	change := func(at int) string { return old[:at] + "9" + old[at+1:] + row }
	for name, tc := range map[string]struct {
		now   string
		want  string // the first range
		early bool   // the files differ before the trailing bytes that are compared
	}{
		"more rows":                     {old + row, fmt.Sprintf("%d-%d", size, size+len(row)), false},
		"the first row is another":      {change(3), fmt.Sprintf("0-%d", size+len(row)), true},
		"the last row is another":       {change(size - 2), fmt.Sprintf("0-%d", size+len(row)), false},
		"a row near the end is another": {change(size - len(row)*2000), fmt.Sprintf("0-%d", size+len(row)), true},
		"a row is missing":              {old[:size-len(row)], fmt.Sprintf("0-%d", size-len(row)), false},
		"it is empty":                   {"", "", false},
	} {
		for _, forgets := range []bool{false, true} {
			b := &remembering{contents: []string{old}, forgets: forgets}
			store := sdfs.NewStore(b, sdfs.BlockSizes{Block: 1 << 20, Small: 1 << 10})
			tail := tails.NewStoreTail(places.NewStore(sdfs.Config{}, store, true), "a.csv", of, tails.Positions{}, nil,
				func(string) {})
			if _, err := tail.FindNewRanges(t.Context()); err != nil {
				t.Fatal(err)
			}
			tail.MarkRead()
			b.contents = append(b.contents, tc.now)
			list, err := tail.FindNewRanges(t.Context())
			got := ""
			for _, r := range list {
				got += fmt.Sprintf("%d-%d", r.From, r.To)
			}
			if forgets && tc.early { // for an expired generation, only the last bytes are known
				tc.want = fmt.Sprintf("%d-%d", size, size+len(row))
			}
			if got != tc.want || err != nil {
				t.Errorf("%s, forgotten: %v: %s, not %s: %v", name, forgets, got, tc.want, err)
			}
			if err := errors.Join(tail.Close(), store.Close()); err != nil {
				t.Error(err)
			}
		}
	}
}
