package connect

import (
	"encoding/json"
	"math"

	"github.com/rainsql/rainsql/internal/lru"
)

// A SampleCache caches the results of sampling files, so that a file is not sampled again for every
// query. It does not rely on file modification times or sizes: an entry is valid only for a file
// that starts with the same bytes. It also caches decoded footers. It is safe for concurrent use.
type SampleCache struct {
	lru     *lru.Cache[string, sampledHead]
	footers *lru.Cache[footerKey, cachedFooter]
}

// maxCachedSamples is the maximum number of cached samples. Each takes a few kilobytes.
const maxCachedSamples = 256

// sampledHead is a cached sample together with the file prefix that it was computed from.
type sampledHead struct {
	bytes int64  // length of the prefix that was sampled
	size  int64  // file size if the whole file was read; otherwise -1
	head  string // identifies the contents of the prefix
	found any
}

// A HeadIdentifier is a file that can compute an identifier for a prefix of its contents.
type HeadIdentifier interface {
	Size() int64
	// IdentifyHead returns a string that uniquely identifies the first n bytes of the file. The ok
	// result is false if no identifier can be computed.
	IdentifyHead(n int64) (id string, ok bool)
}

// NewSampleCache returns an empty cache.
func NewSampleCache() *SampleCache {
	return &SampleCache{
		lru.New[string, sampledHead](maxCachedSamples), lru.New[footerKey, cachedFooter](maxCachedFooterBytes),
	}
}

// key returns the cache key for a file that is read with the given options, or "" if its sample
// must not be cached.
func (c *SampleCache) key(display string, o Options) string {
	if c == nil || o.KnownColumns != nil || o.HasOtherColumns || o.DeclaredColumns != nil || o.PartialColumns ||
		o.SampleAllRows || o.Growing || o.UsualLayout || o.FixedColumns {
		return ""
	}
	b, err := json.Marshal(o)
	if err != nil {
		return ""
	}
	return display + "\x00" + string(b)
}

// Find returns the cached sample of a file, provided that the file still starts with the same
// bytes.
func (c *SampleCache) Find(in any, display string, o Options) (found any, ok bool) {
	file, can := in.(HeadIdentifier)
	key := c.key(display, o)
	if !can || key == "" {
		return nil, false
	}
	s, known := c.lru.Get(key)
	size := file.Size()
	if !known || size < s.bytes || s.size >= 0 && size != s.size {
		return nil, false
	}
	head, ok := file.IdentifyHead(s.bytes)
	return s.found, ok && head == s.head
}

// Add caches the sample of a file. The argument named bytes is the length of a file prefix that
// includes all the sampled data. The caller must not modify the sample afterward.
func (c *SampleCache) Add(in any, display string, o Options, bytes int64, found any) {
	file, can := in.(HeadIdentifier)
	key := c.key(display, o)
	if !can || key == "" || file.Size() < 0 || bytes == math.MaxInt64 {
		return
	}
	s := sampledHead{bytes: bytes, size: -1, found: found}
	if size := file.Size(); bytes >= size {
		s.bytes, s.size = size, size
	}
	var ok bool
	if s.head, ok = file.IdentifyHead(s.bytes); !ok {
		return
	}
	c.lru.Add(key, s, 1)
}
