package connect

import (
	"encoding/json"
	"math"

	"github.com/rainsql/rainsql/internal/lru"
)

// SampleCache keeps what the first rows of files have shown, so that a file is not sampled for each query. It relies on no time or size of a file: what it
// has counts only for a file with the same bytes. Safe for concurrent use.
type SampleCache struct {
	lru *lru.Cache[string, sampledHead]
}

// maxCachedSamples bounds the files whose samples are kept. Each takes some kilobytes.
const maxCachedSamples = 256

// sampledHead is the result of a sample.
type sampledHead struct {
	bytes int64  // from the beginning of the file on, that were read for it
	size  int64  // of the file, if it was read to its end; else -1
	head  string // tells these bytes from others
	found any
}

// HeadIdentifier is a file that can tell its beginning from others.
type HeadIdentifier interface {
	Size() int64
	// IdentifyHead returns a text that no other first n bytes have. ok is false if it cannot.
	IdentifyHead(n int64) (id string, ok bool)
}

// NewSampleCache returns an empty cache.
func NewSampleCache() *SampleCache {
	return &SampleCache{lru.New[string, sampledHead](maxCachedSamples)}
}

// key returns that of a file which is read with options; "": its sample is not kept.
func (c *SampleCache) key(display string, o Options) string {
	if c == nil || o.KnownColumns != nil || o.HasOtherColumns || o.DeclaredColumns != nil || o.PartialColumns || o.SampleAllRows || o.Growing || o.UsualLayout || o.FixedColumns {
		return ""
	}
	b, err := json.Marshal(o)
	if err != nil {
		return ""
	}
	return display + "\x00" + string(b)
}

// Find returns what the sample of a file has shown, if the file has the same beginning still.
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

// Add keeps what the sample of a file has shown. It has read the first bytes of the file, or some of them. found must not change any more.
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
