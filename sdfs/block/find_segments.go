package block

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

func parseBlockName(name string) (namespace.BlockID, bool) {
	b, err := hex.DecodeString(name)
	if err != nil || len(b) != 16 || strings.ToLower(name) != name {
		return namespace.BlockID{}, false
	}
	return namespace.BlockID(b), true
}

// findSegments reads the index of each segment, or scans the records of a segment that has no
// index.
func (s *Store) findSegments(ctx context.Context) error {
	list, err := s.disk.List(segmentDir)
	if err != nil {
		return err
	}
	for _, e := range list {
		if err := ctx.Err(); err != nil {
			return err
		}
		hexNumber, sealed := strings.CutSuffix(e.Name, sealedSuffix)
		hexNumber, open := strings.CutSuffix(hexNumber, openSuffix)
		number, err := strconv.ParseUint(hexNumber, 16, 63)
		if err != nil || sealed == open || number == 0 {
			continue
		}
		seg := &segment{number: number, sealed: sealed, size: e.Size}
		if err := s.findRecords(seg); err != nil {
			return err
		}
		s.next = max(s.next, number+1)
		s.segments[number] = seg
	}
	return nil
}

func (s *Store) findRecords(seg *segment) error {
	f, err := s.disk.Open(seg.name())
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // the file is read-only, so the error does not matter
	records, ok, err := readIndex(f, seg.size)
	var unread *readError
	if err != nil && !errors.As(err, &unread) {
		return fmt.Errorf("%s: %w", s.disk.Path(seg.name()), err)
	}
	if !ok {
		data, err := s.readSegment(f, seg)
		if err != nil {
			return err
		}
		layout := parseSegment(data, seg.number)
		records = layout.records
		seg.gaps = layout.gaps
		if seg.sealed {
			seg.damaged = true
			s.addFault(seg, layout.firstGap(seg.size),
				"the segment index is invalid; its blocks were recovered by scanning")
		}
	}
	if !seg.sealed || seg.damaged {
		seg.records = records
	}
	s.addRecords(seg, records)
	return nil
}

// addRecords adds the blocks that were found in a segment to the index.
func (s *Store) addRecords(seg *segment, records []segmentRecord) {
	for _, r := range records {
		at := location{segment: seg.number, off: r.off, length: r.blk.Length}
		// An interrupted compaction can leave a duplicate in a later segment, which may be
		// incomplete.
		if _, ok := s.index.get(r.blk.ID); ok {
			s.duplicates = append(s.duplicates, blockCopy{r.blk.ID, at})
			continue
		}
		s.index.set(r.blk.ID, at)
	}
}

// FindDamagedSegments marks the segments whose invalid bytes cannot be explained by a torn write. A
// torn write is ruled out if the bytes precede a live block, or if the store was closed cleanly. It
// must be called after all blocks have been claimed.
func (s *Store) FindDamagedSegments() {
	for _, seg := range s.sortedSegments() {
		if seg.sealed || seg.damaged || len(seg.gaps) == 0 {
			continue
		}
		end := int64(1) // a segment's header cannot be torn, because it is synced before the rename
		for _, r := range seg.records {
			if p, _ := s.index.get(r.blk.ID); p.claimed && p.segment == seg.number {
				end = r.off
			}
		}
		if s.opts.ClosedCleanly || seg.gaps[0].start < end {
			seg.damaged = true
			s.addFault(seg, seg.gaps[0].start, "invalid block record")
		}
	}
}

func (s *Store) addFault(seg *segment, off int64, reason string) {
	s.faults = append(s.faults, &CorruptError{Chunk: -1, Path: s.disk.Path(seg.name()), Offset: off, Reason: reason})
}

// readIndex reads the index of a sealed segment. It returns false if the segment has no valid
// index.
func readIndex(f vfs.File, size int64) ([]segmentRecord, bool, error) {
	if size < segHeader+segEnd {
		return nil, false, nil
	}
	end := make([]byte, segEnd)
	if err := readFull(f, end, size-segEnd); err != nil {
		return nil, false, err
	}
	off, ok := parseSegEnd(end, size)
	if !ok {
		return nil, false, nil
	}
	data := make([]byte, size-off)
	if err := readFull(f, data, off); err != nil {
		return nil, false, err
	}
	records, ok := parseIndex(data, off)
	return records, ok, nil
}

// A segmentLayout describes the contents of a segment.
type segmentLayout struct {
	records []segmentRecord
	gaps    []segmentRange // ranges that are not a valid header, record or index
}

type segmentRange struct{ start, end int64 }

func (l segmentLayout) firstGap(size int64) int64 {
	if len(l.gaps) > 0 {
		return l.gaps[0].start
	}
	return size
}

// parseSegment finds the records in a segment without using its index, resynchronizing after
// damaged ranges. It validates only the record headers, not the block data.
func parseSegment(data []byte, number uint64) segmentLayout {
	var l segmentLayout
	size := int64(len(data))
	off := int64(segHeader)
	skip := func(start, end int64) {
		if n := len(l.gaps); n > 0 && l.gaps[n-1].end == start {
			l.gaps[n-1].end = end
			return
		}
		l.gaps = append(l.gaps, segmentRange{start, end})
	}
	if !validSegHeader(data, number) {
		skip(0, min(off, size))
	}
	for off < size {
		blk, ok := parseRecord(data[off:])
		end := off + recordSize(blk.Length)
		if ok && end <= size {
			l.records = append(l.records, segmentRecord{blk: blk, off: off})
			off = end
			continue
		}
		next := bytes.Index(data[off+1:], []byte(recMagic))
		end = size
		if next >= 0 {
			end = off + 1 + int64(next)
		}
		skip(off, end)
		off = end
	}
	return l
}

// resumeSegments truncates torn tails and reopens the newest unsealed segment for writing.
func (s *Store) resumeSegments(missing bool) error {
	list := s.sortedSegments()
	for i, seg := range list {
		if seg.sealed {
			seg.records = nil
			if seg.usedBytes == 0 && !seg.damaged && !missing {
				if err := s.dropSegment(seg); err != nil {
					return err
				}
			}
			continue
		}
		if missing || seg.damaged {
			seg.damaged = true
			seg.records = nil
			continue
		}
		if err := s.truncateSegment(seg); err != nil {
			return err
		}
		if i == len(list)-1 && seg.size < s.opts.SegmentBytes {
			s.open = seg
			continue
		}
		if err := s.sealOrRetire(seg); err != nil {
			return err
		}
	}
	return nil
}

// truncateSegment opens an unsealed segment and truncates it after its last live block.
func (s *Store) truncateSegment(seg *segment) error {
	keep := slices.DeleteFunc(slices.Clone(seg.records), func(r segmentRecord) bool {
		p, _ := s.index.get(r.blk.ID)
		return !p.claimed || p.segment != seg.number
	})
	end := int64(segHeader)
	if n := len(keep); n > 0 {
		end = keep[n-1].off + recordSize(keep[n-1].blk.Length)
	}
	seg.records = slices.DeleteFunc(seg.records, func(r segmentRecord) bool { return r.off >= end })
	f, err := s.disk.OpenWrite(seg.name())
	if err != nil {
		return err
	}
	seg.f = f // closed by Store.Close
	if end < seg.size {
		// Sync now, so that the truncated tail cannot reappear if the store is closed cleanly
		// before the next write.
		if err = f.Truncate(end); err == nil {
			err = f.Sync()
		}
	}
	if err != nil {
		return err
	}
	seg.size = end
	return nil
}
