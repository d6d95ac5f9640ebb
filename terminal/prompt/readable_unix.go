//go:build unix

package prompt

import (
	"os"

	"golang.org/x/sys/unix"
)

// isReadable reports whether a read from f would not block.
func isReadable(f *os.File) (ready bool) {
	conn, err := f.SyscallConn()
	if err != nil {
		return false
	}
	err = conn.Control(func(fd uintptr) {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
		ready = err == nil && n > 0
	})
	return ready && err == nil
}
