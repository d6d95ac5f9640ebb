package external

import (
	"math"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/rainsql/rainsql/connect"
)

// DefaultCacheBytes is how much of the files that a process has read stays in memory.
const DefaultCacheBytes = 128 << 20

// Cache keeps pieces of files for the next query that reads them, by version. Safe for concurrent use.
type Cache struct {
	mu              sync.Mutex
	lru             *simplelru.LRU[pieceKey, []byte]
	bytes, maxBytes int
}

// pieceKey is a part of one version of a file.
type pieceKey struct {
	address, version string
	off, size        int64
}

// NewCache returns an empty cache of the default size.
func NewCache() *Cache { return NewCacheOfSize(DefaultCacheBytes) }

// NewCacheOfSize returns an empty cache that holds up to maxBytes.
func NewCacheOfSize(maxBytes int) *Cache {
	c := &Cache{maxBytes: maxBytes}
	c.lru, _ = simplelru.NewLRU(math.MaxInt, func(_ pieceKey, data []byte) { c.bytes -= len(data) }) // fails for sizes below 1 only
	return c
}

// find returns a piece, whose bytes stay as they are; nil: it is not there.
func (c *Cache) find(key pieceKey) []byte {
	if c == nil || !connect.IsExactVersion(key.version) {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	data, _ := c.lru.Get(key)
	return data
}

// add takes over a piece.
func (c *Cache) add(key pieceKey, data []byte) {
	if c == nil || !connect.IsExactVersion(key.version) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lru.Contains(key) {
		return
	}
	c.lru.Add(key, data)
	for c.bytes += len(data); c.bytes > c.maxBytes; {
		c.lru.RemoveOldest()
	}
}
