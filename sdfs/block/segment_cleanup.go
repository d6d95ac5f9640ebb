package block

import (
	"errors"
	"syscall"
)

// KeepSpaceForCompaction sets whether the remaining disk space is reserved for compaction. While it
// is, Put and LargeBlockWriter fail with an error that matches syscall.ENOSPC.
func (s *Store) KeepSpaceForCompaction(on bool) {
	s.writeLock.Lock() // let any write in progress finish first
	defer s.writeLock.Unlock()
	s.spaceKept.Store(on)
}

// rejectNew rejects puts of new blocks if the free space is reserved for compaction. It returns the
// remaining puts.
func (s *Store) rejectNew(batch []*pendingPut) []*pendingPut {
	if !s.spaceKept.Load() {
		return batch
	}
	var rest []*pendingPut
	for _, p := range batch {
		if p.isMove {
			rest = append(rest, p)
		} else {
			p.done <- syscall.ENOSPC
		}
	}
	return rest
}

// DropUnusedSegment drops the open segment if it has no live blocks and is large enough to matter.
// It does nothing while a group is being written, because the writer performs the same check.
func (s *Store) DropUnusedSegment() error {
	if !s.writeLock.TryLock() {
		return nil
	}
	defer s.writeLock.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open == nil || !s.isUnused(s.open) {
		return nil
	}
	return s.dropOpenSegment()
}

// isUnused reports whether a segment has no live blocks and is large enough to matter. s.mu must be
// held.
func (s *Store) isUnused(seg *segment) bool {
	const enough = 1 << 20
	return seg.usedBytes == 0 && seg.size > min(enough, s.opts.SegmentBytes/2)
}

// isMostlyUnused reports whether the open segment should be sealed early because compaction would
// reclaim most of it. Otherwise, a table that is rewritten every epoch would fill the segment with
// dead blocks. s.mu must be held.
func (s *Store) isMostlyUnused(seg *segment) bool {
	const enough = 8 << 20
	return seg.usedBytes < seg.size/8 && seg.size > min(enough, s.opts.SegmentBytes/2)
}

// dropOpenSegment drops the open segment, which must have no live blocks. s.mu and s.writeLock must
// be held.
func (s *Store) dropOpenSegment() error {
	seg := s.open
	s.retire(seg)
	return s.dropIfUnused(seg)
}

// retire stops writing to a segment without adding an index. It is used when an index would be
// useless or would not fit on the disk. The next Open seals the segment. s.mu and s.writeLock must
// be held, except during Open.
func (s *Store) retire(seg *segment) {
	_ = seg.f.Close() // the file is already synced
	seg.retired, seg.records, seg.f = true, nil, nil
	if s.open == seg {
		s.open = nil
	}
}

// finishOpenSegment drops or seals the open segment if necessary. s.writeLock must be held.
func (s *Store) finishOpenSegment() error {
	s.mu.Lock()
	seg := s.open
	if seg != nil && s.isUnused(seg) {
		defer s.mu.Unlock()
		return s.dropOpenSegment()
	}
	if seg != nil && len(seg.holes) > 0 { // writes near an unreadable sector may fail too
		s.retire(seg)
		seg = nil
	}
	full := seg != nil && (seg.size >= s.opts.SegmentBytes || s.isMostlyUnused(seg))
	s.mu.Unlock()
	if !full {
		return nil
	}
	return s.sealOrRetire(seg)
}

func (s *Store) sealOrRetire(seg *segment) error {
	err := s.sealSegment(seg)
	if !errors.Is(err, syscall.ENOSPC) || s.Err() != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.retire(seg)
	return nil
}

// PrepareCompaction reports whether any segment is worth compacting and has at most maxWanted live
// bytes. If the open segment meets both conditions, it is closed so that it can be compacted.
func (s *Store) PrepareCompaction(maxWanted int64) bool {
	s.writeLock.Lock()
	defer s.writeLock.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	if seg := s.open; seg != nil && seg.usedBytes <= maxWanted && isWorthCompacting(seg) {
		s.retire(seg)
	}
	return s.emptiestSegment(maxWanted) != nil
}

// isWorthCompacting reports whether less than half of a segment is live.
func isWorthCompacting(seg *segment) bool { return seg.usedBytes*2 < seg.size-segHeader }

// emptiestSegment returns the sealed or retired segment with the fewest live bytes, considering
// only those that are worth compacting and have at most maxWanted live bytes. s.mu must be held.
func (s *Store) emptiestSegment(maxWanted int64) *segment {
	var worst *segment
	for _, seg := range s.segments {
		worth := isWorthCompacting(seg) && !seg.damaged || s.claimsAll && seg.damaged
		if (seg.sealed || seg.retired) && worth && !seg.unopenable && seg.usedBytes <= maxWanted &&
			(worst == nil || seg.usedBytes < worst.usedBytes) {
			worst = seg
		}
	}
	return worst
}
