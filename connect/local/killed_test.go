package local

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/connect"
)

func leave(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func holds(t *testing.T, name, want string) {
	t.Helper()
	if got, err := os.ReadFile(name); err != nil || string(got) != want {
		t.Errorf("%s holds %q, not %q: %v", name, got, want, err)
	}
}

// store writes a string to a file in the same way as a query.
func store(t *testing.T, name, text string, mode connect.WriteMode) {
	t.Helper()
	w, err := Create(name, name, mode)
	if err != nil {
		t.Fatal(err)
	}
	if had, err := w.Existing(); err != nil {
		t.Fatal(err)
	} else if had != nil {
		if err := had.Close(); err != nil {
			t.Fatal(err)
		}
	}
	w.EndLastLine()
	if _, err := w.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := w.Commit(); err != nil {
		t.Fatal(err)
	}
}

// TestKilledAppend checks that the rows of an interrupted append are skipped by readers and
// truncated by the next append, but that rows from another program are kept.
func TestKilledAppend(t *testing.T) {
	for name, c := range map[string]struct{ before, tail, readable, after string }{
		"at once":         {"n\n1\n", "", "n\n1\n", "n\n1\n9\n"},
		"after a row":     {"n\n1\n", "2\n", "n\n1\n", "n\n1\n9\n"},
		"within a row":    {"n\n1", "\n2\n3", "n\n1", "n\n1\n9\n"},
		"at the end":      {"n\n1\n", "2\n33\n", "n\n1\n", "n\n1\n9\n"},
		"by another":      {"n\n1\n", "7\n", "n\n1\n7\n", "n\n1\n7\n9\n"},
		"and another one": {"n\n1\n", "2\n33\n4\n", "n\n1\n2\n33\n4\n", "n\n1\n2\n33\n4\n9\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			leave(t, ".a.csv.0123abcd.tmp", "2\n33\n")
			leave(t, ".a.csv.append",
				map[bool]string{true: "4", false: "3"}[len(c.before) == 4]+" .a.csv.0123abcd.tmp\n")
			leave(t, "a.csv", c.before+c.tail)
			f, err := Open("a.csv", "a.csv")
			if err != nil {
				t.Fatal(err)
			}
			if f.Size() != int64(len(c.readable)) {
				t.Errorf("%d bytes are read, not %d", f.Size(), len(c.readable))
			}
			if err := f.Close(); err != nil {
				t.Fatal(err)
			}
			store(t, "a.csv", "9\n", connect.Append)
			holds(t, "a.csv", c.after)
		})
	}
}

// TestLeftFiles checks that the next write removes the temporary files of killed processes, but not
// those still in use.
func TestLeftFiles(t *testing.T) {
	dir := t.TempDir()
	target := filepath.Join(dir, "a.csv")
	w, err := createBeside(target, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	// another machine's locks may not be visible
	otherMachine := ".a.csv.rainsql-" + map[bool]string{true: "0001", false: "0000"}[machineDigits() == "0000"]
	foreignOld, foreignNew := otherMachine+"abcd.tmp", otherMachine+"abce.tmp"
	names := map[string]bool{
		".a.csv.rainsql-" + machineDigits() + "abcd.tmp": false,
		".b.csv.rainsql-" + machineDigits() + "abcd.tmp": false,
		filepath.Base(w.Name()):                          true, ".a.csv.mine.tmp": true,
		// names used by earlier releases
		".a.csv.0123abcd.tmp": false, ".a.csv.0123abce.tmp": true, ".b.csv.0123abcd.tmp": true,
		".a.csv.2026.tmp": true, ".a.csv.original.tmp": true, foreignOld: false, foreignNew: true,
	}
	for name := range names {
		path := filepath.Join(dir, name)
		if path != w.Name() {
			leave(t, path, "x")
		}
		if !strings.HasSuffix(name, "abce.tmp") { // leave these files recent
			if err := os.Chtimes(path, time.Time{}, time.Now().Add(-2*unknownAge)); err != nil {
				t.Fatal(err)
			}
		}
	}
	store(t, target, "n\n", connect.Replace)
	for name, stays := range names {
		if _, err := os.Stat(filepath.Join(dir, name)); stays != (err == nil) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestLinkToNothing checks that writing through a dangling symlink creates its target and keeps the
// link.
func TestLinkToNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.Mkdir("d", 0o700), os.Symlink("d/second", "first"), os.Symlink("real.csv", "d/second"),
		os.Symlink("round", "round")); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"1\n", "2\n"} {
		store(t, "first", text, connect.Replace)
		holds(t, "d/real.csv", text)
	}
	if to, err := os.Readlink("first"); err != nil || to != "d/second" {
		t.Error("the link is gone:", to, err)
	}
	if _, err := Create("round", "round", connect.Replace); err == nil {
		t.Error("a link to itself can be written")
	}
}

// TestRenameFresh checks that the fallback without hard links does not overwrite an existing file.
func TestRenameFresh(t *testing.T) {
	t.Chdir(t.TempDir())
	leave(t, "new", "1")
	leave(t, "old", "2")
	if err := renameIfAbsent("new", "old"); !errors.Is(err, fs.ErrExist) {
		t.Error("there is one:", err)
	}
	if err := renameIfAbsent("new", "free"); err != nil {
		t.Error(err)
	}
	holds(t, "old", "2")
	holds(t, "free", "1")
}

// TestFilesLeftLater checks that a long-running process repeats the cleanup of orphaned temporary
// files, and that files from this machine are removed regardless of their age.
func TestFilesLeftLater(t *testing.T) {
	dir := t.TempDir()
	left := filepath.Join(dir, ".a.rainsql-"+machineDigits()+"abcd.tmp")
	leave(t, left, "x")
	cleanedDirs.Store(dir, time.Now().Add(-2*cleaningInterval))
	store(t, filepath.Join(dir, "a"), "1\n", connect.Replace)
	if _, err := os.Stat(left); !errors.Is(err, fs.ErrNotExist) {
		t.Error("it stays:", err)
	}
}
