package stateful

import (
	"context"
	"errors"
)

// update implements dag.Update.
func (o *Operator) update(ctx context.Context) error {
	in := o.inputs[0]
	for in.delta.Seek(nil); in.delta.Next(); {
		if err := errors.Join(o.out.add(ctx, in.delta.Entry.Row(), in.delta.Entry.Weight), o.step(ctx)); err != nil {
			return err
		}
	}
	if in.spec.State == 0 {
		return nil
	}
	return in.storeDelta(ctx, o)
}

// snapshot implements dag.Snapshot.
func (o *Operator) snapshot(ctx context.Context) error {
	in := o.inputs[0]
	for v := range in.versions(onlyKey) {
		if v.after < 0 {
			return errMissingRow
		}
		if err := errors.Join(o.out.add(ctx, v.Row(), v.after), o.step(ctx)); err != nil {
			return err
		}
	}
	return in.storeDelta(ctx, o)
}

// diff implements dag.Diff.
func (o *Operator) diff(ctx context.Context) error {
	in := o.inputs[0]
	for v := range in.versions(onlyKey) {
		received := v.after - v.before
		change := withWeight(v.Entry, received-v.before)
		if err := errors.Join(in.section.Add(change), o.out.add(ctx, v.Row(), change.Weight), o.step(ctx)); err != nil {
			return err
		}
	}
	return nil
}
