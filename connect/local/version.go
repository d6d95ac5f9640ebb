package local

import (
	"os"
	"path/filepath"
	"time"
)

// A fileVersion is used to detect whether a file has changed since it was read.
type fileVersion struct {
	device, inode uint64
	size          int64
	modified      time.Time
	several       bool // set if the query read more than one version of the file
}

func versionOf(info os.FileInfo) fileVersion {
	v := fileVersion{size: info.Size(), modified: info.ModTime()}
	v.device, v.inode = identityOf(info)
	return v
}

// isCurrent reports whether the file at path is still this version.
func (v *fileVersion) isCurrent(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !v.several && versionOf(info) == *v
}

// ResolvedPath returns the absolute path of a file with symbolic links resolved, even if it does
// not exist yet.
func ResolvedPath(path string) string {
	if full, err := filepath.Abs(path); err == nil {
		path = full
	}
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	if dir, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
		return filepath.Join(dir, filepath.Base(path))
	}
	return path
}
