package conntest

import (
	"context"
	"errors"
	"fmt"

	"github.com/rainsql/rainsql/connect"
)

// CheckCancelledRead reads the first batch of a source and checks the locations of its rows in the
// file. The batch must have two rows. CheckCancelledRead then cancels the read and checks that the
// read fails with the cancellation cause.
func CheckCancelledRead(ctx context.Context, src connect.Source, scan connect.Scan) (err error) {
	splits, err := src.Splits(0)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r, err := src.Open(ctx, splits[0], scan)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	b, err := r.Next()
	if err != nil {
		return err
	}
	defer b.Release()
	for row, want := range []int64{1, 2, 0} { // the third row is not in the batch
		if _, line := b.Origin.Locate(row); line != want {
			return fmt.Errorf("row %d of the batch is row %d of the file, not %d", row, line, want)
		}
	}
	cause := errors.New("enough")
	cancel(cause)
	if _, err := r.Next(); !errors.Is(err, cause) {
		return errors.Join(errors.New("the read did not fail with the context's cancellation cause"), err)
	}
	return nil
}
