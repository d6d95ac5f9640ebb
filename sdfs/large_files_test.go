package sdfs

import (
	"maps"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/testing/disks"
)

// openLarge opens a store whose blocks have the usual sizes.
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

// TestBackupOfLargeBlock: a block that is copied in several parts arrives whole.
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

// TestMergeOfLongRun: a run that is merged in several parts keeps its bytes.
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
