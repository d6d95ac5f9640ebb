package state

import (
	"bytes"
	"context"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"sync"

	"github.com/klauspost/compress/s2"

	"github.com/rainsql/rainsql/internal/errkind"
)

// A run file is a sequence of pages followed by a trailer. A page is S2-compressed data followed by
// its CRC-32C. There are three kinds of page:
//
//   - A block holds about blockBytes of entries (see appendEntry).
//   - A chunk index holds the key filter of up to chunkBlocks blocks, and a pageRef for each block.
//   - The directory, which is the last page, lists the sections. For each section it holds the ID
//     of the state, the first key, a pageRef for each chunk index, the size of its pages, and the
//     greatest sort keys if its entries expire. Format 1 lacks the last two fields.
//
// The trailer consists of the directory's size as four bytes, and runMagic. Sections are written
// concurrently, so their pages may be interleaved.
const (
	blockBytes   = 8 << 10
	chunkBlocks  = 64
	runMagic     = "RSR2"
	format1Magic = "RSR1"
	trailerSize  = 4 + len(runMagic)
)

// A pageRef locates a block or a chunk index.
type pageRef struct {
	offset  int64
	size    int
	count   int    // number of entries in the block, or of blocks in the chunk
	lastKey []byte // key of the last entry
}

func appendRefs(dst []byte, refs []pageRef) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(refs)))
	for _, r := range refs {
		dst = binary.AppendUvarint(dst, uint64(r.offset))
		dst = binary.AppendUvarint(dst, uint64(r.size))
		dst = appendBytes(binary.AppendUvarint(dst, uint64(r.count)), r.lastKey)
	}
	return dst
}

func checksum(data []byte) uint32 { return crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)) }

// A RunWriter writes one run file. It creates the file when the first page is written. Different
// sections may be written concurrently.
type RunWriter struct {
	store *Store
	name  string
	ctx   context.Context // must outlive the tasks, because Commit runs after they have ended

	isTemporary bool // the run is read back immediately, so it is not worth compressing

	mu        sync.Mutex
	file      Output
	size      int64
	small     []byte // contents of the file, kept while its size is at most smallRunBytes
	directory []byte
}

// NewRunWriter returns a writer for a new run. The name must never have been used before, because
// caches identify runs by name. The caller must call Abort, even after Commit.
func (s *Store) NewRunWriter(ctx context.Context, name string) *RunWriter {
	return &RunWriter{store: s, name: name, ctx: ctx}
}

// Size returns the number of bytes written so far.
func (w *RunWriter) Size() int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.size
}

// writePage compresses data into the scratch buffer, which it may replace, and writes it.
func (w *RunWriter) writePage(data []byte, scratch *[]byte) (pageRef, error) {
	page := slices.Grow((*scratch)[:0], s2.MaxEncodedLen(len(data))+maxLiteralHeader+4)
	if *scratch = page; w.isTemporary && len(data) > 0 {
		page = appendUncompressed(page, data)
	} else {
		page = s2.Encode(page[:cap(page)], data)
	}
	page = binary.LittleEndian.AppendUint32(page, checksum(page))
	offset, err := w.write(page)
	return pageRef{offset: offset, size: len(page)}, err
}

const maxLiteralHeader = binary.MaxVarintLen32 + 5

const longLiteralTag = 63 << 2

// appendUncompressed appends an S2 block that consists of one literal with a four-byte length.
func appendUncompressed(dst, data []byte) []byte {
	dst = append(binary.AppendUvarint(dst, uint64(len(data))), longLiteralTag)
	return append(binary.LittleEndian.AppendUint32(dst, uint32(len(data)-1)), data...)
}

// uncompressedData is the inverse of appendUncompressed. ok is false for any other S2 block.
func uncompressedData(page []byte) (data []byte, ok bool) {
	size, n := binary.Uvarint(page)
	if n <= 0 || len(page) <= n+5 || page[n] != longLiteralTag {
		return nil, false
	}
	data = page[n+5:]
	return data, size == uint64(len(data)) && size == uint64(binary.LittleEndian.Uint32(page[n+1:]))+1
}

func (w *RunWriter) write(data []byte) (offset int64, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.file == nil {
		if w.file, err = w.store.Files.Create(w.ctx, w.name); err != nil {
			w.file = nil
			return 0, err
		}
	}
	offset, w.size = w.size, w.size+int64(len(data))
	if w.size <= smallRunBytes {
		w.small = append(w.small, data...)
	} else {
		w.small = nil
	}
	_, err = w.file.Write(data)
	return offset, err
}

// Commit completes the file once all sections are closed. If no section has entries, it creates a
// file only if evenIfEmpty is set.
func (w *RunWriter) Commit(evenIfEmpty bool) error {
	if w.size == 0 && !evenIfEmpty {
		return nil
	}
	ref, err := w.writePage(w.directory, new([]byte))
	if err != nil {
		return err
	}
	if _, err := w.write(append(binary.LittleEndian.AppendUint32(nil, uint32(ref.size)), runMagic...)); err != nil {
		return err
	}
	if err := w.file.Commit(); err != nil {
		return err
	}
	w.file = nil
	if w.small != nil { // cache the run so that the next epoch need not fetch it
		w.store.Cache.add(w.name, wholeFile, w.small, int64(cap(w.small)))
	}
	return nil
}

// Abort discards the file. It does nothing after Commit.
func (w *RunWriter) Abort() error {
	if w.file == nil {
		return nil
	}
	file := w.file
	w.file = nil
	return file.Abort()
}

// A SectionWriter writes sorted entries of one state. It is not safe for concurrent use.
type SectionWriter struct {
	run      *RunWriter
	state    int
	firstKey []byte
	lastKey  []byte
	block    []byte
	page     []byte   // scratch buffer
	entries  int      // number of entries in the current block
	hashes   []uint64 // hashes of the keys in the current chunk
	blocks   []pageRef
	chunks   []pageRef
	bytes    int
	expiry   expiry
	latest   []byte // greatest sort keys so far, if the entries expire
}

// Section starts a section for the state with the given ID.
func (w *RunWriter) Section(state int) *SectionWriter { return &SectionWriter{run: w, state: state} }

// Add appends an entry, which must sort after the earlier ones. It skips an entry with weight 0.
func (s *SectionWriter) Add(e Entry) error {
	if e.Weight == 0 || s.expiry.covers(&e) {
		return nil
	}
	if sortKeys := e.Data[e.KeyEnd:e.RowAt]; s.expiry != nil && bytes.Compare(sortKeys, s.latest) > 0 {
		s.latest = append(s.latest[:0], sortKeys...)
	}
	order := bytes.Compare(e.Key(), s.lastKey)
	switch {
	case order < 0:
		return errkind.Internal.New("internal: state entries are out of order")
	case len(e.Data) > maxEntryBytes:
		return errEntryTooLarge
	case order > 0 || len(s.hashes) == 0:
		s.lastKey, s.hashes = append(s.lastKey[:0], e.Key()...), append(s.hashes, hashKey(e.Key()))
	}
	if s.firstKey == nil {
		s.firstKey = bytes.Clone(e.Key())
	}
	s.block, s.entries = appendEntry(s.block, &e), s.entries+1
	if len(s.block) < blockBytes {
		return nil
	}
	if err := s.endBlock(); err != nil || len(s.blocks) < chunkBlocks {
		return err
	}
	return s.endChunk()
}

func (s *SectionWriter) endBlock() error {
	if s.entries == 0 {
		return nil
	}
	ref, err := s.run.writePage(s.block, &s.page)
	s.bytes += ref.size
	ref.count, ref.lastKey = s.entries, bytes.Clone(s.lastKey)
	s.blocks, s.block, s.entries = append(s.blocks, ref), s.block[:0], 0
	return err
}

func (s *SectionWriter) endChunk() error {
	if len(s.blocks) == 0 {
		return nil
	}
	ref, err := s.run.writePage(appendRefs(appendBytes(nil, newKeyFilter(s.hashes)), s.blocks), &s.page)
	s.bytes += ref.size
	ref.count, ref.lastKey = len(s.blocks), s.blocks[len(s.blocks)-1].lastKey
	s.chunks, s.blocks, s.hashes = append(s.chunks, ref), s.blocks[:0], s.hashes[:0]
	return err
}

// Close writes the remaining entries and adds the section to its run.
func (s *SectionWriter) Close() error {
	if err := s.endBlock(); err != nil {
		return err
	}
	if err := s.endChunk(); err != nil || len(s.chunks) == 0 {
		return err
	}
	w := s.run
	w.mu.Lock()
	defer w.mu.Unlock()
	w.directory = appendRefs(appendBytes(binary.AppendUvarint(w.directory, uint64(s.state)), s.firstKey), s.chunks)
	w.directory = appendBytes(binary.AppendUvarint(w.directory, uint64(s.bytes)), s.latest)
	return nil
}
