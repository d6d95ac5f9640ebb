package block

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// DamagedDir is the directory where damaged large blocks and partly unreadable segments are kept
// for inspection. It is created on demand and is not included in the result of Dirs.
const DamagedDir = "bad"

// maxDamagedFiles limits the number of files in DamagedDir. Options.MaxDamagedBytes limits their
// total size.
const maxDamagedFiles = 64

// QuarantineIfDifferent verifies a block as Verify does, and immediately quarantines the copy if it
// does not match b. Only the copy that was read is affected, never a concurrent replacement. A
// quarantined copy is no longer read, and the block can be stored again.
//
// A large block's file is moved to DamagedDir, which keeps the most recent files. A small block is
// removed from the index, and its bytes stay with its segment. If the disk cannot read them, the
// segment eventually moves to DamagedDir as well.
//
// The result is nil if the copy is intact, and a *CorruptError if it was damaged or is missing.
func (s *Store) QuarantineIfDifferent(ctx context.Context, b namespace.Block) error {
	var err error
	for range lookupTries {
		at, _, ok := s.locate(b.ID)
		err = s.Verify(ctx, b)
		var corrupt *CorruptError
		if !ok || !errors.As(err, &corrupt) {
			return err
		}
		taken, qerr := s.quarantine(b.ID, at, corrupt)
		if taken {
			return errors.Join(err, qerr)
		}
	}
	return err
}

// QuarantineIfDamaged is like QuarantineIfDifferent, but takes only a block ID and verifies the
// copy against the checksums in its own disk file.
func (s *Store) QuarantineIfDamaged(
	ctx context.Context, id namespace.BlockID,
) (b namespace.Block, found bool, err error) {
	for range lookupTries {
		var at location
		b, at, err = s.describe(id)
		var corrupt *CorruptError
		switch {
		case at == location{}:
			return b, false, nil
		case err == nil && at.segment != 0: // describe() already verified the entire block
			return b, true, nil
		case err == nil:
			return b, true, s.QuarantineIfDifferent(ctx, b)
		case !errors.As(err, &corrupt):
			return b, true, err
		}
		taken, qerr := s.quarantine(id, at, corrupt)
		if taken {
			return b, true, errors.Join(err, qerr)
		}
	}
	return b, true, err
}

// reportDamage calls OnDamaged for a quarantined copy.
func (s *Store) reportDamage(damage *CorruptError) {
	if s.opts.OnDamaged != nil {
		s.opts.OnDamaged(damage)
	}
}

// quarantine takes a copy of a block out of use. It reports whether the copy was still in use, and
// never returns an error for a copy that was not.
func (s *Store) quarantine(id namespace.BlockID, at location, damage *CorruptError) (bool, error) {
	s.damagedLock.Lock()
	defer s.damagedLock.Unlock()
	to, err := "", error(nil)
	if at.segment == 0 {
		to, err = s.newDamagedName(id.String())
	}
	taken, merr := s.removeCopy(id, at, to, damage)
	if !taken {
		return false, nil
	}
	for chunk := range chunkCount(at.length) {
		s.cache.Remove(chunkKey{id, chunk})
	}
	if err = errors.Join(err, merr); err == nil && at.segment == 0 {
		err = s.syncDamagedDir(blockDir)
	}
	return true, err
}

// removeCopy removes a copy from the index. A large block's file is renamed to the given name, or
// moved to the trash if that name is empty.
func (s *Store) removeCopy(id namespace.BlockID, at location, to string, damage *CorruptError) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now, ok := s.index.get(id); !ok || now != at {
		return false, nil
	}
	s.removeFromIndex(id, at)
	if at.segment != 0 {
		seg := s.segments[at.segment]
		if damage.Err != nil {
			seg.addHole(unreadableRange{
				segmentRange{at.off, at.off + recordSize(at.length)}, &readError{damage.Offset, damage.Err},
			})
		}
		return true, s.dropIfUnused(seg)
	}
	if to == "" {
		return true, s.moveToTrash(blockName(id))
	}
	if err := s.disk.Rename(blockName(id), to); err != nil && !isNotFound(err) {
		return true, err
	}
	return true, nil
}

// newDamagedName returns an unused name in DamagedDir, creating the directory if necessary. Names
// start with a sequence number, so they sort by age. s.damagedLock must be held.
func (s *Store) newDamagedName(base string) (string, error) {
	if err := s.disk.Mkdir(DamagedDir); err != nil {
		return "", err
	}
	list, err := s.disk.List(DamagedDir)
	if err != nil {
		return "", err
	}
	last := uint64(0)
	for _, e := range list {
		count, _, _ := strings.Cut(e.Name, "-")
		if n, err := strconv.ParseUint(count, 16, 63); err == nil {
			last = max(last, n)
		}
	}
	return path.Join(DamagedDir, fmt.Sprintf("%016x-%s", last+1, base)), nil
}

// quarantineSegment moves a partly unreadable segment with no live blocks to DamagedDir, so that a
// block with no other replica might still be recovered.
func (s *Store) quarantineSegment(seg *segment) error {
	s.damagedLock.Lock()
	defer s.damagedLock.Unlock()
	to, err := s.newDamagedName(path.Base(seg.name()))
	s.mu.Lock()
	if s.segments[seg.number] != seg || seg.usedBytes != 0 {
		s.mu.Unlock()
		return nil
	}
	if err != nil {
		defer s.mu.Unlock()
		return errors.Join(err, s.dropSegment(seg))
	}
	s.handles.forget(seg.name())
	delete(s.segments, seg.number)
	err = s.disk.Rename(seg.name(), to)
	s.mu.Unlock()
	if err != nil {
		return err
	}
	return s.syncDamagedDir(segmentDir)
}

// syncDamagedDir makes the move of a file into DamagedDir durable, and removes the oldest files
// there if the limits are exceeded. s.damagedLock must be held.
func (s *Store) syncDamagedDir(from string) error {
	err := errors.Join(s.disk.SyncDir(""), s.disk.SyncDir(DamagedDir), s.disk.SyncDir(from))
	list, lerr := s.disk.List(DamagedDir)
	if lerr != nil {
		return errors.Join(err, lerr)
	}
	bytes := int64(0)
	for _, e := range list {
		bytes += e.Size
	}
	for len(list) > maxDamagedFiles || bytes > s.opts.MaxDamagedBytes && len(list) > 0 {
		err = errors.Join(err, s.disk.Remove(path.Join(DamagedDir, list[0].Name)))
		bytes -= list[0].Size
		list = list[1:]
	}
	return err
}

// RemoveDamaged removes the files in DamagedDir. It may run concurrently with any other method.
func (s *Store) RemoveDamaged() error {
	s.damagedLock.Lock()
	defer s.damagedLock.Unlock()
	list, err := s.disk.List(DamagedDir)
	if isNotFound(err) {
		return nil
	}
	errs := []error{err}
	for _, e := range list {
		errs = append(errs, s.disk.Remove(path.Join(DamagedDir, e.Name)))
	}
	return errors.Join(errs...)
}
