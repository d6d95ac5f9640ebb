package sdfs

import (
	"fmt"
	"testing"
	"time"

	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/test/disks"
)

// TestSmallBlocksMerged checks that small blocks are eventually merged, whichever call added them.
func TestSmallBlocksMerged(t *testing.T) {
	const added = 24
	for name, add := range map[string]func(s *EmbeddedStore, part string) error{
		"append": func(s *EmbeddedStore, part string) error { return s.Append(t.Context(), "f", []byte(part)) },
		"commit of one": func(s *EmbeddedStore, part string) error {
			w, err := write(t.Context(), s, "f", part, Append)
			if err != nil {
				return err
			}
			return w.Commit(t.Context())
		},
		"commit of several": func(s *EmbeddedStore, part string) error {
			w, err := write(t.Context(), s, "f", part, Append)
			if err != nil {
				return err
			}
			other, err := write(t.Context(), s, "other", part, Replace)
			if err != nil {
				return err
			}
			return s.Commit(t.Context(), w, other)
		},
	} {
		t.Run(name, func(t *testing.T) {
			merged := make(chan error, added)
			cfg := tiny(disks.New())
			cfg.OnEvent = func(e Event) {
				if e.What == "merge" {
					merged <- e.Err
				}
			}
			s, err := Open(t.Context(), cfg)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			want := ""
			for i := range added {
				part := fmt.Sprintf("line %d\n", i)
				if err := add(s, part); err != nil {
					t.Fatal(err)
				}
				want += part
			}
			select {
			case err := <-merged:
				if err != nil {
					t.Fatal(err)
				}
			case <-time.After(20 * time.Second):
				t.Fatal("nothing is merged")
			}
			if got := s.Usage().Blocks; got >= added {
				t.Errorf("%d blocks of %d", got, added)
			}
			all, err := readAllFiles(s)
			if err != nil || all["f"] != want {
				t.Errorf("%q: %v", all["f"], err)
			}
		})
	}
}

// TestWriteOnFullDisk checks that once a Write runs out of space, it and all later calls fail.
func TestWriteOnFullDisk(t *testing.T) {
	disk := disks.New()
	s, err := Open(t.Context(), tiny(disk))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	w, err := s.Create(t.Context(), "f", Replace)
	if err != nil {
		t.Fatal(err)
	}
	disk.SetCapacity(disk.Used() + 100<<10)
	part, written := []byte(text("f", 64<<10)), 0
	for err == nil && written < 20 {
		_, err = w.Write(part)
		written++
	}
	if err == nil {
		t.Fatalf("%d parts fit on the disk", written)
	}
	if n, again := w.Write(part); n != 0 || again == nil || again.Error() != err.Error() {
		t.Errorf("after %q: %d bytes, %v", err, n, again)
	}
	if err := w.Commit(t.Context()); err == nil {
		t.Error("half a file is committed")
	}
}

// TestFilesToMerge checks that any entry that writes many blocks makes the file a merge candidate.
func TestFilesToMerge(t *testing.T) {
	s := openTiny(t)
	for range 2 {
		if err := s.Append(t.Context(), "f", []byte("x")); err != nil {
			t.Fatal(err)
		}
	}
	for kind, want := range map[namespace.Kind]int{
		namespace.Create: 1, namespace.Replace: 1, namespace.Append: 1, namespace.Merge: 0,
	} {
		l := &diskBackend{cfg: Config{MergeBlocks: 2}, mergeable: map[string]struct{}{}}
		l.recordMergeable(s.local.currentState(),
			namespace.Entry{Kind: kind, Name: "f", Blocks: make([]namespace.Block, 2)})
		if len(l.mergeable) != want {
			t.Errorf("%v: %v", kind, l.mergeable)
		}
	}
}
