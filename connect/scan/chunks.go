package scan

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/expr/vec/recycle"
)

var newline = []byte{'\n'}

// A chunkReader reads a split in chunks. Every chunk starts at a row boundary, except possibly the
// first.
type chunkReader struct {
	src  *Source
	ctx  context.Context
	pool *recycle.Pool
	// budget accounts for allocations that can be much larger than a normal chunk, namely
	// Format.HeldBytes and long rows.
	budget    *vec.MeteredAllocator
	hasBudget bool // false while the file is being sampled, when no memory budget applies

	split     connect.Split
	from, end int64          // byte range of the split
	until     int64          // the split's rows start before this offset
	pos       int64          // offset of the next byte to process
	mid       bool           // whether the offset in the pos field may be in the middle of a row
	inQuote   bool           // whether the offset in the pos field is inside quotes
	counts    connect.Counts // receives the quote and line counts; if nil, the source's counters are used
	counted   bool           // the counts have been published
	oriented  bool           // the split's initial quote state is known
	announced bool
	want      int // minimum read size, increased for long rows

	buf   *memory.Buffer // buffer for the current chunk, or nil
	data  []byte
	base  int64 // file offset of data[0]
	first int   // index of the first row in the chunk's data
	last  bool  // the chunk is the last in the file
	tail  bool  // the chunk ends a growing file, so its last row may be incomplete

	wantLines   bool
	linesAt     int64 // offset up to which newlines have been counted
	linesBefore int64
}

func newChunks(
	ctx context.Context, s *Source, split connect.Split, end int64, pool *recycle.Pool, scan connect.Scan,
) chunkReader {
	from := split.Offset
	c := chunkReader{
		src: s, ctx: ctx, pool: pool, split: split, from: from, end: end, until: end, pos: from, mid: true,
		wantLines: s.needsLineNumbers(scan),
	}
	c.budget = vec.NewMeteredAllocator(scan.Alloc, "reader of "+s.Display)
	_, c.hasBudget = scan.Alloc.(*vec.Limited)
	if from < s.DataStart || from == s.start.from {
		c.pos, c.mid = max(from, s.DataStart), false
	}
	if end < s.in.Size() {
		c.until++ // also read a row that starts exactly at the split's end, so the next reader need not look back
	}
	if !s.Probe {
		Prefetch(s.in, from, end+lookahead)
	}
	switch {
	case s.in.Size() < 0 || s.Probe:
	case scan.Counts != nil && s.NeedsCounts(scan):
		c.counts, c.counted = scan.Counts, scan.Counts.Counted(split.Ordinal)
	default:
		c.announced = true
		c.eachCounter(func(k *Counter) { k.Announce(from, end) })
	}
	return c
}

func (s *Source) needsLineNumbers(scan connect.Scan) bool {
	return s.in.Size() < 0 ||
		slices.ContainsFunc(scan.Columns, func(c connect.Column) bool { return c.Pseudo == connect.PseudoLine })
}

// eachCounter calls f for each counter that the scan needs.
func (c *chunkReader) eachCounter(f func(*Counter)) {
	if c.src.quotes != nil {
		f(c.src.quotes)
	}
	if c.wantLines {
		f(c.src.lines)
	}
}

// splitEnd returns the index in the chunk at which the split ends. Rows that start at or after it
// belong to the next split.
func (c *chunkReader) splitEnd() int { return int(min(c.until-c.base, math.MaxInt32)) }

// load reads the next chunk, or returns io.EOF if there are no more. The chunk is stored in c.buf,
// which is released by c.drop or c.skipChunk.
func (c *chunkReader) load() (Chunk, error) {
	if err := c.ctx.Err(); err != nil {
		return Chunk{}, context.Cause(c.ctx)
	}
	if c.pos >= c.until {
		if err := c.publish(); err != nil {
			return Chunk{}, err
		}
		return Chunk{}, io.EOF
	}
	if !c.takeCountedChunk() {
		if err := c.read(); err != nil {
			c.release()
			return Chunk{}, err
		}
	}
	if len(c.data) == 0 {
		c.release()
		c.finish()
		return Chunk{}, io.EOF
	}
	if err := c.findQuoteState(); err != nil {
		c.release()
		return Chunk{}, err
	}
	return Chunk{Data: c.data, Mid: c.mid, InQuote: c.inQuote, Last: c.last}, nil
}

// finish records that the file has ended, so no more rows can start.
func (c *chunkReader) finish() { c.end, c.until = min(c.end, c.pos), c.pos }

// read fills the chunk with the data that starts at c.pos.
func (c *chunkReader) read() error {
	off := c.pos
	n := int64(max(ChunkBytes+lookahead, c.want))
	size := c.src.in.Size()
	if size >= 0 {
		n = min(n, max(c.end+lookahead-off, int64(c.want)), size-off)
	}
	c.budget.ReturnAll()
	if held := c.src.HeldBytes + n; held > ChunkBytes+lookahead {
		if err := c.budget.Request(held); err != nil {
			return err
		}
	}
	if !c.hasBudget {
		if err := ClaimMemory("read buffer", n); err != nil {
			return connect.WithFile(err, c.src.Display)
		}
	}
	c.buf = c.pool.Buffer(int(n) + column.Padding)
	room := c.buf.Bytes()
	got, err := c.src.in.ReadAt(room[:n], off)
	switch {
	case errors.Is(err, io.EOF) && size < 0:
		c.last = true
	case err != nil && (int64(got) < n || !errors.Is(err, io.EOF)):
		return ReadError(err, c.src.Display)
	default:
		c.last = size >= 0 && off+n == size
	}
	c.tail = c.last && c.src.growing != nil
	c.last = c.last && !c.tail // in a growing file, only a newline ends the last row
	clear(room[got : got+column.Padding])
	c.data = room[: got : got+column.Padding]
	c.base = off
	return nil
}

// findQuoteState publishes the split's counts and determines whether the chunk starts inside
// quotes.
func (c *chunkReader) findQuoteState() error {
	if c.oriented {
		return nil
	}
	c.oriented = true
	if err := c.publish(); err != nil {
		return err
	}
	quotes, lines := c.mid && c.src.quotes != nil, c.wantLines
	c.linesAt = max(c.from, c.src.DataStart)
	var before connect.SplitCounts
	var err error
	// In the first split, no shared counts are needed, because the preceding data is small and has
	// already been read.
	if c.counts != nil && c.from > max(c.src.DataStart, c.src.start.from) {
		before, err = c.sumBefore()
		if lines && err == nil {
			var above int64
			above, err = c.src.linesAbove(c.ctx)
			before.Lines += above
		}
	} else {
		if quotes {
			before.Quotes, err = c.src.quotes.Before(c.ctx, c.from)
		}
		if lines && err == nil {
			before.Lines, err = c.src.linesBefore(c.ctx, c.linesAt)
		}
	}
	if err != nil {
		return c.readError(err)
	}
	c.inQuote = quotes && before.Quotes&1 == 1
	c.linesBefore = before.Lines
	return nil
}

// publish counts the quotes and lines in the split and publishes the counts. It reuses the chunk if
// the chunk holds the entire split. It must be called before waiting for other splits, so that
// publishing one split's counts never waits for another split.
func (c *chunkReader) publish() error {
	if c.counted {
		return nil
	}
	if c.counts != nil {
		t, err := c.countSplit()
		if err == nil {
			c.counted = true
			c.counts.Publish(c.split.Ordinal, t)
		}
		return c.readError(err) // after an error, the close method withdraws the split
	}
	c.counted = true
	if !c.announced {
		return nil
	}
	var err error
	c.eachCounter(func(k *Counter) {
		var n int64
		if whole := c.wholeSplit(); whole != nil {
			n = int64(bytes.Count(whole, []byte{k.c}))
		} else if err == nil {
			n, err = Count(c.ctx, c.src.in, k.c, c.from, c.end)
		}
		if err == nil {
			k.Publish(c.from, c.end, n)
		}
	})
	return c.readError(err)
}

// wholeSplit returns the split's bytes if the chunk holds all of them, or nil otherwise.
func (c *chunkReader) wholeSplit() []byte {
	if c.buf == nil || c.base > c.from || c.base+int64(len(c.data)) < c.end {
		return nil
	}
	return c.data[c.from-c.base : c.end-c.base]
}

func (c *chunkReader) readError(err error) error {
	if err == nil || c.ctx.Err() != nil {
		return err
	}
	return ReadError(err, c.src.Display)
}

// begin records where the chunk's first row starts.
func (c *chunkReader) begin(first int) { c.first, c.mid, c.inQuote = first, false, false }

// skipChunk skips a chunk in which no row starts.
func (c *chunkReader) skipChunk(inQuote bool) {
	c.pos = c.base + int64(len(c.data))
	c.inQuote = inQuote
	if c.last {
		c.finish()
	}
	if c.wantLines {
		c.advanceLines(c.pos)
	}
	c.release()
}

// drop discards the chunk. Reading continues at the given index in the chunk, which is where the
// next row starts.
func (c *chunkReader) drop(at int) error {
	c.pos = c.base + int64(at)
	if c.wantLines {
		c.advanceLines(c.pos)
	}
	if c.tail && at >= c.splitEnd() {
		c.tail = false // the remaining rows belong to another reader
	}
	if c.tail {
		if at < len(c.data) {
			c.src.growing.Rest(c.pos)
		}
		c.finish()
		c.release()
		return nil
	}
	stuck := at == c.first && c.pos < c.until && !c.last
	if stuck && len(c.data) >= MaxRow {
		line := c.linesBefore + 1
		if !c.wantLines {
			line = c.src.Line(c.pos)
		}
		c.release()
		err := tooLong(c.src.Quote)
		err.File, err.Line = c.src.Display, line
		return err
	}
	switch {
	case stuck:
		c.want = min(MaxRow, max(64<<10, 4*len(c.data)))
	case c.last && c.src.in.Size() < 0:
		c.finish()
	default:
		c.want = 0
	}
	if !c.src.Probe || c.src.Once {
		c.src.in.Forget(c.pos)
	}
	c.release()
	return nil
}

// advanceLines counts newlines up to offset off, which must be within the chunk.
func (c *chunkReader) advanceLines(off int64) {
	if off > c.linesAt {
		c.linesBefore += int64(bytes.Count(c.data[c.linesAt-c.base:off-c.base], newline))
		c.linesAt = off
	}
}

func (c *chunkReader) release() {
	if c.buf != nil {
		c.buf.Release()
		c.buf, c.data = nil, nil
	}
}

func (c *chunkReader) close() {
	c.release()
	c.budget.ReturnAll()
	if c.counts != nil && !c.counted {
		c.counted = true
		c.counts.Withdraw(c.split.Ordinal)
	}
	if c.announced {
		c.announced = false
		c.eachCounter(func(k *Counter) { k.Withdraw(c.from, c.end) })
	}
}
