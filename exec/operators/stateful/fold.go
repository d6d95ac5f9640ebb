package stateful

import (
	"context"

	"github.com/rainsql/rainsql/exec/state"
)

// A folding holds the working state of an operator that implements dag.Fold.
type folding struct {
	*Operator
	in            *input
	merge         *feed
	before, after *feed                 // these feeds compute the old and the new results
	isClosed      func(key []byte) bool // see closingKeys
	// fresh is used instead of the "after" feed when the chunk's results are all new, so that none
	// of them replaces an earlier result.
	fresh       *feed
	replaces    bool
	mergedBytes int

	// These sorters hold rows only for the keys of the current chunk.
	merged  *sorter // new stored rows
	updates *sorter // new stored rows minus old ones
	changes *sorter // new results minus old ones
}

// maxMergedBytes is the size at which a chunk ends early. It matters for large aggregate states,
// such as those of list and median.
const maxMergedBytes = 4 << 20

func (o *Operator) fold(ctx context.Context) error {
	in := o.inputs[0]
	f := &folding{
		Operator: o, in: in, updates: o.newSorter(layoutOf(in.spec)),
		changes: o.newSorter(layout{columns: len(o.spec.Out)}),
	}
	if f.merged = f.updates; !f.followsUpdates() {
		f.merged = o.newSorter(layoutOf(in.spec))
	}
	f.merge = o.newFeed(o.spec.Merge, in.spec.Types, f.merged.signed(ctx, 1))
	f.before = o.newFeed(o.spec.Body, in.spec.Types, f.changes.signed(ctx, -1))
	f.after = o.newFeed(o.spec.Body, in.spec.Types, f.changes.signed(ctx, 1))
	f.fresh = o.newFeed(o.spec.Body, in.spec.Types, o.out.withWeight(ctx, 1))
	sources := o.keysToVisit()
	if f.isClosed = func([]byte) bool { return false }; o.spec.Closing != nil {
		var closing []*keySource
		closing, f.isClosed = o.closingKeys(in.stored)
		sources = append(sources, closing...)
	}
	if err := o.eachKey(ctx, sources, func(key []byte) error { return f.visit(ctx, key) }); err != nil {
		return err
	}
	return f.endChunk(ctx)
}

// followsUpdates reports whether the output changes when, and only when, the stored rows change.
func (f *folding) followsUpdates() bool { return f.spec.Closing == nil && !f.spec.Replay }

// visit passes a key's stored row to the merge body, followed by the key's input rows.
func (f *folding) visit(ctx context.Context, key []byte) error {
	rows := f.merge
	if f.isClosed(key[1:]) { // the key is closed, so store nothing and let the result body merge the rows
		rows = f.fresh
	}
	for f.in.stored.SeekKey(key); f.in.stored.Next(); {
		e := f.in.stored.Entry
		if e.Weight != 1 {
			return errMissingRow
		}
		f.replaces = f.followsUpdates()
		if err := f.updates.add(ctx, withWeight(e, -1)); err != nil {
			return err
		}
		if err := f.addRow(ctx, rows, e.Row()); err != nil {
			return err
		}
	}
	for f.in.delta.SeekKey(key); f.in.delta.Next(); {
		if err := f.addRow(ctx, rows, f.in.delta.Entry.Row()); err != nil {
			return err
		}
	}
	if rows.total < chunkRows && f.mergedBytes < maxMergedBytes {
		return nil
	}
	return f.endChunk(ctx)
}

func (f *folding) addRow(ctx context.Context, to *feed, row []byte) error {
	f.mergedBytes += len(row)
	return to.add(ctx, row, 1)
}

func (f *folding) endChunk(ctx context.Context) error {
	f.mergedBytes = 0
	err := f.merge.finish(ctx)
	if err == nil && !f.followsUpdates() {
		err = f.merged.drain(ctx, func(e state.Entry) error { return f.keep(ctx, e) })
	}
	if err == nil {
		err = f.updates.drain(ctx, func(e state.Entry) error { return f.store(ctx, e) })
	}
	if err == nil {
		err = f.before.finish(ctx)
	}
	if err == nil {
		err = f.after.finish(ctx)
	}
	if f.replaces = false; err == nil {
		err = f.fresh.finish(ctx)
	}
	if err != nil {
		return err
	}
	return f.changes.drain(ctx, f.out.addEntry(ctx))
}

// addResult outputs the result for a merged row.
func (f *folding) addResult(ctx context.Context, row []byte) error {
	if f.replaces {
		return f.after.add(ctx, row, 1)
	}
	return f.fresh.add(ctx, row, 1)
}

// keep writes a merged row to the state. The row belongs to an open window or to an operator that
// replays its results.
func (f *folding) keep(ctx context.Context, e state.Entry) error {
	if f.spec.Closing == nil {
		if err := f.addResult(ctx, e.Row()); err != nil {
			return err
		}
	}
	return f.updates.add(ctx, e)
}

func (f *folding) store(ctx context.Context, e state.Entry) error {
	switch err := f.in.section.Add(e); {
	case err != nil || !f.followsUpdates():
		return err
	case e.Weight < 0:
		return f.before.add(ctx, e.Row(), 1)
	}
	return f.addResult(ctx, e.Row())
}
