package task

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"runtime/debug"
	"sync"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/planner/dag"
)

// A leaf is a source of a task's rows. Its next method returns the next message, or io.EOF.
type leaf interface {
	next(ctx context.Context) (exchange.Message, error)
	close() error
}

// rangeLeaf yields the numbers of range().
type rangeLeaf struct {
	at, to, step int64
	closed       bool // the range includes its upper bound
	columns      int
	mem          memory.Allocator
	stats        *Stats
	done         bool
}

func (l *rangeLeaf) next(ctx context.Context) (exchange.Message, error) {
	if ctx.Err() != nil {
		return exchange.Message{}, context.Cause(ctx)
	}
	n := l.nextBatchSize()
	if n == 0 {
		return exchange.Message{}, io.EOF
	}
	l.stats.Made.Add(int64(n))
	b := &op.Batch{Rows: n, Split: -1}
	if l.columns > 0 {
		f := vec.NewFixedBuilder[int64](l.mem, types.INT.Arrow(), n)
		for i := range f.Values {
			f.Values[i] = l.at + int64(i)*l.step
		}
		b.Cols = []arrow.Array{f.Finish()}
	}
	end := l.at + int64(n-1)*l.step
	if l.step > 0 && end > math.MaxInt64-l.step || l.step < 0 && end < math.MinInt64-l.step {
		l.done = true
	}
	l.at = end + l.step
	return exchange.Message{Batch: b, Split: -1}, nil
}

// nextBatchSize returns the number of values in the next batch.
func (l *rangeLeaf) nextBatchSize() int {
	from, to, step := uint64(l.at), uint64(l.to), uint64(l.step)
	behind := l.at > l.to
	if l.step < 0 {
		from, to, step, behind = to, from, -step, l.at < l.to
	}
	distance := to - from
	if !l.closed {
		behind = behind || distance == 0
		distance--
	}
	if l.done || behind {
		return 0
	}
	return int(min(distance/step, vec.MaxBatchRows-1)) + 1
}

func (*rangeLeaf) close() error { return nil }

// valuesLeaf yields a given number of rows, possibly zero, that have no columns.
type valuesLeaf struct {
	rows      int64
	batchRows int
	types     []types.Type
	mem       memory.Allocator
}

func (l *valuesLeaf) next(ctx context.Context) (exchange.Message, error) {
	if ctx.Err() != nil {
		return exchange.Message{}, context.Cause(ctx)
	}
	if l.rows == 0 {
		return exchange.Message{}, io.EOF
	}
	n := min(l.rows, int64(l.batchRows))
	l.rows -= n
	b := &op.Batch{Rows: int(n), Split: -1}
	for _, t := range l.types {
		b.Cols = append(b.Cols, array.MakeArrayOfNull(l.mem, t.Arrow(), int(n)))
	}
	return exchange.Message{Batch: b, Split: -1}, nil
}

func (*valuesLeaf) close() error { return nil }

// listingLeaf yields rows that are embedded in the graph.
type listingLeaf struct {
	spec      *dag.Listing
	batchRows int
	mem       memory.Allocator
	at        int
}

func (l *listingLeaf) next(ctx context.Context) (exchange.Message, error) {
	if ctx.Err() != nil {
		return exchange.Message{}, context.Cause(ctx)
	}
	n := min(len(l.spec.Cells)-l.at, l.batchRows)
	if n == 0 {
		return exchange.Message{}, io.EOF
	}
	cells := l.spec.Cells[l.at : l.at+n]
	l.at += n
	return exchange.Message{
		Batch: &op.Batch{
			Rows: n, Split: -1, Cols: listing.Columns(l.mem, l.spec.Schema, cells, l.spec.Chosen),
		}, Split: -1,
	}, nil
}

func (*listingLeaf) close() error { return nil }

// receiveLeaf yields the messages that arrive over an edge.
type receiveLeaf struct{ from exchange.Receiver }

// next returns the context's cause instead of io.EOF if the query was canceled. A task that fails
// or is stopped closes its edges after ctx is canceled. That must not be mistaken for the normal
// end of the rows.
func (l *receiveLeaf) next(ctx context.Context) (exchange.Message, error) {
	m, err := l.from.Next(ctx)
	if errors.Is(err, io.EOF) && ctx.Err() != nil {
		return m, context.Cause(ctx)
	}
	return m, err
}

func (l *receiveLeaf) close() error {
	l.from.Stop()
	return nil
}

// An asyncLeaf runs a leaf that may block on I/O in a separate goroutine.
type asyncLeaf struct {
	inner  leaf
	start  func() // starts the goroutine if it has not been started
	ch     chan asyncMessage
	cancel context.CancelFunc
	ended  chan struct{}
	over   bool // the task has received EOF or an error; accessed only by the task
}

type asyncMessage struct {
	exchange.Message
	err error
}

// asyncBatches is the number of batches that a reader queues ahead of its task.
const asyncBatches = 2

// newAsyncLeaf returns a leaf that reads nothing until start or next is called.
func newAsyncLeaf(ctx context.Context, inner leaf) *asyncLeaf {
	ctx, cancel := context.WithCancel(ctx)
	p := &asyncLeaf{inner: inner, ch: make(chan asyncMessage, asyncBatches), cancel: cancel, ended: make(chan struct{})}
	p.start = sync.OnceFunc(func() { go p.run(ctx) })
	return p
}

func (p *asyncLeaf) run(ctx context.Context) {
	defer close(p.ended)
	defer close(p.ch)
	turn := turns.Of(ctx)
	defer turn.Release()
	for {
		turn.Yield(ctx)
		m, err := recoverPanic(ctx, p.inner.next)
		if len(p.ch) == cap(p.ch) {
			turn.Release()
		}
		select {
		case p.ch <- asyncMessage{m, err}:
		case <-ctx.Done():
			if m.Batch != nil {
				m.Batch.Release()
			}
			return
		}
		if err != nil {
			return
		}
	}
}

// recoverPanic calls the given function and converts a panic into an error, so that a corrupt file
// cannot crash the process.
func recoverPanic(
	ctx context.Context, next func(context.Context) (exchange.Message, error),
) (m exchange.Message, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = PanicError(r)
		}
	}()
	return next(ctx)
}

// PanicError converts a recovered panic into an error. To capture the stack, it must be called from
// the function that called recover.
func PanicError(r any) error {
	return &InternalError{Reason: fmt.Sprint(r), Stack: string(debug.Stack())}
}

// An InternalError is a panic that was recovered in a task. It indicates a bug in rainsql.
type InternalError struct {
	Reason string
	Stack  string
}

// Error returns the message for the user. It omits the stack, which is only logged.
func (e *InternalError) Error() string {
	return "internal error: " + e.Reason + "; this is a bug, please report it with the query"
}

// ErrorKind implements errkind.Classified.
func (e *InternalError) ErrorKind() errkind.Kind { return errkind.Internal }

func (p *asyncLeaf) next(ctx context.Context) (exchange.Message, error) {
	p.start()
	if len(p.ch) == 0 {
		turns.Of(ctx).Release()
		defer turns.Of(ctx).Resume()
	}
	select {
	case m, ok := <-p.ch:
		if !ok && !p.over { // the reader was canceled before the end of its rows
			return exchange.Message{}, cmp.Or(context.Cause(ctx), context.Canceled)
		}
		if !ok {
			return exchange.Message{}, io.EOF
		}
		p.over = m.err != nil
		return m.Message, m.err
	case <-ctx.Done():
		return exchange.Message{}, context.Cause(ctx)
	}
}

func (p *asyncLeaf) close() error {
	p.cancel()
	p.start() // a canceled reader ends at once
	<-p.ended
	for m := range p.ch {
		if m.Batch != nil {
			m.Batch.Release()
		}
	}
	return p.inner.close()
}
