package external

import (
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/lru"
)

// DefaultCacheBytes is how much of the files that a process has read stays in memory.
const DefaultCacheBytes = 128 << 20

// Cache keeps pieces of files for the next query that reads them, by version. Safe for concurrent use.
type Cache struct{ lru *lru.Cache[pieceKey, []byte] }

// pieceKey is a part of one version of a file.
type pieceKey struct {
	address, version string
	off, size        int64
}

// NewCache returns an empty cache of the default size.
func NewCache() *Cache { return NewCacheOfSize(DefaultCacheBytes) }

// NewCacheOfSize returns an empty cache that holds up to maxBytes.
func NewCacheOfSize(maxBytes int) *Cache { return &Cache{lru.New[pieceKey, []byte](int64(maxBytes))} }

// find returns a piece, whose bytes stay as they are; nil: it is not there.
func (c *Cache) find(key pieceKey) []byte {
	if c == nil || !connect.IsExactVersion(key.version) {
		return nil
	}
	data, _ := c.lru.Get(key)
	return data
}

// add takes over a piece.
func (c *Cache) add(key pieceKey, data []byte) {
	if c == nil || !connect.IsExactVersion(key.version) {
		return
	}
	c.lru.Add(key, data, int64(len(data)))
}
