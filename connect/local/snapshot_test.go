package local

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
)

// TestSnapshotIsCurrent checks that a replaced or removed file always invalidates a snapshot, and
// that a grown file does so only when sizes are compared.
func TestSnapshotIsCurrent(t *testing.T) {
	for change, want := range map[string][2]bool{
		"": {true, true}, "grown": {true, false}, "replaced": {false, false}, "removed": {false, false},
	} {
		dir := t.TempDir()
		names := []string{filepath.Join(dir, "a"), filepath.Join(dir, "b")}
		err := errors.Join(os.WriteFile(names[0], []byte("one\n"), 0o600),
			os.WriteFile(names[1], []byte("two\n"), 0o600))
		s, opened := open(names)
		if err = errors.Join(err, opened); err != nil {
			t.Fatal(err)
		}
		switch change {
		case "grown":
			err = os.WriteFile(names[1], []byte("two\nthree\n"), 0o600)
		case "replaced":
			err = errors.Join(os.WriteFile(filepath.Join(dir, "new"), []byte("two\n"), 0o600),
				os.Rename(filepath.Join(dir, "new"), names[1]))
		case "removed":
			err = os.Remove(names[1])
		}
		if got := [2]bool{s.isCurrent(false), s.isCurrent(true)}; err != nil || got != want {
			t.Errorf("%q: %v, not %v, %v", change, got, want, err)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestSnapshotOfEverNewFiles checks that Snapshot terminates even if the listing changes every
// time.
func TestSnapshotOfEverNewFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	looks := 0
	s, names, err := (&Transaction{}).Snapshot(func() ([]string, error) {
		if looks++; looks > 1000 {
			return nil, errors.New("too many looks")
		}
		leave(t, strconv.Itoa(looks), "x")
		return []string{strconv.Itoa(looks)}, nil
	})
	if err != nil || len(names) != 1 || s.File(names[0]) == nil {
		t.Fatal(names, err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// TestSnapshotOfVanishingFiles checks that Snapshot leaves the error for a missing file to that
// file's reader.
func TestSnapshotOfVanishingFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	s, names, err := (&Transaction{}).Snapshot(func() ([]string, error) { return []string{"gone"}, nil })
	if err != nil || len(names) != 1 || s.File("gone") != nil {
		t.Error(names, err)
	}
}

func TestFoldersOfSnapshot(t *testing.T) {
	if got := dirsOf([]string{"a/1", "a/2", "b/1", "3"}); !slices.Equal(got, []string{"a", "b", "."}) {
		t.Errorf("the folders are %v", got)
	}
}
