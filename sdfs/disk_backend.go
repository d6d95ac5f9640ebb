package sdfs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/sdfs/batchqueue"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/sdfs/wal"
)

// An EmbeddedStore is a store on a single disk, owned by one process.
type EmbeddedStore struct {
	*Store
	local *diskBackend
}

// diskBackend implements Backend on a single disk.
type diskBackend struct {
	cfg        Config
	lock       io.Closer
	log        *wal.Log
	blocks     *block.Store
	openFaults []Fault // faults found during Open, reported by Check
	backup     bool    // the store is a backup, so only Backup may change it

	queue *batchqueue.Queue[*proposal]
	lease lease // owned by the committer goroutine

	ctx            context.Context // canceled when Close starts
	cancel         context.CancelFunc
	workers        sync.WaitGroup
	backgroundWork chan struct{} // wakes the background goroutine
	files          *Store        // the Store that uses this backend

	mu           sync.Mutex // guards the fields below
	state        *namespace.State
	pins         map[uint64]map[*pin]struct{} // by file ID
	unusedBlocks []freedBlocks
	mergeable    map[string]struct{}

	reserve diskReserve
}

// freedBlocks holds the blocks that became unreferenced at a log index.
type freedBlocks struct {
	index uint64
	namespace.Freed
}

// Open opens the store in a directory, creating it if necessary. If another process has the store
// open, the error is a *vfs.LockedError that identifies that process. If the log is damaged, the
// error is a *DamageError.
func Open(ctx context.Context, cfg Config) (*EmbeddedStore, error) {
	cfg = cfg.withDefaults()
	lock, err := acquireLock(cfg)
	if err != nil {
		return nil, err
	}
	l, err := openBackend(ctx, cfg)
	if err != nil {
		return nil, fmt.Errorf("opening the file store: %w", errors.Join(err, lock.Close()))
	}
	l.lock = lock
	return &EmbeddedStore{Store: l.files, local: l}, nil
}

func acquireLock(cfg Config) (io.Closer, error) {
	if err := cfg.FS.Mkdir(""); err != nil {
		return nil, fmt.Errorf("opening the file store: %w", err)
	}
	command := secrets.Mask(strings.Join(append([]string{filepath.Base(os.Args[0])}, os.Args[1:]...), " "))
	const most = 200
	if len(command) > most {
		command = command[:most] + "…"
	}
	lock, err := cfg.FS.Lock(lockName, fmt.Sprintf("process %d (%s)", os.Getpid(), command))
	if err != nil {
		return nil, fmt.Errorf("opening the file store: %w", err)
	}
	return lock, nil
}

func openBackend(ctx context.Context, cfg Config) (*diskBackend, error) {
	if err := prepareDir(cfg); err != nil {
		return nil, err
	}
	l := &diskBackend{
		cfg: cfg, queue: batchqueue.NewQueue[*proposal](), state: namespace.New(), pins: map[uint64]map[*pin]struct{}{},
		mergeable: map[string]struct{}{}, backgroundWork: make(chan struct{}, 1),
	}
	if _, err := cfg.FS.Stat(backupName); err == nil {
		l.backup = !cfg.isBackup
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	var err error
	if l.log, err = wal.Open(ctx, logOptions(cfg), (*logReplayer)(l)); err != nil {
		return nil, err
	}
	if l.blocks, err = block.Open(ctx, l.blockOptions(l.log.WasClean())); err == nil {
		err = l.blocks.OpenWithClaimed(l.claimBlocks() > 0)
	}
	if err != nil {
		errs := []error{err, l.log.Close(false)}
		if l.blocks != nil {
			errs = append(errs, l.blocks.Close())
		}
		return nil, errors.Join(errs...)
	}
	if damage := l.log.MarkDamage(); damage != nil {
		l.openFaults = append(l.openFaults, newLogFault(damage))
	}
	for _, damage := range l.blocks.Faults() {
		l.openFaults = append(l.openFaults, newBlockFault(damage))
	}
	for _, f := range l.openFaults {
		cfg.OnEvent(Event{What: "damage", Err: f})
	}
	l.lease.previous = l.state.Leases()
	l.ensureReserve()
	l.files = NewStore(l, BlockSizes{Block: cfg.BlockBytes, Small: cfg.SmallBytes, MergeRun: cfg.MergeBlocks})
	l.workers.Go(l.runCommitter)
	l.workers.Go(l.runBackground)
	l.wakeBackground()
	return l, nil
}

func logOptions(cfg Config) wal.Options {
	return wal.Options{FS: cfg.FS, Dir: logDir, FileBytes: max(1, cfg.LogBytes/4)}
}

func (l *diskBackend) blockOptions(clean bool) block.Options {
	cfg := l.cfg
	return block.Options{
		FS: cfg.FS, SegmentBytes: cfg.SegmentBytes, BlockBytes: cfg.BlockBytes,
		CacheBytes: cfg.CacheBytes, MemoryBytes: cfg.MemoryBytes, ClosedCleanly: clean,
		FreeSpace: l.freeUnusedBlocks, CompactOnFullDisk: l.compactOnFullDisk,
	}
}

// claimBlocks claims every block of the namespace in the block store and returns the number of
// missing blocks. The missing blocks are identified later, by a read or by Check.
func (l *diskBackend) claimBlocks() int {
	missing := 0
	for _, f := range l.state.Files("") {
		for _, b := range f.Blocks.All() {
			if !l.blocks.Claim(b) {
				missing++
			}
		}
	}
	return missing
}

// A logReplayer replays the log into a store that is being opened.
type logReplayer diskBackend

func (r *logReplayer) Restore(in io.Reader) error {
	state, err := namespace.Restore(in)
	if err == nil {
		r.state = state
	}
	return err
}

func (r *logReplayer) Apply(index uint64, payload []byte) error {
	e, err := namespace.Decode(payload)
	if err != nil {
		return err
	}
	r.state, _ = namespace.Apply(r.state, index, e) // ignore rejections, which were already reported to the proposer
	return nil
}

// now returns the current time in µs.
func (l *diskBackend) now() int64 { return l.cfg.Now().UnixMicro() }

func (l *diskBackend) wakeBackground() {
	select {
	case l.backgroundWork <- struct{}{}:
	default:
	}
}

// Close closes the lease, stops background work, and releases the store's lock.
func (l *diskBackend) Close() error {
	l.cancel()
	l.closeLease()
	l.queue.Close()
	l.workers.Wait()
	l.freeUnusedBlocks()
	err := l.blocks.Close()
	return errors.Join(err, l.log.Close(err == nil && l.blocks.Err() == nil), l.lock.Close())
}

const (
	lockName   = "LOCK"
	formatName = "FORMAT"
	logDir     = "log"
)

// formatText is the content of the FORMAT file.
const formatText = "rainsql file store, format 1\n"

func isFormat(data []byte) bool { return bytes.Equal(data, []byte(formatText)) }
