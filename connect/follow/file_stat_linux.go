package follow

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

func statPath(path string) (fileStat, error) {
	return statx(unix.AT_FDCWD, path, 0)
}

func statFile(f *os.File) (fileStat, error) {
	return statx(int(f.Fd()), "", unix.AT_EMPTY_PATH)
}

func statx(dir int, path string, flags int) (fileStat, error) {
	var s unix.Statx_t
	err := unix.Statx(dir, path, flags, unix.STATX_BASIC_STATS|unix.STATX_BTIME, &s)
	if errors.Is(err, unix.EINTR) {
		return statx(dir, path, flags)
	}
	if err != nil {
		return fileStat{}, &fs.PathError{Op: "statx", Path: path, Err: err}
	}
	k := Key{Dev: unix.Mkdev(s.Dev_major, s.Dev_minor), Ino: s.Ino}
	if s.Mask&unix.STATX_BTIME != 0 {
		k.Born = s.Btime.Sec*1e9 + int64(s.Btime.Nsec)
	}
	return fileStat{
		key: k, size: int64(s.Size), mod: s.Mtime.Sec*1e9 + int64(s.Mtime.Nsec),
		changed: s.Ctime.Sec*1e9 + int64(s.Ctime.Nsec),
		regular: s.Mode&unix.S_IFMT == unix.S_IFREG, removed: s.Nlink == 0,
	}, nil
}
