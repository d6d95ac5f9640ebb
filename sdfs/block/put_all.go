package block

import (
	"context"
	"errors"
	"fmt"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// ErrOtherContent means that an intact block with the same ID but different content already exists.
var ErrOtherContent = errors.New("the block already exists with different content")

// A SmallBlock is a small block with a caller-chosen ID.
type SmallBlock struct {
	ID   namespace.BlockID
	Data []byte // 1 to MaxSmall bytes
}

// PutAll stores small blocks under the given IDs and returns them in the same order. On return, all
// of them are durable and in the memory tier. They share one write and fsync with other pending
// puts, unless their total size is many megabytes. A block that already exists with the same length
// and checksum is not rewritten, so retries are safe. If an existing block differs, the error
// matches ErrOtherContent. PutAll copies the data.
//
// After an error, or if ctx is done first, any of the blocks may have been stored or may still be
// stored later. Calls may run concurrently, even for the same IDs.
func (s *Store) PutAll(ctx context.Context, small []SmallBlock) ([]namespace.Block, error) {
	for _, b := range small {
		if len(b.Data) == 0 || len(b.Data) > MaxSmall {
			return nil, fmt.Errorf("invalid small block size %d: must be between 1 and %d bytes", len(b.Data), MaxSmall)
		}
	}
	blocks, err := s.putAll(ctx, small)
	if s.shouldRetryWrite(err) {
		blocks, err = s.putAll(ctx, small)
	}
	return blocks, err
}

func (s *Store) putAll(ctx context.Context, small []SmallBlock) ([]namespace.Block, error) {
	blocks := make([]namespace.Block, len(small))
	puts := make([]*pendingPut, 0, len(small))
	for i, b := range small {
		rec, blk := encodeRecord(b.ID, b.Data)
		blocks[i] = blk
		// The writer goroutine repeats this check, but doing it here first avoids delaying the
		// writer.
		there, err := s.checkExisting(blk)
		if err != nil {
			return nil, err
		}
		if !there {
			puts = append(puts, &pendingPut{blk: blk, record: rec, hasGivenID: true, done: make(chan error, 1)})
		}
	}
	if err := s.submitAndWaitAll(ctx, puts); err != nil {
		return nil, err
	}
	return blocks, nil
}

// submitAndWaitAll queues puts, waits for all of them, and returns the first error.
func (s *Store) submitAndWaitAll(ctx context.Context, puts []*pendingPut) error {
	if err := s.Err(); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if len(puts) > 0 && !s.queue.Put(puts...) {
		return errClosed
	}
	var first error
	for _, p := range puts {
		select {
		case err := <-p.done:
			if first == nil {
				first = err
			}
		case <-ctx.Done():
			// Do not free the blocks as Put would, because another server may already have been
			// informed that they exist.
			return ctx.Err()
		}
	}
	return first
}

// checkExisting reports whether a block exists, is durable, and has the expected content. It reads
// the entire block. A damaged copy is quarantined so that the block about to be stored can replace
// it.
func (s *Store) checkExisting(b namespace.Block) (bool, error) {
	for {
		if _, ok := s.Has(b.ID); !ok {
			return false, nil
		}
		found, at, err := s.describe(b.ID)
		if err == nil && found == b && at.segment == 0 { // describe() read only the footer
			err = s.Verify(context.Background(), b)
		}
		var corrupt *CorruptError
		switch {
		case errors.As(err, &corrupt):
			taken, err := s.quarantine(b.ID, at, corrupt)
			if taken {
				s.reportDamage(corrupt)
			}
			if err != nil {
				return false, err
			}
		case err != nil:
			return false, err
		case found != b:
			return false,
				fmt.Errorf("%w: block %s has %d bytes with checksum %08x, expected %d bytes with checksum %08x",
					ErrOtherContent, b.ID, found.Length, found.CRC, b.Length, b.CRC)
		default:
			return true, s.syncNames(at)
		}
	}
}

// completeExisting completes the puts of blocks that already exist, and returns the puts that must
// be written. s.writeLock must be held.
func (s *Store) completeExisting(batch []*pendingPut) []*pendingPut {
	write := batch[:0:0]
	for _, p := range batch {
		if p.hasGivenID {
			if there, err := s.checkExisting(p.blk); there || err != nil {
				p.done <- err
				continue
			}
		}
		write = append(write, p)
	}
	return write
}
