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

// DamagedDir is the folder that keeps damaged large blocks for inspection, and segments that the disk cannot read
// whole. It is made when it is first needed, and is not among Dirs.
const DamagedDir = "bad"

// maxDamagedFiles bounds the files there; Options.MaxDamagedBytes bounds their bytes.
const maxDamagedFiles = 64

// QuarantineIfDifferent reads all of a block from disk, as Verify does. If the copy does not match b, it is taken out of use at once:
// that very copy, not one that was put in its place meanwhile. It is not read any more, and the block can be put
// again. The file of a large one goes to the folder DamagedDir, where the newest ones are kept; a small one is forgotten,
// and its bytes go with its segment, to that folder if it is the disk that cannot read them. nil means that the copy is
// good; a *CorruptError that it was not, or is not there.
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

// QuarantineIfDamaged is QuarantineIfDifferent by the id of a block alone: the copy must match the checksums in its own disk file.
func (s *Store) QuarantineIfDamaged(ctx context.Context, id namespace.BlockID) (b namespace.Block, found bool, err error) {
	for range lookupTries {
		var at location
		b, at, err = s.describe(id)
		var corrupt *CorruptError
		switch {
		case at == location{}:
			return b, false, nil
		case err == nil && at.segment != 0: // all of it was read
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

// reportDamage reports a copy to OnDamaged that was taken out of use.
func (s *Store) reportDamage(damage *CorruptError) {
	if s.opts.OnDamaged != nil {
		s.opts.OnDamaged(damage)
	}
}

// quarantine takes a copy out of use, and reports whether it still was in use; else there is no error.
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

// removeCopy forgets a copy and moves its file; to is empty if that has no place to go.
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
			seg.addHole(unreadableRange{segmentRange{at.off, at.off + recordSize(at.length)}, &readError{damage.Offset, damage.Err}})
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

// newDamagedName is a free name for a file in the folder of bad ones, which is made if need be. The names count, so
// that their order is that of age. Called with bad held.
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

// quarantineSegment moves a segment without wanted blocks, which the disk cannot read whole, to the folder of bad ones:
// a block in it that no other server has may yet be recovered.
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

// syncDamagedDir makes durable that a file is in the folder of bad ones and not in the one it was in, and removes the
// oldest there beyond the bounds. Called with bad held.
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

// RemoveDamaged removes the damaged blocks that were kept. It may run concurrently with everything.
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
