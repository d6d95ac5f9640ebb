package follow

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestBirthTimeInKey: a key has the birth time of its file where the file system keeps one, since a new file may get the inode of a removed one.
func TestBirthTimeInKey(t *testing.T) {
	l := newLogger(t)
	l.write("app.log", "a line\n")
	var raw unix.Statx_t
	l.check(unix.Statx(unix.AT_FDCWD, l.path("app.log"), 0, unix.STATX_BTIME, &raw))
	var want int64
	if raw.Mask&unix.STATX_BTIME != 0 {
		want = time.Unix(raw.Btime.Sec, int64(raw.Btime.Nsec)).UnixNano()
	}
	s, err := pathFacts(l.path("app.log"))
	l.check(err)
	if s.key.Born != want {
		t.Errorf("born at %d, not %d", s.key.Born, want)
	}
}
