package splits

import (
	"encoding/json"
	"slices"
	"sync"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/lru"
)

// CountCache keeps the counts of the splits of files, so that not every query counts them again. It is safe for concurrent use.
//
// The store has no counts beside its blocks: a block of 64 MB is read as 128 splits, whose readers would have to share theirs all the same.
type CountCache struct {
	mu  sync.Mutex // makes put atomic
	lru *lru.Cache[countKey, []connect.SplitCounts]
}

// countKey identifies the counts of the first splits of a file. Rows that are appended change only the last split, which is not counted.
type countKey struct {
	file, generation uint64
	name             string // a renamed file may be read in another format
	length           int64  // of each split
	options          string // what quotes are depends on them, too
	lines            bool   // they were counted, too
}

// maxCachedSplits bounds how many splits are remembered: 16 MB, for a terabyte.
const maxCachedSplits = 1 << 20

// NewCountCache returns a cache for the counts of a million splits.
func NewCountCache() *CountCache {
	return &CountCache{lru: lru.New[countKey, []connect.SplitCounts](maxCachedSplits)}
}

func (t *CountCache) get(of countKey) []connect.SplitCounts {
	list, _ := t.lru.Get(of)
	return list
}

// put keeps a list, unless a longer one is there.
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

// eachFile calls f with each file of several splits: its first one and its last.
func (s *Splitter) eachFile(f func(of countKey, first, last int)) {
	if !s.remembers || s.input == nil {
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
			f(countKey{file: file.ID, generation: file.Generation, name: file.Name, length: s.splits[first].Length, options: string(options), lines: lines}, first, last)
		}
		first = last + 1
	}
}
