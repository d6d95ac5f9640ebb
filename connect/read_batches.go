package connect

import (
	"context"
	"errors"
	"io"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

// ReadBatches calls the visit callback for each batch of the given splits, in order, until the
// callback returns an error. If that error is ErrEnough, ReadBatches stops and returns nil. The
// callback only borrows each batch.
func ReadBatches(ctx context.Context, src Source, splits []Split, scan Scan, visit func(*Batch) error) error {
	for _, split := range splits {
		r, err := src.Open(ctx, split, scan)
		if err != nil {
			return err
		}
		for err == nil {
			var b *Batch
			if b, err = r.Next(); err == nil {
				err = visit(b)
				b.Release()
			} else if errors.Is(err, io.EOF) {
				err = nil
				break
			}
		}
		if closeErr := r.Close(); errors.Is(err, ErrEnough) {
			return closeErr
		} else if err != nil || closeErr != nil {
			return errors.Join(err, closeErr)
		}
	}
	return nil
}

// CheckHasRows returns an error that matches ErrEmpty if a source has no rows.
func CheckHasRows(ctx context.Context, src Source) error {
	splits, err := src.Splits(0)
	if err != nil {
		return err
	}
	found := false
	err = ReadBatches(ctx, src, splits, Scan{Count: true, Alloc: memory.DefaultAllocator}, func(b *Batch) error {
		if found = b.Rows > 0; found {
			return ErrEnough
		}
		return nil
	})
	if err != nil || found {
		return err
	}
	return &Error{Msg: "no rows yet", Err: ErrEmpty}
}
