package arrowipc

import (
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/scan"
)

// input reads byte ranges from a file or a pipe. For a file, each range is checked against the file
// size. A pipe is read incrementally, so that memory is allocated as a message's data arrives
// rather than for its declared size.
type input struct {
	in   scan.Input
	read *int64 // counts the bytes read
}

// pieceBytes is the size of a single read from a pipe.
const pieceBytes = 1 << 20

// errUnexpectedEnd means that the file ends within the requested range. errEmptyFile means that the
// file ends exactly at the start of the range.
var (
	errUnexpectedEnd = errors.New("unexpected end of file within a message")
	errEmptyFile     = errors.New("end of file")
)

// A readError is an I/O error, as opposed to an error in the file's contents.
type readError struct{ err error }

func (e *readError) Error() string { return fmt.Sprintf("read failed: %v", e.err) }
func (e *readError) Unwrap() error { return e.err }

// isInFile reports whether the n bytes at offset off could be within the file.
func (f input) isInFile(off, n int64) bool {
	size := f.in.Size()
	return off >= 0 && n >= 0 && (size < 0 || off <= size && n <= size-off)
}

// bytes reads n bytes into a newly allocated slice.
func (f input) bytes(off int64, n int) ([]byte, error) {
	if !f.isInFile(off, int64(n)) {
		if off == f.in.Size() {
			return nil, errEmptyFile
		}
		return nil, errUnexpectedEnd
	}
	step := n
	if f.in.Size() < 0 {
		step = min(n, pieceBytes)
	}
	b := make([]byte, step)
	for at := 0; ; {
		if err := f.fill(b[at:], off+int64(at), at == 0); err != nil {
			return nil, err
		}
		if at = len(b); at == n {
			return b, nil
		}
		b = append(b, make([]byte, min(n-at, max(at, pieceBytes)))...)
	}
}

// buffer reads n bytes into a buffer that the caller must release.
func (f input) buffer(mem memory.Allocator, off, n int64) (*memory.Buffer, error) {
	if !f.isInFile(off, n) || n > maxBody {
		return nil, errUnexpectedEnd
	}
	buf := memory.NewResizableBuffer(mem)
	for at := int64(0); at < n; {
		step := n - at
		if f.in.Size() < 0 {
			step = min(step, max(at, pieceBytes))
		}
		buf.Resize(int(at + step))
		// Read a pipe in chunks, so that the pipe's buffer does not hold a second copy of the
		// message body.
		for from := at; from < at+step; from += pieceBytes {
			to := min(from+pieceBytes, at+step)
			if f.in.Size() >= 0 {
				from, to = at, at+step
			}
			if err := f.fill(buf.Bytes()[from:to], off+from, false); err != nil {
				buf.Release()
				return nil, err
			}
			f.in.Forget(off + to)
			if f.in.Size() >= 0 {
				break
			}
		}
		at += step
	}
	return buf, nil
}

func (f input) fill(b []byte, off int64, first bool) error {
	if len(b) == 0 {
		return nil
	}
	n, err := f.in.ReadAt(b, off)
	*f.read += int64(n)
	switch {
	case n == len(b):
		return nil
	case err != nil && !errors.Is(err, io.EOF):
		return &readError{err}
	case n == 0 && first:
		return errEmptyFile
	}
	return errUnexpectedEnd
}
