package block

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"

	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// maxGroupBytes limits the size of one segment write and fsync.
const maxGroupBytes = 8 << 20

// A pendingPut is a small block waiting to be written to a segment.
type pendingPut struct {
	blk        namespace.Block
	record     []byte
	isMove     bool       // a compaction move; valid only while the block is still at its source location
	from       location   // source location of a move
	hasGivenID bool       // the caller chose the ID, so the block may already exist
	done       chan error // buffered, so sending never blocks

	err       error // result received from the done channel; used by Put and its helpers
	completed bool
}

// Put stores small blocks of 1 to MaxSmall bytes each. On return, they are durable, claimed, and in
// the memory tier. Blocks that fit in one group share an fsync. Put copies the data. On error, no
// block is kept. If ctx is done first, the blocks are freed once they have been written.
func (s *Store) Put(ctx context.Context, data ...[]byte) ([]namespace.Block, error) {
	blocks, puts := make([]namespace.Block, len(data)), make([]*pendingPut, len(data))
	for i, d := range data {
		if len(d) == 0 || len(d) > MaxSmall {
			return nil, fmt.Errorf("invalid small block size %d: must be between 1 and %d bytes", len(d), MaxSmall)
		}
		p := &pendingPut{}
		p.record, p.blk = encodeRecord(NewID(), d)
		blocks[i], puts[i] = p.blk, p
	}
	err := s.submit(ctx, puts)
	if s.shouldRetryWrite(err) {
		err = s.submit(ctx, slices.DeleteFunc(slices.Clone(puts), func(p *pendingPut) bool { return p.err == nil }))
	}
	if err != nil {
		s.writer.Go(func() { s.freeWhenWritten(puts) })
		return nil, err
	}
	return blocks, nil
}

var errClosed = errors.New("the store is closed")

// submit queues puts and waits until they finish or ctx is done. It returns the first error.
func (s *Store) submit(ctx context.Context, puts []*pendingPut) error {
	for _, p := range puts {
		p.done, p.completed = make(chan error, 1), false
	}
	err := s.Err()
	if err == nil && !s.queue.Put(puts...) {
		err = errClosed
	}
	if err != nil {
		for _, p := range puts {
			p.err, p.completed = err, true
		}
		return err
	}
	for _, p := range puts {
		select {
		case p.err = <-p.done:
			p.completed = true
			if err == nil {
				err = p.err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

// freeWhenWritten waits for the result of each put and frees the blocks that were written.
func (s *Store) freeWhenWritten(puts []*pendingPut) {
	for _, p := range puts {
		if !p.completed {
			p.err = <-p.done
		}
		if p.err == nil {
			_ = s.Free(p.blk.ID) // a failure only wastes space
		}
	}
}

// writeGroups writes queued blocks in groups until the queue is closed.
func (s *Store) writeGroups() {
	for {
		batch := s.queue.Take(maxGroupBytes, func(p *pendingPut) int { return len(p.record) })
		if batch == nil {
			return
		}
		for len(batch) > 0 {
			written, again, err := s.writeGroup(batch)
			for _, p := range written {
				p.done <- err
			}
			batch = again
		}
	}
}

// writeGroup writes a group of puts and completes those that need no write. It returns two lists,
// "written" and "retry". The caller must send the returned error to each written put. It must
// resubmit the puts in the retry list, which lost a race with another block that has the same ID.
func (s *Store) writeGroup(batch []*pendingPut) (written, retry []*pendingPut, err error) {
	if err := s.Err(); err != nil {
		return batch, nil, err
	}
	s.writeLock.Lock()
	defer s.writeLock.Unlock()
	if batch = s.completeExisting(s.rejectNew(batch)); len(batch) == 0 {
		return nil, nil, nil
	}
	retry, err = s.write(batch)
	if len(retry) > 0 {
		batch = slices.DeleteFunc(batch, func(p *pendingPut) bool { return slices.Contains(retry, p) })
	}
	return batch, retry, err
}

// write makes a group durable. It returns the puts whose ID turned out to be in use, either by a
// block stored after the check or by an earlier put in the group. The records written for those
// puts are dead. s.writeLock must be held.
func (s *Store) write(batch []*pendingPut) (taken []*pendingPut, err error) {
	if err := s.finishOpenSegment(); err != nil {
		return nil, err
	}
	s.mu.RLock()
	seg := s.open
	s.mu.RUnlock()
	if seg == nil {
		if seg, err = s.newSegment(); err != nil {
			return nil, err
		}
	}
	buf := batch[0].record
	if len(batch) > 1 {
		parts := make([][]byte, len(batch))
		for i, p := range batch {
			parts[i] = p.record
		}
		buf = slices.Concat(parts...)
	}
	if err := s.writeAt(seg.f, buf, seg.size); err != nil {
		if !errors.Is(err, syscall.ENOSPC) {
			return nil, s.setFailed("writing a segment", err)
		}
		return nil, errors.Join(err, s.truncateFailedWrite(seg))
	}
	if err := seg.f.Sync(); err != nil {
		return nil, s.setFailed("syncing a segment", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range batch {
		r := segmentRecord{blk: p.blk, off: seg.size}
		seg.records = append(seg.records, r)
		size := int64(len(p.record))
		seg.size += size
		old, there := s.index.get(p.blk.ID)
		switch {
		case p.isMove && (!there || old != p.from): // the block has since been freed, and possibly stored again
			continue
		case p.isMove:
			s.segments[old.segment].usedBytes -= size
		case there:
			taken = append(taken, p)
			continue
		}
		seg.usedBytes += size
		s.index.set(p.blk.ID, location{segment: seg.number, off: r.off, length: p.blk.Length, claimed: true})
		if !p.isMove {
			data := p.record[len(p.record)-int(p.blk.Length):]
			s.memory.Add(p.blk.ID, data, int64(cap(data)))
		}
	}
	return taken, nil
}

func (s *Store) newSegment() (*segment, error) {
	s.mu.Lock()
	seg := &segment{number: s.next, size: segHeader}
	s.next++
	s.mu.Unlock()
	tmp := seg.name() + tmpSuffix
	err := s.writeFile(tmp, encodeSegHeader(seg.number))
	if err == nil {
		s.mu.Lock() // rename the file and register the segment atomically
		if err = s.disk.Rename(tmp, seg.name()); err == nil {
			s.segments[seg.number] = seg
		}
		s.mu.Unlock()
	}
	if err != nil {
		_ = s.disk.Remove(tmp) // on failure, the next Open removes the file
		return nil, err
	}
	if err := s.disk.SyncDir(segmentDir); err != nil {
		return nil, s.setFailed("syncing a segment", err)
	}
	f, err := s.disk.OpenWrite(seg.name())
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	seg.f = f
	s.open = seg
	return seg, nil
}

func (s *Store) writeFile(name string, data []byte) error {
	var f vfs.File
	f, err := s.create(name)
	if err != nil {
		return err
	}
	if err = s.writeAt(f, data, 0); err == nil {
		if err = f.Sync(); err != nil {
			err = s.setFailed("syncing a segment", err)
		}
	}
	return errors.Join(err, f.Close())
}

// truncateFailedWrite removes the part of a group that was written before the disk filled up. The
// truncation is synced, because if the data reappeared after a clean close and a power loss, it
// would count as damage.
func (s *Store) truncateFailedWrite(seg *segment) error {
	err := seg.f.Truncate(seg.size)
	if err == nil {
		err = seg.f.Sync()
	}
	if err != nil {
		return s.setFailed("writing a segment", err)
	}
	return nil
}

// indexEntries returns the index entries for a segment that is being sealed. A store opened with
// OpenWithAll claims every indexed block, so in that case dead records, and especially damaged
// copies, are omitted.
func (s *Store) indexEntries(seg *segment) []segmentRecord {
	if !s.claimsAll {
		return seg.records
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.DeleteFunc(slices.Clone(seg.records), func(r segmentRecord) bool {
		p, ok := s.index.get(r.blk.ID)
		return !ok || p.segment != seg.number || p.off != r.off
	})
}

// sealSegment writes a segment's index and marks the segment as sealed.
func (s *Store) sealSegment(seg *segment) error {
	end := encodeSegEnd(s.indexEntries(seg), seg.size)
	if err := s.writeAt(seg.f, end, seg.size); err != nil {
		if !errors.Is(err, syscall.ENOSPC) {
			return s.setFailed("writing a segment", err)
		}
		return errors.Join(err, s.truncateFailedWrite(seg))
	}
	if err := seg.f.Sync(); err != nil {
		return s.setFailed("syncing a segment", err)
	}
	// Readers look up the file name under the lock. Readers that already have the file open are
	// unaffected.
	s.mu.Lock()
	defer s.mu.Unlock()
	open := seg.name()
	sealed := *seg
	sealed.sealed = true
	if err := s.disk.Rename(open, sealed.name()); err != nil {
		if errors.Is(err, syscall.ENOSPC) && seg.f.Truncate(seg.size) == nil && seg.f.Sync() == nil {
			return err
		}
		s.failed = fmt.Errorf("renaming a segment: %w", err)
		return s.failed
	}
	s.handles.forget(open)
	_ = seg.f.Close() // the file is already synced
	seg.sealed, seg.records, seg.f = true, nil, nil
	seg.size += int64(len(end))
	if s.open == seg {
		s.open = nil
	}
	return s.dropIfUnused(seg)
}
