package blocks

import (
	"context"
	"errors"
	"fmt"

	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// These limits bound the small blocks that are waiting to be written, so that neither a slow disk
// nor a large number of writers can exhaust a server's memory.
const (
	maxQueuedBytes  = 64 << 20 // total queued bytes; further writes are rejected
	maxWritingBytes = 16 << 20 // bytes in the store's current and next batch
)

// errBusy is returned when too many blocks are already waiting for the disk.
var errBusy = errors.New("the disk cannot keep up with incoming writes")

// SmallBlock is a small block and its data.
type SmallBlock struct {
	Block namespace.Block
	Data  []byte
}

func totalSize(small []SmallBlock) (n int64) {
	for _, s := range small {
		n += int64(len(s.Data))
	}
	return n
}

// PutSmall durably stores small blocks. It fails immediately if more than 64 MB are waiting for the
// disk. If ctx is canceled, blocks not yet passed to the underlying store are dropped. The other
// blocks may still be written, so the caller must not modify their data afterward.
func (l *LocalStore) PutSmall(ctx context.Context, h WriteHeader, small []SmallBlock) error {
	size := totalSize(small)
	if now := l.queuedBytes.Add(size); now > maxQueuedBytes && now > size {
		l.queuedBytes.Add(-size)
		return fmt.Errorf("%w: %d MB of small blocks are waiting to be written", errBusy, now>>20)
	}
	list, err := l.prepareSmall(ctx, h, small)
	weight := min(size, maxWritingBytes)
	if err == nil {
		err = l.writeLimit.Acquire(ctx, weight)
	}
	if err != nil {
		l.queuedBytes.Add(-size)
		return err
	}
	ids := make([]namespace.BlockID, len(list))
	for i, s := range list {
		ids[i] = s.ID
	}
	l.recordOrigin(h, ids...)
	done := make(chan error, 1)
	go func() { // the write completes even if ctx is canceled
		_, err := l.store.PutAll(context.WithoutCancel(ctx), list)
		l.endPuts(ids...)
		l.writeLimit.Release(weight)
		l.queuedBytes.Add(-size)
		done <- l.translateDiskError(err)
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// prepareSmall checks that the write is allowed, verifies each block's length and checksum, and
// converts the blocks for the underlying store.
func (l *LocalStore) prepareSmall(ctx context.Context, h WriteHeader, small []SmallBlock) ([]block.SmallBlock, error) {
	if err := l.admitWrite(ctx, h); err != nil {
		return nil, err
	}
	list := make([]block.SmallBlock, len(small))
	for i, s := range small {
		if sum := checksum(s.Data); sum != s.Block.CRC || len(s.Data) != int(s.Block.Length) {
			return nil, fmt.Errorf("checksum mismatch for block %s: expected %08x, got %08x",
				s.Block.ID, s.Block.CRC, sum)
		}
		list[i] = block.SmallBlock{ID: s.Block.ID, Data: s.Data}
	}
	return list, nil
}
