package block

import (
	"cmp"
	"context"
	"errors"
	"hash/crc32"
	"path"
	"slices"
	"syscall"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// OpenWithAll finishes opening the store when the set of live blocks is not yet known. Call it
// instead of Claim and OpenWithClaimed. It claims every block on disk, even one that was freed
// earlier, and enables writing. All claimed blocks are durable.
//
// A segment without a valid index, typically the one that was being filled, is scanned. Only blocks
// that match their checksums are claimed, since the others may have been in flight when the process
// exited. The segment is truncated after its last intact block, unless it is partly unreadable.
// Earlier damage is reported by Faults, and compaction eventually copies the intact blocks out of
// such a segment. Faults also lists files that cannot be large blocks, which are moved to
// DamagedDir. Other damage to large blocks is detected when they are read.
//
// After an error, only Close may be called.
func (s *Store) OpenWithAll(ctx context.Context) error {
	s.claimsAll = true
	if err := s.quarantineInvalidFiles(); err != nil {
		return err
	}
	for _, seg := range s.sortedSegments() {
		if err := ctx.Err(); err != nil {
			return err
		}
		if seg.sealed && !seg.damaged {
			continue
		}
		if err := s.recoverSegment(seg); err != nil {
			return err
		}
	}
	if err := s.chooseCopies(); err != nil {
		return err
	}
	for id, p := range s.index.all() {
		p.claimed = true
		s.index.set(id, p)
		if p.segment != 0 {
			s.segments[p.segment].usedBytes += recordSize(p.length)
		}
	}
	if err := s.resumeRecovered(); err != nil {
		return err
	}
	if err := s.removeStrayFiles(); err != nil {
		return err
	}
	// The previous process may have been killed before it synced its last renames.
	for _, dir := range []string{blockDir, segmentDir} {
		if err := s.disk.SyncDir(dir); err != nil {
			return s.setFailed("syncing blocks", err)
		}
	}
	s.writer.Go(s.writeGroups)
	return nil
}

// quarantineInvalidFiles moves the files that are named like blocks but have an impossible size to
// DamagedDir.
func (s *Store) quarantineInvalidFiles() error {
	s.damagedLock.Lock()
	defer s.damagedLock.Unlock()
	for _, name := range s.invalidFiles {
		to, err := s.newDamagedName(name)
		if err != nil {
			return err
		}
		if err := s.disk.Rename(path.Join(blockDir, name), to); err != nil {
			return err
		}
		id, _ := parseBlockName(name)
		s.faults = append(s.faults, &CorruptError{
			Block: id, Chunk: -1, Path: s.disk.Path(to), Reason: "invalid size for a block file",
		})
		if err := s.syncDamagedDir(blockDir); err != nil {
			return err
		}
	}
	s.invalidFiles = nil
	return nil
}

// recoverSegment scans a segment that has no valid index and indexes only its intact records. An
// unsealed segment is truncated after the last intact record and synced.
func (s *Store) recoverSegment(seg *segment) error {
	s.removeRecords(seg)
	f, err := s.disk.Open(seg.name())
	if err != nil {
		return err
	}
	data, err := s.readSegment(f, seg)
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	l := parseSegment(data, seg.number)
	end := int64(segHeader)
	if len(seg.holes) > 0 {
		end = seg.size // don't truncate, since the tail may be unreadable rather than torn
	}
	var good []segmentRecord
	var bad []*CorruptError
	for _, r := range l.records {
		if wrong := checkRecord(data, r, seg.holes); wrong != nil {
			wrong.Path = s.disk.Path(seg.name())
			bad = append(bad, wrong)
			continue
		}
		good = append(good, r)
		end = max(end, r.off+recordSize(r.blk.Length))
	}
	for _, g := range l.gaps {
		if firstHole(seg.holes, g.start, g.end) != nil {
			continue // already reported
		}
		if g.start < end && !seg.sealed { // for a sealed segment, Open already reported the gap
			s.addFault(seg, g.start, "invalid block record")
			seg.damaged = true
		}
	}
	for _, wrong := range bad {
		if wrong.Offset < end || seg.sealed { // in any other case, the damage may just be a torn write
			s.faults = append(s.faults, wrong)
			seg.damaged = true
		}
	}
	s.addRecords(seg, good)
	seg.records = nil
	if seg.sealed {
		return nil
	}
	seg.records = good
	return s.rewriteDurably(seg, data[:min(end, seg.size)])
}

// checkRecord returns the damage in a record, or nil. data is the entire segment, with zeros in the
// holes.
func checkRecord(data []byte, r segmentRecord, holes []unreadableRange) *CorruptError {
	if h := firstHole(holes, r.off, r.off+recordSize(r.blk.Length)); h != nil {
		return &CorruptError{
			Block: r.blk.ID, Chunk: -1, Offset: max(r.off, h.start), Reason: h.err.reason(), Err: h.err.err,
		}
	}
	rec := data[r.off : r.off+recordSize(r.blk.Length)]
	head := len(rec) - int(r.blk.Length)
	wrong := &CorruptError{
		Block: r.blk.ID, Chunk: firstBadChunk(rec, r.blk), Offset: r.off, Reason: "checksum mismatch",
	}
	switch {
	case wrong.Chunk >= 0:
		wrong.Offset += int64(head + wrong.Chunk*Chunk)
	case crc32.Checksum(rec[head:], castagnoli) == r.blk.CRC:
		return nil
	}
	return wrong
}

// removeRecords removes a segment's records from the index.
func (s *Store) removeRecords(seg *segment) {
	for _, r := range seg.records {
		if p, ok := s.index.get(r.blk.ID); ok && p.segment == seg.number {
			s.index.remove(r.blk.ID)
		}
	}
	s.duplicates = slices.DeleteFunc(s.duplicates, func(c blockCopy) bool { return c.at.segment == seg.number })
}

// rewriteDurably rewrites the retained part of a segment and syncs it. The previous process may
// have been killed before its fsync, or the fsync may have failed. After a failure, a second fsync
// alone would succeed without writing anything, and a power loss would then lose blocks that other
// servers rely on.
func (s *Store) rewriteDurably(seg *segment, content []byte) error {
	f, err := s.disk.OpenWrite(seg.name())
	if err != nil {
		return err
	}
	seg.f = f // closed by Store.Close
	// Don't overwrite holes, because their bytes might still be recoverable.
	from := int64(0)
	for _, h := range seg.holes {
		if err == nil {
			err = s.writeAt(f, content[from:h.start], from)
		}
		from = h.end
	}
	if err == nil {
		err = s.writeAt(f, content[from:], from)
	}
	if errors.Is(err, syscall.ENOSPC) {
		err = nil // ignore a full disk to stay available; some file systems need space even to overwrite
	}
	if err == nil && int64(len(content)) < seg.size {
		err = f.Truncate(int64(len(content)))
	}
	if err == nil {
		err = f.Sync()
	}
	if err != nil {
		return s.setFailed("syncing a segment", err)
	}
	seg.size = int64(len(content))
	return nil
}

// chooseCopies selects the newest intact copy of each block that was found more than once. An older
// copy may have been damaged and replaced, and a newer one may be left over from an interrupted
// compaction.
func (s *Store) chooseCopies() error {
	found := map[namespace.BlockID][]location{}
	for _, c := range s.duplicates {
		found[c.id] = append(found[c.id], c.at)
	}
	s.duplicates = nil
	for id, list := range found {
		if p, ok := s.index.get(id); ok {
			list = append(list, p)
		}
		slices.SortFunc(list, compareNewestFirst)
		best, oldest := slices.IndexFunc(list, func(p location) bool { return s.isIntact(id, p) }), list[len(list)-1]
		if best < 0 {
			best = len(list) - 1 // a later read will report the damage
		}
		s.index.set(id, list[best])
		if oldest.segment == 0 && list[best].segment != 0 {
			s.diskBytes -= int64(oldest.length) + footerSize(oldest.length)
			if err := s.moveToTrash(blockName(id)); err != nil {
				return err
			}
		}
	}
	return nil
}

func compareNewestFirst(a, b location) int {
	if a.segment != b.segment {
		return cmp.Compare(b.segment, a.segment)
	}
	return cmp.Compare(b.off, a.off)
}

// isIntact verifies a small block's record or a large block's footer.
func (s *Store) isIntact(id namespace.BlockID, at location) bool {
	name := blockName(id)
	if at.segment != 0 {
		name = s.segments[at.segment].name()
	}
	_, err := s.describeAt(id, at, name)
	return err == nil
}

// resumeRecovered continues writing to the newest unsealed segment and drops the segments with no
// live blocks.
func (s *Store) resumeRecovered() error {
	list := s.sortedSegments()
	for i, seg := range list {
		switch {
		case seg.sealed:
		case seg.damaged:
			s.retire(seg)
		case i == len(list)-1 && seg.size < s.opts.SegmentBytes:
			s.open = seg
			continue
		default:
			if err := s.sealOrRetire(seg); err != nil {
				return err
			}
		}
		if s.segments[seg.number] == seg {
			if err := s.dropIfUnused(seg); err != nil {
				return err
			}
		}
	}
	return nil
}
