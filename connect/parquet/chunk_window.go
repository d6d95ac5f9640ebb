package parquet

import (
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/parquet/internal/encoding"
	"github.com/rainsql/rainsql/connect/scan"
)

// These constants set the read sizes. The read-ahead budget, aheadInAll, is divided among the
// column chunks. Small adjacent chunks are fetched with a single read.
const (
	aheadInAll = 16 << 20 // total for all columns of a row group
	aheadMost  = 1 << 20
	aheadLeast = 64 << 10
	smallChunk = 256 << 10
	smallGap   = 32 << 10 // reading a gap this small is cheaper than a second request
)

// chunkWindow is the part of a column chunk that is in memory.
type chunkWindow struct {
	in    scan.Input
	read  *int64 // counts the bytes read from the file
	end   int64  // end offset of the chunk
	ahead int
	off   int64 // file offset of data[0]
	data  []byte
	own   []byte // buffer that backs the data field; unset if the data is shared with other chunks
	mem   memory.Allocator
}

// release frees the window. Its data must not be used afterward.
func (w *chunkWindow) release() {
	if w.own != nil {
		w.mem.Free(w.own)
	}
	w.own, w.data = nil, nil
}

// at returns the n bytes at offset off, which must be within the chunk. The result is valid until
// the next call, and has at least encoding.Padding bytes of spare capacity.
func (w *chunkWindow) at(off int64, n int) ([]byte, error) {
	if off < 0 || n < 0 || off > w.end || int64(n) > w.end-off {
		return nil, errors.New("a page extends past the end of its column chunk")
	}
	if off >= w.off && off+int64(n) <= w.off+int64(len(w.data)) {
		from := int(off - w.off)
		return w.data[from : from+n : cap(w.data)], nil
	}
	want := int(min(int64(max(n, w.ahead)), w.end-off))
	var tail []byte // the part that is already in memory
	if off >= w.off && off < w.off+int64(len(w.data)) {
		tail = w.data[off-w.off:]
		tail = tail[:min(len(tail), want)]
	}
	into := w.own
	if len(into) < want+encoding.Padding {
		into = w.mem.Allocate(want + encoding.Padding)
	}
	have := copy(into[:want], tail)
	if w.own != nil && &into[0] != &w.own[0] {
		w.mem.Free(w.own)
	}
	w.own, w.data, w.off = into, into[:want], off
	if err := readFull(w.in, w.data[have:], off+int64(have)); err != nil {
		w.data = nil
		return nil, err
	}
	*w.read += int64(want - have)
	return w.data[:n:cap(w.data)], nil
}

// availableBytes returns the number of bytes in the chunk from offset off onward, or n if there are
// more than n.
func (w *chunkWindow) availableBytes(off int64, n int) int {
	return int(max(0, min(int64(n), w.end-off)))
}

func readFull(in io.ReaderAt, b []byte, off int64) error {
	n, err := in.ReadAt(b, off)
	if n == len(b) {
		return nil
	}
	if err == nil || errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return &readError{err}
}

// A readError is an I/O error, as opposed to an error in the file's contents.
type readError struct{ err error }

func (e *readError) Error() string { return fmt.Sprintf("read failed: %v", e.err) }
func (e *readError) Unwrap() error { return e.err }

// prefetch fetches small adjacent chunks with a single read, and starts read-ahead for the other
// chunks if the input is remote. The windows must be in file order.
func prefetch(ws []*chunkWindow, starts []int64) error {
	type run struct{ from, to int } // indexes into ws
	var runs []run
	for i := 0; i < len(ws); {
		j := i + 1
		for j < len(ws) && starts[j] >= ws[j-1].end && starts[j]-ws[j-1].end <= smallGap &&
			ws[j].end-starts[j] <= smallChunk && ws[j].end-starts[i] <= aheadMost {
			j++
		}
		scan.Prefetch(ws[i].in, starts[i], ws[j-1].end)
		if j > i+1 && ws[i].end-starts[i] <= smallChunk {
			runs = append(runs, run{i, j})
		}
		i = j
	}
	for _, r := range runs {
		start := starts[r.from]
		n := int(ws[r.to-1].end - start)
		b := make([]byte, n, n+encoding.Padding)
		if err := readFull(ws[r.from].in, b, start); err != nil {
			return err
		}
		*ws[r.from].read += int64(n)
		for _, w := range ws[r.from:r.to] {
			w.data, w.off = b, start
		}
	}
	return nil
}
