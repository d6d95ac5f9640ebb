package task

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/op"
)

// taskOutputs sends every batch of a task to all of its outgoing edges.
type taskOutputs struct {
	to     []exchange.Sender
	meters []*Meter     // one per sender; nil if measurement is disabled
	clock  *stepClock   // the task's clock
	count  *taskCounter // the task's counters
}

func (f *taskOutputs) push(ctx context.Context, b *op.Batch) (op.Flow, error) {
	f.count.out.Add(int64(b.Len()))
	flow := op.Enough
	if len(f.to) == 0 { // a replay task has no outputs
		return op.More, nil
	}
	for i := range f.to {
		got, err := f.send(ctx, i, b)
		if err != nil {
			return op.Enough, err
		}
		if got == op.More {
			flow = op.More
		}
	}
	return flow, nil
}

func (f *taskOutputs) send(ctx context.Context, at int, b *op.Batch) (flow op.Flow, err error) {
	if f.meters == nil {
		return f.to[at].Send(ctx, b)
	}
	f.meters[at].countBatch(b)
	err = f.clock.measure(f.meters[at], func() error {
		flow, err = f.to[at].Send(ctx, b)
		return err
	})
	return flow, err
}

// sendSplitMark forwards a marker for the start or end of a split.
func (f *taskOutputs) sendSplitMark(ctx context.Context, m exchange.Message) error {
	for _, s := range f.to {
		say := s.EndSplit
		if m.Begins {
			say = s.BeginSplit
		}
		if err := say(ctx, m.Split); err != nil {
			return err
		}
	}
	return nil
}

// sendError forwards the error that ended a split. It returns false if the error would not reach
// every receiver.
func (f *taskOutputs) sendError(ctx context.Context, split int, cause error) bool {
	return len(f.to) > 0 &&
		!slices.ContainsFunc(f.to, func(s exchange.Sender) bool { return !s.Fail(ctx, split, cause) })
}

func (f *taskOutputs) close() {
	for _, s := range f.to {
		s.Close()
	}
}
