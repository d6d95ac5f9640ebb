package block

import (
	"errors"
	"fmt"
	"hash/crc32"
	"sync"

	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// A chunkKey identifies a chunk in the cache. A small block is cached whole, as chunk 0.
type chunkKey struct {
	id    namespace.BlockID
	chunk int
}

// Read fills p with the block's bytes starting at off. The range must be within the block. Each
// chunk is verified before any of its bytes are returned, and a failure is reported as a
// *CorruptError. If willReread is set, data read from disk is cached.
func (s *Store) Read(b namespace.Block, off int64, p []byte, willReread bool) error {
	if off < 0 || off+int64(len(p)) > int64(b.Length) {
		return fmt.Errorf("cannot read bytes %d to %d of a %d-byte block", off, off+int64(len(p)), b.Length)
	}
	if data, ok := s.memory.Get(b.ID); ok && len(data) == int(b.Length) {
		copy(p, data[off:])
		return nil
	}
	for range lookupTries - 1 {
		if err := s.readAt(b, off, p, willReread); !isNotFound(err) {
			return err
		}
	}
	err := s.readAt(b, off, p, willReread)
	if isNotFound(err) {
		err = &CorruptError{Block: b.ID, Chunk: -1, Path: s.pathOf(b), Reason: fileMissing}
	}
	return err
}

func (s *Store) pathOf(b namespace.Block) string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	at, _ := s.index.get(b.ID)
	if seg := s.segments[at.segment]; seg != nil {
		return s.disk.Path(seg.name())
	}
	return s.disk.Path(blockName(b.ID))
}

func (s *Store) readAt(b namespace.Block, off int64, p []byte, willReread bool) error {
	at, name, ok := s.locate(b.ID)
	if err := s.checkLocation(b, at, name, ok); err != nil {
		return err
	}
	if at.segment != 0 {
		return s.readSmall(b, at, name, off, p, willReread)
	}
	return s.readLarge(b, name, off, p, willReread)
}

// checkLocation returns an error if the result of locate shows that the block is missing or has the
// wrong length.
func (s *Store) checkLocation(b namespace.Block, at location, name string, ok bool) error {
	switch {
	case !ok:
		path := ""
		if b.Length > MaxSmall {
			path = s.disk.Path(name)
		}
		return &CorruptError{Block: b.ID, Chunk: -1, Path: path, Reason: notHere}
	case at.length != b.Length:
		return &CorruptError{Block: b.ID, Chunk: -1, Path: s.disk.Path(name), Offset: at.off,
			Reason: fmt.Sprintf("the block has %d bytes, expected %d", at.length, b.Length)}
	}
	return nil
}

func (s *Store) readSmall(b namespace.Block, at location, name string, off int64, p []byte, willReread bool) error {
	k := chunkKey{id: b.ID}
	if data, ok := s.cache.Get(k); ok {
		copy(p, data[off:])
		return nil
	}
	h, err := s.handles.acquire(name, nil)
	if err != nil {
		return err
	}
	defer s.handles.release(h)
	data, err := readRecord(h, b, at.off, s.disk.Path(name))
	if err != nil {
		return err
	}
	copy(p, data[off:])
	if willReread {
		s.cache.Add(k, data, int64(cap(data)))
	}
	return nil
}

// readRecord reads and verifies the record of a small block, and returns the block's data.
func readRecord(h *cachedFile, want namespace.Block, off int64, path string) ([]byte, error) {
	found, rec, err := loadRecord(h.f, path, want.ID, want.Length, off)
	if err != nil {
		return nil, err
	}
	if found.CRC != want.CRC {
		return nil, &CorruptError{
			Block: want.ID, Chunk: -1, Path: path, Offset: off,
			Reason: "the block does not match the checksum in the namespace",
		}
	}
	return rec[len(rec)-int(want.Length):], nil
}

// loadRecord reads and verifies the record of a small block with the given ID and length. It
// returns the block's description and the raw record.
func loadRecord(
	f vfs.File, path string, id namespace.BlockID, length uint32, off int64,
) (namespace.Block, []byte, error) {
	bad := func(chunk int, at int64, reason string) (namespace.Block, []byte, error) {
		return namespace.Block{}, nil, &CorruptError{Block: id, Chunk: chunk, Path: path, Offset: at, Reason: reason}
	}
	rec := make([]byte, recordSize(length))
	if err := readFull(f, rec, off); err != nil {
		return namespace.Block{}, nil, toCorruptError(err, id, path, off)
	}
	found, ok := parseRecord(rec)
	if !ok {
		return bad(-1, off, "invalid record header")
	}
	if found.ID != id || found.Length != length {
		return bad(-1, off, "a different block is stored at this location")
	}
	if chunk := firstBadChunk(rec, found); chunk >= 0 {
		return bad(chunk, off+int64(len(rec)-int(length)+chunk*Chunk), "checksum mismatch")
	}
	return found, rec, nil
}

func (s *Store) readLarge(b namespace.Block, name string, off int64, p []byte, willReread bool) error {
	for len(p) > 0 {
		chunk := int(off / Chunk)
		start := int64(chunk) * Chunk
		end := min(start+Chunk, int64(b.Length))
		n := int(min(int64(len(p)), end-off))
		if data, ok := s.cache.Get(chunkKey{b.ID, chunk}); ok {
			copy(p[:n], data[off-start:])
			off += int64(n)
			p = p[n:]
			continue
		}
		h, err := s.openLargeBlock(name, b)
		if err != nil {
			return err
		}
		if !willReread && n == int(end-start) {
			// Read whole chunks directly into the caller's buffer.
			n = len(p) / Chunk * Chunk
			if off+int64(len(p)) == int64(b.Length) {
				n = len(p)
			}
			n = max(min(n, maxReadBytes), int(min(int64(len(p)), end-start)))
			err = readChunks(h, b, off, p[:n], s.disk.Path(name))
		} else {
			err = s.readPart(h, b, name, off, p[:n], willReread)
		}
		s.handles.release(h)
		if err != nil {
			return err
		}
		off += int64(n)
		p = p[n:]
	}
	return nil
}

// chunkBuffers pools the buffers that are used when a large read needs only part of a chunk. These
// chunks are not cached, because a scan reads everything once and would flood the cache.
var chunkBuffers = sync.Pool{New: func() any { return new([Chunk]byte) }}

// readPart fills p with bytes from a single chunk, starting at off.
func (s *Store) readPart(h *cachedFile, b namespace.Block, name string, off int64, p []byte, willReread bool) error {
	start := off / Chunk * Chunk
	size := min(Chunk, int64(b.Length)-start)
	var data []byte
	if willReread {
		data = make([]byte, size)
	} else {
		room := chunkBuffers.Get().(*[Chunk]byte)
		defer chunkBuffers.Put(room)
		data = room[:size]
	}
	if err := readChunks(h, b, start, data, s.disk.Path(name)); err != nil {
		return err
	}
	copy(p, data[off-start:])
	if willReread {
		s.cache.Add(chunkKey{b.ID, int(start / Chunk)}, data, int64(cap(data)))
	}
	return nil
}

// openLargeBlock returns the open file of a large block. The caller must pass it to
// fileCache.release.
func (s *Store) openLargeBlock(name string, b namespace.Block) (*cachedFile, error) {
	h, err := s.handles.acquire(name, &b)
	if err == nil && h.footer.blk != b { // the file was cached by a caller that expected a different block
		s.handles.release(h)
		return nil, wrongBlockError(b, s.disk.Path(name))
	}
	return h, err
}

// maxReadBytes is the maximum size of one read, chosen so that the data is still in the CPU cache
// when it is verified.
const maxReadBytes = 8 * Chunk

// readChunks reads and verifies whole chunks of a large block. On error, it zeroes p.
func readChunks(h *cachedFile, b namespace.Block, off int64, p []byte, path string) error {
	if err := readFull(h.f, p, off); err != nil {
		clear(p)
		err = toCorruptError(err, b.ID, path, off)
		var corrupt *CorruptError
		if errors.As(err, &corrupt) {
			corrupt.Chunk = int(corrupt.Offset / Chunk)
		}
		return err
	}
	for start := 0; start < len(p); start += Chunk {
		at := off + int64(start)
		chunk := int(at / Chunk)
		if crc32.Checksum(p[start:min(start+Chunk, len(p))], castagnoli) != h.footer.sum(chunk) {
			clear(p)
			return &CorruptError{Block: b.ID, Chunk: chunk, Path: path, Offset: at, Reason: "checksum mismatch"}
		}
	}
	return nil
}
