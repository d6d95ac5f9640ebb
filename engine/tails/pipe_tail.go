package tails

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/local"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/expr/types"
)

const (
	keptHeadBytes = 64 << 10 // leading bytes that are retained, because they may hold a header
	// the pipe's writer blocks when this many bytes are unread; one long row may exceed the limit
	maxWaitingBytes = 16 << 20
)

// A PipeTail follows a pipe or terminal. It reads ahead of the query and buffers only the bytes
// that no epoch has read. It implements Tail once SetReading has been called.
type PipeTail struct {
	path    string
	file    *os.File
	options connect.Options
	keys    newKeyWatcher

	mu            sync.Mutex
	head          []byte // the first keptHeadBytes bytes
	window        []byte // buffered bytes, starting at the offset in the field named off
	off           int64  // number of bytes consumed by epochs
	lines         int64  // number of newlines before the offset in the field named off
	err           error  // the read error; io.EOF after a normal end
	closed        bool
	more          chan struct{} // closed when more bytes arrive or the pipe ends
	space         chan struct{} // signaled when the buffer may have space again
	looked        int64         // size seen by the last FindNewRanges
	taken         int64         // end of the range from the last FindNewRanges
	rowIncomplete bool          // set if the window holds only part of a row; it may then exceed maxWaitingBytes
}

// NewPipeTail starts reading a pipe. The caller must close the result.
func NewPipeTail(path string) (*PipeTail, error) {
	name, err := connect.LocalPath(path)
	if err != nil {
		return nil, err
	}
	file, err := local.OpenStream(name)
	if err != nil {
		return nil, &connect.Error{File: path, Msg: "cannot be read: " + err.Error(), Err: err}
	}
	p := &PipeTail{path: path, file: file, more: make(chan struct{}), space: make(chan struct{}, 1)}
	go p.readToEnd()
	return p, nil
}

// readToEnd reads the pipe until it ends, blocking while the buffer is full.
func (p *PipeTail) readToEnd() {
	defer p.file.Close() //nolint:errcheck // read-only
	buf := make([]byte, 64<<10)
	for {
		n, err := p.file.Read(buf)
		p.mu.Lock()
		if missing := keptHeadBytes - len(p.head); missing > 0 {
			p.head = append(p.head, buf[:min(n, missing)]...)
		}
		p.window = append(p.window, buf[:n]...)
		p.err = err
		close(p.more)
		p.more = make(chan struct{})
		for err == nil && !p.closed && len(p.window) >= maxWaitingBytes &&
			!(p.rowIncomplete && len(p.window) <= scan.MaxRow) {
			p.mu.Unlock()
			<-p.space
			p.mu.Lock()
		}
		p.mu.Unlock()
		if err != nil {
			return
		}
	}
}

// signalSpace wakes readToEnd to check whether the buffer has space.
func (p *PipeTail) signalSpace() {
	select {
	case p.space <- struct{}{}:
	default:
	}
}

// state returns the number of bytes received and whether the pipe has ended. The returned channel
// is closed when either changes.
func (p *PipeTail) state() (size int64, ended bool, change chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.off + int64(len(p.window)), p.err != nil, p.more
}

// readError returns the error that ended the pipe prematurely, or nil.
func (p *PipeTail) readError() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err == nil || errors.Is(p.err, io.EOF) {
		return nil
	}
	return scan.ReadError(p.err, p.path)
}

// WaitForFirstRows waits for the rows from which the columns are inferred, namely the first row and
// any that arrive shortly after it. To wait for more rows, call it again with the Seen value from
// the previous PipeHead. If the options do not specify a format, the returned options include the
// detected one.
func (p *PipeTail) WaitForFirstRows(ctx context.Context, o connect.Options, seen int64) (PipeHead, error) {
	if p.closed {
		return PipeHead{}, places.ReadTwiceError(p.path)
	}
	var enough <-chan time.Time
	for {
		size, ended, more := p.state()
		in := &pipeInput{p: p, size: size}
		begun, err := p.hasRows(ctx, in, &o, ended)
		if err != nil {
			return PipeHead{}, err
		}
		begun = begun && size > seen
		first := PipeHead{Place: pipePlace{Place: places.Local{}, input: in}, Options: o, Seen: size, Whole: ended}
		if begun && enough == nil {
			enough = time.After(maxGatherTime)
		}
		if ended || begun && size >= seen+keptHeadBytes || formats.WithoutCompression(o.Format) == "text" {
			return first, nil
		}
		select {
		case <-ctx.Done():
			return PipeHead{}, context.Cause(ctx)
		case <-more:
		case <-enough:
			return first, nil
		}
	}
}

// maxGatherTime is how long rows are collected for schema inference.
const maxGatherTime = 100 * time.Millisecond

// A PipeHead holds the first bytes of a pipe, for planning.
type PipeHead struct {
	Place   places.Place
	Options connect.Options // includes the format
	Seen    int64           // bytes received so far
	Whole   bool            // the pipe has ended, so its last row needs no newline
}

// hasRows reports whether a complete row has arrived. If the format is unspecified, it detects the
// format from the first lines.
func (p *PipeTail) hasRows(ctx context.Context, in *pipeInput, o *connect.Options, ended bool) (bool, error) {
	if _, known := formats.DetectByName(p.path); o.Format == "" && !known {
		head, _, err := scan.ReadHead(in, 0, keptHeadBytes)
		if err != nil || !ended && in.size < keptHeadBytes && bytes.IndexByte(head, '\n') < 0 {
			return false, err
		}
		format, sure := formats.DetectByContent(head)
		if !sure && !ended {
			return false, nil
		}
		o.Format = format
	}
	resolved, err := formats.ResolveOptions(p.path, p.path, *o)
	if err != nil || in.size == 0 {
		return false, err
	}
	if !formats.CanFollow(p.path, resolved) {
		return false, &connect.Error{
			File: p.path, Msg: "format " + resolved.Format +
				" must be read in full, so it cannot be followed from a pipe", Hint: "remove FOLLOW",
		}
	}
	end, err := formats.WholeRowsEnd(ctx, in, 0, 1, p.path, resolved)
	return end > 0, err
}

// SetReading sets the columns and options with which rows are read.
func (p *PipeTail) SetReading(o connect.Options, columns types.Schema, notice func(string)) {
	p.options, p.keys = o, newKeyWatcher{columns: columns, notice: notice}
}

// FindNewRanges implements Tail.
func (p *PipeTail) FindNewRanges(ctx context.Context) ([]FileRange, error) {
	size, ended, _ := p.state()
	p.looked = size
	s := FileRange{
		Name: p.path, From: p.off, To: size, Lines: p.lines, Open: func() (scan.Input, error) {
			return &pipeInput{p: p, size: size}, nil
		}, Last: ended,
	}
	if err := p.readError(); err != nil {
		return nil, err
	}
	if !ended {
		var err error
		if s.To, err = formats.WholeRowsEnd(ctx, &pipeInput{p: p, size: size}, p.off, 0, p.path,
			p.options); err != nil {
			return nil, err
		}
		p.mu.Lock()
		p.rowIncomplete = s.To == s.From
		p.mu.Unlock()
		p.signalSpace()
	}
	p.taken = s.To
	if s.Empty() {
		if ended {
			return nil, io.EOF
		}
		return nil, nil
	}
	p.keys.checkFirstRows(&pipeInput{p: p, size: size}, s, p.options, time.Now())
	return []FileRange{s}, nil
}

// MarkRead implements Tail.
func (p *PipeTail) MarkRead() {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := int(p.taken - p.off)
	p.lines += int64(bytes.Count(p.window[:n], []byte{'\n'}))
	p.window = append(make([]byte, 0, len(p.window)-n+64<<10), p.window[n:]...)
	p.off = p.taken
	p.signalSpace()
}

// SkipPresent implements Tail. It does nothing, because all data from a pipe is new.
func (p *PipeTail) SkipPresent(context.Context) error { return nil }

// WaitForChange implements Tail.
func (p *PipeTail) WaitForChange(ctx context.Context) error {
	size, ended, more := p.state()
	if size > p.looked || ended && size > p.off {
		return nil
	}
	if ended {
		more = nil // block, because the query's other sources may continue
	}
	select {
	case <-more:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// SavePosition implements Tail. It does nothing, because a pipe cannot be replayed.
func (p *PipeTail) SavePosition(string, Positions) {}

// Lag implements Tail.
func (p *PipeTail) Lag() (bytes int64, files int) {
	size, _, _ := p.state()
	return size - p.off, 1
}

// Close implements Tail.
func (p *PipeTail) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	p.signalSpace()
	_ = p.file.SetReadDeadline(time.Unix(1, 0)) // interrupts a pending read, if the OS supports it
	return nil
}

// pipePlace is the Place from which planning reads the first rows of a pipe.
type pipePlace struct {
	places.Place
	input scan.Input
}

func (p pipePlace) WithContext(context.Context) places.Place { return p }
func (p pipePlace) Exists(string) bool                       { return true }
func (p pipePlace) Open(string, string) (scan.Input, error)  { return p.input, nil }

// A pipeInput exposes a pipe up to a fixed offset. ReadAt returns whitespace in place of the bytes
// that epochs have consumed, except for the first bytes of the pipe, which are retained.
type pipeInput struct {
	p    *PipeTail
	size int64
}

func (in *pipeInput) Size() int64  { return in.size }
func (in *pipeInput) Forget(int64) {}
func (in *pipeInput) Close() error { return nil }

func (in *pipeInput) ReadAt(b []byte, off int64) (n int, err error) {
	in.p.mu.Lock()
	defer in.p.mu.Unlock()
	if left := max(in.size-off, 0); int64(len(b)) > left {
		b, err = b[:left], io.EOF
	}
	for n < len(b) {
		switch at := off + int64(n); {
		case at < int64(len(in.p.head)):
			n += copy(b[n:], in.p.head[at:])
		case at < in.p.off:
			b[n] = ' '
			n++
		default:
			n += copy(b[n:], in.p.window[at-in.p.off:])
		}
	}
	return n, err
}
