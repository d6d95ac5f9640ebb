package external

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/scan"
)

// How much is asked for at once, read ahead, and kept of a file.
const (
	pieceBytes  = 2 << 20
	firstAhead  = 4        // pieces, of a part that was announced; few, as the query may want a few rows
	maxAhead    = 8        // pieces
	maxKept     = 96 << 20 // bytes of pieces, read or to be read
	singleBytes = 64 << 10 // asked for at least where nothing was announced
)

// NewInput returns the input that reads a file. Its reads last until ctx ends. cache may have parts of it; nil: there is none. explain makes an error of the system one for users.
func NewInput(ctx context.Context, f *File, address string, cache *Cache, explain func(error) error) scan.Input {
	ctx, cancel := context.WithCancel(ctx)
	if f.Ranges && f.Size >= 0 {
		in := &rangedInput{ctx: ctx, cancel: cancel, file: f, address: address, cache: cache, explain: explain, head: f.Head}
		if len(f.Encodings) == 0 {
			return in
		}
		in.explain = func(err error) error { return err } // the stream explains it
		in.Prefetch(0, f.Size)
		return newStreamInput(io.NopCloser(io.NewSectionReader(in, 0, f.Size)), f, cancel, explain)
	}
	return newStreamInput(&bodyReader{ctx: ctx, file: f, head: f.Head, body: f.Rest}, f, cancel, explain)
}

// streamInput is a file that can only be read sequentially.
type streamInput struct {
	*scan.BufferedStream
	body   io.Closer
	cancel context.CancelFunc
}

func newStreamInput(body io.ReadCloser, f *File, cancel context.CancelFunc, explain func(error) error) *streamInput {
	var r io.Reader = body
	if len(f.Encodings) > 0 {
		r = &decodingReader{r: body, encodings: f.Encodings}
	}
	return &streamInput{BufferedStream: scan.NewBufferedStream(explainingReader{r, explain}), body: body, cancel: cancel}
}

// Compression implements formats.packedInput.
func (in *streamInput) Compression() string {
	head := make([]byte, compress.HeadBytes)
	n, _ := in.ReadAt(head, 0) // an error comes again with the next read
	return compress.Detect(head[:n])
}

// Interrupt ends a read that waits.
func (in *streamInput) Interrupt() { in.cancel() }

// Close ends the answer.
func (in *streamInput) Close() error {
	in.cancel()
	_ = in.body.Close() // it was only read
	return nil
}

type explainingReader struct {
	r       io.Reader
	explain func(error) error
}

func (r explainingReader) Read(p []byte) (int, error) {
	n, err := r.r.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = r.explain(err)
	}
	return n, err
}

// rangedInput reads a file in pieces, those ahead meanwhile. It implements scan.PrefetchingInput.
type rangedInput struct {
	ctx     context.Context
	cancel  context.CancelFunc
	file    *File
	address string
	cache   *Cache
	explain func(error) error
	head    []byte

	mu    sync.Mutex
	parts []*announcedPart // the latest first
	clock int64            // counts uses of pieces
	kept  int64            // bytes of all pieces

	single     []byte // what was read last without an announcement
	singleFrom int64
}

// announcedPart is a part of the file that is read from its beginning to its end.
type announcedPart struct {
	from, to int64
	pieces   []*piece // nil: not asked for, or dropped
}

// piece is a part that comes with one request.
type piece struct {
	size int64
	data []byte
	done chan struct{} // closed when data is there, or err
	err  error
	used int64
}

// Size implements scan.Input.
func (in *rangedInput) Size() int64 { return in.file.Size }

// Compression implements formats.packedInput.
func (in *rangedInput) Compression() string { return compress.Detect(in.head) }

// Forget does nothing: any part of the file can be read again.
func (*rangedInput) Forget(int64) {}

// Close ends the requests under way.
func (in *rangedInput) Close() error {
	in.cancel()
	return nil
}

// Prefetch implements scan.PrefetchingInput.
func (in *rangedInput) Prefetch(from, to int64) {
	if from = max(from, int64(len(in.head))); from >= min(to, in.file.Size) {
		return
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	p := &announcedPart{from: from, to: min(to, in.file.Size)}
	p.pieces = make([]*piece, (p.to-p.from+pieceBytes-1)/pieceBytes)
	if len(in.parts) == maxParts {
		for _, dropped := range in.parts[maxParts-1].pieces {
			if dropped != nil {
				in.kept -= dropped.size
			}
		}
		in.parts = in.parts[:maxParts-1]
	}
	in.parts = append([]*announcedPart{p}, in.parts...)
	for k := range min(len(p.pieces), firstAhead) {
		in.request(p, k, false)
	}
}

// maxParts bounds the announced parts that are remembered.
const maxParts = 4096

// ReadAt implements scan.Input.
func (in *rangedInput) ReadAt(b []byte, off int64) (n int, err error) {
	short := off+int64(len(b)) > in.file.Size
	b = b[:max(0, min(int64(len(b)), in.file.Size-off))]
	for n < len(b) {
		got, err := in.read(b[n:], off+int64(n))
		if err != nil {
			return n, in.explain(err)
		}
		n += got
	}
	if short {
		err = io.EOF
	}
	return n, err
}

// read reads some of the bytes from off on.
func (in *rangedInput) read(b []byte, off int64) (int, error) {
	if off < int64(len(in.head)) {
		return copy(b, in.head[off:]), nil
	}
	in.mu.Lock()
	if at := off - in.singleFrom; at >= 0 && at < int64(len(in.single)) {
		defer in.mu.Unlock()
		return copy(b, in.single[at:]), nil
	}
	next := in.file.Size // where an announced part begins
	for _, p := range in.parts {
		if off >= p.from && off < p.to {
			k := int((off - p.from) / pieceBytes)
			wanted := in.request(p, k, true)
			for i := k + 1; k > 0 && i < min(len(p.pieces), k+1+maxAhead); i++ {
				in.request(p, i, false)
			}
			in.mu.Unlock()
			return in.await(wanted, b, off-p.from-int64(k)*pieceBytes)
		}
		if p.from > off {
			next = min(next, p.from)
		}
	}
	in.mu.Unlock()
	return in.readSingle(b, off, next)
}

// request asks for a piece unless that was done. One that is not needed yet waits for room. Called with the lock held.
func (in *rangedInput) request(p *announcedPart, k int, needed bool) *piece {
	in.clock++
	if have := p.pieces[k]; have != nil {
		have.used = in.clock
		return have
	}
	from := p.from + int64(k)*pieceBytes
	size := min(p.to-from, pieceBytes)
	if in.kept+size > maxKept && !in.dropOldest(size) && !needed {
		return nil
	}
	got := &piece{size: size, done: make(chan struct{}), used: in.clock}
	p.pieces[k] = got
	in.kept += size
	key := pieceKey{in.address, in.file.Version, from, size}
	if got.data = in.cache.find(key); got.data != nil {
		close(got.done)
		return got
	}
	got.data = make([]byte, size)
	go func() {
		defer close(got.done)
		if got.err = in.file.fill(in.ctx, got.data, from); got.err == nil {
			in.cache.add(key, got.data)
		}
	}()
	return got
}

// dropOldest makes room by dropping pieces that were not used for long, and tells whether there is enough. Called with the lock held.
func (in *rangedInput) dropOldest(size int64) bool {
	for in.kept+size > maxKept {
		var oldest **piece
		for _, p := range in.parts {
			for i := range p.pieces {
				if have := p.pieces[i]; have != nil && have.isDone() && have.used < in.clock-4*maxAhead && (oldest == nil || have.used < (*oldest).used) {
					oldest = &p.pieces[i]
				}
			}
		}
		if oldest == nil {
			return false
		}
		in.kept -= (*oldest).size
		*oldest = nil
	}
	return true
}

func (p *piece) isDone() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// await waits for a piece, and copies of it from at on.
func (in *rangedInput) await(p *piece, b []byte, at int64) (int, error) {
	select {
	case <-p.done:
	case <-in.ctx.Done():
		return 0, context.Cause(in.ctx)
	}
	if p.err != nil {
		return 0, p.err
	}
	return copy(b, p.data[at:]), nil
}

// readSingle reads what was not announced, such as a footer. It is kept until the next such read, as footers are read bit by bit.
func (in *rangedInput) readSingle(b []byte, off, next int64) (int, error) {
	data := make([]byte, min(max(int64(len(b)), singleBytes), next-off))
	if err := in.file.fill(in.ctx, data, off); err != nil {
		return 0, err
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.single, in.singleFrom = data, off
	return copy(b, data), nil
}
