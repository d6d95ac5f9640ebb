package state

import (
	"bytes"
	"math"
)

// The entries of a state can expire. In that case, each entry's first sort key is an integer or a
// timestamp, and the entry expires when that value falls below the state's expiry bound. Bounds
// never decrease. An expired entry is not deleted. Instead, readers skip it, and merges and new
// runs omit it.

// An expiry is the encoded bound of a state, or nil if its entries do not expire.
type expiry []byte

func (x expiry) covers(e *Entry) bool { return x != nil && bytes.Compare(e.Data[e.KeyEnd:], x) < 0 }

// SkipExpired makes the cursor and its clones skip the entries that have expired at a bound. It
// must be called before the first seek.
func (c *Cursor) SkipExpired(bound int64) {
	c.expiry = AppendInt(nil, bound)
	live := c.all[:0]
	for _, s := range c.all {
		if s.section == nil || !s.section.hasExpired(c.expiry) {
			live = append(live, s)
		}
	}
	c.all = live
}

// DropExpired makes the writer omit the entries that have expired at a bound, and record when the
// whole section expires.
func (s *SectionWriter) DropExpired(bound int64) { s.expiry = AppendInt(nil, bound) }

func (s *section) hasExpired(x expiry) bool {
	return len(s.latest) > 0 && bytes.Compare(s.latest, x) < 0
}

// A Summary describes one section of a run.
type Summary struct {
	State int
	Bytes int64 // 0 for a run in format 1

	section *section
}

// HasExpired reports whether all entries of the section have expired at a bound.
func (s Summary) HasExpired(bound int64) bool { return s.section.hasExpired(AppendInt(nil, bound)) }

// Summaries describes the sections of all runs.
func (r *Reader) Summaries() (list []Summary, err error) {
	for _, run := range r.runs {
		sections, err := run.sections()
		if err != nil {
			return nil, err
		}
		for _, s := range sections {
			list = append(list, Summary{s.state, s.bytes, &section{latest: bytes.Clone(s.latest)}})
		}
	}
	return list, nil
}

// LatestExpiry returns an upper bound for the expiry of the cursor's entries. It is the minimum
// integer if there are no entries, and the maximum integer if the entries do not expire.
func (c *Cursor) LatestExpiry() int64 {
	latest := int64(math.MinInt64)
	for _, s := range c.all {
		if s.section == nil || len(s.section.latest) == 0 ||
			len(s.section.latest) <= integerSize(s.section.latest[0]) {
			return math.MaxInt64
		}
		at, _ := ReadInt(s.section.latest)
		latest = max(latest, at)
	}
	return latest
}
