// Package local reads and writes files on the local machine. It reads regular files at any offset,
// reads pipes and terminals sequentially, and writes files atomically.
package local

import (
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"io/fs"
	"os"
	"sync"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
)

// A File is a file opened for reading. ReadAt is safe for concurrent use.
type File struct {
	f    *os.File
	size int64
	seq  *scan.BufferedStream // nil if the file supports random access

	shared bool // the descriptor is shared with other readers
}

// OpenStream opens a file for sequential reading, such as /dev/stdin.
func OpenStream(path string) (*os.File, error) { return openFile(path) }

// Open opens path for reading. Errors refer to the file by its display name. If the file does not
// exist, the error matches fs.ErrNotExist.
func Open(path, display string) (*File, error) {
	f, err := openFile(path)
	if err != nil {
		return nil, openError(err, display)
	}
	info, err := f.Stat()
	if err != nil {
		return nil, errors.Join(openError(err, display), f.Close())
	}
	if info.IsDir() {
		return nil, errors.Join(&connect.Error{
			File: display, Msg: "is a directory", Hint: "specify a file in the directory",
		}, f.Close())
	}
	if !info.Mode().IsRegular() {
		return &File{f: f, size: -1, seq: scan.NewBufferedStream(f)}, nil
	}
	size := info.Size()
	if end, ok, err := endBeforeKilledAppend(f, path); err != nil {
		return nil, errors.Join(openError(err, display), f.Close())
	} else if ok {
		size = end
	}
	return &File{f: f, size: size}, nil
}

func openError(err error, display string) error {
	e := &connect.Error{File: display, Err: err}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		e.Msg = "no such file"
	case errors.Is(err, fs.ErrPermission):
		e.Msg, e.Hint = "permission denied", "check the file permissions"
	default:
		e.Msg = innermostText(err)
	}
	return e
}

// innermostText returns the message of a file error without the operation and path.
func innermostText(err error) string {
	if pe, ok := errors.AsType[*fs.PathError](err); ok {
		return pe.Err.Error()
	}
	if le, ok := errors.AsType[*os.LinkError](err); ok {
		return le.Err.Error()
	}
	return fmt.Sprint(err)
}

// Size returns the file's size in bytes when it was opened. It returns -1 for a file that can only
// be read once, sequentially.
func (f *File) Size() int64 { return f.size }

// ReadAt implements io.ReaderAt. In a file of unknown size, data before the offset passed to Forget
// cannot be read.
func (f *File) ReadAt(p []byte, off int64) (int, error) {
	if f.seq != nil {
		return f.seq.ReadAt(p, off)
	}
	return scan.ReadAt(f.f, p, off)
}

// headSeed makes hashes comparable within one process.
var headSeed = sync.OnceValue(maphash.MakeSeed)

// IdentifyHead implements connect.HeadIdentifier. It hashes the content, because a file can change
// without affecting its size or timestamps.
func (f *File) IdentifyHead(n int64) (id string, ok bool) {
	if f.seq != nil || n > f.size {
		return "", false
	}
	var h maphash.Hash
	h.SetSeed(headSeed())
	if got, err := io.CopyBuffer(&h, io.NewSectionReader(f.f, 0, n), make([]byte, 128<<10)); err != nil || got != n {
		return "", false
	}
	return string(h.Sum(nil)), true
}

// Interrupt cancels current and future reads that block on a pipe or terminal. It may be called at
// any time, from any goroutine.
func (f *File) Interrupt() {
	if f.seq != nil {
		_ = f.f.SetReadDeadline(time.Unix(1, 0)) // if deadlines are not supported, the read keeps blocking
	}
}

// Forget declares that nothing before offset off will be read again. It affects only files of
// unknown size, which buffer their data until Forget is called.
func (f *File) Forget(off int64) {
	if f.seq != nil {
		f.seq.Forget(off)
	}
}

// Close closes the file.
func (f *File) Close() error {
	if f.shared {
		return nil
	}
	return f.f.Close()
}
