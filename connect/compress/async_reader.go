package compress

import "io"

// These constants set the size and the number of the buffers that are decompressed ahead of the
// reader.
const (
	aheadBytes  = 256 << 10
	aheadPieces = 3
)

// asyncReader reads ahead in a separate goroutine, so that decompression and parsing run on two
// cores.
type asyncReader struct {
	full  chan piece
	free  chan []byte
	stop  chan struct{}
	ended chan struct{}
	cur   piece
	rest  []byte // unread part of the current buffer
}

type piece struct {
	buf []byte
	n   int
	err error // error to return once the n buffered bytes have been read
}

func newAsyncReader(r io.Reader) *asyncReader {
	a := &asyncReader{
		full: make(chan piece, aheadPieces), free: make(chan []byte, aheadPieces), stop: make(chan struct{}),
		ended: make(chan struct{}),
	}
	for range aheadPieces {
		a.free <- nil // the buffer is allocated on first use
	}
	go a.run(r)
	return a
}

func (a *asyncReader) run(r io.Reader) {
	defer close(a.ended)
	defer close(a.full)
	for {
		var buf []byte
		select {
		case buf = <-a.free:
		case <-a.stop:
			return
		}
		if buf == nil {
			buf = make([]byte, aheadBytes)
		}
		n, err := io.ReadAtLeast(r, buf, 1)
		select {
		case a.full <- piece{buf, n, err}:
		case <-a.stop:
			return
		}
		if err != nil {
			return
		}
	}
}

// Read implements io.Reader.
func (a *asyncReader) Read(p []byte) (int, error) {
	for len(a.rest) == 0 {
		if a.cur.err != nil {
			return 0, a.cur.err
		}
		if a.cur.buf != nil {
			a.free <- a.cur.buf
		}
		var ok bool
		if a.cur, ok = <-a.full; !ok {
			return 0, io.ErrClosedPipe
		}
		a.rest = a.cur.buf[:a.cur.n]
	}
	n := copy(p, a.rest)
	a.rest = a.rest[n:]
	return n, nil
}

// cancel signals the goroutine to exit. Call the wait method to block until it has exited.
func (a *asyncReader) cancel() { close(a.stop) }
func (a *asyncReader) wait()   { <-a.ended }
