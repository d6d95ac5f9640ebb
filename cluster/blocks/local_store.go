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

// LocalConfig configures a server's block store. Zero values select the defaults.
type LocalConfig struct {
	FS   vfs.FS
	Self state.Holder
	Log  Log

	CacheBytes  int64 // cache for small disk reads; default 64 MB
	MemoryBytes int64 // memory for recently written small blocks; default 64 MB
	// MinFreeBytes is the free disk space required to accept new blocks. It reserves space for the
	// Raft log, which is on the same disk. The default is 256 MB.
	MinFreeBytes int64

	// OnDamaged is called when a damaged local replica is quarantined. It must not block.
	OnDamaged func(namespace.BlockID)
	// Now returns the current time. The default is time.Now.
	Now func() time.Time
}

// LocalStore is this server's block store. It is safe for concurrent use.
type LocalStore struct {
	cfg     LocalConfig
	store   *block.Store
	damages damageLog // damaged replicas found since startup

	// confirmLock is read-locked while this server confirms to other servers that it has replicas.
	// It is write-locked while this server frees misplaced replicas.
	confirmLock sync.RWMutex

	refusedAt atomic.Int64 // time of the last out-of-space error, in Unix nanoseconds; 0 if none
	wasFull   bool         // last result of CheckFull

	queuedBytes atomic.Int64        // bytes of small blocks received but not yet written
	writeLimit  *semaphore.Weighted // limits the bytes passed to the underlying store

	mu      sync.Mutex
	origins map[namespace.BlockID]blockOrigin // origins of stored and incoming blocks
}

// Errors returned by local and remote block stores. Test for them with errors.Is.
var (
	// ErrFull means that a server's disk has no space for new blocks.
	ErrFull = errkind.DiskFull.New("the disk has no space for new blocks")
	// ErrNoCopy means that every server was queried for a block and none has an intact replica.
	ErrNoCopy = errkind.Storage.New("no server has an intact replica")
	// ErrNoAnswer means that no responding server has an intact replica, and that some servers did
	// not respond.
	ErrNoAnswer = errkind.Unavailable.New("servers that may have a replica are not responding")
	// ErrTooFewCopies means that a block could not be stored on the required number of servers.
	ErrTooFewCopies = errkind.Unavailable.New("too few servers could store a block")
)

// MaxBlock is the maximum size of a block in bytes.
const MaxBlock = namespace.MaxBlock

// segmentBytes is the maximum size of a disk file of small blocks.
const segmentBytes = 64 << 20

// OpenLocal opens the block store in a data directory, creating it if necessary.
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
	l := &LocalStore{
		cfg: cfg, writeLimit: semaphore.NewWeighted(maxWritingBytes), origins: map[namespace.BlockID]blockOrigin{},
	}
	var err error
	l.store, err = block.Open(ctx, block.Options{
		FS: cfg.FS, SegmentBytes: segmentBytes, BlockBytes: namespace.MaxBlock, CacheBytes: cfg.CacheBytes,
		MemoryBytes: cfg.MemoryBytes,
		FreeSpace:   l.removeTrashAndDamaged, Now: cfg.Now, OnDamaged: l.reportDamage,
	})
	if err != nil {
		return nil, err
	}
	if err := l.store.OpenWithAll(ctx); err != nil {
		return nil, errors.Join(err, l.store.Close())
	}
	return l, nil
}

// removeTrashAndDamaged frees space on a full disk. Errors are ignored, because the write fails
// anyway if no space was freed.
func (l *LocalStore) removeTrashAndDamaged() {
	_ = l.store.EmptyTrash()
	_ = l.store.RemoveDamaged()
}

// reportDamage records that a damaged replica was quarantined.
func (l *LocalStore) reportDamage(e *block.CorruptError) {
	if e.Path == "" {
		return // the block was freed concurrently
	}
	l.damages.add(e)
	l.cfg.OnDamaged(e.Block)
}

// Close closes the store.
func (l *LocalStore) Close() error { return l.store.Close() }

// Err returns the error that prevents further writes, or nil.
func (l *LocalStore) Err() error { return l.store.Err() }

// Has reports whether this server has a replica of b. It does not access the disk.
func (l *LocalStore) Has(b namespace.Block) bool {
	length, ok := l.store.Has(b.ID)
	return ok && length == b.Length
}

// checkSpace returns an error if there is no space for new blocks.
func (l *LocalStore) checkSpace() error { return l.checkFreeBytes(l.cfg.MinFreeBytes) }

// checkFreeBytes returns an error if the requested space is not available, even after the trash has
// been emptied.
func (l *LocalStore) checkFreeBytes(bytes int64) error {
	free := vfs.Free(l.cfg.FS)
	if free >= 0 && free < bytes {
		l.removeTrashAndDamaged()
		if free = vfs.Free(l.cfg.FS); free < bytes {
			return fmt.Errorf("%w (%d MB free, %d MB reserved for the "+
				"Raft log)", ErrFull, free>>20, l.cfg.MinFreeBytes>>20)
		}
	}
	return nil
}

// fullAfterRefusal is how long a disk is considered full after a write ran out of space, even if
// the disk reports free space.
const fullAfterRefusal = time.Minute

// CheckFull returns an error if the disk cannot accept new blocks. Once a disk is full, it needs
// 25% more than the minimum free space to accept blocks again, so that the result does not flap
// with each block. CheckFull must not be called concurrently.
func (l *LocalStore) CheckFull() error {
	need := l.cfg.MinFreeBytes
	if l.wasFull {
		need += need / 4
	}
	err := l.checkFreeBytes(need)
	if at := l.refusedAt.Load(); err == nil && at != 0 && l.cfg.Now().Sub(time.Unix(0, at)) < fullAfterRefusal {
		err = fmt.Errorf("%w: a recent write ran out of space", ErrFull)
	}
	l.wasFull = err != nil
	return err
}

// translateDiskError wraps out-of-space errors in ErrFull.
func (l *LocalStore) translateDiskError(err error) error {
	if vfs.IsNoSpace(err) && !errors.Is(err, ErrFull) {
		l.refusedAt.Store(l.cfg.Now().UnixNano())
		return fmt.Errorf("%w: %w", ErrFull, err)
	}
	return err
}

// WriteHeader identifies the lease, log index and ring epoch under which a block is written.
type WriteHeader struct {
	Lease uint64 // protects the block until it is committed; 0 if already committed
	Index uint64 // log index at which the lease is open
	Epoch uint64 // ring epoch used by the writer
}

// admitWrite waits until this server's log has caught up with the writer's. It returns an error if
// the disk is full.
func (l *LocalStore) admitWrite(ctx context.Context, h WriteHeader) error {
	if l.cfg.Log.State().Index() < h.Index {
		ctx, cancel := context.WithTimeout(ctx, admitTimeout)
		defer cancel()
		if _, err := l.cfg.Log.WaitApplied(ctx, h.Index); err != nil {
			return fmt.Errorf("this server has not caught up with the Raft log: %w", err)
		}
	}
	return l.checkSpace()
}

// admitTimeout is how long a writer waits for a server to catch up with the log.
const admitTimeout = 2 * time.Second

// IDs returns the IDs of all local blocks in ascending order; see block.Store.IDs.
func (l *LocalStore) IDs() iter.Seq[namespace.BlockID] { return l.store.IDs(0, 0) }

// ReclaimSpace deletes blocks that were freed before the given time, and compacts segments that
// contain mostly dead blocks.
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

// NewBlock starts writing a large block.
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

// A LocalWriter writes a block to this server's disk. The caller must call Finish or Abort. It is
// not safe for concurrent use.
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

// Write appends p to the block. After an error, only Abort may be called.
func (w *LocalWriter) Write(p []byte) (int, error) {
	n, err := w.file.Write(p)
	return n, w.store.translateDiskError(err)
}

// Finish verifies that the block matches the want argument and makes the block durable.
func (w *LocalWriter) Finish(want namespace.Block) error {
	defer w.endPut()
	_, err := w.file.FinishIf(func(got namespace.Block) error {
		if got != want {
			return fmt.Errorf("block %s was received with %d bytes and checksum %08x, "+
				"expected %d bytes and checksum %08x", want.ID, got.Length, got.CRC, want.Length, want.CRC)
		}
		return nil
	})
	if err == nil {
		err = w.store.store.SyncFolder()
	}
	return w.store.translateDiskError(err)
}

// Abort discards the block.
func (w *LocalWriter) Abort() error {
	defer w.endPut()
	return w.file.Abort()
}

// Read fills p with a block's bytes starting at off, verifying their checksums. A replica that does
// not match the checksums in its disk file is quarantined, and the error is a *block.CorruptError.
// A replica that is intact but does not match b is kept, because in that case the caller's
// description of the block is wrong.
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

// QuarantineIfDifferent reads an entire block from disk and quarantines the replica if it does not
// match b. Because b is trusted, it must come from the namespace.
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
	return nil // the caller already has the error
}

// LockCopies acquires or releases the lock that keeps FreeIf from removing replicas. The caller
// must hold this lock while it confirms to another server that the replicas exist, because that
// server may then delete its own copies.
func (l *LocalStore) LockCopies(lock bool) {
	if lock {
		l.confirmLock.RLock()
	} else {
		l.confirmLock.RUnlock()
	}
}

// FreeIf removes replicas that belong on other servers, provided that the mayFree callback returns
// true. It never runs while this server is confirming to another server that it has replicas.
func (l *LocalStore) FreeIf(mayFree func() bool, ids ...namespace.BlockID) (bool, error) {
	l.confirmLock.Lock()
	defer l.confirmLock.Unlock()
	if !mayFree() {
		return false, nil
	}
	return true, l.Free(ids...)
}

// Free removes replicas, except for blocks that are being written again. Large blocks stay in the
// trash for a while.
func (l *LocalStore) Free(ids ...namespace.BlockID) error {
	return l.store.Free(l.forgetOrigins(ids...)...)
}
