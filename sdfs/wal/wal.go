package wal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"sync"
	"syscall"

	"github.com/rainsql/rainsql/internal/vfs"
)

// Options specifies the location of a log and the size of its files.
type Options struct {
	FS        vfs.FS
	Dir       string
	FileBytes int64 // size at which a new log file is started; the default is 16 MB
}

func (o Options) path(name string) string { return path.Join(o.Dir, name) }

// A Log is an open write-ahead log. Append and Close must not be called concurrently. The other
// methods may run concurrently with them and with each other.
type Log struct {
	opts      Options
	markFault *DamageError
	wasClean  bool

	f    vfs.File // the newest file
	last uint64   // index of the last record
	mark markFile

	mu       sync.Mutex // guards the fields below
	files    []logFile  // in ascending order; the last one is the file that is open for writing
	snap     uint64     // index of the newest snapshot, or 0
	snapLen  int64      // size of the newest snapshot in bytes
	bytes    int64      // total size of the records after the newest snapshot
	failed   error      // error that made the log read-only
	markLock sync.Mutex // held while the mark is written or read
}

type logFile struct {
	start uint64 // index of the file's first record
	size  int64  // size of the durable part
}

// Create creates the first log file and the commit mark. The directory must exist and must not
// contain a log. Leftovers from an interrupted Create are replaced.
func Create(opts Options) error {
	if err := newFile(opts, 1); err != nil {
		return err
	}
	if err := createMark(opts.FS, opts.path(markName), commitMark{}); err != nil {
		return err
	}
	f, err := opts.FS.Create(opts.path(closedName))
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		return err
	}
	return opts.FS.SyncDir(opts.Dir)
}

// newFile atomically creates a log file with a complete header. The name is durable only after a
// SyncDir. On error, the file does not exist.
func newFile(opts Options, start uint64) error {
	name := opts.path(fileName(start, walSuffix))
	tmp := name + tmpSuffix
	if err := opts.FS.Remove(tmp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f, err := opts.FS.Create(tmp)
	if err != nil {
		return err
	}
	if _, err = f.WriteAt(appendFileHeader(nil, fileMagic, start), 0); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = opts.FS.Rename(tmp, name)
	}
	if err != nil {
		_ = opts.FS.Remove(tmp) // on failure, the next Open removes the file
	}
	return err
}

// Open replays a log into t and prepares it for appending. A torn, unacknowledged write at the end
// is truncated. Any other damage is returned as a *DamageError.
func Open(ctx context.Context, opts Options, t StateMachine) (*Log, error) {
	if opts.FileBytes <= 0 {
		opts.FileBytes = 16 << 20
	}
	r, err := readLog(ctx, opts.FS, opts.Dir, t)
	if err != nil {
		return nil, err
	}
	if len(r.faults) > 0 {
		return nil, r.faults[0]
	}
	l := &Log{opts: opts, markFault: r.markFault, wasClean: r.clean, last: r.last, bytes: r.bytes}
	if n := len(r.snaps); n > 0 {
		l.snap = r.snaps[n-1]
		if e, err := opts.FS.Stat(opts.path(fileName(l.snap, snapSuffix))); err == nil {
			l.snapLen = e.Size
		}
	}
	if err := l.openNewestFile(r); err != nil {
		return nil, err
	}
	for _, start := range r.wals {
		e, err := opts.FS.Stat(opts.path(fileName(start, walSuffix)))
		if err != nil {
			return nil, errors.Join(err, l.Close(false))
		}
		l.files = append(l.files, logFile{start: start, size: e.Size})
	}
	l.removeReplaced()
	return l, nil
}

// openNewestFile opens the newest log file and the mark, and truncates the file after its last
// valid record.
func (l *Log) openNewestFile(r *logContent) error {
	disk := l.opts.FS
	for _, name := range r.strays {
		if err := disk.Remove(l.opts.path(name)); err != nil {
			return err
		}
	}
	if err := l.setRunning(r); err != nil {
		return err
	}
	if r.markFault != nil {
		if err := createMark(disk, l.opts.path(markName), commitMark{index: r.last}); err != nil {
			return err
		}
	}
	m, err := disk.OpenWrite(l.opts.path(markName))
	if err != nil {
		return err
	}
	l.mark = markFile{f: m, turn: r.mark.turn}
	if l.f, err = disk.OpenWrite(l.opts.path(fileName(r.wals[len(r.wals)-1], walSuffix))); err != nil {
		return errors.Join(err, m.Close())
	}
	if r.end < r.size {
		err = l.f.Truncate(r.end)
	}
	// Valid records after the mark may not be on disk yet, because the process may have been killed
	// before their fsync. They have now been applied, so they must be made durable. Rewrite them
	// first, because after a failed fsync the operating system may treat the cached pages as clean,
	// and another fsync alone would not write them.
	if err == nil && len(r.unconfirmed) > 0 {
		_, err = l.f.WriteAt(r.unconfirmed, r.end-int64(len(r.unconfirmed)))
	}
	if err == nil {
		err = l.f.Sync()
	}
	if err == nil {
		err = l.mark.advance(l.last)
	}
	if err != nil {
		return errors.Join(err, l.f.Close(), m.Close())
	}
	return nil
}

// setRunning marks the log as not cleanly closed before anything is written. It also makes any
// renames by an earlier process durable.
func (l *Log) setRunning(r *logContent) error {
	disk := l.opts.FS
	var err error
	switch {
	case r.clean:
		err = disk.Rename(l.opts.path(closedName), l.opts.path(runningName))
	case !r.hasStateFile:
		var f vfs.File
		if f, err = disk.Create(l.opts.path(runningName)); err == nil {
			err = f.Close()
		}
	}
	if err != nil {
		return err
	}
	return disk.SyncDir(l.opts.Dir)
}

// MarkDamage returns the damage that Open found in the commit mark, or nil. Such damage does not
// prevent reading the log, and the mark is recreated.
func (l *Log) MarkDamage() *DamageError { return l.markFault }

// WasClean reports whether the log had been closed cleanly before it was opened.
func (l *Log) WasClean() bool { return l.wasClean }

// Last returns the index of the last record.
func (l *Log) Last() uint64 { return l.last }

// Bytes returns the size of the records after the newest snapshot, which Open would have to replay.
func (l *Log) Bytes() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.bytes
}

// SnapshotBytes returns the size of the newest snapshot.
func (l *Log) SnapshotBytes() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.snapLen
}

// Err returns the error that made the log read-only, or nil.
func (l *Log) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failed
}

// setFailed permanently stops all writes, because the on-disk state is unknown after a failed
// fsync.
func (l *Log) setFailed(what string, err error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failed == nil {
		l.failed = fmt.Errorf("%s: %w", what, err)
	}
	return l.failed
}

// Append adds records starting at index Last()+1, using one write and one fsync. They are durable
// when it returns.
//
// If the write finds the disk full, the error matches syscall.ENOSPC, nothing is added, and a later
// Append may succeed. After any other I/O error, including a full disk reported by fsync, Err
// returns non-nil and the log accepts no more records. In that case, the records may or may not be
// found on reopening.
func (l *Log) Append(payloads ...[]byte) error {
	if err := l.Err(); err != nil {
		return err
	}
	l.mu.Lock()
	size := l.files[len(l.files)-1].size
	l.mu.Unlock()
	if size > l.opts.FileBytes {
		err := l.rotate()
		if failed := l.Err(); failed != nil {
			return failed
		}
		if err == nil {
			size = fileHeader
		} // if there is no space for a new file, keep using the old one
	}
	total := 0
	for _, p := range payloads {
		if len(p) > MaxPayload {
			return fmt.Errorf("an entry of %d bytes is too large for the log (the limit is %d)", len(p), MaxPayload)
		}
		total += recordHeader + len(p)
	}
	buf := make([]byte, 0, total)
	for i, p := range payloads {
		buf = appendRecord(buf, record{index: l.last + 1 + uint64(i), durable: l.last, payload: p})
	}
	if _, err := l.f.WriteAt(buf, size); err != nil {
		if !errors.Is(err, syscall.ENOSPC) {
			return l.setFailed("writing the log", err)
		}
		// The partial write must not reappear after a power loss, because the caller will assume
		// that nothing was added.
		terr := l.f.Truncate(size)
		if terr == nil {
			terr = l.f.Sync()
		}
		if terr != nil {
			return l.setFailed("writing the log", terr)
		}
		return err
	}
	if err := l.f.Sync(); err != nil {
		return l.setFailed("syncing the log", err)
	}
	l.last += uint64(len(payloads))
	l.mu.Lock()
	l.files[len(l.files)-1].size = size + int64(total)
	l.bytes += int64(total)
	l.mu.Unlock()
	l.markLock.Lock()
	defer l.markLock.Unlock()
	if err := l.mark.advance(l.last); err != nil {
		// The records are durable, so Append succeeds. Stop further writes, because without the
		// mark, damage could be mistaken for a torn write.
		_ = l.setFailed("writing the log's commit mark", err)
	}
	return nil
}

// rotate starts a new log file, unless the newest file is empty. Running out of space for the new
// file does not make the log read-only.
func (l *Log) rotate() error {
	if err := l.Err(); err != nil {
		return err
	}
	start := l.last + 1
	l.mu.Lock()
	newest := l.files[len(l.files)-1].start
	l.mu.Unlock()
	if newest == start {
		return nil
	}
	if err := newFile(l.opts, start); err != nil {
		if errors.Is(err, syscall.ENOSPC) {
			return err
		}
		return l.setFailed("starting a new log file", err)
	}
	// The new file now exists, so appending to the previous file would break the sequence of
	// indexes.
	err := l.opts.FS.SyncDir(l.opts.Dir)
	var f vfs.File
	if err == nil {
		f, err = l.opts.FS.OpenWrite(l.opts.path(fileName(start, walSuffix)))
	}
	if err != nil {
		return l.setFailed("starting a new log file", err)
	}
	_ = l.f.Close() // the file is already synced
	l.f = f
	l.mu.Lock()
	l.files = append(l.files, logFile{start: start, size: fileHeader})
	l.mu.Unlock()
	l.removeReplaced() // the previous file may have been kept only because it was the newest
	return nil
}

// Snapshot calls the given function to save the state as of the given index, makes the snapshot
// durable, and removes the log files and snapshots that it supersedes. Calls must not overlap.
func (l *Log) Snapshot(index uint64, write func(io.Writer) error) error {
	if err := l.Err(); err != nil {
		return err
	}
	name := l.opts.path(fileName(index, snapSuffix))
	tmp := name + tmpSuffix
	size, err := l.writeSnapshot(tmp, index, write)
	if err != nil {
		_ = l.opts.FS.Remove(tmp) // on failure, the next Open removes the file
		return err
	}
	if err := l.opts.FS.Rename(tmp, name); err != nil {
		_ = l.opts.FS.Remove(tmp)
		return err
	}
	if err := l.opts.FS.SyncDir(l.opts.Dir); err != nil {
		return l.setFailed("syncing a snapshot", err)
	}
	l.mu.Lock()
	l.snap, l.snapLen = index, size
	l.bytes = 0
	for _, f := range l.files {
		if f.start > index {
			l.bytes += f.size - fileHeader
		}
	}
	l.mu.Unlock()
	l.removeReplaced()
	return nil
}

func (l *Log) writeSnapshot(tmp string, index uint64, write func(io.Writer) error) (int64, error) {
	if err := l.opts.FS.Remove(tmp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	f, err := l.opts.FS.Create(tmp)
	if err != nil {
		return 0, err
	}
	frames, err := newFrameWriter(f, index)
	if err == nil {
		err = write(frames)
	}
	if err == nil {
		err = frames.finish()
	}
	if err == nil {
		if err = f.Sync(); err != nil {
			err = l.setFailed("syncing a snapshot", err)
		}
	}
	return frames.off, errors.Join(err, f.Close())
}

// removeReplaced removes the files that the newest snapshot supersedes. Failures are retried on the
// next call.
func (l *Log) removeReplaced() {
	l.mu.Lock()
	snap := l.snap
	l.mu.Unlock()
	if snap == 0 {
		return
	}
	list, err := l.opts.FS.List(l.opts.Dir)
	if err != nil {
		return
	}
	for _, e := range list {
		if path.Ext(e.Name) == snapSuffix && e.Name < fileName(snap, snapSuffix) {
			_ = l.opts.FS.Remove(l.opts.path(e.Name))
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	keep := 0
	for i, f := range l.files {
		if f.start <= snap+1 {
			keep = i
		}
	}
	for len(l.files) > 1 && keep > 0 {
		err := l.opts.FS.Remove(l.opts.path(fileName(l.files[0].start, walSuffix)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return
		}
		l.files = slices.Delete(l.files, 0, 1)
		keep--
	}
}

// Close closes the log. If clean is true and no write has failed, it records that the log was
// closed cleanly.
func (l *Log) Close(clean bool) error {
	var err error
	if clean && l.Err() == nil {
		l.markLock.Lock()
		err = l.mark.sync(l.last)
		l.markLock.Unlock()
		if err == nil { // if a power loss undoes this step, damage at the end may be mistaken for a torn write
			err = l.opts.FS.Rename(l.opts.path(runningName), l.opts.path(closedName))
		}
	}
	return errors.Join(err, l.f.Close(), l.mark.f.Close())
}
