package blocks

import (
	"fmt"

	"github.com/rainsql/rainsql/internal/lru"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// chunkKey identifies a chunk of a block. A small block is a single chunk.
type chunkKey struct {
	id    namespace.BlockID
	chunk int
}

// chunkCache is a size-bounded cache of data read from other servers. It is safe for concurrent
// use.
type chunkCache struct{ *lru.Cache[chunkKey, []byte] }

func newChunkCache(maxBytes int64) *chunkCache {
	return &chunkCache{lru.New[chunkKey, []byte](maxBytes)}
}

// add caches data. The caller must not modify data afterward.
func (c *chunkCache) add(k chunkKey, data []byte) { c.ForceAdd(k, data, int64(len(data))) }

// A rangeReader reads a chunk-aligned range of a block and passes it to sink in parts.
type rangeReader func(from, to int64, sink func(at int64, part []byte) error) error

// readThrough fills dst with a block's bytes starting at off. It calls the get function to fetch
// uncached data.
func (c *chunkCache) readThrough(b namespace.Block, off int64, dst []byte, willReread bool, get rangeReader) error {
	if off < 0 || off+int64(len(dst)) > int64(b.Length) {
		return fmt.Errorf("cannot read bytes %d to %d of a %d-byte block", off, off+int64(len(dst)), b.Length)
	}
	for len(dst) > 0 {
		n, err := c.readRun(b, off, dst, willReread, get)
		if err != nil {
			return err
		}
		dst, off = dst[n:], off+int64(n)
	}
	return nil
}

// readRun either reads consecutive whole chunks directly into dst or reads a single chunk through
// the cache.
func (c *chunkCache) readRun(b namespace.Block, off int64, dst []byte, willReread bool, get rangeReader) (int, error) {
	size := int64(block.Chunk)
	if b.Length <= block.MaxSmall {
		size = int64(b.Length)
	}
	start := off / size * size
	k := chunkKey{b.ID, int(off / size)}
	if data, ok := c.Get(k); ok {
		return copy(dst, data[off-start:]), nil
	}
	whole := int64(len(dst)) / size * size
	if off+int64(len(dst)) == int64(b.Length) {
		whole = int64(len(dst))
	}
	if off == start && whole > 0 && !willReread {
		return int(whole), get(off, off+whole, func(at int64, part []byte) error {
			copy(dst[at-off:], part)
			return nil
		})
	}
	data := make([]byte, min(size, int64(b.Length)-start))
	err := get(start, start+int64(len(data)), func(at int64, part []byte) error {
		copy(data[at-start:], part)
		return nil
	})
	if err != nil {
		return 0, err
	}
	c.add(k, data)
	return copy(dst, data[off-start:]), nil
}
