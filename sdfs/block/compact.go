package block

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Free releases blocks that are no longer referenced or being read. EmptyTrash reclaims their
// space. The space of a small block can be reclaimed only after its entire segment is dropped. An
// error means only that space was not reclaimed. A store opened with OpenWithAll may rediscover
// freed small blocks the next time it is opened.
func (s *Store) Free(ids ...namespace.BlockID) error {
	var errs []error
	for _, id := range ids {
		if err := s.free(id); err != nil {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

func (s *Store) free(id namespace.BlockID) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, ok := s.index.get(id)
	if !ok {
		return nil
	}
	s.removeFromIndex(id, p)
	if p.segment == 0 {
		return s.moveToTrash(blockName(id))
	}
	return s.dropIfUnused(s.segments[p.segment])
}

// removeFromIndex removes a copy of a block from the index. The caller must drop the block's file,
// or its segment if that is now unused. s.mu must be held.
func (s *Store) removeFromIndex(id namespace.BlockID, p location) {
	s.index.remove(id)
	s.memory.Remove(id)
	if p.segment == 0 {
		s.handles.forget(blockName(id))
		s.diskBytes -= int64(p.length) + footerSize(p.length)
		return
	}
	s.segments[p.segment].usedBytes -= recordSize(p.length)
}

// dropIfUnused drops a segment that is no longer being filled and has no live blocks. A damaged
// segment is kept because it may hold a missing block, unless such blocks can be recovered from
// other servers. A segment with unreadable ranges is left for compaction to quarantine. s.mu must
// be held.
func (s *Store) dropIfUnused(seg *segment) error {
	if seg.usedBytes == 0 && (seg.sealed || seg.retired) && (!seg.damaged || s.claimsAll) && len(seg.holes) == 0 {
		return s.dropSegment(seg)
	}
	return nil
}

// dropSegment moves a segment with no live blocks to the trash. s.mu must be held, except during
// Open.
func (s *Store) dropSegment(seg *segment) error {
	s.handles.forget(seg.name())
	delete(s.segments, seg.number)
	return s.moveToTrash(seg.name())
}

// Compact copies the live blocks out of a mostly dead segment, so that the segment can be dropped.
// It processes one segment with at most maxWanted live bytes, and reports whether it found one. It
// must not be called concurrently.
//
// A segment that contains a damaged block is normally kept. In a store opened with OpenWithAll,
// other servers have replicas, so the block is dropped instead and OnDamaged is called. Such a
// store also compacts a damaged segment regardless of its live bytes, and moves it to DamagedDir if
// it is partly unreadable.
func (s *Store) Compact(ctx context.Context, maxWanted int64) (bool, error) {
	seg, blocks := s.segmentToCompact(maxWanted)
	if seg == nil {
		return false, nil
	}
	name := seg.name()
	h, err := s.handles.acquire(name, nil)
	if isNotFound(err) && s.isGone(seg) {
		return true, nil
	}
	if err != nil {
		if isDiskError(err) || isNotFound(err) {
			s.mu.Lock()
			seg.unopenable = true // let the next call try other segments
			s.mu.Unlock()
		}
		return false, err
	}
	defer s.handles.release(h)
	var waiting []*pendingPut
	size := 0
	flush := func() error {
		var first error
		for _, p := range waiting {
			if err := <-p.done; err != nil && first == nil {
				first = err
			}
		}
		waiting, size = nil, 0
		return first
	}
	for _, c := range blocks {
		if err := ctx.Err(); err != nil {
			return false, errors.Join(err, flush())
		}
		blk, rec, err := loadRecord(h.f, s.disk.Path(name), c.id, c.at.length, c.at.off)
		var corrupt *CorruptError
		switch {
		case err == nil:
		case !errors.As(err, &corrupt):
			return false, errors.Join(err, flush())
		case !s.claimsAll:
			s.mu.Lock()
			seg.damaged = true
			s.mu.Unlock()
			return true, flush()
		default:
			taken, err := s.quarantine(c.id, c.at, corrupt)
			if taken {
				s.reportDamage(corrupt)
			}
			if err != nil {
				return false, errors.Join(err, flush())
			}
			continue
		}
		p := &pendingPut{blk: blk, record: rec, isMove: true, from: c.at, done: make(chan error, 1)}
		if !s.queue.Put(p) {
			return false, errors.Join(errClosed, flush())
		}
		waiting = append(waiting, p)
		if size += len(rec); size >= maxGroupBytes {
			if err := flush(); err != nil {
				return false, err
			}
		}
	}
	if err := flush(); err != nil {
		return false, err
	}
	return true, s.dropIfEmptied(seg)
}

// dropIfEmptied drops a segment after compaction, provided that it has no live blocks left.
func (s *Store) dropIfEmptied(seg *segment) error {
	s.mu.Lock()
	if len(seg.holes) > 0 {
		s.mu.Unlock()
		return s.quarantineSegment(seg)
	}
	defer s.mu.Unlock()
	if s.segments[seg.number] != seg || seg.usedBytes != 0 {
		return nil
	}
	return s.dropSegment(seg)
}

// isGone reports whether a segment has been dropped.
func (s *Store) isGone(seg *segment) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.segments[seg.number] != seg
}

// blockCopy is one copy of a block.
type blockCopy struct {
	id namespace.BlockID
	at location
}

// segmentToCompact returns the next segment to compact and its live blocks.
func (s *Store) segmentToCompact(maxWanted int64) (*segment, []blockCopy) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	worst := s.emptiestSegment(maxWanted)
	if worst == nil {
		return nil, nil
	}
	var blocks []blockCopy
	for id, p := range s.index.all() {
		if p.segment == worst.number {
			blocks = append(blocks, blockCopy{id, p})
		}
	}
	return worst, blocks
}
