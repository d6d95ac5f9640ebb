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

// prepare does all of a commit that can be undone. read is the version of the target that the new content was made from; nil: it was not read.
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
		if isLocked(markPath(w.target)) { // by an append to a file that another process has made meanwhile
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
	return removeKilledRows(w.locked, w.target) // a mark must not hide rows of the new content
}

// lockWait bounds the wait for the lock of a file while no append is at work: the program that holds it may be the one that waits
// for this process, such as flock(1).
const lockWait = 5 * time.Second

// lockTarget locks the file that is to be extended or replaced, so that of several writers one after the other checks and changes it.
func (w *Writer) lockTarget(flags int) error {
	for {
		f, err := vfs.OpenFile(w.target, flags, 0)
		if errors.Is(err, fs.ErrPermission) && !w.tail { // it may be written, and not be read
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
		if err := f.Close(); err != nil { // another process has replaced it meanwhile
			return err
		}
	}
}

// waitForLock locks a file, unless that takes longer than lockWait or its file system has no locks.
func waitForLock(f *os.File, path string) {
	begin := time.Now()
	for retry := 0; time.Since(begin) < lockWait; retry++ {
		if free, err := vfs.TryLock(f, false); free || err != nil {
			return
		}
		if isLocked(markPath(path)) { // by the process that appends
			begin = time.Now()
		}
		time.Sleep(backoff.Exponential(retry, time.Millisecond, 50*time.Millisecond))
	}
}

// isLocked reports whether a process has locked a file.
func isLocked(name string) bool {
	f, err := openFile(name)
	if err != nil {
		return false
	}
	defer f.Close() //nolint:errcheck // only locked
	free, err := vfs.TryLock(f, false)
	return !free && err == nil
}

// publish makes the new content visible. After an error all is as before.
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

// publishIfAbsent gives the file its name unless another process has made one of that name meanwhile: neither may lose a file that it was told is
// written.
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

// renameIfAbsent serves disks without hard links, as many network and removable ones are. The new name is taken first: for a moment others see an empty
// file.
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

// overwriteMountPoint writes the new content into the target, since a mount point cannot get another file: containers mount single files. A process that
// is killed meanwhile leaves a part of it.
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

// close frees the files that the writer has open.
func (w *Writer) close() error {
	err := w.f.Close()
	if w.locked != nil {
		err = errors.Join(err, w.locked.Close()) // which also unlocks
		w.locked = nil
	}
	return err
}

// ErrOvertaken is found by errors.Is if a commit was refused, and nothing was written, because another process had changed the file.
var ErrOvertaken = errkind.Conflict.New("another process has written the file")

func (w *Writer) overtakenError(err error) error {
	return &connect.Error{File: w.display, Msg: "was written by another process meanwhile", Hint: "run the query again", Err: errors.Join(ErrOvertaken, err)}
}

// OvertakenError is the error of a file that has been made since the query found none.
func OvertakenError(display string) error {
	return (&Writer{display: display}).overtakenError(fs.ErrExist)
}

// renameBeside gives a file another name in its folder.
func renameBeside(from, to string) error {
	dir, name := filepath.Split(to)
	return vfs.Rename(filepath.Clean(dir), filepath.Base(from), name)
}

// syncDir makes a rename in dir durable.
func syncDir(dir string) error { return vfs.SyncFolder(dir) }

// syncFolders makes the renames of several files durable.
func syncFolders(list []*Writer) error {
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
