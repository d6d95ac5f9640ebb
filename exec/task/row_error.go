package task

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/planner/dag"
)

// A rowError is an error caused by the rows of a split. Either the reader could not parse them, or
// an expression failed on one of them.
type rowError struct {
	stage *dag.Stage
	queue *splitQueue
	split int
	err   error
}

func (e *rowError) Error() string { return e.err.Error() }
func (e *rowError) Unwrap() error { return e.err }

// asRowError marks err as caused by a split that node n scanned. It returns cancellation errors
// unchanged.
func (t *task) asRowError(ctx context.Context, n *opNode, split int, err error) error {
	var fault *rowError
	switch {
	case err == nil, n.queue == nil, ctx.Err() != nil, errors.As(err, new(*connect.ProgramError)):
		return err // external programs must not be run again
	case !errors.As(err, &fault):
		fault = &rowError{split: split, err: err}
	}
	fault.stage, fault.queue = t.stage, n.queue
	return fault
}

// errSentToReceivers ends a task that has forwarded its error to the receivers of its rows.
var errSentToReceivers = errors.New("the error was forwarded to the downstream tasks")

// sendError forwards a row error to the receivers, which fail only if they need the bad row. The
// row might not be needed, because tasks read ahead and earlier splits may satisfy a LIMIT.
func (t *task) sendError(ctx context.Context, err error) error {
	var fault *rowError
	if errors.As(err, &fault) && t.out.sendError(ctx, fault.split, err) {
		return errSentToReceivers
	}
	return err
}

// firstRowError returns the first error of a source in row order. Tasks read splits concurrently,
// so the first error to occur is arbitrary. That error may also be a consequence of an earlier
// problem, such as a stray quote, that another task had not reached yet. firstRowError therefore
// reruns the few earlier, unfinished splits through the stage's operators. The stage's inputs from
// other stages are no longer available at that point.
func (r *execution) firstRowError(ctx context.Context, e *rowError) (err error) {
	left, err := e.queue.assigner.UnclaimedBefore(ctx, e.split)
	left = slices.DeleteFunc(left, func(i int) bool { return i < 0 || i >= e.split })
	runs := func(o dag.Op) bool { _, program := o.Spec.(*dag.Exec); return program }
	// external programs must not be run again
	if err != nil || len(left) == 0 || slices.ContainsFunc(e.stage.Ops, runs) {
		return e.err
	}
	again := &rereadLeaf{queue: e.queue, splits: left, stats: &Stats{}}
	t, err := r.buildTask(ctx, e.stage, 0, again)
	defer func() { err = errors.Join(err, t.close()) }()
	if err == nil {
		err = t.run(ctx, r.env)
	}
	var fault *rowError
	switch {
	case err == nil:
		return e.err
	case errors.As(err, &fault):
		return fault.err
	}
	return err
}

// A rereadLeaf reads the given splits in sequence.
type rereadLeaf struct {
	queue  *splitQueue
	splits []int
	inner  *scanLeaf
	stats  *Stats // counts the data that is reread
}

func (l *rereadLeaf) next(ctx context.Context) (exchange.Message, error) {
	for len(l.splits) > 0 {
		if l.inner == nil {
			r, err := l.queue.source.Open(ctx, l.queue.splits[l.splits[0]], l.queue.scan)
			if err != nil {
				return exchange.Message{}, err
			}
			l.inner = &scanLeaf{queue: l.queue, stats: l.stats, count: &taskCounter{}, reader: r, split: l.splits[0]}
		}
		m, err := l.inner.next(ctx)
		if err != nil || m.Batch != nil {
			return m, err
		}
		l.inner = nil
		l.splits = l.splits[1:]
	}
	return exchange.Message{}, io.EOF
}

func (l *rereadLeaf) close() error {
	if l.inner == nil {
		return nil
	}
	return l.inner.close()
}
