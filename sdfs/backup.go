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

// A backup is an embedded store with the files of another one as they were at one moment. Blocks keep their ids, so the next backup copies only those
// that are new. Its folder has the file BACKUP, with which the store takes no other changes.

const (
	backupName = "BACKUP"
	backupText = "rainsql backup, format 1: the file store in this folder is changed by 'rainsql backup' only\n"
)

// incomingName is a file of the backup that names the blocks copied so far, for else the next opening would remove them after a crash.
const incomingName = "system/backup/incoming"

// BackupOptions say how Backup goes about it.
type BackupOptions struct {
	Replace  bool                    // the folder may have the backup of another store
	Check    bool                    // all of the backup is read, and what is damaged is copied again
	Progress func(done, total int64) // is told the bytes copied and those to be copied; may be nil
}

// BackupReport is the result of a backup.
type BackupReport struct {
	Files   int
	Bytes   int64           // of all files
	Copied  int64           // of these, copied and read back
	Damaged []*CorruptError // one for each file that cannot be read. The backup keeps the version that it had, if it had one

	// Deprecated: Use Copied, which has the same value.
	New int64
}

// Backup makes the folder of cfg a backup of a store, or brings it up to date. It reads back what it has copied. Until all is there
// and durable, the folder has the last backup.
func Backup(ctx context.Context, from *Store, cfg Config, o BackupOptions) (BackupReport, error) {
	if err := from.beginCall(); err != nil {
		return BackupReport{}, err
	}
	defer from.endCall()
	cfg.MergeBlocks, cfg.isBackup = -1, true // a merged block would be copied again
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
	l, err := openBackup(ctx, cfg) // this gives up the blocks that are wanted no more
	if err != nil {
		return BackupReport{}, err
	}
	return report, errors.Join(l.compact(math.MaxInt64), l.Close())
}

// noLock stands for the lock of a store that is opened several times under one.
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

// copyMissingBlocks copies the blocks that the backup lacks, and reads them back. It returns the files, which have their blocks in the backup then, and reports
// what was copied, and what cannot be read.
func copyMissingBlocks(ctx context.Context, from *Store, cfg Config, o BackupOptions) (files *namespace.State, report BackupReport, err error) {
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
	had := map[namespace.BlockID]struct{}{} // by the last whole backup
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
		return nil, report, fmt.Errorf("%s has the backup of another store, or none of its files is left: -f replaces it", cfg.FS.Path(""))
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

// fileBlock is a block of a file.
type fileBlock struct {
	namespace.Block
	file string
}

// verifyCopies reads blocks from the disk. What is damaged is removed, for the next try to copy it again.
func (c *copier) verifyCopies(ctx context.Context, list []fileBlock) error {
	checks, ctx := errgroup.WithContext(ctx)
	checks.SetLimit(parallelCopies)
	for _, b := range list {
		checks.Go(func() error {
			err := c.to.blocks.Verify(ctx, b.Block)
			if err != nil && ctx.Err() == nil {
				c.to.Free([]namespace.BlockID{b.ID})
				return fmt.Errorf("the disk of the backup gives back other bytes than were written: %w", err)
			}
			return err
		})
	}
	return checks.Wait()
}

// markAsBackup makes an empty store a backup. From then on it has the file incoming until it is whole.
func markAsBackup(ctx context.Context, l *diskBackend) error {
	disk := l.cfg.FS
	if _, err := disk.Stat(backupName); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	files := l.currentState()
	if _, begun := files.Get(incomingName); files.Len() > 0 && !(begun && files.Len() == 1) {
		return fmt.Errorf("%s is a file store with files of its own, and no backup: choose an empty folder", disk.Path(""))
	}
	if err := l.Propose(ctx, namespace.Entry{Kind: namespace.Replace, Name: incomingName}); err != nil {
		return explainFullDisk(err)
	}
	if err := vfs.WriteFile(disk, backupName, []byte(backupText)); err != nil {
		return explainFullDisk(err)
	}
	return disk.SyncDir("")
}

// explainFullDisk names the disk where an error is one of a full disk: the advice of a store, to remove files, would be followed in the source.
func explainFullDisk(err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, ErrNoSpace) {
		return errors.New("the disk of the backup is full: make room on it, and run the backup again, which goes on from here")
	}
	return err
}

// copier copies blocks into a backup.
type copier struct {
	from     Backend
	to       *diskBackend
	progress func(done, total int64)
	total    int64

	mu         sync.Mutex               // guards what follows
	unreadable map[string]*CorruptError // by name: files of which a block is lost or damaged
	done       int64
	copied     []namespace.Block // whole ones that the backup does not name yet
	bytes      int64             // of these
}

// Bounds of a copy.
const (
	parallelCopies   = 8       // that run at once: each waits for a disk or a network
	batchBytes       = 4 << 20 // of a large block, or of small ones, at once
	batchBlocks      = 1000    // small blocks at once
	maxUnnamedBytes  = 1 << 30 // bytes that a crash may undo
	maxUnnamedBlocks = 100_000 // blocks: they are named by one entry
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
	return errors.Join(err, c.nameCopied(context.WithoutCancel(ctx))) // another try goes on from here
}

// copyLarge copies a block that has a disk file of its own.
func (c *copier) copyLarge(ctx context.Context, b fileBlock) error {
	w, err := c.to.blocks.NewLargeBlockWithID(b.ID)
	if err != nil {
		return explainFullDisk(err)
	}
	buf := make([]byte, min(batchBytes, int(b.Length)))
	for off := int64(0); off < int64(b.Length); off += int64(len(buf)) {
		buf = buf[:min(int64(len(buf)), int64(b.Length)-off)]
		if err := c.from.Read(ctx, b.Block, off, buf, false); err != nil {
			if c.passOver(b, err) {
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
			return fmt.Errorf("block %s came with other content", b.ID)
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
			if c.passOver(b, err) {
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

// passOver notes the file of a block that is lost or damaged, so that the others are copied. It reports false for other errors, which end the backup.
func (c *copier) passOver(b fileBlock, err error) bool {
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

// recordCopied counts blocks as copied and whole.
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

// nameCopied has the backup name the copied blocks. Called with the lock held.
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

// installFiles gives the backup its new files, in one step: by a snapshot of the log.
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
