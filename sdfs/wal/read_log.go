package wal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/internal/vfs"
)

// A StateMachine receives the contents of a log. Its methods are not called concurrently.
type StateMachine interface {
	// Restore loads a snapshot. It must read r to the end.
	Restore(r io.Reader) error
	// Apply applies an entry. The payload is valid only during the call. An error means that the
	// entry cannot be decoded.
	Apply(index uint64, payload []byte) error
}

// logContent describes the contents of a log directory.
type logContent struct {
	snaps, wals  []uint64 // indexes from the file names, in ascending order
	strays       []string // temporary files left by a crash
	clean        bool     // the log was closed cleanly
	hasStateFile bool     // the "closed" or "running" file exists
	mark         commitMark
	last         uint64 // index of the last valid record
	end          int64  // end offset of that record in the last file
	size         int64  // size of the last file
	unconfirmed  []byte // valid records after the mark, which may not be durable yet
	bytes        int64  // total size of the records after the snapshot
	faults       []*DamageError
	markFault    *DamageError
}

const (
	walSuffix  = ".wal"
	snapSuffix = ".snap"
	tmpSuffix  = ".tmp"
)

func fileName(index uint64, suffix string) string { return fmt.Sprintf("%016x%s", index, suffix) }

// readLog replays the newest snapshot and the records after it into t, without modifying the disk.
// Damage is collected in the faults field, and t receives only the data before the first fault.
func readLog(ctx context.Context, disk vfs.FS, dir string, t StateMachine) (*logContent, error) {
	r := &logContent{}
	list, err := disk.List(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range list {
		name, isWal := strings.CutSuffix(e.Name, walSuffix)
		name, isSnap := strings.CutSuffix(name, snapSuffix)
		index, err := strconv.ParseUint(name, 16, 64)
		switch {
		case e.Name == closedName || e.Name == runningName:
			r.hasStateFile = true
			r.clean = r.clean || e.Name == closedName
		case strings.HasSuffix(e.Name, tmpSuffix):
			r.strays = append(r.strays, e.Name)
		case isWal && err == nil:
			r.wals = append(r.wals, index)
		case isSnap && err == nil:
			r.snaps = append(r.snaps, index)
		}
	}
	if r.mark, r.markFault, err = readMark(disk, path.Join(dir, markName), r.clean); err != nil {
		return nil, err
	}
	if !r.hasStateFile && r.markFault == nil {
		r.markFault = &DamageError{Path: disk.Path(path.Join(dir, closedName)), Reason: "the file is missing"}
	}
	if n := len(r.snaps); n > 0 {
		r.last = r.snaps[n-1]
		if err := r.readSnapshot(disk, dir, t); err != nil {
			return nil, err
		}
	}
	first := 0 // the log file that holds the first record after the snapshot
	for i, start := range r.wals {
		if start <= r.last+1 {
			first = i
		}
	}
	for i := first; i < len(r.wals); i++ {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if err := r.readFile(disk, dir, i, i == first, t); err != nil {
			return nil, err
		}
	}
	if len(r.wals) == 0 {
		r.addFault(disk.Path(dir), 0, "the log file that follows the snapshot is missing")
	}
	if r.last < r.mark.index && len(r.faults) == 0 {
		r.addFault(disk.Path(path.Join(dir, fileName(r.wals[len(r.wals)-1], walSuffix))), r.end,
			fmt.Sprintf("the log ends at entry %d, but entry %d was acknowledged", r.last, r.mark.index))
	}
	return r, nil
}

func (r *logContent) addFault(path string, off int64, reason string) {
	r.faults = append(r.faults, &DamageError{Path: path, Offset: off, Reason: reason})
}

func (r *logContent) readSnapshot(disk vfs.FS, dir string, t StateMachine) error {
	name := path.Join(dir, fileName(r.last, snapSuffix))
	f, err := disk.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // the file is read-only, so the error does not matter
	frames, err := newFrameReader(f, disk.Path(name), r.last)
	if err == nil {
		err = t.Restore(frames)
		switch {
		case frames.failed != nil:
			err = frames.failed // prefer the original read error to the one that the state machine returned
		case err != nil:
			// The state machine could not decode the snapshot.
			err = &DamageError{Path: disk.Path(name), Offset: frames.off, Reason: err.Error()}
		default:
			err = frames.checkEnd()
		}
	}
	var damage *DamageError
	if errors.As(err, &damage) {
		r.faults = append(r.faults, damage)
		return nil
	}
	return err
}

// readFile replays the ith log file.
func (r *logContent) readFile(disk vfs.FS, dir string, i int, isFirst bool, t StateMachine) error {
	name := path.Join(dir, fileName(r.wals[i], walSuffix))
	where := disk.Path(name)
	data, err := readAll(disk, name)
	if errors.Is(err, fs.ErrNotExist) {
		r.addFault(where, 0, "the file was removed while the log was being read")
		return nil
	}
	if err != nil {
		return err
	}
	start, ok := parseFileHeader(data, fileMagic)
	if !ok || start != r.wals[i] {
		r.addFault(where, 0, "invalid file header")
		return nil
	}
	expect := r.last + 1
	if isFirst && start <= expect {
		expect = start // the file starts with records that the snapshot already covers
	}
	if start != expect {
		r.addFault(where, 0,
			fmt.Sprintf("the file starts at entry %d, expected entry %d; a log file is missing or truncated",
				start, expect))
		expect = start
	}
	reason := "invalid record checksum or length"
	r.size = int64(len(data))
	sure := int64(fileHeader)
	r.end = parseFile(data, func(off int64, rec record) bool {
		if rec.index != expect {
			reason = fmt.Sprintf("found entry %d, expected entry %d", rec.index, expect)
			return false
		}
		expect++
		if rec.index <= r.mark.index {
			sure = off + recordHeader + int64(len(rec.payload))
		}
		if rec.index <= r.last {
			return true
		}
		r.last = rec.index
		r.bytes += recordHeader + int64(len(rec.payload))
		if len(r.faults) == 0 { // entries after a fault cannot be applied
			if err := t.Apply(rec.index, rec.payload); err != nil {
				r.addFault(where, off,
					fmt.Sprintf("cannot decode entry %d (it may have been written by a newer version): %v",
						rec.index, err))
			}
		}
		return true
	})
	r.unconfirmed = data[min(sure, r.end):r.end]
	if r.end == r.size {
		return nil
	}
	isLast := i == len(r.wals)-1
	if !isLast || expect <= r.mark.index || provesDurable(data[r.end:], expect) {
		r.addFault(where, r.end, reason)
	}
	return nil
}

func readAll(disk vfs.FS, name string) ([]byte, error) {
	f, err := disk.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // the file is read-only, so the error does not matter
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	data := make([]byte, size)
	n, err := f.ReadAt(data, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return slices.Clip(data[:n]), nil
}
