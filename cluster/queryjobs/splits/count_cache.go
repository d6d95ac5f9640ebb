package splits

import (
	"encoding/json"
	"slices"
	"sync"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/lru"
)

// CountCache caches the quote and line counts of file splits, so that each query does not have to
// recount them. It is safe for concurrent use.
//
// Storing the counts with the blocks would not be enough. A 64 MB block is read as 128 splits, and
// the readers of those splits would still have to share their counts.
type CountCache struct {
	mu  sync.Mutex // makes the put method atomic
	lru *lru.Cache[countKey, []connect.SplitCounts]
}

// countKey identifies the counts of a file's splits. Appending rows to the file changes only the
// last split, whose counts are not cached.
type countKey struct {
	file, generation uint64
	name             string // the name is part of the key because a renamed file may be read in another format
	length           int64  // length of each split
	options          string // scan options, which determine what counts as a quote
	lines            bool   // whether lines were counted as well as quotes
}

// maxCachedSplits limits the number of cached splits. At this limit, the cache uses 16 MB and
// covers a terabyte of data.
const maxCachedSplits = 1 << 20

// NewCountCache returns a cache that holds the counts of about a million splits.
func NewCountCache() *CountCache {
	return &CountCache{lru: lru.New[countKey, []connect.SplitCounts](maxCachedSplits)}
}

func (t *CountCache) get(of countKey) []connect.SplitCounts {
	list, _ := t.lru.Get(of)
	return list
}

// put caches a list of counts, unless a longer list is already cached.
func (t *CountCache) put(of countKey, list []connect.SplitCounts) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if old, _ := t.lru.Peek(of); len(old) < len(list) && len(list) <= maxCachedSplits {
		t.lru.Add(of, list, int64(len(list)))
	}
}

// loadCounts publishes the cached counts of the splits.
func (s *Splitter) loadCounts() {
	s.eachFile(func(of countKey, first, _ int) {
		for i, t := range s.cache.get(of) {
			s.Publish(first+i, t)
		}
	})
}

func (s *Splitter) RememberCounts() {
	s.eachFile(func(of countKey, first, last int) { s.cache.put(of, s.Counts(first, last)) })
}

// eachFile calls f with the first and last split of each file that has more than one split.
func (s *Splitter) eachFile(f func(of countKey, first, last int)) {
	if !s.cachesCounts || s.input == nil {
		return
	}
	lines := slices.ContainsFunc(s.scan.Columns, func(c connect.Column) bool { return c.Pseudo == connect.PseudoLine })
	options, err := json.Marshal(s.scan.Options)
	if err != nil {
		return
	}
	fileOf := fileFinder(s.input)
	for first := 0; first < len(s.splits); {
		last := first
		for last+1 < len(s.splits) && s.splits[last+1].First == first {
			last++
		}
		if file, ok := fileOf(s.splits[first]); ok && last > first {
			f(countKey{
				file: file.ID, generation: file.Generation, name: file.Name, length: s.splits[first].Length,
				options: string(options), lines: lines,
			}, first, last)
		}
		first = last + 1
	}
}
