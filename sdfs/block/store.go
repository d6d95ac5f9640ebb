// Package block stores immutable blocks of bytes under random IDs. Each large block has its own
// disk file, and small blocks are packed into segment files.
//
// The store does not know which blocks are live. Its owner claims them when opening the store and
// frees them later. A cluster server holds replicas of blocks whose IDs were assigned elsewhere, so
// it claims everything it finds (OpenWithAll) and stores blocks under given IDs (PutAll,
// NewLargeBlockWithID).
package block

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/rainsql/rainsql/internal/lru"
	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs/batchqueue"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Options specifies a store's location and limits.
type Options struct {
	FS           vfs.FS
	SegmentBytes int64 // size at which a segment is full
	BlockBytes   int64 // maximum block size
	CacheBytes   int64 // size of the cache of chunks read from disk
	MemoryBytes  int64 // size of the cache of recently written small blocks
	// FreeSpace, if not nil, is called from any writing goroutine when the disk is full. The write
	// is then retried once. FreeSpace must not write blocks.
	FreeSpace func()
	// CompactOnFullDisk, if not nil, is called when FreeSpace did not free enough. It may compact
	// segments, and reports whether the write is worth retrying.
	CompactOnFullDisk func() bool
	// ClosedCleanly indicates that the store was closed cleanly, so a torn tail counts as damage.
	// OpenWithAll ignores it.
	ClosedCleanly bool
	// Now is the clock for timestamps in the trash. If nil, time.Now is used.
	Now func() time.Time
	// MaxDamagedBytes limits the total size of the damaged files kept for inspection. The default
	// is 1 GB.
	MaxDamagedBytes int64
	// OnDamaged, if not nil, is called when the store quarantines a damaged copy in the course of
	// other work. That happens when compacting after OpenWithAll, or when storing a block that
	// already exists. It may be called from any goroutine and must not block on the store.
	OnDamaged func(*CorruptError)
}

// Directories of a block store.
const (
	blockDir   = "blocks"
	segmentDir = "segments"
	trashDir   = "trash"
)

// Dirs returns the directories that a block store requires.
func Dirs() []string { return []string{blockDir, segmentDir, trashDir} }

// A Store holds blocks. It is safe for concurrent use once OpenWithClaimed or OpenWithAll has
// returned.
type Store struct {
	opts         Options
	disk         vfs.FS
	handles      *fileCache
	cache        *lru.Cache[chunkKey, []byte]
	memory       *lru.Cache[namespace.BlockID, []byte]
	queue        *batchqueue.Queue[*pendingPut]
	writer       sync.WaitGroup
	faults       []*CorruptError // faults found while opening
	duplicates   []blockCopy     // extra copies of indexed blocks, found while opening
	invalidFiles []string        // files in blockDir with an impossible size, found while opening
	claimsAll    bool            // opened with OpenWithAll

	mu        sync.RWMutex // guards the fields below
	index     index
	segments  map[uint64]*segment
	next      uint64   // number of the next segment
	open      *segment // segment being filled, or nil; changed only with writeLock held
	diskBytes int64    // total size of the large blocks' files
	failed    error    // error that made the store read-only
	serial    uint16   // serial number of the most recent large block file

	trash       trashTimes
	damagedLock sync.Mutex // held while modifying DamagedDir
	writeLock   sync.Mutex // held while writing a group or otherwise changing the open segment

	spaceKept atomic.Bool   // the remaining disk space is reserved for compaction
	temps     atomic.Uint64 // counter for the temporary names of NewLargeBlockWithID
	named     atomic.Uint64 // number of large block files renamed into place
	synced    atomic.Uint64 // number of those renames known to be durable
}

// A segment is a disk file that holds many small blocks.
type segment struct {
	number     uint64
	sealed     bool              // the segment is complete and has an index
	retired    bool              // the segment is no longer written to, but has no index
	damaged    bool              // contains damage, so it is left unmodified
	size       int64             // size in bytes
	usedBytes  int64             // total size of the claimed records
	records    []segmentRecord   // entries for the index, collected while the segment is open
	gaps       []segmentRange    // ranges that are not valid records, found while opening
	holes      []unreadableRange // known unreadable ranges, sorted; the segment will go to DamagedDir
	unopenable bool              // could not be opened, so it is skipped until the next Open
	f          vfs.File          // non-nil while the segment is open for writing
}

func (s *segment) name() string {
	if s.sealed {
		return fmt.Sprintf("%s/%016x%s", segmentDir, s.number, sealedSuffix)
	}
	return fmt.Sprintf("%s/%016x%s", segmentDir, s.number, openSuffix)
}

const (
	sealedSuffix = ".seg"
	openSuffix   = ".open"
	tmpSuffix    = ".tmp"
)

func blockName(id namespace.BlockID) string { return path.Join(blockDir, id.String()) }

// NewID returns a new random block ID.
func NewID() namespace.BlockID {
	var id namespace.BlockID
	_, _ = rand.Read(id[:]) // never fails
	return id
}

// Open scans the disk for blocks without modifying it.
func Open(ctx context.Context, opts Options) (*Store, error) {
	if opts.Now == nil {
		opts.Now = time.Now
	}
	if opts.MaxDamagedBytes == 0 {
		opts.MaxDamagedBytes = 1 << 30
	}
	s := &Store{
		opts: opts, disk: opts.FS, handles: newFileCache(opts.FS),
		cache: lru.New[chunkKey, []byte](opts.CacheBytes), memory: lru.New[namespace.BlockID, []byte](opts.MemoryBytes),
		queue: batchqueue.NewQueue[*pendingPut](), segments: map[uint64]*segment{}, next: 1,
	}
	if err := s.findBlocks(); err != nil {
		return nil, err
	}
	if err := s.findSegments(ctx); err != nil {
		return nil, err
	}
	if err := s.findTrash(); err != nil {
		return nil, err
	}
	return s, nil
}

// Claim marks a block as live and reports whether it exists. It may be called only before
// OpenWithClaimed.
func (s *Store) Claim(b namespace.Block) bool {
	p, ok := s.index.get(b.ID)
	if !ok || p.length != b.Length {
		return false
	}
	if !p.claimed {
		p.claimed = true
		s.index.set(b.ID, p)
		if p.segment != 0 {
			s.segments[p.segment].usedBytes += recordSize(b.Length)
		}
	}
	return true
}

// OpenWithClaimed finishes opening the store. It moves unclaimed blocks to the trash, truncates
// torn segment tails, and enables writing. The "missing" flag indicates that a claimed block was
// not found. In that case nothing is truncated or dropped, because the block may be in what looks
// like a torn tail.
func (s *Store) OpenWithClaimed(missing bool) error {
	s.FindDamagedSegments()
	s.duplicates, s.invalidFiles = nil, nil
	for id, p := range s.index.all() {
		if p.claimed {
			continue
		}
		s.index.remove(id)
		if p.segment == 0 && !missing {
			if err := s.moveToTrash(blockName(id)); err != nil {
				return err
			}
			s.diskBytes -= int64(p.length) + footerSize(p.length)
		}
	}
	if err := s.resumeSegments(missing); err != nil {
		return err
	}
	if err := s.removeStrayFiles(); err != nil {
		return err
	}
	// Blocks were made durable before the log referenced them. However, the previous process may
	// have been killed before it synced the directory entry of the open segment, which will now
	// receive more blocks.
	if s.open != nil {
		if err := s.disk.SyncDir(segmentDir); err != nil {
			return s.setFailed("syncing a segment", err)
		}
	}
	s.writer.Go(s.writeGroups)
	return nil
}

func (s *Store) removeStrayFiles() error {
	for _, dir := range []string{blockDir, segmentDir} {
		list, err := s.disk.List(dir)
		if err != nil {
			return err
		}
		for _, e := range list {
			if path.Ext(e.Name) == tmpSuffix {
				if err := s.disk.Remove(path.Join(dir, e.Name)); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// findBlocks indexes the large blocks, which have their own files.
func (s *Store) findBlocks() error {
	list, err := s.disk.List(blockDir)
	if err != nil {
		return err
	}
	for _, e := range list {
		id, ok := parseBlockName(e.Name)
		length, sized := blockLength(e.Size)
		if ok && !sized && !e.Dir {
			s.invalidFiles = append(s.invalidFiles, e.Name)
		}
		if !ok || !sized {
			continue // skip a temporary or incomplete file; Check reports it if it is referenced
		}
		s.index.set(id, location{length: length})
		s.diskBytes += e.Size
	}
	return nil
}

// Faults returns the faults found while opening. Other faults are found by reading.
func (s *Store) Faults() []*CorruptError { return s.faults }

// Err returns the error that made the store read-only, or nil.
func (s *Store) Err() error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.failed
}

// setFailed permanently stops all writes, because the on-disk state is unknown after a failed
// fsync.
func (s *Store) setFailed(what string, err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed == nil {
		s.failed = fmt.Errorf("%s: %w", what, err)
	}
	return s.failed
}

// Usage describes the space used by blocks.
type Usage struct {
	Blocks      int   // number of blocks that are live or being written
	DiskBytes   int64 // total size of the block files and segments
	DeadBytes   int64 // portion of DiskBytes taken by dead records in segments
	TrashBytes  int64
	MemoryBytes int64 // size of the memory tier
	CacheBytes  int64
}

// Usage returns the current space usage.
func (s *Store) Usage() Usage {
	s.mu.RLock()
	u := Usage{Blocks: s.index.count, DiskBytes: s.diskBytes, MemoryBytes: s.memory.Cost(), CacheBytes: s.cache.Cost()}
	for _, seg := range s.segments {
		u.DiskBytes += seg.size
		u.DeadBytes += max(0, seg.size-seg.usedBytes-segHeader)
	}
	s.mu.RUnlock()
	if list, err := s.disk.List(trashDir); err == nil {
		for _, e := range list {
			u.TrashBytes += e.Size
		}
	}
	return u
}

// Close waits for writes in progress and closes all files. Put must not be called afterward.
func (s *Store) Close() error {
	s.queue.Close()
	s.writer.Wait()
	s.handles.close()
	var errs []error
	for _, seg := range s.segments {
		if seg.f != nil {
			errs = append(errs, seg.f.Close())
		}
	}
	return errors.Join(errs...)
}

// writeAt writes to one of the store's files. If the disk is full, it frees space and retries.
func (s *Store) writeAt(f vfs.File, p []byte, off int64) error {
	_, err := f.WriteAt(p, off)
	if errors.Is(err, syscall.ENOSPC) && s.opts.FreeSpace != nil {
		s.opts.FreeSpace()
		_, err = f.WriteAt(p, off)
	}
	return err
}

// shouldRetryWrite reports whether a failed write should be retried.
func (s *Store) shouldRetryWrite(err error) bool {
	return errors.Is(err, syscall.ENOSPC) && s.Err() == nil && s.opts.CompactOnFullDisk != nil &&
		s.opts.CompactOnFullDisk()
}

// create creates a disk file, recreating its directory if that was removed.
func (s *Store) create(name string) (vfs.File, error) {
	f, err := s.disk.Create(name)
	if !isNotFound(err) {
		return f, err
	}
	if err := s.disk.Mkdir(path.Dir(name)); err != nil {
		return nil, err
	}
	if err := s.disk.SyncDir(""); err != nil {
		return nil, s.setFailed("syncing a directory", err)
	}
	return s.disk.Create(name)
}

func isNotFound(err error) bool { return errors.Is(err, fs.ErrNotExist) }

func (s *Store) sortedSegments() []*segment {
	list := make([]*segment, 0, len(s.segments))
	for _, seg := range s.segments {
		list = append(list, seg)
	}
	slices.SortFunc(list, func(a, b *segment) int { return cmp.Compare(a.number, b.number) })
	return list
}
