//go:build unix

package follow

import (
	"os"
	"syscall"
)

// openFile opens a file for reading. It does not block if the file has been replaced by a named
// pipe.
func openFile(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

// maxOpenFiles returns the number of files to keep open, which is half of the process's limit.
func maxOpenFiles() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 128
	}
	return int(min(max(limit.Cur/2, 8), 1<<15))
}
