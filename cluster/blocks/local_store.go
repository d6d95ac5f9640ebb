package blocks

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// LocalConfig is the configuration of a server's block store. Zero values mean the defaults.
type LocalConfig struct {
	FS   vfs.FS
	Self state.Holder
	Log  Log

	CacheBytes  int64 // of data that is read from disk in small pieces; default 64 MB
	MemoryBytes int64 // of small blocks written lately; default 64 MB
	// MinFreeBytes is how much room the disk must have for new blocks to be taken: the coordinator's log is on the same disk. Default 256 MB.
	MinFreeBytes int64

	// OnDamaged is called for a block whose copy here was found damaged, and taken out of use. It must not wait.
	OnDamaged func(namespace.BlockID)
	// Now is the clock. Default time.Now.
	Now func() time.Time
}

// LocalStore is the block store of this server. All methods may be called concurrently.
type LocalStore struct {
	cfg     LocalConfig
	store   *block.Store
	damages damageLog // copies found damaged since the start

	confirmLock sync.RWMutex // held for reading while others are told what is here, for writing while copies are given up that belong elsewhere

	refusedAt atomic.Int64 // when a write found no room, in ns since 1970; 0: none has
	wasFull   bool         // as CheckFull said last

	queuedBytes atomic.Int64        // bytes of small blocks that were sent here and are not written yet
	writeLimit  *semaphore.Weighted // bounds those of them that the store has

	mu      sync.Mutex
	origins map[namespace.BlockID]blockOrigin // the origin of the blocks that are here, or on their way
}

// Errors that errors.Is finds in those of block stores, here and on other servers.
var (
	// ErrFull means that a server's disk has no room for new blocks.
	ErrFull = errkind.DiskFull.New("the disk has no room for new blocks")
	// ErrNoCopy means that all servers were asked for a block, and none has a copy that is whole.
	ErrNoCopy = errkind.Storage.New("no server has a copy that is whole")
	// ErrNoAnswer means that none of those that answered has a copy that is whole, and others did not answer.
	ErrNoAnswer = errkind.Unavailable.New("servers that may have a copy do not answer")
	// ErrTooFewCopies means that fewer servers than must have a block could store it.
	ErrTooFewCopies = errkind.Unavailable.New("too few servers could store a block")
)

// MaxBlock is the most bytes of a block.
const MaxBlock = namespace.MaxBlock

// segmentBytes is how large a disk file of small blocks gets.
const segmentBytes = 64 << 20

// OpenLocal opens the block store of a data directory, or makes one there.
func OpenLocal(ctx context.Context, cfg LocalConfig) (*LocalStore, error) {
	const mb = 1 << 20
	for _, d := range []struct {
		to  *int64
		def int64
	}{{&cfg.CacheBytes, 64 * mb}, {&cfg.MemoryBytes, 64 * mb}, {&cfg.MinFreeBytes, 256 * mb}} {
		if *d.to <= 0 {
			*d.to = d.def
		}
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.OnDamaged == nil {
		cfg.OnDamaged = func(namespace.BlockID) {}
	}
	for _, dir := range block.Dirs() {
		if err := cfg.FS.Mkdir(dir); err != nil {
			return nil, err
		}
	}
	if err := cfg.FS.SyncDir(""); err != nil {
		return nil, err
	}
	l := &LocalStore{cfg: cfg, writeLimit: semaphore.NewWeighted(maxWritingBytes), origins: map[namespace.BlockID]blockOrigin{}}
	var err error
	l.store, err = block.Open(ctx, block.Options{
		FS: cfg.FS, SegmentBytes: segmentBytes, BlockBytes: namespace.MaxBlock, CacheBytes: cfg.CacheBytes, MemoryBytes: cfg.MemoryBytes,
		FreeSpace: l.removeTrashAndDamaged, Now: cfg.Now, OnDamaged: l.reportDamage,
	})
	if err != nil {
		return nil, err
	}
	if err := l.store.OpenWithAll(ctx); err != nil {
		return nil, errors.Join(err, l.store.Close())
	}
	return l, nil
}

// removeTrashAndDamaged makes room on a full disk. If that does not help, the write fails.
func (l *LocalStore) removeTrashAndDamaged() {
	_ = l.store.EmptyTrash()
	_ = l.store.RemoveDamaged()
}

// reportDamage notes a damaged copy that was taken out of use.
func (l *LocalStore) reportDamage(e *block.CorruptError) {
	if e.Path == "" {
		return // it was given up meanwhile
	}
	l.damages.add(e)
	l.cfg.OnDamaged(e.Block)
}

// Close closes the store.
func (l *LocalStore) Close() error { return l.store.Close() }

// Err is why nothing can be written any more, or nil.
func (l *LocalStore) Err() error { return l.store.Err() }

// Has reports whether a copy of a block is here. It does not look at the disk.
func (l *LocalStore) Has(b namespace.Block) bool {
	length, ok := l.store.Has(b.ID)
	return ok && length == b.Length
}

// checkSpace returns an error if there is no room for new blocks.
func (l *LocalStore) checkSpace() error { return l.checkFreeBytes(l.cfg.MinFreeBytes) }

// checkFreeBytes returns an error if so many bytes are not free, and cannot be made so.
func (l *LocalStore) checkFreeBytes(bytes int64) error {
	free := vfs.Free(l.cfg.FS)
	if free >= 0 && free < bytes {
		l.removeTrashAndDamaged()
		if free = vfs.Free(l.cfg.FS); free < bytes {
			return fmt.Errorf("%w (%d MB are free, and %d MB are kept for the log)", ErrFull, free>>20, l.cfg.MinFreeBytes>>20)
		}
	}
	return nil
}

// fullAfterRefusal is how long a disk counts as full after a write has found no room though there seemed to be some.
const fullAfterRefusal = time.Minute

// CheckFull returns why the disk takes no new blocks, or nil. A disk that was full must have a quarter more free than one that was not: else each
// block that comes and goes would change the answer. It is for one goroutine.
func (l *LocalStore) CheckFull() error {
	need := l.cfg.MinFreeBytes
	if l.wasFull {
		need += need / 4
	}
	err := l.checkFreeBytes(need)
	if at := l.refusedAt.Load(); err == nil && at != 0 && l.cfg.Now().Sub(time.Unix(0, at)) < fullAfterRefusal {
		err = fmt.Errorf("%w: a write has found none", ErrFull)
	}
	l.wasFull = err != nil
	return err
}

// translateDiskError marks errors of a full disk.
func (l *LocalStore) translateDiskError(err error) error {
	if vfs.IsNoSpace(err) && !errors.Is(err, ErrFull) {
		l.refusedAt.Store(l.cfg.Now().UnixNano())
		return fmt.Errorf("%w: %w", ErrFull, err)
	}
	return err
}

// WriteHeader names the lease, the log and the ring under which a block is written.
type WriteHeader struct {
	Lease uint64 // keeps the block until an entry names it; 0: one does
	Index uint64 // of the log, at which the lease is open
	Epoch uint64 // of the ring that the writer uses
}

// admitWrite waits until this server's log is as new as the writer's, and returns an error if there is no room.
func (l *LocalStore) admitWrite(ctx context.Context, h WriteHeader) error {
	if l.cfg.Log.State().Index() < h.Index {
		ctx, cancel := context.WithTimeout(ctx, admitTimeout)
		defer cancel()
		if _, err := l.cfg.Log.WaitApplied(ctx, h.Index); err != nil {
			return fmt.Errorf("this server is behind in the log: %w", err)
		}
	}
	return l.checkSpace()
}

// admitTimeout is how long a writer waits for a server that is behind in the log.
const admitTimeout = 2 * time.Second

// IDs gives all blocks that are here, in ascending order; see block.Store.IDs.
func (l *LocalStore) IDs() iter.Seq[namespace.BlockID] { return l.store.IDs(0, 0) }

// ReclaimSpace gives space back to the disk: blocks that were given up before a time, and disk files of small blocks most of which are not
// needed any more.
func (l *LocalStore) ReclaimSpace(ctx context.Context, before time.Time) error {
	err := l.store.EmptyTrashBefore(before)
	if terr := l.store.DropUnusedSegment(); err == nil {
		err = terr
	}
	for err == nil && ctx.Err() == nil {
		var more bool
		if more, err = l.store.Compact(ctx, segmentBytes); !more {
			break
		}
	}
	return err
}

// NewBlock begins a large block.
func (l *LocalStore) NewBlock(ctx context.Context, h WriteHeader, id namespace.BlockID) (*LocalWriter, error) {
	if err := l.admitWrite(ctx, h); err != nil {
		return nil, err
	}
	l.recordOrigin(h, id)
	w, err := l.store.NewLargeBlockWithID(id)
	if err != nil {
		l.endPuts(id)
		return nil, l.translateDiskError(err)
	}
	return &LocalWriter{store: l, file: w, id: id}, nil
}

// LocalWriter writes a block to this server's disk. Finish or Abort must follow. It is used by one goroutine.
type LocalWriter struct {
	store *LocalStore
	file  *block.LargeBlockWriter
	id    namespace.BlockID
	ended bool
}

func (w *LocalWriter) endPut() {
	if !w.ended {
		w.ended = true
		w.store.endPuts(w.id)
	}
}

// Write adds bytes. After an error only Abort may follow.
func (w *LocalWriter) Write(p []byte) (int, error) {
	n, err := w.file.Write(p)
	return n, w.store.translateDiskError(err)
}

// Finish makes the block durable, if it is the one that is wanted.
func (w *LocalWriter) Finish(want namespace.Block) error {
	defer w.endPut()
	_, err := w.file.FinishIf(func(got namespace.Block) error {
		if got != want {
			return fmt.Errorf("block %s came with %d bytes and checksum %08x, not with %d and %08x", want.ID, got.Length, got.CRC, want.Length, want.CRC)
		}
		return nil
	})
	if err == nil {
		err = w.store.store.SyncFolder()
	}
	return w.store.translateDiskError(err)
}

// Abort gives the block up.
func (w *LocalWriter) Abort() error {
	defer w.endPut()
	return w.file.Abort()
}

// Read fills p with a block's bytes from off on; each is checked. A copy that does not match the checksums in its disk file is taken
// out of use, and the error is a *block.CorruptError. A copy that only does not match b stays: the caller is wrong.
func (l *LocalStore) Read(ctx context.Context, b namespace.Block, off int64, p []byte, willReread bool) error {
	err := l.store.Read(b, off, p, willReread)
	var corrupt *block.CorruptError
	if errors.As(err, &corrupt) && l.Has(b) {
		err = errors.Join(err, l.recheckDamaged(ctx, b))
	}
	return err
}

// ChunkChecksums returns the checksums of a large block's chunks.
func (l *LocalStore) ChunkChecksums(ctx context.Context, b namespace.Block) ([]uint32, error) {
	sums, err := l.store.ChunkChecksums(b)
	var corrupt *block.CorruptError
	if errors.As(err, &corrupt) && l.Has(b) {
		err = errors.Join(err, l.recheckDamaged(ctx, b))
	}
	return sums, err
}

// QuarantineIfDifferent reads a whole block from disk. A copy that does not match b is taken out of use, so b must come from the namespace.
func (l *LocalStore) QuarantineIfDifferent(ctx context.Context, b namespace.Block) error {
	err := l.store.QuarantineIfDifferent(ctx, b)
	var corrupt *block.CorruptError
	if errors.As(err, &corrupt) {
		l.reportDamage(corrupt)
	}
	return err
}

func (l *LocalStore) recheckDamaged(ctx context.Context, b namespace.Block) error {
	if _, _, err := l.QuarantineIfDamaged(ctx, b.ID); ctx.Err() != nil {
		return err
	}
	return nil // the caller has the error already
}

// LockCopies begins or ends an answer by which another server may give up its own copies.
func (l *LocalStore) LockCopies(lock bool) {
	if lock {
		l.confirmLock.RLock()
	} else {
		l.confirmLock.RUnlock()
	}
}

// FreeIf removes copies that belong elsewhere, if mayFree allows it while no other server is being told that they are here.
func (l *LocalStore) FreeIf(mayFree func() bool, ids ...namespace.BlockID) (bool, error) {
	l.confirmLock.Lock()
	defer l.confirmLock.Unlock()
	if !mayFree() {
		return false, nil
	}
	return true, l.Free(ids...)
}

// Free removes copies, but of blocks that are just being put once more. The bytes of large ones are in the trash for a while.
func (l *LocalStore) Free(ids ...namespace.BlockID) error {
	return l.store.Free(l.forgetOrigins(ids...)...)
}
