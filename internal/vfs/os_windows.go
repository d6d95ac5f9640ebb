package vfs

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/windows"
)

// TryLock tries to acquire an exclusive or shared lock on f without blocking, and reports whether
// it succeeded. Closing the file releases the lock. Windows locks are mandatory, so TryLock locks a
// byte far beyond the end of any file.
func TryLock(f *os.File, shared bool) (bool, error) {
	flags := uint32(windows.LOCKFILE_FAIL_IMMEDIATELY)
	if !shared {
		flags |= windows.LOCKFILE_EXCLUSIVE_LOCK
	}
	err := windows.LockFileEx(windows.Handle(f.Fd()), flags, 0, 1, 0, &windows.Overlapped{OffsetHigh: 1 << 30})
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) || errors.Is(err, windows.ERROR_IO_PENDING) {
		return false, nil
	}
	return err == nil, err
}

// OpenFile is like os.OpenFile but allows the file to be renamed, replaced or removed while it is
// open. Besides the access mode, it supports only the flags O_CREATE and O_EXCL. A new file
// inherits the permissions of its directory.
func OpenFile(path string, flag int, _ fs.FileMode) (*os.File, error) {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	access := uint32(windows.GENERIC_READ)
	attributes := uint32(windows.FILE_ATTRIBUTE_NORMAL)
	switch flag & (os.O_RDONLY | os.O_WRONLY | os.O_RDWR) {
	case os.O_WRONLY:
		access = windows.GENERIC_WRITE
	case os.O_RDWR:
		access |= windows.GENERIC_WRITE
	default:
		attributes |= windows.FILE_FLAG_BACKUP_SEMANTICS // required to open a directory and detect that it is one
	}
	how := uint32(windows.OPEN_EXISTING)
	switch {
	case flag&(os.O_CREATE|os.O_EXCL) == os.O_CREATE|os.O_EXCL:
		how = windows.CREATE_NEW
	case flag&os.O_CREATE != 0:
		how = windows.OPEN_ALWAYS
	}
	h, err := windows.CreateFile(name, access, shareAll, nil, how, attributes, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(h), path), nil
}

// shareAll is the share mode that allows other handles to read, write, rename and remove an open
// file.
const shareAll = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE

// CreateUnnamed creates a temporary file in %TMP%. Windows deletes it when it is closed or the
// process exits.
func CreateUnnamed(prefix string) (*os.File, error) {
	path := filepath.Join(os.TempDir(), fmt.Sprintf("%s%016x", prefix, rand.Uint64()))
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	const access = windows.GENERIC_READ | windows.GENERIC_WRITE | windows.DELETE
	h, err := windows.CreateFile(name, access, shareAll, nil, windows.CREATE_NEW,
		windows.FILE_ATTRIBUTE_TEMPORARY|windows.FILE_FLAG_DELETE_ON_CLOSE, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(h), path), nil
}

// Rename renames a file. Both names are relative to dir, and either file may be open. It uses
// os.Root because, unlike os.Rename, os.Root requests POSIX rename semantics.
func Rename(dir, from, to string) error {
	root, err := os.OpenRoot(dir)
	if err == nil {
		err = errors.Join(root.Rename(from, to), root.Close())
	}
	if err != nil { // os.Root rejects links that point outside dir
		err = os.Rename(filepath.Join(dir, from), filepath.Join(dir, to))
	}
	return err
}

// IsNoSpace reports whether err indicates a full disk or an exceeded quota.
func IsNoSpace(err error) bool {
	return errors.Is(err, windows.ERROR_DISK_FULL) || errors.Is(err, windows.ERROR_HANDLE_DISK_FULL) ||
		errors.Is(err, windows.ERROR_DISK_QUOTA_EXCEEDED) ||
		errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) // markDiskFull adds ENOSPC to the error
}

// SyncFolder does nothing. NTFS journals directory changes and offers no way to sync a directory.
func SyncFolder(string) error { return nil }

func syncData(f *os.File) error { return f.Sync() }

func freeBytes(dir string) (int64, error) {
	name, err := windows.UTF16PtrFromString(dir)
	if err != nil {
		return 0, err
	}
	var free uint64 // bytes available to this user, taking quotas into account
	if err := windows.GetDiskFreeSpaceEx(name, &free, nil, nil); err != nil {
		return 0, &fs.PathError{Op: "GetDiskFreeSpaceEx", Path: dir, Err: err}
	}
	return int64(free), nil
}
