package local

import (
	"errors"
	"io/fs"
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/rainsql/rainsql/connect"
)

// TestReadOnlyTarget checks that a read-only file is rejected before any row is written, even
// though its directory would allow a rename.
func TestReadOnlyTarget(t *testing.T) {
	t.Chdir(t.TempDir())
	leave(t, "read-only", "1\n")
	leave(t, "writable", "1\n")
	if err := errors.Join(os.Chmod(".", 0o777), os.Chmod("read-only", 0o444), os.Chmod("writable", 0o666)); err != nil {
		t.Fatal(err)
	}
	if os.Geteuid() == 0 { // root can write any file, so switch this thread to another user
		const user = 65534
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		if err := errors.Join(os.Chown("read-only", user, -1), os.Chown("writable", user, -1),
			unix.Setfsuid(user)); err != nil {
			t.Fatal(err)
		}
		defer unix.Setfsuid(0) //nolint:errcheck // the call cannot fail
	}
	for _, mode := range []connect.WriteMode{connect.Replace, connect.Append} {
		for name, want := range map[string]error{"read-only": fs.ErrPermission, "writable": nil} {
			w, err := Create(name, name, mode)
			if err == nil {
				err = w.Abort()
			}
			if !errors.Is(err, want) {
				t.Errorf("%s in mode %v: %v, want %v", name, mode, err, want)
			}
		}
	}
}
