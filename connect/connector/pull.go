package connector

import (
	"fmt"
	"iter"
	"runtime/debug"

	"github.com/rainsql/rainsql/connect"
)

// pull is like iter.Pull2, but runs the sequence in an ordinary goroutine. The coroutine that
// iter.Pull2 uses would crash the process if its caller were later locked to an OS thread, which
// happens to long tasks on a server (see package turns). The sequence runs only during calls to the
// returned next and stop functions.
func pull(seq iter.Seq2[*connect.Batch, error]) (next func() (*connect.Batch, error, bool), stop func()) {
	type result struct {
		batch *connect.Batch
		err   error
	}
	var panicked any
	resume, results := make(chan struct{}), make(chan result)
	go func() {
		defer close(results)
		defer func() {
			if p := recover(); p != nil {
				panicked = fmt.Sprintf("%v\n%s", p, debug.Stack())
			}
		}()
		_, wanted := <-resume
		if !wanted {
			return
		}
		seq(func(b *connect.Batch, err error) bool {
			if wanted {
				results <- result{b, err}
				_, wanted = <-resume
			}
			return wanted
		})
	}()
	done := false
	receive := func() (*connect.Batch, error, bool) {
		r, ok := <-results
		if done = !ok; done && panicked != nil {
			panic(panicked)
		}
		return r.batch, r.err, ok
	}
	next = func() (*connect.Batch, error, bool) {
		if done {
			return nil, nil, false
		}
		resume <- struct{}{}
		return receive()
	}
	return next, func() {
		if !done {
			close(resume)
			_, _, _ = receive()
		}
	}
}
