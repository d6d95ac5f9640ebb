package local

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/backoff"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/vfs"
)

// prepare performs the reversible part of a commit. The argument named read is the version of the
// target that the new content was derived from, or nil if the target was not read.
func (w *Writer) prepare(read *fileVersion) error {
	if w.target == "" {
		return nil
	}
	if err := w.f.Sync(); err != nil {
		return err
	}
	if w.tail {
		return w.appendToTarget()
	}
	if w.fresh {
		if isLocked(markPath(w.target)) { // another process has created the file and is appending to it
			return w.overtakenError(nil)
		}
		return removeMark(w.target)
	}
	if err := w.lockTarget(os.O_RDWR); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if read != nil && !read.isCurrent(w.target) {
		return w.overtakenError(nil)
	}
	if w.locked == nil {
		return removeMark(w.target)
	}
	return removeKilledRows(w.locked, w.target) // a stale mark must not hide rows of the new content
}

// lockWait limits the wait for a file's lock when no append is in progress. The limit is needed
// because the lock's holder, such as flock(1), may itself be waiting for this process.
const lockWait = 5 * time.Second

// lockTarget locks the file to be extended or replaced, so that concurrent writers check and modify
// it one at a time.
func (w *Writer) lockTarget(flags int) error {
	for {
		f, err := vfs.OpenFile(w.target, flags, 0)
		if errors.Is(err, fs.ErrPermission) && !w.tail { // the file may be writable but not readable
			return nil
		}
		if err != nil {
			return err
		}
		waitForLock(f, w.target)
		mine, err := f.Stat()
		if err != nil {
			return errors.Join(err, f.Close())
		}
		if now, err := os.Stat(w.target); err == nil && os.SameFile(mine, now) {
			w.locked = f
			return nil
		}
		if err := f.Close(); err != nil { // another process replaced the file, so try again
			return err
		}
	}
}

// waitForLock locks a file. It gives up after lockWait, or if the file system does not support
// locking.
func waitForLock(f *os.File, path string) {
	begin := time.Now()
	for retry := 0; time.Since(begin) < lockWait; retry++ {
		if free, err := vfs.TryLock(f, false); free || err != nil {
			return
		}
		if isLocked(markPath(path)) { // keep waiting while an append is in progress
			begin = time.Now()
		}
		time.Sleep(backoff.Exponential(retry, time.Millisecond, 50*time.Millisecond))
	}
}

// isLocked reports whether any process holds a lock on the named file.
func isLocked(name string) bool {
	f, err := openFile(name)
	if err != nil {
		return false
	}
	defer f.Close() //nolint:errcheck // opened only for locking
	free, err := vfs.TryLock(f, false)
	return !free && err == nil
}

// publish makes the new content visible. If it fails, nothing has changed.
func (w *Writer) publish() error {
	switch {
	case w.target == "":
		return nil
	case w.marked:
		return os.Remove(markPath(w.target))
	case w.fresh:
		return w.publishIfAbsent()
	}
	err := renameBeside(w.f.Name(), w.target)
	if errors.Is(err, syscall.EBUSY) || errors.Is(err, syscall.EXDEV) {
		return w.overwriteMountPoint()
	}
	return err
}

// publishIfAbsent renames the file into place unless another process has created the target in the
// meantime. This ensures that neither process loses a write that was reported as successful.
func (w *Writer) publishIfAbsent() error {
	err := os.Link(w.f.Name(), w.target)
	switch {
	case err == nil:
		if err = os.Remove(w.f.Name()); err != nil {
			err = errors.Join(err, os.Remove(w.target))
		}
	case !errors.Is(err, fs.ErrExist) && !vfs.IsNoSpace(err):
		err = renameIfAbsent(w.f.Name(), w.target)
	}
	if errors.Is(err, fs.ErrExist) {
		return w.overtakenError(err)
	}
	return err
}

// renameIfAbsent is the fallback for file systems without hard links, such as many network and
// removable drives. It may have to reserve the name first, so other processes can briefly see an
// empty file.
func renameIfAbsent(from, to string) error {
	err := renameNoReplace(from, to)
	if err == nil || errors.Is(err, fs.ErrExist) {
		return err
	}
	f, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(f.Close(), renameBeside(from, to)); err != nil {
		return errors.Join(err, os.Remove(to))
	}
	return nil
}

// overwriteMountPoint copies the new content into the target. This is needed when the target is a
// mount point, as is common in containers, because a mount point cannot be replaced by a rename. If
// the process is killed, the target may be left incomplete.
func (w *Writer) overwriteMountPoint() error {
	t, err := os.OpenFile(w.target, os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return err
	}
	_, err = io.Copy(t, io.NewSectionReader(w.f, 0, w.size))
	return errors.Join(err, t.Sync(), t.Close(), os.Remove(w.f.Name()))
}

func (w *Writer) undoPrepare() error {
	if !w.marked || w.locked == nil {
		return nil
	}
	return errors.Join(w.locked.Truncate(w.end), os.Remove(markPath(w.target)))
}

// close closes the writer's open files.
func (w *Writer) close() error {
	err := w.f.Close()
	if w.locked != nil {
		err = errors.Join(err, w.locked.Close()) // closing the file also releases the lock
		w.locked = nil
	}
	return err
}

// ErrOvertaken indicates that a commit failed, without writing anything, because another process
// had modified the file. Test for it with errors.Is.
var ErrOvertaken = errkind.Conflict.New("another process modified the file")

func (w *Writer) overtakenError(err error) error {
	return &connect.Error{
		File: w.display, Msg: "was modified concurrently by another process", Hint: "run the query again",
		Err: errors.Join(ErrOvertaken, err),
	}
}

// OvertakenError returns the error for a file that was created after the query found it absent.
func OvertakenError(display string) error {
	return (&Writer{display: display}).overtakenError(fs.ErrExist)
}

// renameBeside renames a file within its directory.
func renameBeside(from, to string) error {
	dir, name := filepath.Split(to)
	return vfs.Rename(filepath.Clean(dir), filepath.Base(from), name)
}

// syncDir makes a rename in dir durable.
func syncDir(dir string) error { return vfs.SyncFolder(dir) }

// syncDirs makes the renames of several files durable.
func syncDirs(list []*Writer) error {
	done := map[string]bool{"": true}
	for _, w := range list {
		if w.target == "" {
			continue
		}
		if dir := filepath.Dir(w.target); !done[dir] {
			done[dir] = true
			if err := syncDir(dir); err != nil {
				return w.fail("write failed", err)
			}
		}
	}
	return nil
}
