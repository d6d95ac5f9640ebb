package follow

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// TestImageLayer checks that rows are read exactly once from a file in a container image. The
// identity of such a file changes on the first write.
func TestImageLayer(t *testing.T) {
	l := newLogger(t)
	for _, dir := range []string{"image", "own", "work", "root"} {
		l.check(os.Mkdir(l.path(dir), 0o755))
	}
	l.burst("image/app.log", 20)
	layers := "lowerdir=" + l.path("image") + ",upperdir=" + l.path("own") + ",workdir=" + l.path("work")
	if err := unix.Mount("overlay", l.path("root"), "overlay", 0, layers); err != nil {
		t.Skip("no overlay file system here:", err)
	}
	t.Cleanup(func() { l.check(unix.Unmount(l.path("root"), unix.MNT_DETACH)) })
	r := l.follow("root/*.log", Options{})
	r.has(l.must)
	l.log("root/app.log", 5)
	r.has(l.must)
	l.log("root/app.log", 5)
	r.exactly(l.must)
}
