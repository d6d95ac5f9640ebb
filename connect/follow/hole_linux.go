package follow

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// endOfHole returns the offset of the first data after a file's leading hole, or the file size if
// the entire file is a hole.
func endOfHole(f *os.File, size int64) int64 {
	at, err := unix.Seek(int(f.Fd()), 0, unix.SEEK_DATA)
	switch {
	case errors.Is(err, unix.ENXIO):
		return size
	case err != nil: // the file system does not support holes
		return 0
	}
	return min(at, size)
}
