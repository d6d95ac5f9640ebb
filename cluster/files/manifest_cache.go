package files

import (
	"time"

	"github.com/rainsql/rainsql/internal/lru"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

const (
	// maxCachedBlocks limits the total number of blocks in cached manifests. Each block takes about
	// 30 bytes.
	maxCachedBlocks = 64 << 10
	// manifestAge is how long a cached manifest is used before it is fetched again. The blocks of
	// older manifests are more likely to have been deleted.
	manifestAge = 30 * time.Second
)

// manifestCache caches the manifests of recently opened files. If a file changed between the last
// two times it was opened, the cache does not return its manifest. Such a manifest is probably out
// of date again and would fail validation. It is safe for concurrent use. A nil cache stores
// nothing.
type manifestCache struct {
	lru *lru.Cache[string, cachedManifest]
}

type cachedManifest struct {
	file   *namespace.File // immutable
	at     time.Time
	stable bool // set if two consecutive opens returned this version
}

func newManifestCache() *manifestCache {
	return &manifestCache{lru.New[string, cachedManifest](maxCachedBlocks)}
}

// cost returns the size of a manifest, measured in blocks. The size includes a fixed overhead for
// the metadata.
func (m cachedManifest) cost() int { return 8 + m.file.Blocks.Len() }

func (c *manifestCache) add(name string, f *namespace.File) {
	if c == nil {
		return
	}
	before, known := c.lru.Get(name)
	m := cachedManifest{
		file: f, at: time.Now(), stable: known && before.file.ID == f.ID && before.file.Version == f.Version,
	}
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
