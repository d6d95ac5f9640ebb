package process

import (
	"fmt"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// endWithParent returns attributes that kill a child process when its parent exits for any reason.
func endWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }

// smallDisk mounts a tmpfs of the given size and returns a function that unmounts it.
func smallDisk(at string, bytes int64) (func() error, error) {
	if err := os.MkdirAll(at, 0o755); err != nil {
		return nil, err
	}
	if err := unix.Mount("tmpfs", at, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, fmt.Sprint("size=", bytes)); err != nil {
		return nil, &os.PathError{Op: "mount", Path: at, Err: err}
	}
	return func() error { return unix.Unmount(at, unix.MNT_DETACH) }, nil
}

// bound limits the address space of the server process to the given number of bytes.
func (s *Server) bound(bytes int64) error {
	limit := unix.Rlimit{Cur: uint64(bytes), Max: uint64(bytes)}
	return unix.Prlimit(s.cmd.Process.Pid, unix.RLIMIT_AS, &limit, nil)
}
