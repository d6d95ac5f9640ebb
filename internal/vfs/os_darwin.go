package vfs

import (
	"os"

	"golang.org/x/sys/unix"
)

// syncData flushes f, including the disk's write cache, using F_FULLFSYNC.
func syncData(f *os.File) error { return f.Sync() }

func freeBytes(dir string) (int64, error) {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return 0, &os.PathError{Op: "statfs", Path: dir, Err: err}
	}
	return int64(st.Bavail) * int64(st.Bsize), nil
}
