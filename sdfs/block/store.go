// Package block stores immutable blocks of bytes under random ids: large ones in
// a disk file each, small ones many to a segment. The store does not know which blocks are
// wanted; the owner claims them on opening and frees them later. A server of a cluster, which holds copies of blocks that
// others named, claims all it finds (OpenWithAll) and stores blocks under the ids it is given (PutAll, NewLargeBlockWithID).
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

// Options are the place of a store's blocks, and the memory that they may take.
type Options struct {
	FS           vfs.FS
	SegmentBytes int64 // a segment longer than this is full
	BlockBytes   int64 // most bytes of a block
	CacheBytes   int64 // of chunks read from disk
	MemoryBytes  int64 // of small blocks written lately
	// FreeSpace is called when the disk is full, from any goroutine that writes; the write is then tried
	// once more. It must not write blocks. nil: no room can be made.
	FreeSpace func()
	// CompactOnFullDisk is called when that was not enough, and reports whether another try may help. It may
	// compact. nil: it cannot help.
	CompactOnFullDisk func() bool
	// ClosedCleanly means that the store was closed in order, so that a torn tail is damage. OpenWithAll does not
	// look at it.
	ClosedCleanly bool
	// Now is the clock by which things lie in the trash; nil: time.Now.
	Now func() time.Time
	// MaxDamagedBytes bounds the large damaged blocks that are kept for inspection; 0: 1 GB.
	MaxDamagedBytes int64
	// OnDamaged is called for a copy that the store itself finds bad and takes out of use during other work: compaction
	// of segments that OpenWithAll found, or a Put of a block that is there already. It may be called from any goroutine, and must
	// not wait for the store. It may be nil.
	OnDamaged func(*CorruptError)
}

// The folders of a block store.
const (
	blockDir   = "blocks"
	segmentDir = "segments"
	trashDir   = "trash"
)

// Dirs lists the folders that a block store needs.
func Dirs() []string { return []string{blockDir, segmentDir, trashDir} }

// Store holds blocks. Until OpenWithClaimed or OpenWithAll it is used by one goroutine; from then on all
// methods may run concurrently.
type Store struct {
	opts         Options
	disk         vfs.FS
	handles      *fileCache
	cache        *lru.Cache[chunkKey, []byte]
	memory       *lru.Cache[namespace.BlockID, []byte]
	queue        *batchqueue.Queue[*pendingPut]
	writer       sync.WaitGroup
	faults       []*CorruptError // found on opening
	duplicates   []blockCopy     // found on opening, beside those in the index
	invalidFiles []string        // found on opening: files in the folder of blocks that cannot be blocks
	claimsAll    bool            // opened with OpenWithAll

	mu        sync.RWMutex // guards what follows
	index     index
	segments  map[uint64]*segment
	next      uint64   // number of the next segment
	open      *segment // being filled, or nil; changed with writing held
	diskBytes int64    // in files of their own
	failed    error    // why nothing can be written any more
	serial    uint16   // of the file that was named last

	trash       trashTimes
	damagedLock sync.Mutex // held while the folder of bad copies is changed
	writeLock   sync.Mutex // held while a group is written, and for every other change of the open segment

	spaceKept atomic.Bool   // the disk's last room is not for new blocks
	temps     atomic.Uint64 // number of the last LargeBlockWriter of a given id
	named     atomic.Uint64 // files that got their name so far
	synced    atomic.Uint64 // of these, those whose name is known to be durable
}

// segment is a disk file with many small blocks.
type segment struct {
	number     uint64
	sealed     bool              // full, with an index; else records may lack
	retired    bool              // filled no more, though without an index
	damaged    bool              // left as it is
	size       int64             // in bytes
	usedBytes  int64             // bytes of records that are claimed
	records    []segmentRecord   // while it is open: what its index will say
	gaps       []segmentRange    // found on opening: parts that are no records
	holes      []unreadableRange // in order: parts that the disk cannot read, as far as is known. Such a segment goes to DamagedDir
	unopenable bool              // could not be opened: left as it is until the next opening
	f          vfs.File          // while it is open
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

// NewID is a fresh id.
func NewID() namespace.BlockID {
	var id namespace.BlockID
	_, _ = rand.Read(id[:]) // never fails
	return id
}

// Open finds the blocks on disk. It changes nothing there.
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

// Claim notes that a block is wanted, and reports whether it is there. Before OpenWithClaimed only.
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

// OpenWithClaimed ends opening: blocks that were not claimed go to the trash, torn tails of segments are
// cut off, and writing may begin. missing means that a claimed block is not there: then nothing
// is cut or given up, for the block may be in an apparent torn tail.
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
	// Blocks that the log names were durable before the log named them. But the last process may have been killed
	// before the name was durable of the segment that is about to take more.
	if s.open != nil {
		if err := s.disk.SyncDir(segmentDir); err != nil {
			return s.setFailed("making a segment durable", err)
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

// findBlocks lists the blocks that have files of their own.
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
			continue // temporary, or not whole: Check tells of those that are wanted
		}
		s.index.set(id, location{length: length})
		s.diskBytes += e.Size
	}
	return nil
}

// Faults returns the faults that opening found; reading finds the rest.
func (s *Store) Faults() []*CorruptError { return s.faults }

// Err is why nothing can be written any more, or nil.
func (s *Store) Err() error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.failed
}

// setFailed stops all writing for good: what is on disk is unknown after a failed fsync.
func (s *Store) setFailed(what string, err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed == nil {
		s.failed = fmt.Errorf("%s: %w", what, err)
	}
	return s.failed
}

// Usage is the space that the blocks take.
type Usage struct {
	Blocks      int   // wanted, or being written
	DiskBytes   int64 // in their files and in segments
	DeadBytes   int64 // of these, in segments and wanted no more
	TrashBytes  int64
	MemoryBytes int64 // in the memory tier
	CacheBytes  int64
}

// Usage returns the space that the blocks take now.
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

// Close waits for writes under way and closes all files. Put must not be called any more.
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

// writeAt writes to a file of the store, if need be after making room.
func (s *Store) writeAt(f vfs.File, p []byte, off int64) error {
	_, err := f.WriteAt(p, off)
	if errors.Is(err, syscall.ENOSPC) && s.opts.FreeSpace != nil {
		s.opts.FreeSpace()
		_, err = f.WriteAt(p, off)
	}
	return err
}

// shouldRetryWrite reports whether a failed write is worth another try.
func (s *Store) shouldRetryWrite(err error) bool {
	return errors.Is(err, syscall.ENOSPC) && s.Err() == nil && s.opts.CompactOnFullDisk != nil && s.opts.CompactOnFullDisk()
}

// create makes a disk file, and its folder if that was removed.
func (s *Store) create(name string) (vfs.File, error) {
	f, err := s.disk.Create(name)
	if !isNotFound(err) {
		return f, err
	}
	if err := s.disk.Mkdir(path.Dir(name)); err != nil {
		return nil, err
	}
	if err := s.disk.SyncDir(""); err != nil {
		return nil, s.setFailed("making a folder durable", err)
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
