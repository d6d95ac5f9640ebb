package sdfs

import (
	"context"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// A blockRun is a run of consecutive blocks to be merged into one.
type blockRun struct {
	off         int64 // offset in the file
	size        int64
	count       int
	first, last namespace.BlockID
}

// findRuns returns the runs of consecutive small blocks that each fit into one block.
func findRuns(blocks namespace.Blocks, smallerThan, maxBytes int64, minBlocks int) []blockRun {
	var found []blockRun
	var r blockRun
	end := func() {
		if r.count >= max(2, minBlocks) {
			found = append(found, r)
		}
		r = blockRun{}
	}
	for off, b := range blocks.All() {
		size := int64(b.Length)
		if size >= smallerThan {
			end()
			continue
		}
		if r.size+size > maxBytes {
			end()
		}
		if r.count == 0 {
			r.off, r.first = off, b.ID
		}
		r.last = b.ID
		r.size += size
		r.count++
	}
	end()
	return found
}

// runsWorthMerging returns the runs that are merged in the background.
func (s *Store) runsWorthMerging(blocks namespace.Blocks) []blockRun {
	return findRuns(blocks, int64(s.sizes.Small), s.sizes.Block, s.sizes.MergeRun)
}

// mergeableRuns returns the runs that are merged on request.
func (s *Store) mergeableRuns(blocks namespace.Blocks) []blockRun {
	return findRuns(blocks, max(2, s.sizes.Block/4), s.sizes.Block, 2)
}

// Merge combines the small blocks of a file, so that it is faster to read and uses less space. The
// file's content and Version do not change, and readers are unaffected. If there is nothing to
// merge, Merge does nothing.
func (s *Store) Merge(ctx context.Context, name string) error {
	_, err := s.mergeWith(ctx, name, s.mergeableRuns)
	return err
}

// MergeSmall is like Merge, but is meant for background use and skips runs that are too short to be
// worth merging. It returns the number of runs merged.
func (s *Store) MergeSmall(ctx context.Context, name string) (int, error) {
	return s.mergeWith(ctx, name, s.runsWorthMerging)
}

func (s *Store) mergeWith(ctx context.Context, name string, find func(namespace.Blocks) []blockRun) (int, error) {
	if err := s.beginCall(); err != nil {
		return 0, err
	}
	defer s.endCall()
	if err := CheckName(name); err != nil {
		return 0, err
	}
	if err := s.backend.CheckWritable(); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	n, err := s.merge(ctx, name, find)
	return n, s.backend.ExplainError(err)
}

// merge merges the runs that the "find" callback selects, and returns how many it merged.
func (s *Store) merge(ctx context.Context, name string, find func(namespace.Blocks) []blockRun) (int, error) {
	select {
	case s.mergeLock <- struct{}{}:
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	defer func() { <-s.mergeLock }()
	f, err := s.openFile(ctx, name)
	if err != nil {
		return 0, err
	}
	defer func() { _ = f.Close() }() // cannot fail, since nothing else closes f
	list := find(f.file.Blocks)
	for i, r := range list {
		if err := s.mergeRun(ctx, f, r); err != nil {
			return i, err
		}
	}
	return len(list), nil
}

func (s *Store) mergeRun(ctx context.Context, f *File, r blockRun) error {
	st := contentWriter{store: s}
	buf := make([]byte, min(r.size, 4*cacheBypassBytes))
	for done := int64(0); done < r.size; {
		part := buf[:min(int64(len(buf)), r.size-done)]
		err := ctx.Err()
		if err == nil {
			_, err = f.readAt(ctx, part, r.off+done, false)
		}
		if err == nil {
			err = st.write(ctx, part)
		}
		if err != nil {
			st.abort()
			return err
		}
		done += int64(len(part))
	}
	if err := st.store.completeContents(ctx, &st); err != nil {
		st.abort()
		return err
	}
	return s.backend.Propose(ctx, namespace.Entry{
		Kind: namespace.Merge, Name: f.name, File: f.file.ID, Generation: f.file.Generation,
		Offset: r.off, First: r.first, Last: r.last, Count: r.count, Blocks: st.blocks,
	})
}
