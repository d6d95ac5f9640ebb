package follow

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// find polls several times and consumes up to the given number of bytes of each file.
func find(t *testing.T, f *Follower, bytes int64) {
	t.Helper()
	for range 3 {
		list, err := f.FindChanges(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, x := range list {
			f.Read(x.ID, min(bytes, x.Size))
		}
	}
}

// TestUnread checks that a file is reported as unread until its last byte is consumed.
func TestUnread(t *testing.T) {
	log := filepath.Join(t.TempDir(), "a.log")
	if err := os.WriteFile(log, []byte("one\ntwo\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := New(log, Options{Quiet: time.Nanosecond})
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	find(t, f, 0)
	for _, bytes := range []int64{0, 4, 8} {
		f.Read(1, bytes)
		if left := f.Unread(); (len(left) == 1) != (bytes < 8) || len(left) > 0 && left[0].Name != log {
			t.Errorf("%d bytes are read: %v", bytes, left)
		}
	}
}

// TestRecognize checks that Recognize identifies the files of a renamed directory with certainty,
// reports an uncertain match for a copied directory, and rejects an unrelated directory.
func TestRecognize(t *testing.T) {
	dir := t.TempDir()
	write := func(folder string, texts ...string) {
		if err := os.MkdirAll(filepath.Join(dir, folder), 0o700); err != nil {
			t.Fatal(err)
		}
		for i, text := range texts {
			if err := os.WriteFile(filepath.Join(dir, folder, string(rune('a'+i))+".log"), []byte(text),
				0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	first, second := strings.Repeat("a line of the first\n", 20), strings.Repeat("of the second\n", 20)
	write("logs", first, second)
	t.Chdir(filepath.Join(dir, "logs"))
	f, err := New("./*.log", Options{Quiet: time.Nanosecond})
	if err != nil {
		t.Fatal(err)
	}
	find(t, f, 1<<20)
	state := f.State()
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	write("copy", first, second)
	write("more", first+"and more\n", "other\n")
	write("other", "none of these\n"+first, "nor this\n")
	if err := os.Mkdir(filepath.Join(dir, "empty"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(filepath.Join(dir, "logs"), filepath.Join(dir, "moved")); err != nil {
		t.Fatal(err)
	}
	for folder, want := range map[string][2]bool{
		"moved": {true, true}, "copy": {true, false}, "more": {true, false}, "other": {false, false},
		"empty": {false, false},
	} {
		t.Chdir(filepath.Join(dir, folder))
		same, certain, err := Recognize(t.Context(), "./*.log", state)
		if err != nil || same != want[0] || certain != want[1] {
			t.Errorf("%s: the same: %t, certain: %t, %v", folder, same, certain, err)
		}
	}
	t.Chdir(filepath.Join(dir, "moved"))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, _, err := Recognize(ctx, "./*.log", state); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
	unread := State{Next: state.Next, Files: slices.Clone(state.Files)}
	for i := range unread.Files {
		unread.Files[i].Read, unread.Files[i].Tail = 0, FileFingerprint{}
	}
	if same, _, err := Recognize(t.Context(), "./*.log", unread); same || err != nil {
		t.Errorf("files of which nothing was read: the same: %t, %v", same, err)
	}
	if _, _, err := Recognize(t.Context(), "[", state); err == nil {
		t.Error("a pattern that is none")
	}
}
