//go:build unix

package local

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// keepAttributes copies the permissions of the file at path to file f. Where permitted, it also
// copies the owner and the extended attributes, which hold the access control list.
func keepAttributes(f *os.File, path string, info fs.FileInfo) error {
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		if f.Chown(int(s.Uid), int(s.Gid)) != nil {
			_ = f.Chown(-1, int(s.Gid))
		}
	}
	// Set the mode last, because the umask may have narrowed it and Chown clears some bits.
	if err := f.Chmod(info.Mode().Perm() | info.Mode()&(fs.ModeSetgid|fs.ModeSetuid|fs.ModeSticky)); err != nil {
		if err = f.Chmod(info.Mode().Perm()); err != nil && !errors.Is(err, syscall.ENOTSUP) &&
			!errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	copyExtended(f, path)
	return nil
}

// isOwn reports whether a journal belongs to the current user. Another user's journal cannot be
// trusted, because it could name arbitrary files.
func isOwn(f *os.File) bool {
	info, err := f.Stat()
	if err != nil {
		return false
	}
	s, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(s.Uid) == os.Geteuid() && s.Nlink > 0
}

// isRemoved reports whether an open file has been unlinked.
func isRemoved(f *os.File) (bool, error) {
	info, err := f.Stat()
	if err != nil {
		return false, err
	}
	s, ok := info.Sys().(*syscall.Stat_t)
	return ok && s.Nlink == 0, nil
}

// identityOf returns the device and inode numbers, which identify a file across renames and writes.
func identityOf(info fs.FileInfo) (device, inode uint64) {
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(s.Dev), s.Ino //nolint:unconvert // the type varies by platform
	}
	return 0, 0
}

// descriptorLimit returns the maximum number of files that this process may have open.
func descriptorLimit() int {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return 256
	}
	return int(min(uint64(limit.Cur), 1<<20)) //nolint:unconvert // the type varies by platform
}
