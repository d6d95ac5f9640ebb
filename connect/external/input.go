package external

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/scan"
)

// Request sizes and readahead limits for a single file.
const (
	chunkBytes  = 2 << 20
	firstAhead  = 4        // number of chunks prefetched at first; kept small in case the query stops early
	maxAhead    = 8        // maximum readahead, in chunks
	maxKept     = 96 << 20 // maximum bytes of chunks in memory or in flight
	singleBytes = 64 << 10 // minimum request size outside prefetched ranges
)

// NewInput returns an input that reads file f until ctx is done. The cache may be nil. The explain
// function converts errors from the storage system to user-facing errors.
func NewInput(ctx context.Context, f *File, address string, cache *Cache, explain func(error) error) scan.Input {
	ctx, cancel := context.WithCancel(ctx)
	if f.Ranges && f.Size >= 0 {
		in := &rangedInput{
			ctx: ctx, cancel: cancel, file: f, address: address, cache: cache, explain: explain, head: f.Head,
		}
		if len(f.Encodings) == 0 {
			return in
		}
		// leave errors unchanged here, because the stream wrapper converts them
		in.explain = func(err error) error { return err }
		in.Prefetch(0, f.Size)
		return newStreamInput(io.NopCloser(io.NewSectionReader(in, 0, f.Size)), f, cancel, explain)
	}
	return newStreamInput(&bodyReader{ctx: ctx, file: f, head: f.Head, body: f.Rest}, f, cancel, explain)
}

// SliceFrom returns an input that implements scan.Slice and whose rows start at the given offset.
// The original input must come from NewInput. The ok result is false if that input can only be read
// sequentially.
func SliceFrom(in scan.Input, from int64) (slice scan.Input, ok bool) {
	ranged, ok := in.(*rangedInput)
	return slicedInput{ranged, from}, ok
}

type slicedInput struct {
	*rangedInput
	from int64
}

// From implements scan.Slice.
func (in slicedInput) From() int64 { return in.from }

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
	return &streamInput{
		BufferedStream: scan.NewBufferedStream(explainingReader{r, explain}), body: body, cancel: cancel,
	}
}

// Compression implements formats.compressionDetector.
func (in *streamInput) Compression() string {
	head := make([]byte, compress.HeadBytes)
	n, _ := in.ReadAt(head, 0) // the next read will hit any error again
	return compress.Detect(head[:n])
}

// Interrupt cancels a blocked read.
func (in *streamInput) Interrupt() { in.cancel() }

// Close closes the response body.
func (in *streamInput) Close() error {
	in.cancel()
	_ = in.body.Close() // the body was only read, so the error does not matter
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

// A rangedInput reads a file in chunks, with background readahead. It implements
// scan.PrefetchingInput.
type rangedInput struct {
	ctx     context.Context
	cancel  context.CancelFunc
	file    *File
	address string
	cache   *Cache
	explain func(error) error
	head    []byte

	mu    sync.Mutex
	parts []*prefetchRange // most recent first
	clock int64            // logical clock, incremented on each chunk access
	kept  int64            // total size of all chunks, in bytes

	single     []byte // result of the last read outside the prefetched ranges
	singleFrom int64
}

// A prefetchRange is a range passed to Prefetch. The range is expected to be read sequentially.
type prefetchRange struct {
	from, to int64
	chunks   []*chunk // an element is nil if it has been evicted or not yet requested
}

// A chunk is a byte range fetched with a single request.
type chunk struct {
	size int64
	data []byte
	done chan struct{} // closed once the data field or the err field is set
	err  error
	used int64
}

// Size implements scan.Input.
func (in *rangedInput) Size() int64 { return in.file.Size }

// Compression implements formats.compressionDetector.
func (in *rangedInput) Compression() string { return compress.Detect(in.head) }

// Forget does nothing, because the file supports random access.
func (*rangedInput) Forget(int64) {}

// Close cancels in-flight requests.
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
	p := &prefetchRange{from: from, to: min(to, in.file.Size)}
	p.chunks = make([]*chunk, (p.to-p.from+chunkBytes-1)/chunkBytes)
	if len(in.parts) == maxParts {
		for _, dropped := range in.parts[maxParts-1].chunks {
			if dropped != nil {
				in.kept -= dropped.size
			}
		}
		in.parts = in.parts[:maxParts-1]
	}
	in.parts = append([]*prefetchRange{p}, in.parts...)
	for k := range min(len(p.chunks), firstAhead) {
		in.request(p, k, false)
	}
}

// maxParts is the maximum number of prefetch ranges tracked per file.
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

// read reads up to len(b) bytes starting at off.
func (in *rangedInput) read(b []byte, off int64) (int, error) {
	if off < int64(len(in.head)) {
		return copy(b, in.head[off:]), nil
	}
	in.mu.Lock()
	if at := off - in.singleFrom; at >= 0 && at < int64(len(in.single)) {
		defer in.mu.Unlock()
		return copy(b, in.single[at:]), nil
	}
	next := in.file.Size // start of the next prefetch range
	for _, p := range in.parts {
		if off >= p.from && off < p.to {
			k := int((off - p.from) / chunkBytes)
			wanted := in.request(p, k, true)
			for i := k + 1; k > 0 && i < min(len(p.chunks), k+1+maxAhead); i++ {
				in.request(p, i, false)
			}
			in.mu.Unlock()
			return in.await(wanted, b, off-p.from-int64(k)*chunkBytes)
		}
		if p.from > off {
			next = min(next, p.from)
		}
	}
	in.mu.Unlock()
	return in.readSingle(b, off, next)
}

// request returns chunk k of range p, starting to fetch it if necessary. It returns nil if the
// chunk is not needed yet and fetching it would exceed the maxKept limit. The caller must hold
// in.mu.
func (in *rangedInput) request(p *prefetchRange, k int, needed bool) *chunk {
	in.clock++
	if have := p.chunks[k]; have != nil {
		have.used = in.clock
		return have
	}
	from := p.from + int64(k)*chunkBytes
	size := min(p.to-from, chunkBytes)
	if in.kept+size > maxKept && !in.dropOldest(size) && !needed {
		return nil
	}
	got := &chunk{size: size, done: make(chan struct{}), used: in.clock}
	p.chunks[k] = got
	in.kept += size
	key := chunkKey{in.address, in.file.Version, from, size}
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

// dropOldest evicts the least recently used chunks and reports whether there is now room for the
// given number of additional bytes. The caller must hold in.mu.
func (in *rangedInput) dropOldest(size int64) bool {
	for in.kept+size > maxKept {
		var oldest **chunk
		for _, p := range in.parts {
			for i := range p.chunks {
				if have := p.chunks[i]; have != nil && have.isDone() && have.used < in.clock-4*maxAhead &&
					(oldest == nil || have.used < (*oldest).used) {
					oldest = &p.chunks[i]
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

func (p *chunk) isDone() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// await waits for chunk p to arrive and copies its data into b, starting from the given offset.
func (in *rangedInput) await(p *chunk, b []byte, at int64) (int, error) {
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

// readSingle reads data outside the prefetched ranges, such as a footer. The data is cached until
// the next such read, because footers are parsed with many small reads.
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
