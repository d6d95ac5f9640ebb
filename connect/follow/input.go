package follow

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
)

// A File describes a file as of one poll.
type File struct {
	ID    uint64 // identifies the file's content; stays the same after Resume
	Name  string // the file's name when it was first seen, written in the same form as the glob
	From  int64  // next read offset; initially 0, or the end of a leading hole of 1 MB or more
	Size  int64  // size at the time of the poll
	Ended bool   // no more data is expected, so the last row needs no newline

	Removed bool // the file is unlinked, and uses disk space only because it is being followed

	f *Follower
	c *content
}

// ErrTruncated indicates that the file was truncated after the poll. The caller should continue
// with the files from the next poll, which may include a copy with the same rows.
var ErrTruncated = errors.New("truncated while being read")

// Open opens the first Size bytes of the file, even if the file has since been renamed.
func (x File) Open() (scan.Input, error) {
	if x.From == x.Size { // the file has ended and may no longer exist
		return &input{File: x}, nil
	}
	h, _, err := x.f.acquire(x.c)
	if err != nil {
		return nil, err
	}
	x.f.release(h)
	return &input{File: x}, nil
}

// An input reads a file through its follower's descriptor cache, so any number of inputs can be
// open.
type input struct{ File }

func (in *input) Size() int64  { return in.File.Size }
func (in *input) Forget(int64) {}
func (in *input) Close() error { return nil }

func (in *input) ReadAt(p []byte, off int64) (int, error) {
	if off < 0 {
		return 0, &connect.Error{File: in.Name, Msg: "cannot read at a negative offset"}
	}
	if off >= in.File.Size {
		return 0, io.EOF
	}
	h, known, err := in.f.acquire(in.c)
	if err != nil {
		return 0, err
	}
	defer in.f.release(h)
	want := p[:min(int64(len(p)), in.File.Size-off)]
	n, err := scan.ReadAt(h.f, want, off)
	// The fingerprints are checked after the read, in order to detect a concurrent truncation.
	whole := n == len(want) && known[0].matches(h.f) && known[1].matches(h.f)
	if (err == nil || errors.Is(err, io.EOF)) && !whole {
		in.f.listAgain(in.c)
		return 0, in.f.readFailure(in.c, ErrTruncated)
	}
	if err == nil && n < len(p) {
		err = io.EOF
	}
	return n, err
}

// acquire returns the open file for content c. The file stays open until it is released. It also
// returns the content's fingerprints. If the file does not match them, it has been truncated.
func (f *Follower) acquire(c *content) (*openFileHandle, [2]FileFingerprint, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if c.gone {
		return nil, [2]FileFingerprint{}, f.readFailure(c, ErrTruncated)
	}
	h, err := f.reopen(c)
	if err != nil {
		return nil, [2]FileFingerprint{}, err
	}
	h.uses++
	return h, [2]FileFingerprint{c.head, c.last}, nil
}

// listAgain makes the next poll report content c to the caller again.
func (f *Follower) listAgain(c *content) {
	f.mu.Lock()
	defer f.mu.Unlock()
	c.retry, c.settled = true, false
	f.pacing.pause = 0
}

func (f *Follower) release(h *openFileHandle) {
	f.mu.Lock()
	defer f.mu.Unlock()
	h.uses--
	h.free()
	f.open.closeOverBudget()
}

// reopen returns the open file for content c, opening it if necessary. If the file was renamed,
// reopen searches its directory.
func (f *Follower) reopen(c *content) (*openFileHandle, error) {
	if h := f.open.get(c); h != nil {
		return h, nil
	}
	if f.closed {
		return nil, f.readFailure(c, errClosed)
	}
	file, path, err := f.openMoved(c.file, c.key)
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) { // out of descriptors; shrink the cache
		f.open.limit = max(f.open.recent.Len()/2, 4)
		f.open.closeOverBudget()
		file, path, err = f.openMoved(c.file, c.key)
	}
	if err != nil {
		return nil, f.readFailure(c, err)
	}
	c.file = path
	h := f.open.put(c, file)
	h.uses++ // protect this handle from eviction
	f.open.closeOverBudget()
	h.uses--
	return h, nil
}

func (f *Follower) readFailure(c *content, err error) error {
	e := &connect.Error{File: c.name, Err: err}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		e.Msg = "was removed before it could be read"
	case errors.Is(err, ErrTruncated):
		e.Msg = "was truncated while being read"
	case errors.Is(err, fs.ErrPermission):
		e.Msg, e.Hint = "permission denied", "check the file permissions"
	default:
		e.Msg = fmt.Sprintf("cannot be read: %v", err)
	}
	return e
}

// openAs opens the file at path, provided that the file has key k. Otherwise it returns
// fs.ErrNotExist.
func openAs(path string, k Key) (*os.File, error) {
	f, err := openFile(path)
	if err != nil {
		return nil, err
	}
	s, err := statFile(f)
	if err == nil && s.key != k {
		err = fs.ErrNotExist
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// openMoved is like openAs, but also finds a file that was renamed within its directory. It returns
// the file's current path.
func (f *Follower) openMoved(path string, k Key) (*os.File, string, error) {
	file, err := openAs(path, k)
	if !errors.Is(err, fs.ErrNotExist) {
		return file, path, err
	}
	dir := filepath.Dir(path)
	// the file may be renamed again concurrently
	for moved := f.look.findRenamed(dir, k); moved != ""; moved = findByKey(dir, k) {
		if file, err = openAs(moved, k); !errors.Is(err, fs.ErrNotExist) {
			return file, moved, err
		}
	}
	return nil, path, err
}
