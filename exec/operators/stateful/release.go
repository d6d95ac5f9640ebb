package stateful

import (
	"bytes"
	"context"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/expr/vec"
)

// passOrHold splits a batch for a dag.Release. Rows that need not be stored are output immediately,
// and the rest are added to the operator's input.
func (o *Operator) passOrHold(ctx context.Context, b *op.Batch, out op.Output) error {
	in := o.inputs[0]
	key := b.Cols[in.spec.Keys[0]]
	times, valid := vec.Values[int64](key), vec.ValidityOf(key)
	passing, held := *b, *b
	passing.Sel, held.Sel = nil, nil
	for i := range b.Len() {
		if row := b.Row(i); valid.Null(int(row)) || !in.spec.Weighted && times[row] <= o.spec.Closing.Until {
			passing.Sel = append(passing.Sel, row)
		} else {
			held.Sel = append(held.Sel, row)
		}
	}
	if len(passing.Sel) > 0 {
		if !in.spec.Weighted {
			out = (&emitter{env: o.env, to: out}).withWeight(ctx, 1)
		}
		if _, err := out.Push(ctx, &passing); err != nil {
			return err
		}
	}
	if len(held.Sel) == 0 {
		return nil
	}
	return in.sorter.addBatch(ctx, &held, 1)
}

// release implements dag.Release. The released rows stay in the state until they are removed as
// expired.
func (o *Operator) release(ctx context.Context) error {
	in := o.inputs[0]
	sources, isDue := o.closingKeys(in.stored)
	if in.spec.Weighted {
		sources = append(sources, in.changedKeys())
	}
	err := o.eachKey(ctx, sources, func(key []byte) error {
		if !isDue(key[1:]) {
			return nil
		}
		for v := range in.versions(key) {
			if v.after < 0 && o.spec.Positive {
				continue
			}
			if err := o.out.add(ctx, v.Row(), v.after); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return in.storeDelta(ctx, o)
}

// closingKeys returns a source for the stored keys whose first column is in the operator's closing
// range, unless that range is empty. isClosed reports whether a key, without its key group, is in
// that range or before it.
func (o *Operator) closingKeys(stored *state.Cursor) (sources []*keySource, isClosed func(key []byte) bool) {
	c := o.spec.Closing
	until := state.AppendInt(nil, c.Until)
	isClosed = func(key []byte) bool { return bytes.Compare(key[:min(len(key), len(until))], until) <= 0 }
	if c.After < c.Until {
		sources = append(sources, o.storedKeys(stored, state.AppendInt(nil, c.After+1), isClosed))
	}
	return sources, isClosed
}
