package local

import (
	"os"

	"golang.org/x/sys/windows"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/vfs"
)

// openFile opens a file, pipe or device for reading. /dev/stdin refers to standard input, as on
// other systems.
func openFile(path string) (*os.File, error) {
	if path == "/dev/stdin" {
		return openDescriptor(0, path)
	}
	return vfs.OpenFile(path, os.O_RDONLY, 0)
}

// descriptorOf returns the number of the standard stream that a path such as /dev/stdout refers to
// in a query.
func descriptorOf(path string) (fd int, ok bool) {
	switch path {
	case "/dev/stdout":
		return 1, true
	case "/dev/stderr":
		return 2, true
	}
	return 0, false
}

// openDescriptor duplicates a standard stream, so that the result can be closed.
func openDescriptor(fd int, display string) (*os.File, error) {
	from := []*os.File{os.Stdin, os.Stdout, os.Stderr}[fd]
	own, err := windows.GetCurrentProcess()
	var copied windows.Handle
	if err == nil {
		err = windows.DuplicateHandle(own, windows.Handle(from.Fd()), own, &copied, 0, false,
			windows.DUPLICATE_SAME_ACCESS)
	}
	if err != nil {
		return nil, &connect.Error{File: display, Msg: "is not an open file descriptor", Err: err}
	}
	return os.NewFile(uintptr(copied), display), nil
}
