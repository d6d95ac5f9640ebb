package block

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Free gives up blocks that are not wanted or read any more. Their space is free after EmptyTrash,
// that of small ones once their whole segment is given up. An error concerns the space only. A store opened with
// OpenWithAll may find small ones again when it is opened next.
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

// removeFromIndex takes a copy of a block out of use. Its file, or its segment if that was the last in it, is the
// caller's to give up. Called with the lock held.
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

// dropIfUnused gives up a segment that is filled no more if nothing in it is wanted. One that is damaged may
// hold a block that is missed, unless it is missed on other servers, too; one with holes is left to compaction, which sets it
// aside. Called with the lock held.
func (s *Store) dropIfUnused(seg *segment) error {
	if seg.usedBytes == 0 && (seg.sealed || seg.retired) && (!seg.damaged || s.claimsAll) && len(seg.holes) == 0 {
		return s.dropSegment(seg)
	}
	return nil
}

// dropSegment gives up a segment of which nothing is wanted. Called with the lock held, or while opening.
func (s *Store) dropSegment(seg *segment) error {
	s.handles.forget(seg.name())
	delete(s.segments, seg.number)
	return s.moveToTrash(seg.name())
}

// Compact copies the wanted blocks of a full segment that has few, so that it can be given up. It does one segment, with at most maxWanted such bytes,
// and reports whether there was one. A segment in which a block is damaged stays. In a store opened with OpenWithAll, where other servers have the
// block, it is forgotten instead and OnDamaged told, and a damaged segment is copied however much of it is wanted; one that the disk cannot read whole
// then goes to DamagedDir. One at a time.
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
			seg.unopenable = true // the next call goes on with others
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

// dropIfEmptied gives up a segment of which nothing should be wanted any more.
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

// isGone reports that a segment has been given up.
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

// segmentToCompact finds the segment to compact, and its blocks that are wanted.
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
