package process

import (
	"fmt"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// endWithParent has a process killed when its parent ends, however that may be.
func endWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }

// smallDisk mounts a file system of some bytes, in memory, and returns the function that removes it.
func smallDisk(at string, bytes int64) (func() error, error) {
	if err := os.MkdirAll(at, 0o755); err != nil {
		return nil, err
	}
	if err := unix.Mount("tmpfs", at, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, fmt.Sprint("size=", bytes)); err != nil {
		return nil, &os.PathError{Op: "mount", Path: at, Err: err}
	}
	return func() error { return unix.Unmount(at, unix.MNT_DETACH) }, nil
}

// bound has the process end rather than have more address space than so many bytes.
func (s *Server) bound(bytes int64) error {
	limit := unix.Rlimit{Cur: uint64(bytes), Max: uint64(bytes)}
	return unix.Prlimit(s.cmd.Process.Pid, unix.RLIMIT_AS, &limit, nil)
}
