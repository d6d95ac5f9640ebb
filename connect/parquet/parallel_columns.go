package parquet

import (
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/vec"
)

// minParallelRows is the minimum number of rows that justifies starting a goroutine for a column.
// It is also the step size when columns are encoded in parallel.
const minParallelRows = 8 * rowsPerStep

// rowsBeforeCheck returns the number of rows to append between checks of the row group limits.
// Unless the rows are large, the result is big enough to encode the columns in parallel.
func (s *Sink) rowsBeforeCheck(cols []arrow.Array, rows int) int {
	if rows < minParallelRows/2 || len(cols) < 2 || runtime.GOMAXPROCS(0) < 2 {
		return rowsPerStep
	}
	var bytes int64
	for _, c := range cols {
		bytes += vec.Bytes(c)
	}
	if bytes > groupBytes/4 {
		return rowsPerStep
	}
	return minParallelRows
}

// append adds rows to each column. It returns the error of the first column that fails.
func (s *Sink) append(cols []arrow.Array, from, n int) error {
	errs := make([]error, len(cols))
	one := func(i int) {
		part := array.NewSlice(cols[i], int64(from), int64(from+n))
		defer part.Release()
		errs[i] = s.cols[i].append(part, n)
	}
	if n <= rowsPerStep {
		for i := range cols {
			if one(i); errs[i] != nil {
				break
			}
		}
	} else {
		runParallel(len(cols), one)
	}
	for i, err := range errs {
		if err != nil {
			return s.locateError(i, err)
		}
	}
	return nil
}

// runParallel calls f concurrently for each index from 0 through n-1. A panic in f is propagated to
// the caller.
func runParallel(n int, f func(i int)) {
	var next atomic.Int64
	var all sync.WaitGroup
	var fault atomic.Pointer[any]
	work := func() {
		defer func() {
			if p := recover(); p != nil {
				fault.Store(&p)
			}
		}()
		for i := next.Add(1) - 1; i < int64(n); i = next.Add(1) - 1 {
			f(int(i))
		}
	}
	for range min(n, runtime.GOMAXPROCS(0)) - 1 {
		all.Go(work)
	}
	work()
	all.Wait()
	if p := fault.Load(); p != nil {
		panic(*p)
	}
}
