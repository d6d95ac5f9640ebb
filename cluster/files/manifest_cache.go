package files

import (
	"time"

	"github.com/rainsql/rainsql/internal/lru"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

const (
	// maxCachedBlocks bounds the blocks of all cached manifests. Each takes some 30 bytes.
	maxCachedBlocks = 64 << 10
	// manifestAge is how long a manifest is used without an open that asks the cluster. The blocks of an older one have more likely been removed.
	manifestAge = 30 * time.Second
)

// manifestCache has the manifests of files that were opened lately. A file that changes from one open to the next is not given out, since validating its old
// version would be in vain. Safe for concurrent use; nil caches nothing.
type manifestCache struct {
	lru *lru.Cache[string, cachedManifest]
}

type cachedManifest struct {
	file   *namespace.File // immutable
	at     time.Time
	stable bool // two opens in a row have found it
}

func newManifestCache() *manifestCache {
	return &manifestCache{lru.New[string, cachedManifest](maxCachedBlocks)}
}

// cost is the size of a manifest in blocks; the rest of it takes about as much as some.
func (m cachedManifest) cost() int { return 8 + m.file.Blocks.Len() }

func (c *manifestCache) add(name string, f *namespace.File) {
	if c == nil {
		return
	}
	before, known := c.lru.Get(name)
	m := cachedManifest{file: f, at: time.Now(), stable: known && before.file.ID == f.ID && before.file.Version == f.Version}
	c.lru.Add(name, m, int64(m.cost()))
}

func (c *manifestCache) find(name string) *namespace.File {
	if c == nil {
		return nil
	}
	m, ok := c.lru.Get(name)
	if !ok || !m.stable || time.Since(m.at) > manifestAge {
		return nil
	}
	return m.file
}

// OpenCached implements sdfs.CachingBackend.
func (b *Backend) OpenCached(name string) (sdfs.Content, bool) {
	f := b.cache.find(name)
	return sdfs.Content{File: f, Release: func() {}}, f != nil
}
