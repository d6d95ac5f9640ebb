package vfs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestOS(t *testing.T) {
	root := filepath.Join(t.TempDir(), "a", "b")
	disk := OS(root)
	for _, dir := range []string{"", "d", "d"} {
		if err := disk.Mkdir(dir); err != nil {
			t.Fatal(err)
		}
	}
	f, err := disk.Create("d/x")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := disk.Create("d/x"); !errors.Is(err, fs.ErrExist) {
		t.Errorf("creating a file twice: %v", err)
	}
	if _, err := f.WriteAt([]byte("abc"), 2); err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{f.Sync(), f.Truncate(4), disk.Rename("d/x", "d/y"), disk.SyncDir("d")} {
		if err != nil {
			t.Fatal(err)
		}
	}
	buf := make([]byte, 4)
	if _, err := f.ReadAt(buf, 0); err != nil || string(buf) != "\x00\x00ab" {
		t.Errorf("read %q, %v", buf, err)
	}
	list, err := disk.List("d")
	if err != nil || len(list) != 1 || list[0] != (Entry{Name: "y", Size: 4}) {
		t.Errorf("list %v, %v", list, err)
	}
	if _, err := disk.Open("d/x"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("opening what is gone: %v", err)
	}
}

func TestLock(t *testing.T) {
	disk := OS(t.TempDir())
	held, err := disk.Lock("LOCK", "process 12 (rainsql server)")
	if err != nil {
		t.Fatal(err)
	}
	var locked *LockedError
	if _, err := disk.Lock("LOCK", "x"); !errors.As(err, &locked) || locked.Holder != "process 12 (rainsql server)" {
		t.Errorf("second lock: %v", err)
	}
	if err := held.Close(); err != nil {
		t.Fatal(err)
	}
	held, err = disk.Lock("LOCK", "x")
	if err != nil {
		t.Fatal(err)
	}
	held.Close()
}

// TestRenameOpen checks that an open file can be renamed and replaced on every platform.
func TestRenameOpen(t *testing.T) {
	dir := t.TempDir()
	var open []*os.File
	for _, name := range []string{"old", "new"} {
		f, err := OpenFile(filepath.Join(dir, name), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if _, err := f.WriteString(name); err != nil {
			t.Fatal(err)
		}
		open = append(open, f)
	}
	if err := Rename(dir, "new", "old"); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(filepath.Join(dir, "old")); string(text) != "new" {
		t.Errorf("%q, %v", text, err)
	}
	var was [3]byte
	if _, err := open[0].ReadAt(was[:], 0); string(was[:]) != "old" {
		t.Errorf("the replaced file has %q, %v", was, err)
	}
}

func TestSharedLock(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	for i, step := range []struct{ shared, free bool }{{true, true}, {true, true}, {false, false}} {
		f, err := OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if free, err := TryLock(f, step.shared); free != step.free || err != nil {
			t.Errorf("lock %d: %v, %v", i+1, free, err)
		}
	}
}

func TestUnnamed(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	f, err := CreateUnnamed("x-")
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.WriteString("text")
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
	if list, err := os.ReadDir(os.TempDir()); len(list) > 0 || err != nil {
		t.Errorf("left behind: %v, %v", list, err)
	}
}
