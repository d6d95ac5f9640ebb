//go:build unix && !linux

package follow

import (
	"io/fs"
	"os"
	"syscall"
)

func statPath(path string) (fileStat, error) {
	info, err := os.Stat(path)
	return factsOf(info, err)
}

func statFile(f *os.File) (fileStat, error) {
	info, err := f.Stat()
	return factsOf(info, err)
}

func factsOf(info fs.FileInfo, err error) (fileStat, error) {
	if err != nil {
		return fileStat{}, err
	}
	s := fileStat{size: info.Size(), mod: info.ModTime().UnixNano(), regular: info.Mode().IsRegular()}
	if sys, ok := info.Sys().(*syscall.Stat_t); ok {
		s.key = Key{Dev: uint64(sys.Dev), Ino: uint64(sys.Ino), Born: birthTime(sys)}
		s.removed = sys.Nlink == 0
	}
	return s, nil
}
