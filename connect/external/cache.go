package external

import (
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/lru"
)

// DefaultCacheBytes is the default size of the in-memory cache of downloaded data.
const DefaultCacheBytes = 128 << 20

// A Cache holds chunks of downloaded files, keyed by version, for reuse by later queries. It is
// safe for concurrent use.
type Cache struct{ lru *lru.Cache[chunkKey, []byte] }

// A chunkKey identifies a byte range in one version of a file.
type chunkKey struct {
	address, version string
	off, size        int64
}

// NewCache returns an empty cache of the default size.
func NewCache() *Cache { return NewCacheOfSize(DefaultCacheBytes) }

// NewCacheOfSize returns an empty cache that holds up to maxBytes.
func NewCacheOfSize(maxBytes int) *Cache { return &Cache{lru.New[chunkKey, []byte](int64(maxBytes))} }

// find returns the cached chunk, or nil on a miss. The caller must not modify the chunk.
func (c *Cache) find(key chunkKey) []byte {
	if c == nil || !connect.IsExactVersion(key.version) {
		return nil
	}
	data, _ := c.lru.Get(key)
	return data
}

// add inserts a chunk into the cache, taking ownership of data.
func (c *Cache) add(key chunkKey, data []byte) {
	if c == nil || !connect.IsExactVersion(key.version) {
		return
	}
	c.lru.Add(key, data, int64(len(data)))
}
