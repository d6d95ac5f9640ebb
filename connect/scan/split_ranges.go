package scan

import (
	"encoding/json"
	"sync"

	"github.com/rainsql/rainsql/connect"
)

// splitRanges holds the value ranges of a source's splits, as learned by earlier queries.
type splitRanges struct {
	known *connect.SplitRanges // nil if ranges are not cached for this file
	file  string               // cache key: the file's ID and read options

	mu      sync.Mutex
	last    int // the last split in which a row is known to start
	pending []learnedRange
}

// A learnedRange is the value range of a split. The range may be based on an incomplete last row,
// because the file may have grown since the range was computed.
type learnedRange struct {
	split       connect.Split
	key         string
	least, most int64
}

// RememberRanges enables caching of each split's column value ranges, if possible. The arguments
// are the input and options that the source was opened with.
func (s *Source) RememberRanges(in Input, o connect.Options) {
	ranged, ok := in.(connect.RangedInput)
	// Pruning a split would leave its bad rows uncounted.
	if !ok || s.Whole || s.start.from > 0 || s.in.Size() < 0 || s.Policy != connect.Fail {
		return
	}
	how, err := json.Marshal(o)
	if err != nil {
		return
	}
	r, id := ranged.SplitRanges()
	s.ranges.known, s.ranges.file = r, id+"\x00"+string(how)
}

// LearnsRanges implements connect.RangeLearner.
func (s *Source) LearnsRanges() bool { return s.ranges.known != nil }

func (s *Source) rangeKey(column int) string {
	c := s.Format.Schema[column]
	return s.ranges.file + "\x00" + c.Name + "\x00" + c.Type.String()
}

// KnownRange implements connect.RangeLearner.
func (s *Source) KnownRange(split connect.Split, column int) (least, most int64, ok bool) {
	if s.ranges.known == nil {
		return 0, 0, false
	}
	return s.ranges.known.Find(s.rangeKey(column), split)
}

// LearnRange implements connect.RangeLearner. A split's last row may extend to the end of the file
// and get longer as the file grows, so a range is cached only after a row has started in a later
// split.
func (s *Source) LearnRange(split connect.Split, column, rows int, least, most int64) {
	r := &s.ranges
	if r.known == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if rows > 0 {
		r.last = max(r.last, split.Ordinal)
	}
	r.pending = append(r.pending, learnedRange{split, s.rangeKey(column), least, most})
	rest := r.pending[:0]
	for _, p := range r.pending {
		if p.split.Ordinal < r.last {
			r.known.Add(p.key, p.split, p.least, p.most)
		} else {
			rest = append(rest, p)
		}
	}
	r.pending = rest
}
