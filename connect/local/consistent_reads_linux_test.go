package local

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"syscall"
	"testing"
	"testing/iotest"

	"github.com/rainsql/rainsql/connect"
)

// TestIsConsistent checks that a query's reads are inconsistent only if one of the files was
// replaced after being read.
func TestIsConsistent(t *testing.T) {
	replace := func(name string) func() {
		return func() { store(t, name, "new\n", connect.Replace) }
	}
	for name, c := range map[string]struct {
		read   []string
		change func()
		again  bool // read the first file again
		want   bool
	}{
		"nothing changed": {read: []string{"a", "b"}, change: func() {}, want: true},
		"one replaced":    {read: []string{"a", "b"}, change: replace("a")},
		"another":         {read: []string{"a", "b"}, change: replace("c"), want: true},
		"extended": {read: []string{"a", "b"}, change: func() {
			store(t, "a", "more\n", connect.Append)
		}, want: true},
		"removed":    {read: []string{"a", "b"}, change: func() { _ = os.Remove("a") }, want: true},
		"only one":   {read: []string{"a"}, change: replace("a"), want: true},
		"read twice": {read: []string{"a", "b"}, change: replace("a"), again: true},
		"read again": {read: []string{"a", "b"}, change: func() {}, again: true, want: true},
	} {
		t.Chdir(t.TempDir())
		for _, file := range []string{"a", "b", "c"} {
			leave(t, file, "old\n")
		}
		var all Transaction
		read := func(name string) {
			f, err := all.Open(name, name)
			if err == nil {
				err = f.Close()
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		for _, file := range c.read {
			read(file)
		}
		c.change()
		if c.again {
			read("a")
		}
		if got := all.IsConsistent(); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
		if all.ForgetReads(); !all.IsConsistent() {
			t.Errorf("%s: what was forgotten counts", name)
		}
	}
}

// TestSnapshot takes a snapshot while the file listing changes or fails.
func TestSnapshot(t *testing.T) {
	t.Chdir(t.TempDir())
	leave(t, "a", "a\n")
	leave(t, "b", "b\n")
	for name, c := range map[string]struct {
		lists [][]string // result of each listing; the last one repeats
		fails int        // 1-based index of the listing that fails
		want  []string
	}{
		"one look":         {lists: [][]string{{"a", "b"}}, want: []string{"a", "b"}},
		"a new file":       {lists: [][]string{{"a"}, {"a", "b"}}, want: []string{"a", "b"}},
		"one that is gone": {lists: [][]string{{"a", "none"}, {"a"}}, want: []string{"a"}},
		"no list":          {lists: [][]string{{"a"}}, fails: 1},
		"no second one":    {lists: [][]string{{"a"}}, fails: 2},
		"no third one":     {lists: [][]string{{"a"}, {"a", "b"}}, fails: 3},
		"too many":         {lists: [][]string{slices.Repeat([]string{"a"}, maxSnapshotFiles+1)}},
	} {
		before, looks := openFiles(t), 0
		s, names, err := (&Transaction{}).Snapshot(func() ([]string, error) {
			if looks++; looks == c.fails {
				return nil, syscall.EIO
			}
			return c.lists[min(looks, len(c.lists))-1], nil
		})
		if (c.fails > 0) != errors.Is(err, syscall.EIO) || c.want != nil && !slices.Equal(names, c.want) ||
			(s == nil) != (c.want == nil) {
			t.Errorf("%s: %q, %v", name, names, err)
		}
		for _, file := range c.want {
			f := s.File(file)
			if f == nil {
				t.Errorf("%s: %s is not open", name, file)
				continue
			}
			text, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
			if err = errors.Join(err, f.Close()); err != nil || string(text) != file+"\n" {
				t.Errorf("%s: %s has %q, %v", name, file, text, err)
			}
		}
		if s.File("none") != nil {
			t.Errorf("%s: a file that is not there is open", name)
		}
		if err := s.Close(); err != nil || openFiles(t) != before {
			t.Errorf("%s: %d files are open, %d before, %v", name, openFiles(t), before, err)
		}
	}
}

// TestHasPrefix compares inputs shorter and longer than the read buffer.
func TestHasPrefix(t *testing.T) {
	text := bytes.Repeat([]byte("0123456789abcde\n"), 9000)
	for _, length := range []int{0, 1, 64<<10 - 1, 64 << 10, 64<<10 + 1, 128 << 10, len(text)} {
		have := bytes.Clone(text[:length])
		for want, is := range map[string]bool{
			string(text): true, string(have): true, string(text[:max(0, length-1)]): length == 0,
		} {
			if got, err := hasPrefix(bytes.NewReader([]byte(want)), bytes.NewReader(have)); got != is || err != nil {
				t.Errorf("%d of %d bytes: %t, %v", length, len(want), got, err)
			}
		}
		for _, at := range []int{0, length / 2, length - 1} {
			if length == 0 {
				break
			}
			have[at]++
			if got, err := hasPrefix(bytes.NewReader(text), bytes.NewReader(have)); got || err != nil {
				t.Errorf("%d bytes with another at %d: %t, %v", length, at, got, err)
			}
			have[at]--
		}
	}
	broken := iotest.ErrReader(syscall.EIO)
	if _, err := hasPrefix(bytes.NewReader(text), broken); !errors.Is(err, syscall.EIO) {
		t.Error(err)
	}
	if _, err := hasPrefix(broken, bytes.NewReader(text)); !errors.Is(err, syscall.EIO) {
		t.Error(err)
	}
}
