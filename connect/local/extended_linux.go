package local

import (
	"bytes"
	"os"

	"golang.org/x/sys/unix"
)

// copyExtended copies the extended attributes of the file at path to file f, skipping any that
// cannot be copied.
func copyExtended(f *os.File, path string) {
	size, err := unix.Listxattr(path, nil)
	if err != nil || size == 0 {
		return
	}
	names := make([]byte, size)
	if size, err = unix.Listxattr(path, names); err != nil {
		return
	}
	for name := range bytes.SplitSeq(bytes.TrimRight(names[:size], "\x00"), []byte{0}) {
		value := make([]byte, 64<<10) // this is the kernel's size limit for a value
		if n, err := unix.Getxattr(path, string(name), value); err == nil {
			_ = unix.Fsetxattr(int(f.Fd()), string(name), value[:n], 0)
		}
	}
}
