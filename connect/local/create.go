package local

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/vfs"
)

// A Writer writes a file that appears atomically on Commit. It is not safe for concurrent use.
type Writer struct {
	f           *os.File
	display     string
	target      string      // destination path; "" for a device, which is written directly
	tail        bool        // if set, Commit appends to the target rather than replacing it
	lines       bool        // the target is text, so its last line must be terminated before appending
	mustBeEmpty bool        // the target must still be empty at Commit
	origInfo    os.FileInfo // the target's metadata when the append started; nil if unknown
	origSize    int64       // the target's size when the append started, excluding any killed append
	fresh       bool        // the target did not exist and must still not exist at Commit
	size        int64       // number of bytes written
	flushed     int64       // number of bytes submitted for writeback
	finished    bool

	txn    *Transaction // transaction that publishes the file; if nil, Commit publishes it
	locked *os.File     // the locked target, while it is being extended or replaced
	marked bool         // set once the rows have been copied to the target, at the offset in the field named end
	end    int64
}

// writebackStep is the number of bytes written between requests to start writeback. Without these
// requests, the disk would sit idle and the final sync would have to flush most of a large file.
const writebackStep = 8 << 20

// Create opens path for writing. Data goes to a temporary file in the same directory, and Commit
// renames that file to path. In append mode, Commit appends it to the existing file instead.
// Devices, pipes and already open descriptors (/dev/stdout, /dev/fd/3) are written directly.
// Symbolic links are followed, and a replaced file keeps its permissions.
func Create(path, display string, mode connect.WriteMode) (*Writer, error) {
	w := &Writer{display: display}
	if fd, ok := descriptorOf(path); ok {
		f, err := openDescriptor(fd, display)
		if err != nil {
			return nil, err
		}
		w.f = f
		return w, nil
	}
	info, err := os.Stat(path)
	switch {
	case err == nil && info.IsDir():
		return nil, &connect.Error{File: display, Msg: "is a directory", Hint: "specify a file to write"}
	case err == nil && !info.Mode().IsRegular():
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			return nil, w.fail("cannot be written", err)
		}
		w.f = f
		return w, nil
	case err == nil && mode == connect.MustFail:
		return nil, &connect.Error{
			File: display, Msg: "already exists", Hint: "use mode = 'replace' to overwrite it", Err: fs.ErrExist,
		}
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return nil, w.fail("cannot be written", err)
	}
	if w.target, err = resolveLink(path, err); w.target == "" {
		return nil, w.fail("cannot be written", err)
	}
	w.tail = mode == connect.Append && err == nil
	w.fresh = mode != connect.Replace && err != nil
	perm := fs.FileMode(0o666)
	if err == nil {
		if w.target, err = filepath.EvalSymlinks(path); err != nil {
			return nil, w.fail("cannot be written", err)
		}
		perm = info.Mode().Perm()
		if err := checkWritable(w.target); err != nil {
			return nil, w.fail("cannot be written", err)
		}
	}
	if err := finishInterrupted(filepath.Dir(w.target)); err != nil {
		return nil, w.fail("cannot be written", err)
	}
	removeOrphanedFiles(w.target)
	if w.f, err = createBeside(w.target, perm); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil, &connect.Error{
				File: display, Msg: "parent directory does not exist",
				Hint: "create it first: mkdir -p " + filepath.Dir(path), Err: err,
			}
		}
		return nil, w.fail("cannot be written", err)
	}
	if info != nil {
		if err := keepAttributes(w.f, w.target, info); err != nil {
			return nil, errors.Join(w.fail("cannot be written", err), w.Abort())
		}
	}
	return w, nil
}

// IsDirect reports whether a path in a query refers to a pipe, a device or an open descriptor of
// this process. Writes to such a path cannot be rolled back.
func IsDirect(path string) bool {
	name, err := connect.LocalPath(path)
	if err != nil {
		return false
	}
	if _, ok := descriptorOf(name); ok {
		return true
	}
	info, err := os.Stat(name)
	return err == nil && !info.Mode().IsRegular()
}

// resolveLink returns the file that path refers to, following symbolic links even if the file does
// not exist yet. It returns "" if the links form a loop. The argument named missing is the error
// from Stat.
func resolveLink(path string, missing error) (string, error) {
	for range 40 {
		to, err := os.Readlink(path)
		if missing == nil || err != nil {
			return path, missing
		}
		if !filepath.IsAbs(to) {
			to = filepath.Join(filepath.Dir(path), to)
		}
		path = to
	}
	return "", syscall.ELOOP
}

// checkWritable checks that the file could be opened for writing. A rename alone would replace even
// a read-only file.
func checkWritable(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return f.Close()
}

func (w *Writer) fail(what string, err error) error {
	if known := (*connect.Error)(nil); errors.As(err, &known) {
		return known
	}
	e := &connect.Error{File: w.display, Msg: what + ": " + innermostText(err), Err: err}
	switch {
	case vfs.IsNoSpace(err):
		e.Msg, e.Hint = what+": the disk is full", "free up disk space; no partial file was left behind"
	case errors.Is(err, fs.ErrPermission):
		e.Hint = "check the write permissions"
	}
	return e
}

// Write appends p to the new content of the file.
func (w *Writer) Write(p []byte) (int, error) {
	n, err := w.f.Write(p)
	if err != nil {
		return n, w.fail("write failed", err)
	}
	if w.size += int64(n); w.target != "" && w.size-w.flushed >= writebackStep {
		beginWriteback(w.f, w.flushed, w.size-w.flushed)
		w.flushed = w.size
	}
	return n, nil
}

// Existing opens the file that an append will extend, so that its header can be inspected. It
// returns nil if the file does not exist or is empty. The caller must close the file.
func (w *Writer) Existing() (*File, error) {
	if !w.tail {
		return nil, nil
	}
	f, err := Open(w.target, w.display)
	if err != nil {
		return nil, err
	}
	if w.origInfo, err = os.Stat(w.target); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	if w.origSize = f.Size(); w.origSize != 0 {
		return f, nil
	}
	return nil, f.Close()
}

// RequireEmptyTarget makes Commit fail unless the file being appended to is still empty or absent.
func (w *Writer) RequireEmptyTarget() { w.mustBeEmpty = true }

// EndLastLine marks the file being appended to as text, so that a missing final newline is added
// first.
func (w *Writer) EndLastLine() { w.lines = true }

// Commit makes the new content visible and durable. If it fails, any previous file is left intact.
// If the writer belongs to a transaction, the file appears only when the transaction is published.
func (w *Writer) Commit() error {
	if w.finished {
		return nil
	}
	w.finished = true
	if w.target == "" {
		if err := w.f.Close(); err != nil {
			return w.fail("write failed", err)
		}
		return nil
	}
	if w.txn != nil {
		w.txn.add(w)
		return nil
	}
	alone := Transaction{writers: []*Writer{w}}
	if err := alone.Prepare(); err != nil {
		return errors.Join(err, alone.Abort())
	}
	return alone.Publish()
}

// Abort discards the new content. It is idempotent and has no effect after Commit.
func (w *Writer) Abort() error {
	if w.finished {
		return nil
	}
	w.finished = true
	return w.drop()
}

// drop removes everything that the writer created.
func (w *Writer) drop() error {
	if w.target == "" {
		return w.f.Close()
	}
	err := w.undoPrepare()
	if rest := os.Remove(w.f.Name()); !errors.Is(rest, fs.ErrNotExist) {
		err = errors.Join(err, rest)
	}
	return errors.Join(err, w.close())
}
