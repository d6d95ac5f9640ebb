package sdfs

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// A contentWriter turns a stream of bytes into uncommitted blocks. It buffers at most one small
// block and one write buffer, and finishes each large block in the background while the next is
// written.
type contentWriter struct {
	store       *Store
	blocks      []namespace.Block
	small       []byte             // bytes that may become a small block
	file        BlockWriter        // the large block being written
	finishing   chan finishedBlock // the previous large block, while it is being finished
	hasNewFiles bool               // the block directory has new entries that need a sync
}

type finishedBlock struct {
	blk namespace.Block
	err error
}

// write appends bytes. After an error, only abort may be called.
func (st *contentWriter) write(ctx context.Context, p []byte) error {
	for len(p) > 0 {
		if st.file == nil {
			n := min(len(p), st.store.sizes.Small-len(st.small))
			st.small = append(st.small, p[:n]...)
			if p = p[n:]; len(p) == 0 {
				return nil
			}
			var err error
			if st.file, err = st.store.backend.NewBlock(ctx); err != nil {
				return err
			}
			if _, err := st.file.Write(st.small); err != nil {
				return err
			}
			st.small = st.small[:0]
		}
		n := int(min(int64(len(p)), st.file.Remaining()))
		if _, err := st.file.Write(p[:n]); err != nil {
			return err
		}
		p = p[n:]
		if st.file.Remaining() == 0 {
			if err := st.finish(); err != nil {
				return err
			}
		}
	}
	return nil
}

// finish waits for the previous large block and then finishes the current one in the background.
func (st *contentWriter) finish() error {
	if err := st.waitForBlock(); err != nil {
		return err
	}
	file, done := st.file, make(chan finishedBlock, 1)
	st.file, st.finishing = nil, done
	st.store.workers.Go(func() {
		blk, err := file.Finish()
		done <- finishedBlock{blk, err}
	})
	return nil
}

func (st *contentWriter) waitForBlock() error {
	if st.finishing == nil {
		return nil
	}
	f := <-st.finishing
	st.finishing = nil
	if f.err == nil {
		st.blocks = append(st.blocks, f.blk)
		st.hasNewFiles = true
	}
	return f.err
}

// maxBatchBytes limits the total size of the small blocks in one PutSmall call, since the backend
// copies them.
const maxBatchBytes = 4 << 20

// completeContents makes the data of all the writers durable. It batches their small blocks,
// because each backend call waits for the disk and, in a cluster, for other servers.
func (s *Store) completeContents(ctx context.Context, stages ...*contentWriter) error {
	for _, st := range stages {
		if err := st.completeLarge(ctx); err != nil {
			return err
		}
	}
	stages = slices.DeleteFunc(stages, func(st *contentWriter) bool { return len(st.small) == 0 })
	for len(stages) > 0 {
		var data [][]byte
		for size := 0; len(data) < len(stages); {
			small := stages[len(data)].small
			if size += len(small); size > maxBatchBytes && len(data) > 0 {
				break
			}
			data = append(data, small)
		}
		list, err := s.backend.PutSmall(ctx, data)
		if err != nil {
			return err
		}
		for i, blk := range list {
			stages[i].blocks = append(stages[i].blocks, blk)
			stages[i].small = nil
		}
		stages = stages[len(data):]
	}
	return nil
}

// completeLarge makes the large blocks durable.
func (st *contentWriter) completeLarge(ctx context.Context) error {
	if st.file != nil {
		if err := st.finish(); err != nil {
			return err
		}
	}
	if err := st.waitForBlock(); err != nil {
		return err
	}
	if st.hasNewFiles {
		if err := st.store.backend.SyncBlocks(ctx); err != nil {
			return err
		}
		st.hasNewFiles = false
	}
	return nil
}

// abort removes the blocks that were written.
func (st *contentWriter) abort() {
	_ = st.waitForBlock() // the block is being discarded anyway
	if st.file != nil {
		_ = st.file.Abort() // the next Open removes any leftovers
		st.file = nil
	}
	ids := make([]namespace.BlockID, len(st.blocks))
	for i, b := range st.blocks {
		ids[i] = b.ID
	}
	st.store.backend.Free(ids)
	st.blocks, st.small = nil, nil
}

// release closes the disk file being written after the store has been closed. It must touch nothing
// else, because another process may have opened the store.
func (st *contentWriter) release() {
	if st.file != nil {
		_ = st.file.Release() // the block is being abandoned
		st.file = nil
	}
}
