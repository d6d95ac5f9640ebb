package follow

import (
	"context"
	"encoding/binary"
	"errors"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	watchMask = unix.IN_MODIFY | unix.IN_ATTRIB | unix.IN_CREATE | unix.IN_DELETE | unix.IN_MOVED_FROM |
		unix.IN_MOVED_TO |
		unix.IN_DELETE_SELF | unix.IN_MOVE_SELF
	// These events mean that a watch was lost or that its directory was renamed.
	watchLostMask = unix.IN_Q_OVERFLOW | unix.IN_IGNORED | unix.IN_MOVE_SELF | unix.IN_UNMOUNT
)

// A changeWatcher watches directories with inotify. It misses events if the queue overflows or the
// system runs out of watches, so periodic polling is still needed.
type changeWatcher struct {
	f *os.File // nil if no inotify instance was available

	mu      sync.Mutex
	watched map[string]int // watch descriptors by directory
}

func newChangeWatcher() *changeWatcher {
	a := &changeWatcher{watched: map[string]int{}}
	if fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC); err == nil {
		a.f = os.NewFile(uintptr(fd), "inotify")
	}
	return a
}

// watch replaces the set of watched directories.
func (a *changeWatcher) watch(dirs map[string]bool) {
	if a.f == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	conn, err := a.f.SyscallConn()
	if err != nil {
		return
	}
	_ = conn.Control(func(fd uintptr) { // fails only after the follower is closed
		for dir, wd := range a.watched {
			if !dirs[dir] {
				_, _ = unix.InotifyRmWatch(int(fd), uint32(wd)) // the directory may no longer exist
				delete(a.watched, dir)
			}
		}
		for dir := range dirs {
			if _, ok := a.watched[dir]; !ok {
				if wd, err := unix.InotifyAddWatch(int(fd), dir, watchMask|unix.IN_ONLYDIR); err == nil {
					a.watched[dir] = wd
				}
			}
		}
	})
}

// wait blocks until it is time for the next poll. The wake-up time depends on the wait window w and
// on the events that arrive in the meantime.
func (a *changeWatcher) wait(ctx context.Context, w waitWindow) error {
	if a.f == nil {
		return sleep(ctx, w.latest)
	}
	began := time.Now()
	if err := sleep(ctx, w.least); err != nil {
		return err
	}
	conn, err := a.f.SyscallConn()
	if err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { _ = a.f.SetReadDeadline(time.Unix(1, 0)) })
	defer stop()
	for until := w.latest; ctx.Err() == nil; until = min(w.grown, w.latest) {
		if err := a.f.SetReadDeadline(began.Add(until)); err != nil {
			return err
		}
		if ctx.Err() != nil { // SetReadDeadline may have overwritten the deadline that the cancellation set
			break
		}
		moved := false
		err := conn.Read(func(fd uintptr) (any bool) {
			any, moved = a.drain(int(fd))
			return any
		})
		if errors.Is(err, os.ErrDeadlineExceeded) || moved {
			break
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// drain consumes all pending events. It reports whether there were any, and whether any of them was
// something other than a write.
func (a *changeWatcher) drain(fd int) (any, moved bool) {
	var b [16 << 10]byte
	for {
		n, err := unix.Read(fd, b[:])
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil || n <= 0 {
			return any, moved
		}
		any = true
		for at := 0; at+unix.SizeofInotifyEvent <= n; {
			mask := binary.NativeEndian.Uint32(b[at+4:])
			moved = moved || mask&^unix.IN_MODIFY != 0
			if mask&watchLostMask != 0 {
				a.mu.Lock()
				clear(a.watched) // the next poll adds all watches again
				a.mu.Unlock()
			}
			at += unix.SizeofInotifyEvent + int(binary.NativeEndian.Uint32(b[at+12:]))
		}
	}
}

func (a *changeWatcher) close() error {
	if a.f == nil {
		return nil
	}
	return a.f.Close()
}
