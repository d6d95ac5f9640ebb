package connect

import (
	"sync"

	"github.com/rainsql/rainsql/internal/lru"
)

// SplitRanges caches the minimum and maximum values of columns in the splits of text files in the
// store, so that a top-k query over a log does not have to reread the whole log. It is keyed by
// file ID and generation. Within a generation, a file is append-only. It is safe for concurrent
// use.
type SplitRanges struct {
	mu  sync.Mutex // guards the maps
	lru *lru.Cache[string, map[int64]splitRange]
}

// splitRange is the value range of a column in a split. If least > most, the column is NULL in
// every row.
type splitRange struct{ length, least, most int64 }

// maxSplitRanges is the maximum number of cached ranges. A full cache takes 40 MB and covers 512 GB
// of text.
const maxSplitRanges = 1 << 20

// NewSplitRanges returns an empty cache.
func NewSplitRanges() *SplitRanges {
	return &SplitRanges{lru: lru.New[string, map[int64]splitRange](maxSplitRanges)}
}

// Find returns the range of a column in a split. The key identifies the file, the column and how
// the column is read.
func (r *SplitRanges) Find(key string, s Split) (least, most int64, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	of, _ := r.lru.Get(key)
	found, ok := of[s.Offset]
	return found.least, found.most, ok && found.length == s.Length
}

// Add records the range of a column in a split.
func (r *SplitRanges) Add(key string, s Split, least, most int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	of, ok := r.lru.Get(key)
	if !ok {
		of = map[int64]splitRange{}
	}
	of[s.Offset] = splitRange{s.Length, least, most}
	r.lru.Add(key, of, int64(len(of)))
}

// A RangedInput is a file whose value ranges can be cached. Its fileID stays the same as long as
// the file is only appended to.
type RangedInput interface {
	SplitRanges() (r *SplitRanges, fileID string)
}

// A RangeLearner is a Source that caches the value ranges of integer and time columns.
type RangeLearner interface {
	// KnownRange returns the minimum and maximum of a column in a split, in their stored
	// representation. If least > most, the column is NULL in every row.
	KnownRange(s Split, column int) (least, most int64, ok bool)
	// LearnRange records the range of a column in a split that was read completely.
	LearnRange(s Split, column, rows int, least, most int64)
	// LearnsRanges reports whether the source caches ranges at all.
	LearnsRanges() bool
}
