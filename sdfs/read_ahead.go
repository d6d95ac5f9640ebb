package sdfs

import (
	"context"
	"iter"
	"sync"
)

// These limits bound the readahead of CopyTo to 8 MB in total.
const (
	pieceBytes  = 1 << 20 // maximum size of a piece
	pieceBlocks = 16      // maximum blocks per piece; each may need its own remote request
	aheadPieces = 8       // maximum pieces being read or waiting for earlier ones
)

// CopyTo passes the file's bytes to the sink function in order. It reads ahead to hide disk and
// network latency. The function must not retain the slice that it is given. If ctx is done, CopyTo
// stops and returns the context's cause.
func (f *File) CopyTo(ctx context.Context, sink func(p []byte) error) error {
	ctx, cancel := context.WithCancel(ctx)
	var work sync.WaitGroup
	defer work.Wait()
	defer cancel()
	defer context.AfterFunc(f.store.ctx, cancel)()
	buffers := sync.Pool{New: func() any { return new([pieceBytes]byte) }}
	queue := make(chan chan readPiece, aheadPieces-1)
	work.Go(func() {
		defer close(queue)
		for off, n := range f.pieces() {
			done := make(chan readPiece, 1)
			select {
			case queue <- done:
			case <-ctx.Done():
				return
			}
			work.Go(func() {
				buf := buffers.Get().(*[pieceBytes]byte)
				done <- readPiece{buf, n, f.readPiece(ctx, buf[:n], off)}
			})
		}
	})
	for done := range queue {
		var p readPiece
		select {
		case p = <-done:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if p.err != nil {
			return p.err
		}
		if err := sink(p.buf[:p.n]); err != nil {
			return err
		}
		buffers.Put(p.buf)
	}
	return context.Cause(ctx)
}

// A readPiece is the result of reading one piece of a file.
type readPiece struct {
	buf *[pieceBytes]byte
	n   int
	err error
}

func (f *File) readPiece(ctx context.Context, p []byte, off int64) error {
	if err := f.store.beginCall(); err != nil {
		return err
	}
	defer f.store.endCall()
	_, err := f.readAt(ctx, p, off, false)
	return err
}

// pieces divides the file at block boundaries, and subdivides large blocks.
func (f *File) pieces() iter.Seq2[int64, int] {
	return func(yield func(int64, int) bool) {
		start, size, count := int64(0), 0, 0
		flush := func() bool {
			ok := size == 0 || yield(start, size)
			start, size, count = start+int64(size), 0, 0
			return ok
		}
		for _, b := range f.file.Blocks.All() {
			if left := int(b.Length); size+left > pieceBytes || count == pieceBlocks {
				if !flush() {
					return
				}
			}
			for left := int(b.Length); left > 0; {
				n := min(left, pieceBytes-size)
				size, left = size+n, left-n
				if size == pieceBytes && !flush() {
					return
				}
			}
			count++
		}
		flush()
	}
}
