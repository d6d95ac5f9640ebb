package sdfs

import (
	"maps"
	"slices"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/test/disks"
)

// openLarge opens a store with the default block sizes.
func openLarge(t *testing.T, disk *disks.Disk) *EmbeddedStore {
	t.Helper()
	s, err := Open(t.Context(), Config{FS: disk, ReserveBytes: 8 << 10})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// TestBackupOfLargeBlock checks the backup of a block that takes several reads to copy.
func TestBackupOfLargeBlock(t *testing.T) {
	s, target, want := openLarge(t, disks.New()), disks.New(), contents{"a": text("a", 2*batchBytes+100)}
	if err := putStep("a", want["a"], Replace).do(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	if _, err := Backup(t.Context(), s.Store, Config{FS: target, ReserveBytes: 8 << 10}, BackupOptions{}); err != nil {
		t.Fatal(err)
	}
	if got := backedUp(t, target); !maps.Equal(got, want) {
		t.Error(sizes(got))
	}
}

// TestMergeOfLongRun checks the merge of a run that takes several reads to copy.
func TestMergeOfLongRun(t *testing.T) {
	s, want := openLarge(t, disks.New()), contents{"a": text("a", 10*cacheBypassBytes)}
	for part := range slices.Chunk([]byte(want["a"]), cacheBypassBytes/2) {
		if err := s.Append(t.Context(), "a", part); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Merge(t.Context(), "a"); err != nil {
		t.Fatal(err)
	}
	if got, err := readAllFiles(s); err != nil || !maps.Equal(got, want) || s.Usage().Blocks != 1 {
		t.Errorf("%s in %d blocks, %v", sizes(got), s.Usage().Blocks, err)
	}
}

// TestFailedWriteIsNotCommitted checks that Commit fails after a failed Write, even if the disk has
// recovered.
func TestFailedWriteIsNotCommitted(t *testing.T) {
	disk := disks.New()
	s := openLarge(t, disk)
	w, err := s.Create(t.Context(), "a", Replace)
	if err != nil {
		t.Fatal(err)
	}
	disk.SetHook(func(disks.Op) disks.Fault { return disks.Fault{Err: syscall.EIO} })
	if _, err := w.Write([]byte(text("a", 2*batchBytes))); err == nil {
		t.Fatal("the write succeeds")
	}
	disk.SetHook(nil)
	if err := w.Commit(t.Context()); err == nil {
		t.Error("the file is committed")
	}
	if got, err := readAllFiles(s); err != nil || len(got) > 0 {
		t.Errorf("the store has %s, %v", sizes(got), err)
	}
}
