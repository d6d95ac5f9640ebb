package namespace

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/internal/strictcbor"
	"github.com/rainsql/rainsql/sdfs/dedup"
)

// TestForgedSnapshots checks that well-formed items that describe an invalid namespace are
// rejected.
func TestForgedSnapshots(t *testing.T) {
	header := headerItem{Format: snapshotFormat, Index: 9, LogTime: 50, LastID: 3, Leases: 1, Clients: 1, Files: 2}
	lease, client := leaseItem{ID: 5, End: 60}, dedup.ClientItem{
		ID: 6, Last: 50, Floor: 1, Seqs: []uint64{2}, Codes: []byte{1},
	}
	a := fileItem{Name: "a", ID: 1, Generation: 1, Version: 9, Created: 40, Modified: 50, Blocks: 2}
	b := fileItem{Name: "b", ID: 3, Generation: 2, Version: 8, Created: 41, Modified: 51}
	two := PackBlocks([]Block{blk(1, 10), blk(2, 20)})
	restore := func(items ...any) (*State, error) {
		var data bytes.Buffer
		for _, item := range items {
			if err := strictcbor.Enc.NewEncoder(&data).Encode(item); err != nil {
				t.Fatal(err)
			}
		}
		return Restore(&data)
	}
	s, err := restore(header, lease, client, a, two, b)
	if err != nil {
		t.Fatal(err)
	}
	blocks, size := s.Size()
	if f, ok := s.Get("b"); !ok || s.Len() != 2 || blocks != 2 || size != 30 || !s.IsLeaseOpen(5) ||
		s.NextLeaseEnd() != 60 || s.Time() != 50 ||
		f.ID != 3 || f.Generation != 2 || f.Version != 8 || f.Created != 41 || f.Modified != 51 {
		t.Errorf("restored %+v", s)
	}
	h := func(change func(*headerItem)) headerItem { other := header; change(&other); return other }
	f := func(change func(*fileItem)) fileItem { other := a; change(&other); return other }
	for what, tt := range map[string]struct {
		items []any
		want  string
	}{
		"the last time there is": {[]any{
			h(func(h *headerItem) { h.LogTime = maxTime }), lease, client, a, two, b,
		}, ""},
		"a later time": {[]any{
			h(func(h *headerItem) { h.LogTime = maxTime + 1 }), lease, client, a, two, b,
		}, "the log time is out of range"},
		"a time before all": {[]any{h(func(h *headerItem) { h.LogTime = -1 }), lease, client, a, two, b},
			"the log time is out of range"},
		"another format": {[]any{h(func(h *headerItem) { h.Format = 2 }), lease, client, a, two, b},
			"unsupported format 2; this version of rainsql reads format 1"},
		"no header":    {[]any{"header", lease, client, a, two, b}, "cannot unmarshal"},
		"no lease":     {[]any{header, "lease", client, a, two, b}, "cannot unmarshal"},
		"no client":    {[]any{header, lease, "client", a, two, b}, "cannot unmarshal"},
		"no file":      {[]any{header, lease, client, "file", b}, "cannot unmarshal"},
		"no blocks":    {[]any{header, lease, client, a, 5, two, b}, "cannot unmarshal"},
		"half a block": {[]any{header, lease, client, a, two[:30], two, b}, "truncated block list"},
		"an empty list": {[]any{header, lease, client, a, []byte{}, two, b},
			`"a": the block count does not match`},
		"too many blocks": {[]any{header, lease, client, f(func(f *fileItem) { f.Blocks = 1 }), two, b},
			`"a": the block count does not match`},
		"two lists of blocks": {[]any{header, lease, client, a, two[:24], two[24:], b}, ""},
		"cannot store an empty block": {[]any{header, lease, client, a, PackBlocks([]Block{blk(1, 10), blk(2, 0)}), b},
			"has 0 bytes"},
		"a bad name": {[]any{header, lease, client, f(func(f *fileItem) { f.Name = "/a" }), two, b},
			"invalid file name"},
		"a name twice": {[]any{header, lease, client, a, two, f(func(f *fileItem) { f.Blocks = 0 })},
			`"a" is out of order`},
		"no id": {[]any{header, lease, client, f(func(f *fileItem) { f.ID = 0 }), two, b},
			`"a": invalid ID, generation or version`},
		"the last id": {[]any{header, lease, client, f(func(f *fileItem) { f.ID = 3 }), two, b}, ""},
		"an id to come": {[]any{header, lease, client, f(func(f *fileItem) { f.ID = 4 }), two, b},
			`"a": invalid ID, generation or version`},
		"no generation": {[]any{header, lease, client, f(func(f *fileItem) { f.Generation = 0 }), two, b},
			`"a": invalid ID, generation or version`},
		"a version to come": {[]any{header, lease, client, f(func(f *fileItem) { f.Version = 10 }), two, b},
			`"a": invalid ID, generation or version`},
		"something at the end": {[]any{header, lease, client, a, two, b, 1}, "unexpected data after the end"},
	} {
		_, err := restore(tt.items...)
		if err == nil != (tt.want == "") ||
			err != nil && (!strings.Contains(err.Error(), tt.want) || !errors.Is(err, errSnapshot)) {
			t.Errorf("%s: %v, want %s", what, err, tt.want)
		}
	}
}

// fullWriter fails one chosen write with errFull.
type fullWriter struct{ left int }

var errFull = errors.New("no room")

func (w *fullWriter) Write(p []byte) (int, error) {
	if w.left--; w.left == 0 {
		return 0, errFull
	}
	return len(p), nil
}

// TestSnapshotWithoutRoom checks that Snapshot returns the error from any failed write.
func TestSnapshotWithoutRoom(t *testing.T) {
	s, _ := Apply(New(), 1, Entry{Kind: LeaseOpen, Lease: 1, Until: 1 << 40})
	s, _ = Apply(s, 2, Entry{Kind: LeaseOpen, Lease: 2, Until: 1 << 40})
	for i, name := range []string{"a", "b"} {
		blocks := make([]Block, 2*blocksPerItem+5)
		for n := range blocks {
			blocks[n] = blk(byte(n), 1)
		}
		var res Result
		if s, res = Apply(s, s.Index()+1, Entry{
			Kind: Create, Name: name, Lease: 1, Client: uint64(i + 1), Seq: 1, Blocks: blocks,
		}); res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	w := &fullWriter{}
	// The snapshot has a header, 2 leases, 2 clients, and 2 files with 3 block lists each.
	if err := s.Snapshot(w); err != nil || w.left != -13 {
		t.Fatalf("%d writes, %v", -w.left, err)
	}
	for n := 1; n <= 13; n++ {
		if err := s.Snapshot(&fullWriter{left: n}); !errors.Is(err, errFull) {
			t.Errorf("write %d has failed: %v", n, err)
		}
	}
}
