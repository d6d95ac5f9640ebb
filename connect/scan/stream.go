package scan

import (
	"fmt"
	"io"
	"sync"
)

// A BufferedStream provides the methods of Input for a sequential reader, such as a pipe. Bytes
// stay buffered and can be reread until Forget is called. It is safe for concurrent use.
type BufferedStream struct {
	mu     sync.Mutex
	r      io.Reader
	window []byte
	off    int64 // stream offset of the first byte in the window field
	err    error // error that ended the stream, normally io.EOF
}

// NewBufferedStream returns a stream that reads from r. The caller remains responsible for closing
// r.
func NewBufferedStream(r io.Reader) *BufferedStream { return &BufferedStream{r: r} }

// Size returns -1, because a stream's size is unknown.
func (s *BufferedStream) Size() int64 { return -1 }

// ReadAt implements io.ReaderAt. Data before the offset passed to Forget cannot be read.
func (s *BufferedStream) ReadAt(p []byte, off int64) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if off < s.off {
		return 0, fmt.Errorf("a stream cannot be read twice")
	}
	for need := off + int64(len(p)) - s.off; int64(len(s.window)) < need && s.err == nil; {
		s.fill(int(need))
	}
	have := s.off + int64(len(s.window))
	if off >= have {
		return 0, s.err
	}
	n := copy(p, s.window[off-s.off:])
	if n < len(p) {
		return n, s.err
	}
	return n, nil
}

// fill performs one read, to extend the buffered data toward the needed number of bytes.
func (s *BufferedStream) fill(need int) {
	n := len(s.window)
	if cap(s.window) < need {
		size := max(need, 2*cap(s.window))
		if s.err = ClaimMemory("read buffer", int64(size)); s.err != nil {
			return
		}
		grown := make([]byte, n, size)
		copy(grown, s.window)
		s.window = grown
	}
	got, err := s.r.Read(s.window[n:need])
	s.window = s.window[:n+got]
	s.err = err
}

// Forget discards the buffered data before offset off.
func (s *BufferedStream) Forget(off int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := min(off-s.off, int64(len(s.window)))
	if n <= 0 {
		return
	}
	s.window = s.window[:copy(s.window, s.window[n:])]
	s.off += n
}
