package exchange

import (
	"context"
	"io"
)

// An arrivalReceiver returns messages in arrival order.
type arrivalReceiver struct{ from messageQueue }

func (r *arrivalReceiver) Next(ctx context.Context) (Message, error) {
	m, ok, err := r.from.receive(ctx)
	if err != nil {
		return Message{}, err
	}
	if !ok {
		return Message{}, io.EOF
	}
	return m, m.Err
}

func (r *arrivalReceiver) Stop() {
	r.from.stop()
	r.from.drain()
}

// A splitOrderReceiver merges the rows of many tasks in split order. Each split is read by one
// task, and each task reads its splits in ascending order, so the next message is the one with the
// lowest split. A task that runs ahead blocks when its channel is full, which bounds the buffering.
//
// Tasks announce each split before they have any rows for it. Otherwise, if a filter dropped all
// rows of a split, the other tasks' rows would have to wait for the end of that split. That could
// deadlock, because the split's task might be waiting for those other tasks in another exchange.
type splitOrderReceiver struct {
	from  []*pipe
	heads []*Message // next message from each producer, or nil if not received yet
	ended []bool
}

func newSplitOrderReceiver(from []*pipe) *splitOrderReceiver {
	return &splitOrderReceiver{from: from, heads: make([]*Message, len(from)), ended: make([]bool, len(from))}
}

func (r *splitOrderReceiver) Next(ctx context.Context) (Message, error) {
	for {
		if err := r.waitForHeads(ctx); err != nil {
			return Message{}, err
		}
		first := -1
		for i, h := range r.heads {
			if h != nil && (first < 0 || h.Split < r.heads[first].Split) {
				first = i
			}
		}
		if first < 0 {
			return Message{}, io.EOF
		}
		m := *r.heads[first]
		r.heads[first] = nil
		if m.Batch != nil || m.Err != nil {
			return m, m.Err
		}
	}
}

// waitForHeads waits for the next message from every unfinished producer.
func (r *splitOrderReceiver) waitForHeads(ctx context.Context) error {
	for i, p := range r.from {
		if r.heads[i] != nil || r.ended[i] {
			continue
		}
		m, ok, err := p.receive(ctx)
		if err != nil {
			return err
		}
		if !ok {
			r.ended[i] = true
			continue
		}
		r.heads[i] = &m
	}
	return nil
}

func (r *splitOrderReceiver) Stop() {
	for i, p := range r.from {
		p.stop()
		if h := r.heads[i]; h != nil {
			h.Release()
			r.heads[i] = nil
		}
		p.drain()
	}
}
