package kafka

import (
	"errors"

	"github.com/klauspost/compress/s2"
	"github.com/twmb/franz-go/pkg/kgo"
)

// fetchMemory holds the messages of a client's latest fetch. Reusing this memory reduces the read
// time by about a quarter. No lock is needed, because a client has only one user at a time.
type fetchMemory struct {
	bytes   slab[byte]
	records slab[kgo.Record]
}

// Limits on the memory that a client keeps between fetches.
const (
	maxKeptBytes   = 16 << 20
	maxKeptRecords = 64 << 10
)

// reset invalidates the messages of the previous fetch.
func (m *fetchMemory) reset() {
	clear(m.records.items)
	m.bytes.reset(maxKeptBytes)
	m.records.reset(maxKeptRecords)
}

// GetDecompressBytes implements kgo.PoolDecompressBytes. The size is only a hint.
func (m *fetchMemory) GetDecompressBytes(compressed []byte, codec kgo.CompressionCodecType) []byte {
	const typicalRatio = 6
	size, err := s2.DecodedLen(compressed)
	// estimate the size; the Java client's Snappy header makes the decoded length wrong
	if codec != kgo.CodecSnappy || err != nil || size < len(compressed)/2 {
		size = typicalRatio * len(compressed)
	}
	return m.bytes.take(size)
}

// GetRecords implements kgo.PoolRecords.
func (m *fetchMemory) GetRecords(n int) []kgo.Record { return m.records.take(n) }

// PutDecompressBytes implements kgo.PoolDecompressBytes.
func (*fetchMemory) PutDecompressBytes([]byte) {}

// PutRecords implements kgo.PoolRecords.
func (*fetchMemory) PutRecords([]kgo.Record) {}

// A slab hands out consecutive parts of one array.
type slab[T any] struct {
	items     []T // the parts of the array that have been handed out
	requested int
}

// take returns the next part of the array. It returns nil if the array is too small, in which case
// franz-go allocates the memory.
func (s *slab[T]) take(n int) []T {
	used := len(s.items)
	if s.requested += n; used+n > cap(s.items) {
		return nil
	}
	s.items = s.items[:used+n]
	return s.items[used : used : used+n]
}

func (s *slab[T]) reset(limit int) {
	if cap(s.items) < min(s.requested, limit) {
		s.items = make([]T, 0, min(2*s.requested, limit))
	}
	s.items, s.requested = s.items[:0], 0
}

var errFetchIsLarge = errors.New("the fetch response was too large to decode in full")

// A limitedDecompressor stops once it has produced maxKeptBytes, because a small fetch can expand a
// thousandfold.
type limitedDecompressor struct {
	kgo.Decompressor
	bytes int
}

func (d *limitedDecompressor) Decompress(src []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	if d.bytes >= maxKeptBytes {
		return nil, errFetchIsLarge
	}
	out, err := d.Decompressor.Decompress(src, codec)
	d.bytes += len(out)
	return out, err
}
