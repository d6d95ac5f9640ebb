package scan

import (
	"fmt"
	"io"
	"sync"
)

// BufferedStream gives an input that can only be read from its beginning on, such as a pipe,
// the methods of an Input: the bytes read stay in a window until they are
// forgotten, and may be read again. Safe for concurrent use.
type BufferedStream struct {
	mu     sync.Mutex
	r      io.Reader
	window []byte
	off    int64 // of the window's first byte
	err    error // what ended the stream, io.EOF in the good case
}

// NewBufferedStream returns a stream over r, which stays the caller's to close.
func NewBufferedStream(r io.Reader) *BufferedStream { return &BufferedStream{r: r} }

// Size is not known.
func (s *BufferedStream) Size() int64 { return -1 }

// ReadAt fills p from offset off on, or returns how much there was and io.EOF.
// Only what Forget has left may be asked for.
func (s *BufferedStream) ReadAt(p []byte, off int64) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if off < s.off {
		return 0, fmt.Errorf("cannot be read a second time: it is a stream")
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

// fill reads once, towards a window of need bytes.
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

// Forget promises that nothing before off is read again.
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
