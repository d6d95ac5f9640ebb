package stateful

import (
	"context"
	"errors"
	"math"

	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/planner/dag"
)

// A carrier implements dag.Carry.
type carrier struct {
	*Operator
	in           *input
	rows         *feed
	output, keep *body
	updates      *sorter // the current chunk's state changes: rows to keep minus rows already stored

	// The following fields are nil if the operator has no timers. A timer is stored as an entry
	// whose key is the firing time and whose row is the key to wake up. The entry belongs to the
	// key group of the key to wake up.
	dueTimes *sorter // the times of the kept rows, by key, for the current chunk
	timers   *sorter
}

func (o *Operator) carry(ctx context.Context) error {
	in := o.inputs[0]
	c := &carrier{Operator: o, in: in, updates: o.newSorter(layoutOf(in.spec))}
	kept := c.updates.signed(ctx, 1)
	sources := []*keySource{in.changedKeys()}
	if at := o.spec.Timer; at != nil {
		c.dueTimes = o.newSorter(layout{keys: in.spec.Keys, order: []dag.SortKey{{Column: *at, NullsFirst: true}}})
		c.timers, kept = o.newSorter(layout{}), both(ctx, kept, c.dueTimes.signed(ctx, 1))
		due, err := c.dueKeys(ctx)
		if err != nil {
			return err
		}
		sources = append(sources, due)
	}
	c.output, c.keep = o.newBody(o.spec.Body, o.out.withWeight(ctx, 1)), o.newBody(o.spec.Merge, kept)
	c.rows = o.newFeed(o.spec.Prepare, in.spec.Types, both(ctx, c.output, c.keep))
	err := o.eachKey(ctx, sources, func(key []byte) error { return c.visit(ctx, key) })
	if err == nil {
		err = c.endChunk(ctx)
	}
	if err != nil || c.timers == nil {
		return err
	}
	section := o.task.Changes.Section(o.spec.TimerState)
	section.DropExpired(math.MinInt64) // drops timers with a NULL time, which sorts before MinInt64
	if err := c.timers.drain(ctx, section.Add); err != nil {
		return err
	}
	return section.Close()
}

// dueKeys returns the keys whose timers fire in this epoch. Timers are never canceled, so a key may
// have nothing to do.
func (c *carrier) dueKeys(ctx context.Context) (*keySource, error) {
	if c.spec.Closing.Until == math.MaxInt64 {
		return c.storedKeys(c.in.stored, nil, allKeys), nil
	}
	timers, err := c.task.Stored.Cursor(c.spec.TimerState)
	if err != nil {
		return nil, err
	}
	keys := c.newSorter(layout{})
	times, _ := c.closingKeys(timers)
	err = c.eachKey(ctx, times, func(time []byte) error {
		for timers.SeekKey(time); timers.Next(); {
			key := timers.Entry.Row()
			if err := keys.add(ctx, state.Entry{Data: key, KeyEnd: len(key), RowAt: len(key), Weight: 1}); err != nil {
				return err
			}
		}
		return timers.Err()
	})
	if err != nil {
		return nil, err
	}
	sorted, err := keys.buffer.Sort(ctx)
	if err != nil {
		return nil, err
	}
	return keysOf(sorted, nil), nil
}

func (c *carrier) visit(ctx context.Context, key []byte) error {
	for v := range c.in.versions(key) {
		if v.before != 0 {
			if err := c.updates.add(ctx, withWeight(v.Entry, -v.before)); err != nil {
				return err
			}
		}
		if err := c.rows.add(ctx, v.Row(), v.after); err != nil {
			return err
		}
	}
	if c.rows.total < chunkRows {
		return nil
	}
	return c.endChunk(ctx)
}

func (c *carrier) endChunk(ctx context.Context) error {
	if err := c.rows.finish(ctx); err != nil {
		return err
	}
	if err := errors.Join(c.output.finish(ctx), c.keep.finish(ctx)); err != nil {
		return err
	}
	if err := c.updates.drain(ctx, c.in.section.Add); err != nil || c.timers == nil {
		return err
	}
	var data []byte
	return c.dueTimes.drain(ctx, func(e state.Entry) error {
		time := e.Data[e.KeyEnd:e.RowAt]
		data = append(append(append(append(data[:0], e.Data[0]), time...), time...), e.Key()...)
		return c.timers.add(ctx, state.Entry{Data: data, KeyEnd: 1 + len(time), RowAt: 1 + 2*len(time), Weight: 1})
	})
}
