package block

import (
	"errors"
	"fmt"
	"hash/crc32"
	"syscall"

	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// writeBufferBytes is the buffer size of a LargeBlockWriter. It must be a multiple of Chunk.
const writeBufferBytes = 4 * Chunk

// A LargeBlockWriter writes one large block to its own disk file. It is not safe for concurrent
// use.
type LargeBlockWriter struct {
	store *Store
	f     vfs.File
	tmp   string
	blk   namespace.Block
	buf   []byte
	sums  []byte
	off   int64
}

// NewLargeBlock starts writing a large block.
func (s *Store) NewLargeBlock() (*LargeBlockWriter, error) {
	id := NewID()
	return s.newLargeBlock(id, blockName(id)+tmpSuffix)
}

// NewLargeBlockWithID starts writing a block with the given ID. It is safe if the block already
// exists or is being written concurrently. The block gets its own file however small it is, so use
// PutAll for blocks that are known to be small.
func (s *Store) NewLargeBlockWithID(id namespace.BlockID) (*LargeBlockWriter, error) {
	return s.newLargeBlock(id, fmt.Sprintf("%s.%d%s", blockName(id), s.temps.Add(1), tmpSuffix))
}

func (s *Store) newLargeBlock(id namespace.BlockID, tmp string) (*LargeBlockWriter, error) {
	if err := s.Err(); err != nil {
		return nil, err
	}
	f, err := s.create(tmp)
	if err != nil {
		return nil, err
	}
	return &LargeBlockWriter{
		store: s, f: f, tmp: tmp, blk: namespace.Block{ID: id}, buf: make([]byte, 0, writeBufferBytes),
	}, nil
}

// Remaining returns the number of bytes that still fit in the block.
func (w *LargeBlockWriter) Remaining() int64 {
	return w.store.opts.BlockBytes - w.off - int64(len(w.buf))
}

// Write appends at most Remaining bytes. After an error, only Abort may be called.
func (w *LargeBlockWriter) Write(p []byte) (int, error) {
	if int64(len(p)) > w.Remaining() {
		return 0, fmt.Errorf("write exceeds the block size by %d bytes", int64(len(p))-w.Remaining())
	}
	done := len(p)
	for len(p) > 0 {
		n := min(len(p), cap(w.buf)-len(w.buf))
		w.buf = append(w.buf, p[:n]...)
		p = p[n:]
		if len(w.buf) == cap(w.buf) {
			if err := w.flush(); err != nil {
				return done - len(p), err
			}
		}
	}
	return done, nil
}

func (w *LargeBlockWriter) flush() error {
	for start := 0; start < len(w.buf); start += Chunk {
		w.sums = le.AppendUint32(w.sums, crc32.Checksum(w.buf[start:min(start+Chunk, len(w.buf))], castagnoli))
	}
	w.blk.CRC = crc32.Update(w.blk.CRC, castagnoli, w.buf)
	err := w.writeAt(w.buf, w.off)
	w.off += int64(len(w.buf))
	w.buf = w.buf[:0]
	return err
}

// writeAt writes to the block's file. It fails with ENOSPC while the remaining space is reserved
// for compaction.
func (w *LargeBlockWriter) writeAt(p []byte, off int64) error {
	try := func() error {
		if w.store.spaceKept.Load() {
			return syscall.ENOSPC
		}
		return w.store.writeAt(w.f, p, off)
	}
	err := try()
	if w.store.shouldRetryWrite(err) {
		err = try()
	}
	return err
}

// Finish completes and claims the block, which must not be empty. The block's content is durable on
// return, but its name is durable only after SyncFolder. If a block with the same ID, length and
// checksum already exists, Finish discards the new file and returns that block. If the existing
// block differs, the error matches ErrOtherContent. After an error, the file has been removed.
func (w *LargeBlockWriter) Finish() (namespace.Block, error) { return w.FinishIf(nil) }

// FinishIf is like Finish, but first passes the block to a callback, before the block is synced and
// renamed. If the callback returns an error, FinishIf discards the block and returns that error.
// The callback may be nil.
func (w *LargeBlockWriter) FinishIf(want func(namespace.Block) error) (namespace.Block, error) {
	done, err := w.complete(want)
	if done || err != nil {
		if aerr := w.Abort(); err != nil {
			return namespace.Block{}, errors.Join(err, aerr)
		}
		return w.blk, nil // the next Open removes any leftover file
	}
	if err := w.f.Close(); err != nil {
		return namespace.Block{}, errors.Join(w.store.setFailed("closing a block", err), w.store.disk.Remove(w.tmp))
	}
	done, err = w.publish()
	if err != nil {
		return namespace.Block{}, errors.Join(err, w.store.disk.Remove(w.tmp))
	}
	if done {
		_ = w.store.disk.Remove(w.tmp) // on failure, the next Open removes the file
	}
	return w.blk, nil
}

// complete makes the content durable. The "done" result is true if this was unnecessary because the
// block already exists.
func (w *LargeBlockWriter) complete(want func(namespace.Block) error) (done bool, err error) {
	if err := w.flush(); err != nil {
		return false, err
	}
	w.buf = nil
	w.blk.Length = uint32(w.off)
	if w.off == 0 {
		return false, errors.New("cannot store an empty block")
	}
	if want != nil {
		if err := want(w.blk); err != nil {
			return false, err
		}
	}
	if done, err := w.store.checkExisting(w.blk); done || err != nil {
		return done, err
	}
	if err := w.writeAt(encodeFooter(w.blk, w.sums), w.off); err != nil {
		return false, err
	}
	if err := w.f.Sync(); err != nil {
		return false, w.store.setFailed("syncing a block", err)
	}
	return false, nil
}

// publish renames the block into place. The "done" result is true if another writer stored the
// block first.
func (w *LargeBlockWriter) publish() (done bool, err error) {
	for {
		if free, err := w.renameIfFree(); free {
			return false, err
		}
		if done, err := w.store.checkExisting(w.blk); done || err != nil {
			return done, err
		}
	}
}

// renameIfFree renames the file into place unless the block already exists.
func (w *LargeBlockWriter) renameIfFree() (free bool, err error) {
	s := w.store
	s.mu.Lock() // rename the file and update the index atomically
	defer s.mu.Unlock()
	if _, taken := s.index.get(w.blk.ID); taken {
		return false, nil
	}
	if err := s.disk.Rename(w.tmp, blockName(w.blk.ID)); err != nil {
		return true, err
	}
	s.serial++
	s.index.set(w.blk.ID, location{length: w.blk.Length, serial: s.serial, claimed: true})
	s.diskBytes += w.off + footerSize(w.blk.Length)
	s.named.Add(1)
	return true, nil
}

// Abort discards the block and removes its file.
func (w *LargeBlockWriter) Abort() error {
	return errors.Join(w.f.Close(), w.store.disk.Remove(w.tmp))
}

// Release closes the block's file without removing it. The next Open removes it.
func (w *LargeBlockWriter) Release() error { return w.f.Close() }

// SyncFolder makes the names of all blocks finished so far durable.
func (s *Store) SyncFolder() error {
	if err := s.Err(); err != nil {
		return err
	}
	named := s.named.Load()
	if err := s.disk.SyncDir(blockDir); err != nil {
		return s.setFailed("syncing a block", err)
	}
	for {
		before := s.synced.Load()
		if before >= named || s.synced.CompareAndSwap(before, named) {
			return nil
		}
	}
}

// syncNames ensures that the directory entry for a block's file is durable.
func (s *Store) syncNames(at location) error {
	if at.segment != 0 || s.synced.Load() == s.named.Load() {
		return nil
	}
	return s.SyncFolder()
}
