package scan

import (
	"bytes"
	"context"
	"sync"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
)

// countedChunks caches the chunks of splits whose quotes and lines have been counted, but that have
// not been opened yet. It is safe for concurrent use.
type countedChunks struct {
	mu     sync.Mutex
	chunks map[int]countedChunk // by split ordinal
	closed bool
}

// A countedChunk is a chunk that holds an entire split, as produced by chunkReader.read.
type countedChunk struct {
	buf  *memory.Buffer
	data []byte
	base int64
	last bool
}

func (a *countedChunks) put(split int, c countedChunk) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed || a.chunks[split].buf != nil {
		c.buf.Release()
		return
	}
	if a.chunks == nil {
		a.chunks = map[int]countedChunk{}
	}
	a.chunks[split] = c
}

func (a *countedChunks) take(split int) (countedChunk, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	c, ok := a.chunks[split]
	delete(a.chunks, split)
	return c, ok
}

func (a *countedChunks) close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closed = true
	for _, c := range a.chunks {
		c.buf.Release()
	}
	a.chunks = nil
}

// NeedsCounts implements connect.CountingSource.
func (s *Source) NeedsCounts(scan connect.Scan) bool {
	return s.in.Size() >= 0 && !s.Whole && (s.quotes != nil || s.needsLineNumbers(scan))
}

// CountSplit implements connect.CountingSource.
func (s *Source) CountSplit(ctx context.Context, split connect.Split, scan connect.Scan, keepBytes bool) {
	end, ok := s.end(split)
	if !ok || scan.Counts == nil || !s.NeedsCounts(scan) {
		return // Open will report any error
	}
	c := newChunks(ctx, s, split, end, s.pools.Of(scan.Alloc), scan)
	defer c.close()
	if keepBytes && end-split.Offset <= ChunkBytes && c.pos < c.end && c.read() != nil {
		return
	}
	if c.publish() == nil && c.wholeSplit() != nil {
		s.ahead.put(split.Ordinal, countedChunk{c.buf, c.data, c.base, c.last})
		c.buf = nil
	}
}

// takeCountedChunk reuses the chunk that was read when the split was counted, and reports whether
// there was one.
func (c *chunkReader) takeCountedChunk() bool {
	if c.counts == nil || c.oriented {
		return false
	}
	got, ok := c.src.ahead.take(c.split.Ordinal)
	if !ok {
		return false
	}
	c.buf, c.data, c.base, c.last, c.counted = got.buf, got.data, got.base, got.last, true
	if c.base != c.pos { // the chunk was read for a different split
		c.release()
		return false
	}
	return true
}

// countSplit counts the quotes and lines in the split, for the readers of later splits.
func (c *chunkReader) countSplit() (connect.SplitCounts, error) {
	if whole := c.wholeSplit(); whole != nil {
		return c.countBytes(whole), nil
	}
	return c.countRange(c.from, c.end)
}

// countRange reads a byte range and counts its quotes and lines.
func (c *chunkReader) countRange(from, to int64) (t connect.SplitCounts, err error) {
	err = eachPiece(c.ctx, c.src.in, from, to, func(part []byte) bool {
		t = t.Add(c.countBytes(part))
		return true
	})
	return t, err
}

func (c *chunkReader) countBytes(data []byte) (t connect.SplitCounts) {
	if c.src.quotes != nil {
		t.Quotes = int64(bytes.Count(data, []byte{byte(c.src.Quote)}))
	}
	if c.wantLines {
		t.Lines = int64(bytes.Count(data, newline))
	}
	return t
}

// sumBefore returns the total counts of the preceding splits. If no other reader is counting one of
// those splits, sumBefore counts it.
func (c *chunkReader) sumBefore() (connect.SplitCounts, error) {
	for {
		t, upto, err := c.counts.Before(c.ctx, c.split.Ordinal)
		if err != nil || upto >= c.split.Ordinal {
			return t, err
		}
		start := c.src.start.from
		// all splits of a file except the last have the same size
		each := (c.split.Offset - start) / int64(c.split.Ordinal-c.split.First)
		from := start + each*int64(upto-c.split.First)
		if t, err = c.countRange(from, from+each); err != nil {
			return t, err
		}
		c.counts.Publish(upto, t)
	}
}
