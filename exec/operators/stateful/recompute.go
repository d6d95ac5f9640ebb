package stateful

import (
	"bytes"
	"context"
	"errors"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/state"
)

// A recomputer implements dag.Recompute.
type recomputer struct {
	*Operator
	in            *input
	before, after *feed
	fresh         *feed   // for keys without stored rows, whose output needs no comparison; may be nil
	changes       *sorter // new output minus old output, for the keys of the current chunk
	trims         bool    // drop rows beyond the limit from the state

	// The following are nil unless the output is stored.
	storedOutput  *state.Cursor
	outputSection *state.SectionWriter
}

func (o *Operator) recompute(ctx context.Context) (err error) {
	in := o.inputs[0]
	r := &recomputer{Operator: o, in: in, trims: in.spec.Limit > 0 && !in.spec.Weighted}
	r.changes = o.newSorter(layout{columns: len(o.spec.Out), keys: o.spec.OutputKeys})
	added := r.changes.signed(ctx, 1)
	if o.spec.Replay {
		added = both(ctx, added, o.out.withWeight(ctx, 1))
	}
	r.before = o.newFeed(o.spec.Body, in.spec.Types, r.changes.signed(ctx, -1))
	r.after = o.newFeed(o.spec.Body, in.spec.Types, added)
	if id := o.spec.OutputState; id != 0 {
		if r.storedOutput, err = o.task.Stored.Cursor(id); err != nil {
			return err
		}
		r.outputSection = o.task.Changes.Section(id)
	} else if !o.spec.Total && !o.spec.Replay {
		r.fresh = o.newFeed(o.spec.Body, in.spec.Types, o.out.withWeight(ctx, 1))
	}
	if err := r.visitKeys(ctx); err != nil {
		return err
	}
	if r.storedOutput != nil {
		if err := errors.Join(r.storedOutput.Err(), r.outputSection.Close()); err != nil {
			return err
		}
	}
	if r.trims {
		return nil
	}
	return in.storeDelta(ctx, o)
}

func both(ctx context.Context, first, second op.Output) op.Output {
	return op.OutputFunc(func(b *op.Batch) error {
		_, err := first.Push(ctx, b)
		if err == nil {
			_, err = second.Push(ctx, b)
		}
		return err
	})
}

// onlyKey is the key of all rows in a state without key columns.
var onlyKey = []byte{0}

func (r *recomputer) visitKeys(ctx context.Context) (err error) {
	sources := r.keysToVisit()
	if !r.spec.Total {
		err = r.eachKey(ctx, sources, func(key []byte) error { return r.visit(ctx, key) })
	} else if sources[0].key != nil || r.spec.Replay || !r.hasStoredOutput(onlyKey) {
		if err = r.after.body.start(ctx); err == nil { // the body must run even if there are no input rows
			err = r.visit(ctx, onlyKey)
		}
	}
	if err != nil {
		return err
	}
	return r.endChunk(ctx)
}

func (r *recomputer) hasStoredOutput(key []byte) bool {
	if r.storedOutput == nil {
		return false
	}
	r.storedOutput.SeekKey(key)
	return r.storedOutput.Next()
}

func (r *recomputer) visit(ctx context.Context, key []byte) error {
	oldRows := rowLimit{left: r.in.spec.Limit, unlimited: r.in.spec.Limit == 0, ties: r.in.spec.Ties}
	newRows, next := oldRows, r.after
	if r.in.stored.SeekKey(key); r.fresh != nil && !r.in.stored.Next() {
		next = r.fresh
	}
	for v := range r.in.versions(key) {
		if v.after < 0 {
			return errMissingRow
		}
		before, after := oldRows.take(&v.Entry, v.before), newRows.take(&v.Entry, v.after)
		if oldRows.reached && newRows.reached {
			break
		}
		err := next.add(ctx, v.Row(), after)
		if err == nil && r.storedOutput == nil && !r.spec.Replay {
			err = r.before.add(ctx, v.Row(), before)
		}
		if err == nil && r.trims {
			err = r.in.section.Add(withWeight(v.Entry, after-v.before))
		}
		if err != nil {
			return err
		}
	}
	if r.storedOutput != nil {
		for r.storedOutput.SeekKey(key); r.storedOutput.Next(); {
			e := r.storedOutput.Entry
			if err := r.changes.add(ctx, withWeight(e, -e.Weight)); err != nil {
				return err
			}
		}
	}
	if r.before.total+next.total < chunkRows {
		return nil
	}
	return r.endChunk(ctx)
}

func (r *recomputer) endChunk(ctx context.Context) error {
	if err := r.before.finish(ctx); err != nil {
		return err
	}
	if err := r.after.finish(ctx); err != nil {
		return err
	}
	if r.fresh != nil {
		if err := r.fresh.finish(ctx); err != nil {
			return err
		}
	}
	return r.changes.drain(ctx, func(e state.Entry) error {
		if r.outputSection != nil {
			if err := r.outputSection.Add(e); err != nil {
				return err
			}
		}
		if r.spec.Replay {
			return nil
		}
		return r.out.add(ctx, e.Row(), e.Weight)
	})
}

// A rowLimit selects the first rows of a key. See dag.StateInput.Limit.
type rowLimit struct {
	left            int64
	unlimited, ties bool
	last            []byte // sort keys of the last row taken
	reached         bool   // the limit has been reached, so no later row is selected
}

// take returns how many copies of the next row fit within the limit, given the number of copies
// available.
func (l *rowLimit) take(e *state.Entry, copies int64) int64 {
	order := e.Data[e.KeyEnd:e.RowAt]
	switch {
	case l.unlimited:
		return copies
	case l.left <= 0 && !(l.ties && bytes.Equal(order, l.last)):
		l.reached = true
		return 0
	case !l.ties:
		copies = min(copies, l.left)
	}
	if copies > 0 {
		l.left, l.last = l.left-copies, order
	}
	return copies
}

// firstRows implements dag.FirstRow.
func (o *Operator) firstRows(ctx context.Context) error {
	in := o.inputs[0]
	return o.eachKey(ctx, []*keySource{in.changedKeys()}, func(key []byte) error {
		if in.stored.SeekKey(key); in.stored.Next() {
			return nil
		}
		if in.delta.SeekKey(key); !in.delta.Next() {
			return in.delta.Err()
		}
		stored := withWeight(in.delta.Entry, 1)
		stored.Data = stored.Data[:stored.RowAt]
		if err := in.section.Add(stored); err != nil {
			return err
		}
		return o.out.add(ctx, in.delta.Entry.Row(), 1)
	})
}
