package stateful

import (
	"bytes"
	"context"
	"errors"

	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
)

// boundKey is the key under which a Hold operator stores the highest bound so far. It sorts after
// the keys of the rows, which are in key group 0. Storing the bound keeps it from moving backward,
// which would make the operator release a row twice.
var boundKey = []byte{1}

// hold implements dag.Hold.
func (o *Operator) hold(ctx context.Context) error {
	in := o.inputs[0]
	bound, err := o.evaluateBound()
	if err != nil {
		return err
	}
	var previous []byte
	if in.stored.SeekKey(boundKey); in.stored.Next() {
		if previous = in.stored.Entry.Row(); bytes.Compare(bound, previous) < 0 {
			bound = previous
		}
	}
	isPassed := func(key []byte) bool {
		order := bytes.Compare(key, bound)
		return order < 0 || order == 0 && o.spec.Inclusive
	}
	visited := false
	err = o.eachKey(ctx, append(o.keysToVisit(), o.storedKeys(in.stored, previous, isPassed)), func(key []byte) error {
		visited = true
		return o.holdRows(ctx, key, isPassed(key[1:]))
	})
	if err != nil || !visited || bytes.Equal(bound, previous) {
		return err
	}
	if previous != nil {
		err = in.section.Add(boundEntry(previous, -1))
	}
	return errors.Join(err, in.section.Add(boundEntry(bound, 1)))
}

func boundEntry(bound []byte, weight int64) state.Entry {
	return state.Entry{Data: append(bytes.Clone(boundKey), bound...), KeyEnd: 1, RowAt: 1, Weight: weight}
}

func (o *Operator) holdRows(ctx context.Context, key []byte, passed bool) error {
	in := o.inputs[0]
	for v := range in.versions(key) {
		stored, shown := v.after, v.before // the row's count in the new state, and in the previous output
		if passed {
			stored = 0
		}
		if o.spec.Replay {
			shown = 0
		}
		var change int64
		switch {
		case o.spec.Retract:
			change = stored - shown
		case passed:
			change = v.after // negative if a row that was released earlier is deleted
		}
		err := errors.Join(in.section.Add(withWeight(v.Entry, stored-v.before)), o.out.add(ctx, v.Row(), change))
		if err != nil {
			return err
		}
	}
	return nil
}

// evaluateBound returns the current bound, encoded as a key.
func (o *Operator) evaluateBound() ([]byte, error) {
	eval, err := expr.NewEvaluator(o.spec.Bound.Expr, o.env.Alloc, o.env.Eval)
	if err != nil {
		return nil, err
	}
	defer eval.Close()
	value, err := eval.Eval(expr.Input{Rows: 1}, nil)
	if err != nil {
		return nil, err
	}
	defer value.Release()
	return state.NewKeyEncoder(value, vec.SortOrder{})(nil, 0), nil
}
