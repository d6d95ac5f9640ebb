package stateful

import (
	"cmp"
	"context"
	"slices"

	"github.com/rainsql/rainsql/exec/state"
)

// newBits implements dag.NewBits. The row of a stored entry consists of just the bit mask. Each
// entry adds at least one bit, which limits the number of entries of a key.
func (o *Operator) newBits(ctx context.Context) error {
	in := o.inputs[0]
	var data []byte
	stored := deltaCursor{Cursor: in.stored} // a deltaCursor without a source acts as a plain cursor
	return o.eachKey(ctx, []*keySource{in.changedKeys()}, func(key []byte) error {
		seen, _ := unionOfMasks(&stored, key)
		arrived, last := unionOfMasks(in.delta, key)
		added := arrived &^ seen
		if err := cmp.Or(in.stored.Err(), in.delta.Err()); err != nil || added == 0 {
			return err
		}
		data = state.AppendInt(append(data[:0], last.Data[:last.RowAt]...), added)
		entry := withWeight(last, 1)
		entry.Data = data
		if err := in.section.Add(entry); err != nil {
			return err
		}
		row := last.Row()
		if mask, rest := state.ReadInt(row); mask != added {
			row = slices.Concat(data[last.RowAt:], rest)
		}
		return o.out.add(ctx, row, 1)
	})
}

// unionOfMasks returns the bits that are set in any entry of a key, and the key's last entry.
func unionOfMasks(c *deltaCursor, key []byte) (bits int64, last state.Entry) {
	for c.SeekKey(key); c.Next(); {
		mask, _ := state.ReadInt(c.Entry.Row())
		bits, last = bits|mask, c.Entry
	}
	return bits, last
}
