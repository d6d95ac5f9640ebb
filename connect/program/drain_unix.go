//go:build unix

package program

import (
	"errors"
	"io"
	"os"
	"syscall"
	"time"
)

// readAvailable reads the data buffered in a pipe without blocking. It returns io.EOF if the pipe
// is empty.
func readAvailable(f *os.File, p []byte) (n int, err error) {
	raw, rawErr := f.SyscallConn()
	// Clear the expired deadline, which would prevent reading the buffered data.
	if rawErr != nil || f.SetReadDeadline(time.Time{}) != nil {
		return 0, io.EOF
	}
	rawErr = raw.Read(func(fd uintptr) bool {
		for {
			if n, err = syscall.Read(int(fd), p); !errors.Is(err, syscall.EINTR) {
				return true
			}
		}
	})
	if rawErr != nil || err != nil || n <= 0 {
		return 0, io.EOF
	}
	return n, nil
}
