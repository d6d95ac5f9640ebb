package multi_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/multi"
)

// TestOpenedForOthers cancels a reader while it is opening a file or waiting for the file to be
// opened. It checks that other readers of that file are unaffected.
func TestOpenedForOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live := 0
		files := map[string]string{}
		var names []string
		for i := range 70 {
			names = append(names, fmt.Sprint(i, ".csv"))
			files[names[i]] = "a\n1\n"
		}
		inner := opener(files, &live)
		slow, gate := false, make(chan struct{})
		src, err := multi.Open(t.Context(), names, connect.Options{},
			func(ctx context.Context, name string, o connect.Options) (connect.Source, error) {
				if slow {
					select {
					case <-gate:
					case <-ctx.Done():
						return nil, context.Cause(ctx)
					}
				}
				return inner(ctx, name, o)
			})
		if err != nil {
			t.Fatal(err)
		}
		splits, err := src.Splits(0)
		if err != nil {
			t.Fatal(err)
		}
		slow = true // the first file was evicted, so it will be reopened
		enough := errors.New("enough")
		var ctxs [4]context.Context
		var cancels [4]context.CancelCauseFunc
		errs := make([]chan error, 4)
		for i := range 4 {
			ctxs[i], cancels[i] = context.WithCancelCause(t.Context())
			errs[i] = make(chan error, 1)
			go func() {
				r, err := src.Open(ctxs[i], splits[0], connect.Scan{
					Columns: []connect.Column{{Index: 0}}, Alloc: memory.DefaultAllocator,
				})
				if err == nil {
					err = r.Close()
				}
				errs[i] <- err
			}()
			synctest.Wait()
		}
		for _, i := range []int{2, 0} {
			cancels[i](enough)
			synctest.Wait()
			if err := <-errs[i]; !errors.Is(err, enough) {
				t.Errorf("reader %d: %v", i, err)
			}
		}
		close(gate)
		for _, i := range []int{1, 3} {
			if err := <-errs[i]; err != nil {
				t.Errorf("reader %d: %v", i, err)
			}
		}
		if err := src.Close(); err != nil || live != 0 {
			t.Errorf("%v, %d files are open", err, live)
		}
	})
}
