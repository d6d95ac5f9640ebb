package sdfs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/test/disks"
)

// remote is a backend that treats its blocks as remote and records the requests it receives.
type remote struct {
	Backend
	asked []string
}

func (r *remote) Prefetch(_ context.Context, list []namespace.Block, now int) {
	var lengths []uint32
	for _, b := range list {
		if n := len(lengths); n < 3 {
			lengths = append(lengths, b.Length)
		}
	}
	r.asked = append(r.asked, fmt.Sprintf("%d blocks %v, %d now", len(list), lengths, now))
}

func (r *remote) Read(ctx context.Context, b namespace.Block, off int64, p []byte, willReread bool) error {
	if willReread {
		r.asked = append(r.asked, fmt.Sprintf("%d again", len(p)))
	}
	return r.Backend.Read(ctx, b, off, p, willReread)
}

func (r *remote) OpenCached(name string) (Content, bool) {
	c, err := r.Open(context.Background(), name)
	return c, err == nil
}

// TestPrefetch checks that the small blocks of a read are requested in one batch, along with the
// blocks that follow.
func TestPrefetch(t *testing.T) {
	cfg := tiny(disks.New())
	cfg.MergeBlocks = -1
	disk, err := Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	r := &remote{Backend: disk.local}
	s := NewStore(r, BlockSizes{Block: cfg.BlockBytes, Small: cfg.SmallBytes, MergeRun: -1})
	defer func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}()
	files := map[string]*File{}
	for name, blocks := range map[string][]int{
		"one": {1000}, "ten": slices.Repeat([]int{1000}, 10), "long": slices.Repeat([]int{1024}, 300),
		"many":  slices.Repeat([]int{10}, 600),
		"mixed": {1000, 4096, 1000, 4097, 1000, 1000}, "large": {300_000},
	} {
		for _, size := range blocks {
			if err := s.Append(t.Context(), name, []byte(text(name, size))); err != nil {
				t.Fatal(err)
			}
		}
		if files[name] = s.OpenCached(name); files[name] == nil {
			t.Fatalf("%s is not cached", name)
		}
		defer func() { _ = files[name].Close() }() // never fails
	}
	for _, tt := range []struct {
		name string
		off  int64
		size int
		want string
	}{
		{"one", 0, 1000, "1000 again"},
		{"ten", 0, 1000, "10 blocks [1000 1000 1000], 1 now, 1000 again"},
		{"ten", 0, 1001, "10 blocks [1000 1000 1000], 2 now, 1000 again, 1 again"},
		{"ten", 2500, 1000, "8 blocks [1000 1000 1000], 2 now, 500 again, 500 again"},
		{"ten", 9500, 500, "500 again"},
		{"long", 0, 10, "256 blocks [1024 1024 1024], 1 now, 10 again"},
		{"long", 1024, 10, "256 blocks [1024 1024 1024], 1 now, 10 again"},
		{"long", 1025, 10, "257 blocks [1024 1024 1024], 1 now, 10 again"},
		{"many", 0, 5, "512 blocks [10 10 10], 1 now, 5 again"},
		{"mixed", 0, 10, "3 blocks [1000 4096 1000], 1 now, 10 again"},
		{"mixed", 6096, 10, "10 again"},
		{"mixed", 10_193, 10, "2 blocks [1000 1000], 1 now, 10 again"},
		{"large", 0, cacheBypassBytes - 1, "131072 again, 131071 again"},
		{"large", 0, cacheBypassBytes, ""},
	} {
		r.asked = nil
		if n, err := files[tt.name].ReadAt(make([]byte, tt.size), tt.off); n != tt.size ||
			err != nil && !errors.Is(err, io.EOF) {
			t.Errorf("%s from %d: %d bytes, %v", tt.name, tt.off, n, err)
		}
		if got := strings.Join(r.asked, ", "); got != tt.want {
			t.Errorf("%d bytes of %s from %d: %s, want %s", tt.size, tt.name, tt.off, got, tt.want)
		}
	}
	for _, tt := range []struct{ files, want string }{
		{"one", ""}, {"ten", "2 blocks [1000 1000], 2 now"}, {"one ten", "3 blocks [1000 1000 1000], 3 now"},
		{"one large many", "3 blocks [1000 10 10], 3 now"}, {"large", ""},
	} {
		r.asked = nil
		var list []*File
		for name := range strings.FieldsSeq(tt.files) {
			list = append(list, files[name])
		}
		s.PrefetchEnds(t.Context(), list)
		if got := strings.Join(r.asked, ", "); got != tt.want {
			t.Errorf("the ends of %s: %s, want %s", tt.files, got, tt.want)
		}
	}
	if f := s.OpenCached("none"); f != nil {
		t.Error("a file that is not there is cached")
	}
	if f := disk.OpenCached("one"); f != nil {
		t.Error("a disk opens a file from a cache")
	}
}
