package block

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"iter"
	"slices"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Has returns a block's length and reports whether the block exists, without accessing the disk. It
// includes finished large blocks whose names are not yet durable.
func (s *Store) Has(id namespace.BlockID) (length uint32, ok bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	p, ok := s.index.get(id)
	return p.length, ok
}

// Len returns the number of blocks.
func (s *Store) Len() int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.index.count
}

// Position returns a block's position on the ring, which is the first 8 bytes of its ID in
// big-endian order.
func Position(id namespace.BlockID) uint64 { return binary.BigEndian.Uint64(id[:]) }

// isBetween reports whether a position is in the ring interval (from, to].
func isBetween(at, from, to uint64) bool {
	return at-from-1 <= to-from-1 // modulo 2^64, like the ring
}

// IDs yields, in ascending order, the IDs of the blocks whose positions are in the ring interval
// (from, to]. The interval wraps around if to < from, and covers the entire ring if to == from. The
// result is not a snapshot, so a block that is added or removed during the iteration may or may not
// be included. Any other method may be called concurrently, including from the loop body.
//
// IDs scans every index shard that the interval touches, each of which covers 1/256 of the ring,
// and sorts the matches. It buffers and locks only one shard at a time.
func (s *Store) IDs(from, to uint64) iter.Seq[namespace.BlockID] {
	return func(yield func(namespace.BlockID) bool) {
		var ids []namespace.BlockID
		for part := range uint64(256) {
			if !isBetween(part<<56, from, to) && from>>56 != part {
				continue // no overlap: the interval neither contains the shard's start nor starts inside the shard
			}
			ids = s.appendIDs(ids[:0], byte(part), from, to)
			for _, id := range ids {
				if !yield(id) {
					return
				}
			}
		}
	}
}

// appendIDs appends the IDs from one index shard that are in the interval, and sorts the result.
func (s *Store) appendIDs(ids []namespace.BlockID, part byte, from, to uint64) []namespace.BlockID {
	s.mu.RLock()
	for id := range s.index.parts[part] {
		if isBetween(Position(id), from, to) {
			ids = append(ids, id)
		}
	}
	s.mu.RUnlock()
	slices.SortFunc(ids, func(a, b namespace.BlockID) int { return bytes.Compare(a[:], b[:]) })
	return ids
}

// locate returns a block's location and the name of its disk file.
func (s *Store) locate(id namespace.BlockID) (at location, name string, ok bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	at, ok = s.index.get(id)
	name = blockName(id)
	if seg := s.segments[at.segment]; seg != nil {
		name = seg.name()
	}
	return at, name, ok
}

// lookupTries is the number of attempts to open a block's file. Between the index lookup and the
// open, compaction may move the block or sealing may rename its segment.
const lookupTries = 3

// Describe reads a block's length and checksum from disk, bypassing all caches. It reads a small
// block in full, but only the footer of a large block. It returns a *CorruptError if the block is
// missing or damaged.
func (s *Store) Describe(id namespace.BlockID) (namespace.Block, error) {
	b, _, err := s.describe(id)
	return b, err
}

// describe is like Describe, but also returns the location that it read, or the zero location if
// the block is unknown.
func (s *Store) describe(id namespace.BlockID) (namespace.Block, location, error) {
	var last location
	for range lookupTries {
		at, name, ok := s.locate(id)
		if !ok {
			return namespace.Block{}, location{}, &CorruptError{Block: id, Chunk: -1, Reason: notHere}
		}
		b, err := s.describeAt(id, at, name)
		if !isNotFound(err) {
			return b, at, err
		}
		last = at
	}
	return namespace.Block{}, last, &CorruptError{
		Block: id, Chunk: -1, Path: s.pathOf(namespace.Block{ID: id}), Reason: fileMissing,
	}
}

func (s *Store) describeAt(id namespace.BlockID, at location, name string) (namespace.Block, error) {
	f, err := s.disk.Open(name)
	if err != nil {
		return namespace.Block{}, err
	}
	defer func() { _ = f.Close() }() // the file is read-only, so the error does not matter
	if at.segment == 0 {
		foot, err := loadFooter(f, s.disk.Path(name), id, at.length)
		return foot.blk, err
	}
	b, _, err := loadRecord(f, s.disk.Path(name), id, at.length, at.off)
	return b, err
}

// ChunkChecksums returns the CRC32C of each chunk of a block, in order. The result always satisfies
// MatchesChecksums(b, sums), so a remote reader can verify each chunk against the checksum in the
// namespace. It returns a *CorruptError if the local copy is damaged or is a different block.
func (s *Store) ChunkChecksums(b namespace.Block) ([]uint32, error) {
	for range lookupTries - 1 {
		if sums, err := s.readChecksums(b); !isNotFound(err) {
			return sums, err
		}
	}
	sums, err := s.readChecksums(b)
	if isNotFound(err) {
		err = &CorruptError{Block: b.ID, Chunk: -1, Path: s.pathOf(b), Reason: fileMissing}
	}
	return sums, err
}

func (s *Store) readChecksums(b namespace.Block) ([]uint32, error) {
	at, name, ok := s.locate(b.ID)
	if err := s.checkLocation(b, at, name, ok); err != nil {
		return nil, err
	}
	where := s.disk.Path(name)
	if at.segment != 0 {
		h, err := s.handles.acquire(name, nil)
		if err != nil {
			return nil, err
		}
		defer s.handles.release(h)
		data, err := readRecord(h, b, at.off, where)
		if err != nil {
			return nil, err
		}
		return chunkChecksums(data), nil
	}
	h, err := s.openLargeBlock(name, b)
	if err != nil {
		return nil, err
	}
	defer s.handles.release(h)
	sums := make([]uint32, chunkCount(b.Length))
	for i := range sums {
		sums[i] = h.footer.sum(i)
	}
	if !MatchesChecksums(b, sums) {
		return nil, &CorruptError{
			Block: b.ID, Chunk: -1, Path: where, Offset: int64(b.Length),
			Reason: "the chunk checksums do not match the block checksum",
		}
	}
	return sums, nil
}

func chunkChecksums(data []byte) []uint32 {
	sums := make([]uint32, 0, chunkCount(uint32(len(data))))
	for part := range slices.Chunk(data, Chunk) {
		sums = append(sums, crc32.Checksum(part, castagnoli))
	}
	return sums
}
