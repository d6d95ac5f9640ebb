package sdfs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sync/errgroup"

	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/sdfs/wal"
)

// A backup is an embedded store that holds a snapshot of another store's files. Blocks keep their
// IDs, so the next backup copies only new blocks. Its directory contains a BACKUP file, which makes
// the store reject all other changes.

const (
	backupName = "BACKUP"
	backupText = "rainsql backup, format 1: the file store in this folder is changed by 'rainsql backup' only\n" //nolint:wording // part of the stored format
)

// incomingName is the name of a file that references the blocks copied to the backup so far.
// Without this file, those blocks would be removed as orphans after a crash.
const incomingName = "system/backup/incoming"

// BackupOptions configures Backup.
type BackupOptions struct {
	Replace  bool                    // allow overwriting the backup of a different store
	Check    bool                    // verify the entire backup and recopy damaged blocks
	Progress func(done, total int64) // called with the bytes copied and the total to copy; may be nil
}

// BackupReport is the result of a backup.
type BackupReport struct {
	Files   int
	Bytes   int64           // total size of all files
	Copied  int64           // bytes copied and verified by this run
	Damaged []*CorruptError // one per unreadable file; the backup keeps its previous version, if any

	// Deprecated: Use Copied, which has the same value.
	New int64
}

// Backup creates or updates a backup of a store in the directory given by cfg. It verifies the data
// that it copies by reading it back. The previous backup remains valid until the new one is
// complete and durable.
func Backup(ctx context.Context, from *Store, cfg Config, o BackupOptions) (BackupReport, error) {
	if err := from.beginCall(); err != nil {
		return BackupReport{}, err
	}
	defer from.endCall()
	cfg.MergeBlocks, cfg.isBackup = -1, true // disable merging, because a merged block would have to be copied again
	cfg = cfg.withDefaults()
	lock, err := acquireLock(cfg)
	if err != nil {
		return BackupReport{}, err
	}
	report, err := runBackup(ctx, from, cfg, o)
	return report, errors.Join(err, lock.Close())
}

func runBackup(ctx context.Context, from *Store, cfg Config, o BackupOptions) (BackupReport, error) {
	files, report, err := copyMissingBlocks(ctx, from, cfg, o)
	if err != nil {
		return BackupReport{}, err
	}
	_, report.Bytes = files.Size()
	report.Files, report.New = files.Len(), report.Copied
	if err := installFiles(ctx, cfg, files); err != nil {
		return BackupReport{}, fmt.Errorf("completing the backup: %w", err)
	}
	l, err := openBackup(ctx, cfg) // opening the backup frees the blocks that are no longer needed
	if err != nil {
		return BackupReport{}, err
	}
	return report, errors.Join(l.compact(math.MaxInt64), l.Close())
}

// noLock is a placeholder lock for a store that is opened several times while the caller holds the
// real lock.
type noLock struct{}

func (noLock) Close() error { return nil }

func openBackup(ctx context.Context, cfg Config) (*diskBackend, error) {
	l, err := openBackend(ctx, cfg)
	if err != nil {
		return nil, fmt.Errorf("opening the backup: %w", err)
	}
	l.lock = noLock{}
	return l, nil
}

// copyMissingBlocks copies and verifies the blocks that the backup lacks. It returns the files that
// are now completely in the backup, along with a report of the copied and unreadable data.
func copyMissingBlocks(
	ctx context.Context, from *Store, cfg Config, o BackupOptions,
) (files *namespace.State, report BackupReport, err error) {
	to, err := openBackup(ctx, cfg)
	if err != nil {
		return nil, report, err
	}
	defer func() { err = errors.Join(err, to.Close()) }()
	if err := markAsBackup(ctx, to); err != nil {
		return nil, report, err
	}
	whole, err := from.backend.Snapshot(ctx)
	if err != nil {
		return nil, report, err
	}
	defer whole.Release()
	had := map[namespace.BlockID]struct{}{} // blocks of the last complete backup
	for name, f := range to.currentState().Files("") {
		for _, b := range f.Blocks.All() {
			if name != incomingName {
				had[b.ID] = struct{}{}
			}
		}
	}
	c := copier{from: from.backend, to: to, progress: o.Progress}
	var missing, fresh []fileBlock
	known := false
	for name, f := range whole.Files.Files("") {
		for _, b := range f.Blocks.All() {
			_, old := had[b.ID]
			_, here := to.blocks.Has(b.ID)
			known = known || old
			if here && o.Check {
				here = to.blocks.Verify(ctx, b) == nil
				if !here && ctx.Err() == nil {
					to.Free([]namespace.BlockID{b.ID})
				}
			}
			if !here {
				missing = append(missing, fileBlock{b, name})
				c.total += int64(b.Length)
			}
			if !here || !old {
				fresh = append(fresh, fileBlock{b, name})
			}
		}
	}
	if len(had) > 0 && !known && !o.Replace {
		return nil, report, fmt.Errorf("%s contains a backup that has no files in common with this store; "+
			"use -f to replace it", cfg.FS.Path(""))
	}
	if err := c.copy(ctx, missing); err != nil {
		return nil, report, err
	}
	files, report.Copied = whole.Files, c.done
	for name, fault := range c.unreadable {
		last, _ := to.currentState().Get(name)
		files = files.WithFile(name, last)
		report.Damaged = append(report.Damaged, fault)
	}
	slices.SortFunc(report.Damaged, func(a, b *CorruptError) int { return strings.Compare(a.File, b.File) })
	fresh = slices.DeleteFunc(fresh, func(b fileBlock) bool { return c.unreadable[b.file] != nil })
	return files, report, c.verifyCopies(ctx, fresh)
}

// A fileBlock is a block and the name of its file.
type fileBlock struct {
	namespace.Block
	file string
}

// verifyCopies reads blocks back from disk. It removes damaged blocks, so that the next attempt
// copies them again.
func (c *copier) verifyCopies(ctx context.Context, list []fileBlock) error {
	checks, ctx := errgroup.WithContext(ctx)
	checks.SetLimit(parallelCopies)
	for _, b := range list {
		checks.Go(func() error {
			err := c.to.blocks.Verify(ctx, b.Block)
			if err != nil && ctx.Err() == nil {
				c.to.Free([]namespace.BlockID{b.ID})
				return fmt.Errorf("data read back from the backup disk differs from what was written: %w", err)
			}
			return err
		})
	}
	return checks.Wait()
}

// markAsBackup turns an empty store into a backup. The store contains the file incomingName until
// the backup is complete.
func markAsBackup(ctx context.Context, l *diskBackend) error {
	disk := l.cfg.FS
	if _, err := disk.Stat(backupName); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	files := l.currentState()
	if _, begun := files.Get(incomingName); files.Len() > 0 && !(begun && files.Len() == 1) {
		return fmt.Errorf("%s is a non-empty file store, not a backup; choose an empty directory",
			disk.Path(""))
	}
	if err := l.Propose(ctx, namespace.Entry{Kind: namespace.Replace, Name: incomingName}); err != nil {
		return explainFullDisk(err)
	}
	if err := vfs.WriteFile(disk, backupName, []byte(backupText)); err != nil {
		return explainFullDisk(err)
	}
	return disk.SyncDir("")
}

// explainFullDisk rewrites a disk-full error to name the backup disk. The store's usual advice, to
// remove files, would wrongly seem to refer to the store being backed up.
func explainFullDisk(err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, ErrNoSpace) {
		return errors.New("the backup disk is full; free up space and run the backup again to resume it")
	}
	return err
}

// copier copies blocks into a backup.
type copier struct {
	from     Backend
	to       *diskBackend
	progress func(done, total int64)
	total    int64

	mu         sync.Mutex               // guards the fields below
	unreadable map[string]*CorruptError // files with a missing or damaged block, keyed by name
	done       int64
	copied     []namespace.Block // complete blocks that the backup does not reference yet
	bytes      int64             // total size of the copied but unreferenced blocks
}

// Limits for copying blocks.
const (
	parallelCopies   = 8       // concurrent copies; each is I/O-bound
	batchBytes       = 4 << 20 // bytes per read of a large block or batch of small blocks
	batchBlocks      = 1000    // small blocks per batch
	maxUnnamedBytes  = 1 << 30 // maximum bytes of progress lost in a crash
	maxUnnamedBlocks = 100_000 // maximum blocks referenced by one log entry
)

func (c *copier) copy(ctx context.Context, missing []fileBlock) error {
	calls, ctx := errgroup.WithContext(ctx)
	calls.SetLimit(parallelCopies)
	var small []fileBlock
	size := 0
	flush := func() {
		if list := small; len(list) > 0 {
			calls.Go(func() error { return c.copySmall(ctx, list) })
		}
		small, size = nil, 0
	}
	for _, b := range missing {
		switch {
		case ctx.Err() != nil:
		case int(b.Length) > c.to.cfg.SmallBytes:
			calls.Go(func() error { return c.copyLarge(ctx, b) })
		default:
			small = append(small, b)
			if size += int(b.Length); size >= batchBytes || len(small) == batchBlocks {
				flush()
			}
		}
	}
	flush()
	err := calls.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	return errors.Join(err, c.nameCopied(context.WithoutCancel(ctx))) // let the next attempt resume from here
}

// copyLarge copies a block that has its own disk file.
func (c *copier) copyLarge(ctx context.Context, b fileBlock) error {
	w, err := c.to.blocks.NewLargeBlockWithID(b.ID)
	if err != nil {
		return explainFullDisk(err)
	}
	buf := make([]byte, min(batchBytes, int(b.Length)))
	for off := int64(0); off < int64(b.Length); off += int64(len(buf)) {
		buf = buf[:min(int64(len(buf)), int64(b.Length)-off)]
		if err := c.from.Read(ctx, b.Block, off, buf, false); err != nil {
			if c.skipUnreadable(b, err) {
				return w.Abort()
			}
			return errors.Join(fmt.Errorf("%q: %w", b.file, err), w.Abort())
		}
		if _, err := w.Write(buf); err != nil {
			return errors.Join(explainFullDisk(err), w.Abort())
		}
		c.addProgress(int64(len(buf)))
	}
	_, err = w.FinishIf(func(got namespace.Block) error {
		if got != b.Block {
			return fmt.Errorf("block %s was received with unexpected content", b.ID)
		}
		return nil
	})
	if err != nil {
		return explainFullDisk(err)
	}
	return c.recordCopied(ctx, b)
}

func (c *copier) copySmall(ctx context.Context, list []fileBlock) error {
	small := make([]block.SmallBlock, 0, len(list))
	readable := make([]fileBlock, 0, len(list))
	for _, b := range list {
		data := make([]byte, b.Length)
		if err := c.from.Read(ctx, b.Block, 0, data, false); err != nil {
			if c.skipUnreadable(b, err) {
				continue
			}
			return fmt.Errorf("%q: %w", b.file, err)
		}
		small, readable = append(small, block.SmallBlock{ID: b.ID, Data: data}), append(readable, b)
		c.addProgress(int64(b.Length))
	}
	if _, err := c.to.blocks.PutAll(ctx, small); err != nil {
		return explainFullDisk(err)
	}
	return c.recordCopied(ctx, readable...)
}

// skipUnreadable records the file that contains a missing or damaged block, so that the backup can
// continue with the other files. It returns false for other errors, which abort the backup.
func (c *copier) skipUnreadable(b fileBlock, err error) bool {
	var corrupt *CorruptError
	if !errors.As(err, &corrupt) {
		return false
	}
	named := *corrupt
	named.File = b.file
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.unreadable == nil {
		c.unreadable = map[string]*CorruptError{}
	}
	c.unreadable[b.file] = &named
	return true
}

func (c *copier) addProgress(n int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.done += n
	if c.progress != nil {
		c.progress(c.done, c.total)
	}
}

// recordCopied records blocks as completely copied.
func (c *copier) recordCopied(ctx context.Context, list ...fileBlock) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, b := range list {
		c.bytes += int64(b.Length)
		c.copied = append(c.copied, b.Block)
	}
	if c.bytes < maxUnnamedBytes && len(c.copied) < maxUnnamedBlocks {
		return nil
	}
	return c.nameCopied(ctx)
}

// nameCopied appends the copied blocks to the file incomingName. c.mu must be held.
func (c *copier) nameCopied(ctx context.Context) error {
	if len(c.copied) == 0 {
		return nil
	}
	if err := c.to.SyncBlocks(ctx); err != nil {
		return explainFullDisk(err)
	}
	list := c.copied
	c.copied, c.bytes = nil, 0
	return explainFullDisk(c.to.Propose(ctx, namespace.Entry{Kind: namespace.Append, Name: incomingName, Blocks: list}))
}

// installFiles atomically replaces the backup's files by writing a log snapshot.
func installFiles(ctx context.Context, cfg Config, files *namespace.State) error {
	l := &diskBackend{cfg: cfg, state: namespace.New()}
	log, err := wal.Open(ctx, logOptions(cfg), (*logReplayer)(l))
	if err != nil {
		return err
	}
	tick := namespace.Entry{Kind: namespace.Tick, Time: max(l.now(), l.state.Time())}
	entry, err := namespace.Encode(tick)
	if err == nil {
		err = log.Append(entry)
	}
	if err == nil {
		l.state, _ = namespace.Apply(l.state, log.Last(), tick)
		err = log.Snapshot(log.Last(), l.state.WithFiles(files).Snapshot)
	}
	return errors.Join(err, log.Close(err == nil))
}
