package connector_test

import (
	"context"
	"errors"
	"io"
	"iter"
	"runtime"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
)

// A server locks a task to its OS thread once the task has run for a while. This can happen in the
// middle of a split, and the reader must keep working.
func TestReaderOnLockedThread(t *testing.T) {
	for _, calls := range []int{0, 1, 3, 4} {
		started, ended, rows := false, false, 0
		read := func(
			context.Context, connect.TableSplit, connect.Scan, *connect.Stats,
		) iter.Seq2[*connect.Batch, error] {
			return func(yield func(*connect.Batch, error) bool) {
				started = true
				defer func() { ended = true }()
				for i := 0; i < 3 && yield(&connect.Batch{Rows: 1}, nil); i++ {
				}
			}
		}
		source := connector.NewSource(nil, make([]connect.TableSplit, 1), read)
		r, err := source.Open(t.Context(), connect.Split{}, connect.Scan{})
		if err != nil {
			t.Fatal(err)
		}
		runtime.LockOSThread()
		for i := range calls {
			if b, err := r.Next(); err == nil {
				rows += b.Rows
			} else if i != 3 || !errors.Is(err, io.EOF) {
				t.Errorf("call %d: %v", i, err)
			}
		}
		err = r.Close()
		runtime.UnlockOSThread()
		if err != nil || rows != min(calls, 3) || started != (calls > 0) || ended != started {
			t.Errorf("after %d calls: %d rows, started %v, ended %v, error %v", calls, rows, started, ended, err)
		}
	}
}
