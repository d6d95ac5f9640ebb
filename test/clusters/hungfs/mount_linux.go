package hungfs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// FS is a mounted file system. It is safe for concurrent use.
type FS struct {
	at     string
	server *fuse.Server

	mu      sync.Mutex
	hang    bool
	errno   syscall.Errno
	gone    bool
	held    int
	changed chan struct{} // closed and replaced whenever the hang, errno or gone field changes
}

// Available returns nil if Mount can work on this machine, or an error that explains why it cannot.
func Available() error {
	fd, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("hungfs: /dev/fuse: %w", err)
	}
	_ = unix.Close(fd)
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var caps [2]unix.CapUserData
	if err := unix.Capget(&header, &caps[0]); err != nil {
		return fmt.Errorf("hungfs: capabilities: %w", err)
	}
	if caps[0].Effective&(1<<unix.CAP_SYS_ADMIN) == 0 {
		return errors.New("hungfs: mounting needs root or CAP_SYS_ADMIN")
	}
	return nil
}

// Mount mounts a backing directory at the given mount point, creating both directories if
// necessary. While the file system is mounted, its contents must be modified only through the mount
// point, because the kernel caches pages and names. The caller must call Unmount.
func Mount(backing, at string) (*FS, error) {
	backing, err := filepath.Abs(backing)
	if err != nil {
		return nil, err
	}
	if at, err = filepath.Abs(at); err != nil {
		return nil, err
	}
	for _, dir := range []string{backing, at} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, err
		}
	}
	sweep()
	// Avoid go-fuse's DirectMount, which lets child processes inherit the device. Those processes
	// would keep the mount waiting for a FUSE server that has exited.
	dev, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: "/dev/fuse", Err: err}
	}
	options := fmt.Sprintf("fd=%d,rootmode=%o,user_id=%d,group_id=%d,allow_other",
		dev, syscall.S_IFDIR, os.Geteuid(), os.Getegid())
	if err := unix.Mount("hungfs", at, "fuse.hungfs", unix.MS_NOSUID|unix.MS_NODEV, options); err != nil {
		_ = unix.Close(dev)
		return nil, &os.PathError{Op: "mount", Path: at, Err: err}
	}
	f := &FS{at: at, changed: make(chan struct{})}
	root, err := fs.NewLoopbackRoot(backing)
	if err == nil {
		f.server, err = fs.Mount(fmt.Sprintf("/dev/fd/%d", dev),
			&node{LoopbackNode: root.(*fs.LoopbackNode), fs: f}, &fs.Options{
				MountOptions: fuse.MountOptions{
					// With passthrough, the kernel would bypass this server and write directly to
					// the backing files.
					DisabledCapabilities: fuse.CAP_PASSTHROUGH,
					IgnoreSecurityLabels: true,
				},
			})
	}
	if err == nil {
		err = f.endPolls()
	}
	if err != nil {
		_ = unix.Unmount(at, unix.MNT_FORCE|unix.MNT_DETACH)
		return nil, fmt.Errorf("hungfs: %s: %w", at, err)
	}
	return f, nil
}

// sweep removes stale mounts left behind by killed processes.
func sweep() {
	mounts, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		return
	}
	for line := range strings.Lines(string(mounts)) {
		parts := strings.Fields(line)
		if len(parts) < 3 || parts[2] != "fuse.hungfs" {
			continue
		}
		if _, err := os.Stat(parts[1]); errors.Is(err, unix.ENOTCONN) {
			_ = unix.Unmount(parts[1], unix.MNT_DETACH) // another process may unmount it first
		}
	}
}

// endPolls triggers the kernel's one-time check for poll support, using a special file that go-fuse
// provides. Otherwise, the check would happen when this process first opens a file, and would block
// a thread without the Go runtime's knowledge.
func (f *FS) endPolls() error {
	fd, err := unix.Open(filepath.Join(f.at, ".go-fuse-epoll-hack"), unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	_, err = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
	return errors.Join(err, unix.Close(fd))
}

// Path returns the mount point.
func (f *FS) Path() string { return f.at }

// Hang controls whether the operations that modify files or make them durable block: writes,
// fsyncs, creations, renames and removals. Reads are unaffected. Hang(false) resumes the blocked
// operations.
//
// As with a real disk, a blocked thread cannot be interrupted. However, the thread ends promptly if
// its process exits or is killed, and its operation is not performed.
func (f *FS) Hang(hung bool) { f.change(func() { f.hang = hung }) }

// Fail makes the operations that Hang affects fail with errno, including any that are currently
// blocked. Removals and truncations still succeed, as they do on a full disk. Fail(0) clears the
// error.
func (f *FS) Fail(errno syscall.Errno) { f.change(func() { f.errno = errno }) }

// Held returns the number of blocked operations.
func (f *FS) Held() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.held
}

// Unmount fails blocked operations with EIO and unmounts the file system, even if processes are
// still using it. It is safe to call more than once.
func (f *FS) Unmount() error {
	f.mu.Lock()
	gone := f.gone
	f.mu.Unlock()
	if gone {
		return nil
	}
	f.change(func() { f.gone = true })
	var err error
	for range 20 { // give unblocked processes time to close their files
		if err = unix.Unmount(f.at, 0); !errors.Is(err, unix.EBUSY) {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	if err != nil {
		// MNT_FORCE aborts the FUSE connection even if the call reports that the mount is busy.
		_ = unix.Unmount(f.at, unix.MNT_FORCE)
		if err = unix.Unmount(f.at, unix.MNT_DETACH); errors.Is(err, unix.EINVAL) {
			err = nil // the forced unmount already succeeded
		}
	}
	if err != nil {
		return &os.PathError{Op: "unmount", Path: f.at, Err: err}
	}
	f.server.Wait()
	return nil
}

func (f *FS) change(fn func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	fn()
	close(f.changed)
	f.changed = make(chan struct{})
}
