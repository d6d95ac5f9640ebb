package sdfs

import (
	"context"
	"errors"
	"io/fs"
	"math/rand/v2"
	"sync"
	"syscall"

	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

const reserveName = "reserve"

// diskReserve manages the disk space reserved for removing files on a full disk.
type diskReserve struct {
	mu    sync.Mutex
	spent bool // the reserve has been released, so only removals are allowed

	freeing               sync.Mutex // held while blocks are freed
	compacting            sync.Mutex // held while segments are compacted
	compactingWithReserve sync.Mutex // held while compacting with the reserve's space
}

func (l *diskBackend) isReserveSpent() bool {
	l.reserve.mu.Lock()
	defer l.reserve.mu.Unlock()
	return l.reserve.spent
}

// ensureReserve creates the reserve file if it is missing. It returns false if the disk is too full
// for that.
func (l *diskBackend) ensureReserve() bool {
	l.reserve.mu.Lock()
	defer l.reserve.mu.Unlock()
	e, err := l.cfg.FS.Stat(reserveName)
	if errors.Is(err, fs.ErrNotExist) || err == nil && e.Size != l.cfg.ReserveBytes {
		err = vfs.WriteFile(l.cfg.FS, reserveName, reserveContent(l.cfg.ReserveBytes))
	}
	if errors.Is(err, syscall.ENOSPC) {
		if !l.reserve.spent {
			l.cfg.OnEvent(Event{What: "reserve", Err: err})
			l.blocks.KeepSpaceForCompaction(true)
		}
		l.reserve.spent = true
		return false
	}
	if err != nil { // the store works without a reserve while the disk has space
		l.cfg.OnEvent(Event{What: "reserve", Err: err})
	}
	if l.reserve.spent {
		l.blocks.KeepSpaceForCompaction(false)
	}
	l.reserve.spent = false
	return true
}

// withoutReserve deletes the reserve file and calls the given function, which should remove files
// or compact segments. The reserve is not recreated until that function returns.
func (l *diskBackend) withoutReserve(do func() error) error {
	l.reserve.mu.Lock()
	defer l.reserve.mu.Unlock()
	l.reserve.spent = true
	l.blocks.KeepSpaceForCompaction(true)
	err := l.cfg.FS.Remove(reserveName)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	l.cfg.OnEvent(Event{What: "disk reserve released", Err: err})
	return do()
}

// regainReserve tries to recreate the reserve, first by freeing the blocks of removed files and
// then by compacting.
func (l *diskBackend) regainReserve() bool {
	l.freeUnusedBlocks()
	return l.ensureReserve() || l.compactWithReserve()
}

// compactOnFullDisk is called after a write fails with a full disk. It compacts using the reserve
// if that would free space, and reports whether the write is worth retrying.
func (l *diskBackend) compactOnFullDisk() bool {
	if l.failure() != nil {
		return false
	}
	l.freeUnusedBlocks()
	return l.compactWithReserve()
}

// compactWithReserve compacts the segments whose live blocks fit in the reserve's space, while
// keeping other writers from using that space. It reports whether the reserve exists afterward.
func (l *diskBackend) compactWithReserve() bool {
	l.reserve.compactingWithReserve.Lock()
	defer l.reserve.compactingWithReserve.Unlock()
	most := l.cfg.ReserveBytes / 2
	if !l.blocks.PrepareCompaction(most) {
		return !l.isReserveSpent() // another goroutine may have restored the reserve
	}
	// Ignore the error; ensureReserve shows whether enough space was freed.
	_ = l.withoutReserve(func() error { return l.compact(most) })
	return l.ensureReserve()
}

// compact compacts the segments that have at most maxWanted bytes of live blocks.
func (l *diskBackend) compact(maxWanted int64) error {
	l.reserve.compacting.Lock()
	defer l.reserve.compacting.Unlock()
	for l.ctx.Err() == nil {
		done, err := l.blocks.Compact(l.ctx, maxWanted)
		if err != nil && !errors.Is(err, context.Canceled) {
			l.cfg.OnEvent(Event{What: "compact", Err: err})
		}
		if err != nil || !done {
			return err
		}
		l.freeUnusedBlocks()
	}
	return l.ctx.Err()
}

// reserveContent returns the content of the reserve file. It is pseudorandom so that the disk
// cannot compress it, and identical in every store so that Check can detect damage.
func reserveContent(size int64) []byte {
	text := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte([]byte("rainsql file store: disk reserve"))).Read(text) // never fails
	return text
}

// freeUnusedBlocks removes the blocks that no manifest or open file refers to.
func (l *diskBackend) freeUnusedBlocks() {
	l.reserve.freeing.Lock()
	defer l.reserve.freeing.Unlock()
	for _, f := range l.takeUnpinned() {
		ids := make([]namespace.BlockID, 0, f.Blocks.Len())
		for _, b := range f.Blocks.All() {
			ids = append(ids, b.ID)
		}
		if err := l.blocks.Free(ids...); err != nil {
			l.cfg.OnEvent(Event{What: "free", Err: err})
		}
	}
	if err := l.blocks.DropUnusedSegment(); err != nil {
		l.cfg.OnEvent(Event{What: "free", Err: err})
	}
	if err := l.blocks.EmptyTrash(); err != nil {
		l.cfg.OnEvent(Event{What: "trash", Err: err})
	}
}

// takeUnpinned removes and returns the unused blocks that are not pinned.
func (l *diskBackend) takeUnpinned() []freedBlocks {
	l.mu.Lock()
	defer l.mu.Unlock()
	var take, keep []freedBlocks
	for _, f := range l.unusedBlocks {
		pinned := false
		for _, file := range []uint64{f.File, allFiles} {
			for reader := range l.pins[file] {
				pinned = pinned || reader.at < f.index
			}
		}
		if pinned {
			keep = append(keep, f)
		} else {
			take = append(take, f)
		}
	}
	l.unusedBlocks = keep
	return take
}
