//go:build unix

package files

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// TestOpenPublic checks that only world-readable files can be opened, whatever path leads to them.
func TestOpenPublic(t *testing.T) {
	top, err := os.MkdirTemp("", "public") // t.TempDir creates private directories
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(top) })
	if top, err = filepath.EvalSymlinks(top); err != nil {
		t.Fatal(err)
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(os.Chmod(top, 0o755))
	for _, name := range []string{"open/sub", "closed/sub"} {
		check(os.MkdirAll(filepath.Join(top, name), 0o755))
	}
	for name, mode := range map[string]fs.FileMode{
		"open/yes": 0o644, "open/sub/yes": 0o604, "open/no": 0o640, "open/group": 0o660, "closed/yes": 0o644,
		"closed/sub/yes": 0o644,
	} {
		check(os.WriteFile(filepath.Join(top, name), []byte(name), 0o600))
		check(os.Chmod(filepath.Join(top, name), mode))
	}
	for name, to := range map[string]string{
		"open/link": "sub/yes", "open/absolute": top + "/open/sub/../yes", "open/out": "../closed/yes",
		"open/folder": top + "/closed/sub", "open/private": "no",
		"closed/back": "../open/yes", "open/loop": "loop", "open/through": "../closed/../open/yes", "open/here": ".",
		"open/dangling": "none",
	} {
		check(os.Symlink(to, filepath.Join(top, name)))
	}
	check(syscall.Mkfifo(filepath.Join(top, "open/pipe"), 0o666))
	check(os.Chmod(filepath.Join(top, "open/pipe"), 0o666))
	check(os.Chmod(filepath.Join(top, "open/sub"), 0o711))
	check(os.Chmod(filepath.Join(top, "closed"), 0o750))
	t.Chdir(top)
	for path, want := range map[string]string{
		"open/yes": "open/yes", "open/sub/yes": "open/sub/yes", "open/link": "open/sub/yes",
		"open/absolute": "open/yes", "open/here/here/yes": "open/yes",
		top + "/open//./sub/../yes": "open/yes", "/../.." + top + "/open/yes": "open/yes",
	} {
		f, err := openPublic(path)
		if err != nil {
			t.Errorf("%s: %v", path, err)
			continue
		}
		if got, err := io.ReadAll(f); err != nil || string(got) != want {
			t.Errorf("%s: %q, %v; want %q", path, got, err, want)
		}
		check(f.Close())
	}
	for path, want := range map[string]error{
		"open/no": errPrivate, "open/group": errPrivate, "closed/yes": errPrivate, "closed/sub/yes": errPrivate,
		"closed/none": errPrivate, "open/out": errPrivate,
		"open/folder/yes": errPrivate, "open/private": errPrivate, "closed/back": errPrivate,
		"open/through": errPrivate,
		"open/none":    fs.ErrNotExist, "open/dangling": fs.ErrNotExist, "open/yes/x": syscall.ENOTDIR,
		"open": errIrregular, "open/here": errIrregular, "/": errIrregular, "open/pipe": errIrregular,
	} {
		if f, err := openPublic(path); !errors.Is(err, want) {
			t.Errorf("%s: %v, %v; want %v", path, f, err, want)
		}
	}
	if _, err := openPublic("open/loop"); err == nil {
		t.Error("a link to itself was opened")
	}
}
