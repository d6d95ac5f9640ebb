//go:build unix

package local

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/rainsql/rainsql/connect"
)

// openFile opens a file, pipe or device, including /dev/stdin, for reading.
func openFile(path string) (*os.File, error) { return os.Open(path) }

// descriptorOf returns the file descriptor that a path such as /dev/stdout or /dev/fd/3 refers to.
func descriptorOf(path string) (fd int, ok bool) {
	path = filepath.Clean(path)
	switch path {
	case "/dev/stdout":
		return 1, true
	case "/dev/stderr":
		return 2, true
	}
	for _, dir := range []string{"/dev/fd/", "/proc/self/fd/"} {
		if number, found := strings.CutPrefix(path, dir); found {
			n, err := strconv.Atoi(number)
			return n, err == nil && n >= 0
		}
	}
	return 0, false
}

// openDescriptor duplicates an open descriptor, so that writes continue at its current position.
// Replacing the underlying file would lose other writers' output.
func openDescriptor(fd int, display string) (*os.File, error) {
	n, err := syscall.Dup(fd)
	if err != nil {
		return nil, &connect.Error{File: display, Msg: "is not an open file descriptor", Err: err}
	}
	syscall.CloseOnExec(n)
	return os.NewFile(uintptr(n), display), nil
}
