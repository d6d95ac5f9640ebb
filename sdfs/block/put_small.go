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

// maxGroupBytes bounds the bytes that one write and fsync of a segment take.
const maxGroupBytes = 8 << 20

// pendingPut is a small block on its way into a segment.
type pendingPut struct {
	blk        namespace.Block
	record     []byte
	isMove     bool       // by compaction: of no use if the block is no longer at from
	from       location   // of a move
	hasGivenID bool       // the id was given, so that the block may be there already
	done       chan error // has room for the answer

	err      error // the answer, as Put and its helpers have it
	answered bool
}

// Put stores small blocks, 1 to MaxSmall bytes each; they are durable, claimed, and in the memory
// tier when Put returns. Those that fit into a group share its fsync. data is copied. On an error none is kept; if ctx ends
// first, they are freed once written.
func (s *Store) Put(ctx context.Context, data ...[]byte) ([]namespace.Block, error) {
	blocks, puts := make([]namespace.Block, len(data)), make([]*pendingPut, len(data))
	for i, d := range data {
		if len(d) == 0 || len(d) > MaxSmall {
			return nil, fmt.Errorf("a small block of %d bytes: 1 to %d are allowed", len(d), MaxSmall)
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

// submit has blocks written and waits for it, as long as ctx lasts. The error is the first of theirs.
func (s *Store) submit(ctx context.Context, puts []*pendingPut) error {
	for _, p := range puts {
		p.done, p.answered = make(chan error, 1), false
	}
	err := s.Err()
	if err == nil && !s.queue.Put(puts...) {
		err = errClosed
	}
	if err != nil {
		for _, p := range puts {
			p.err, p.answered = err, true
		}
		return err
	}
	for _, p := range puts {
		select {
		case p.err = <-p.done:
			p.answered = true
			if err == nil {
				err = p.err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

// freeWhenWritten frees the blocks that were written, once the result of each is known.
func (s *Store) freeWhenWritten(puts []*pendingPut) {
	for _, p := range puts {
		if !p.answered {
			p.err = <-p.done
		}
		if p.err == nil {
			_ = s.Free(p.blk.ID) // concerns the space only
		}
	}
}

// writeGroups writes what is queued, group by group, until the queue is closed.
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

// writeGroup writes a group and answers the puts that need no write. The others are to be answered with the error, or retried: a block of the same id
// was faster.
func (s *Store) writeGroup(batch []*pendingPut) (written, retry []*pendingPut, err error) {
	if err := s.Err(); err != nil {
		return batch, nil, err
	}
	s.writeLock.Lock()
	defer s.writeLock.Unlock()
	if batch = s.answerExisting(s.refuseNew(batch)); len(batch) == 0 {
		return nil, nil, nil
	}
	retry, err = s.write(batch)
	if len(retry) > 0 {
		batch = slices.DeleteFunc(batch, func(p *pendingPut) bool { return slices.Contains(retry, p) })
	}
	return batch, retry, err
}

// write makes a group durable. It gives those whose id another took since they were screened, or before them in the
// group: what was written of them is dead. Called with writing held.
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
		return nil, s.setFailed("making a segment durable", err)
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
		case p.isMove && (!there || old != p.from): // given up since, and perhaps put again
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
		s.mu.Lock() // so that the file and its blocks in the index appear together
		if err = s.disk.Rename(tmp, seg.name()); err == nil {
			s.segments[seg.number] = seg
		}
		s.mu.Unlock()
	}
	if err != nil {
		_ = s.disk.Remove(tmp) // else the next opening does it
		return nil, err
	}
	if err := s.disk.SyncDir(segmentDir); err != nil {
		return nil, s.setFailed("making a segment durable", err)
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
			err = s.setFailed("making a segment durable", err)
		}
	}
	return errors.Join(err, f.Close())
}

// truncateFailedWrite removes the part of a group that was written before the disk was full. It must not come back with a loss of
// power: in a store that was closed in order it would be damage.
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

// indexEntries returns the entries of the index of a full segment. In a store that claims all blocks of an index, it leaves out
// those that are not wanted: a copy that was found damaged, above all.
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

// sealSegment writes the index of a segment, which is then full.
func (s *Store) sealSegment(seg *segment) error {
	end := encodeSegEnd(s.indexEntries(seg), seg.size)
	if err := s.writeAt(seg.f, end, seg.size); err != nil {
		if !errors.Is(err, syscall.ENOSPC) {
			return s.setFailed("writing a segment", err)
		}
		return errors.Join(err, s.truncateFailedWrite(seg))
	}
	if err := seg.f.Sync(); err != nil {
		return s.setFailed("making a segment durable", err)
	}
	// Readers find the file by its name under the lock; those that have it open keep it.
	s.mu.Lock()
	defer s.mu.Unlock()
	open := seg.name()
	sealed := *seg
	sealed.sealed = true
	if err := s.disk.Rename(open, sealed.name()); err != nil {
		if errors.Is(err, syscall.ENOSPC) && seg.f.Truncate(seg.size) == nil && seg.f.Sync() == nil {
			return err
		}
		s.failed = fmt.Errorf("naming a segment: %w", err)
		return s.failed
	}
	s.handles.forget(open)
	_ = seg.f.Close() // all of it is synced
	seg.sealed, seg.records, seg.f = true, nil, nil
	seg.size += int64(len(end))
	if s.open == seg {
		s.open = nil
	}
	return s.dropIfUnused(seg)
}
