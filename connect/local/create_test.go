package local

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// write returns a writer for path that has written the given text but has not committed it.
func write(t *testing.T, path, text string, mode connect.WriteMode) *Writer {
	t.Helper()
	w, err := Create(path, path, mode)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	return w
}

func content(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// If two writers both found no file, only one commit may succeed.
func TestSecondCreatorIsRefused(t *testing.T) {
	for _, mode := range []connect.WriteMode{connect.Append, connect.MustFail} {
		path := filepath.Join(t.TempDir(), "x")
		a, b := write(t, path, "a\n", mode), write(t, path, "b\n", mode)
		if err := a.Commit(); err != nil {
			t.Fatal(err)
		}
		if err := b.Commit(); !errors.Is(err, fs.ErrExist) {
			t.Errorf("mode %d: the second commit gives %v", mode, err)
		}
		if got := content(t, path); got != "a\n" {
			t.Errorf("mode %d: the file holds %q", mode, got)
		}
		if left, _ := os.ReadDir(filepath.Dir(path)); len(left) != 1 {
			t.Errorf("mode %d: left behind: %v", mode, left)
		}
	}
}

func TestAppendersTakeTurns(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x")
	if err := write(t, path, "0\n", connect.Replace).Commit(); err != nil {
		t.Fatal(err)
	}
	a, b := write(t, path, "a\n", connect.Append), write(t, path, "b\n", connect.Append)
	for _, w := range []*Writer{b, a} {
		if err := w.Commit(); err != nil {
			t.Fatal(err)
		}
	}
	if got := content(t, path); got != "0\nb\na\n" {
		t.Errorf("the file holds %q", got)
	}
}

// If two writers both found the file empty, only one of them may write the file's first rows.
func TestSecondBeginnerIsRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x")
	if err := write(t, path, "", connect.Replace).Commit(); err != nil {
		t.Fatal(err)
	}
	a, b := write(t, path, "head\na\n", connect.Append), write(t, path, "head\nb\n", connect.Append)
	a.RequireEmptyTarget()
	b.RequireEmptyTarget()
	if err := b.Commit(); err != nil {
		t.Fatal(err)
	}
	if err := a.Commit(); err == nil || content(t, path) != "head\nb\n" {
		t.Errorf("%v, the file holds %q", err, content(t, path))
	}
}

func TestAbortLeavesWhatWasThere(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x")
	if err := write(t, path, "old", connect.Replace).Commit(); err != nil {
		t.Fatal(err)
	}
	if err := write(t, path, "new", connect.Replace).Abort(); err != nil {
		t.Fatal(err)
	}
	if left, _ := os.ReadDir(filepath.Dir(path)); content(t, path) != "old" || len(left) != 1 {
		t.Errorf("the file holds %q among %v", content(t, path), left)
	}
}

// An open descriptor is written at its current position. Replacing the underlying file would lose
// other writers' output.
func TestOpenFileIsNotReplaced(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteString("before\n"); err != nil {
		t.Fatal(err)
	}
	name := fmt.Sprintf("/dev/fd/%d", f.Fd())
	if _, err := os.Stat(name); err != nil {
		t.Skipf("this machine has no %s", name)
	}
	w, err := Create(name, name, connect.Replace)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte("rows\n")); err != nil {
		t.Fatal(err)
	}
	if err := w.Commit(); err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteString("after\n"); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := string(b), "before\nrows\nafter\n"; got != want {
		t.Errorf("%q, not %q", got, want)
	}
	if _, err := Create("/dev/fd/99999", "/dev/fd/99999", connect.Replace); err == nil {
		t.Error("a file that is not open was opened")
	}
}

// An append must fail if its target was replaced, because the new file may have different columns.
func TestAppendToAnother(t *testing.T) {
	for name, meanwhile := range map[string]func(path string) error{
		"replaced": func(path string) error {
			return write(t, path, "other\nwith,more,bytes\n", connect.Replace).Commit()
		},
		"truncated": func(path string) error { return os.Truncate(path, 3) },
	} {
		path := filepath.Join(t.TempDir(), "x")
		if err := write(t, path, "head\na\n", connect.Replace).Commit(); err != nil {
			t.Fatal(err)
		}
		w := write(t, path, "b\n", connect.Append)
		old, err := w.Existing()
		if err == nil {
			err = old.Close()
		}
		if err == nil {
			err = meanwhile(path)
		}
		if err != nil {
			t.Fatal(err)
		}
		was := content(t, path)
		if err := w.Commit(); err == nil || content(t, path) != was {
			t.Errorf("%s: %v, the file holds %q", name, err, content(t, path))
		}
	}
}
