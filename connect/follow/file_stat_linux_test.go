package follow

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestBirthTimeInKey checks that a key includes the birth time if the file system records it, since
// a new file may reuse the inode of a removed one.
func TestBirthTimeInKey(t *testing.T) {
	l := newLogger(t)
	l.write("app.log", "a line\n")
	var raw unix.Statx_t
	l.check(unix.Statx(unix.AT_FDCWD, l.path("app.log"), 0, unix.STATX_BTIME, &raw))
	var want int64
	if raw.Mask&unix.STATX_BTIME != 0 {
		want = time.Unix(raw.Btime.Sec, int64(raw.Btime.Nsec)).UnixNano()
	}
	s, err := statPath(l.path("app.log"))
	l.check(err)
	if s.key.Born != want {
		t.Errorf("born at %d, not %d", s.key.Born, want)
	}
}
