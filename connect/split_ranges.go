package connect

import (
	"sync"

	"github.com/rainsql/rainsql/internal/lru"
)

// SplitRanges remembers between which values a column lies in the splits of stored text, so that a top-k over a log need not read all of it again. It is
// keyed by a file's id and generation, within which bytes are only added at the end. Safe for concurrent use.
type SplitRanges struct {
	mu  sync.Mutex // guards the maps
	lru *lru.Cache[string, map[int64]splitRange]
}

// splitRange is between which values a column lies; least > most: it is NULL in each row.
type splitRange struct{ length, least, most int64 }

// maxSplitRanges bounds the ranges that are kept: 40 MB, for 512 GB of text.
const maxSplitRanges = 1 << 20

// NewSplitRanges returns an empty memory.
func NewSplitRanges() *SplitRanges {
	return &SplitRanges{lru: lru.New[string, map[int64]splitRange](maxSplitRanges)}
}

// Find returns the range of a column in a split. key names the column of a file, and how it is read.
func (r *SplitRanges) Find(key string, s Split) (least, most int64, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	of, _ := r.lru.Get(key)
	found, ok := of[s.Offset]
	return found.least, found.most, ok && found.length == s.Length
}

// Add remembers the range of a column in a split.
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

// RangedInput is a file whose ranges can be remembered. fileID is the same for the same bytes, to which others may have been added.
type RangedInput interface {
	SplitRanges() (r *SplitRanges, fileID string)
}

// RangeLearner is a Source that remembers the ranges of columns of whole numbers or times.
type RangeLearner interface {
	// KnownRange returns between which values a column lies in a split, as they are stored; least > most: it is NULL in each row.
	KnownRange(s Split, column int) (least, most int64, ok bool)
	// LearnRange is told the range of a column in a split, all rows of which were read.
	LearnRange(s Split, column, rows int, least, most int64)
	// LearnsRanges reports whether it remembers any.
	LearnsRanges() bool
}
