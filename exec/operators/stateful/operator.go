// Package stateful implements the operators that keep state between the epochs of a continuous
// query. dag.Rule specifies what each of them computes.
//
// Every operator works in two steps. It first encodes and sorts the epoch's input, spilling if
// necessary. It then walks through the keys in order, reads the stored rows of each key, and writes
// the changes to its section of the epoch's run (see package state). The relational work is done by
// bodies, which are ordinary bounded operators, so a stream has the same semantics as a bounded
// query by construction.
//
// Every row that an operator outputs belongs to the old result or to the new one. Later expressions
// therefore cannot fail on a transient value, such as a count that is briefly zero.
package stateful

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/dag"
)

// Task holds what an operator needs from the task that runs it.
type Task struct {
	Index, Count int // the task's index, and the number of tasks in its stage
	Stored       *state.Reader
	Changes      *state.RunWriter
	NewOperator  func(dag.Spec) op.Operator // creates an operator of a body
}

// Operator is the operator for a dag.Stateful.
type Operator struct {
	spec *dag.Stateful
	task Task
	env  *op.Env

	inputs   []*input
	direct   *directJoin // nil unless the spec has a direct join
	finished int
	out      *emitter
	steps    int
	closers  []func() error
}

// New returns the operator for spec.
func New(spec *dag.Stateful, task Task) *Operator { return &Operator{spec: spec, task: task} }

// Open implements op.Operator.
func (o *Operator) Open(_ context.Context, env *op.Env) (err error) {
	o.env = env
	for i := range o.spec.Inputs {
		spec := &o.spec.Inputs[i]
		layout := layoutOf(spec)
		switch o.spec.Rule {
		case dag.Fold:
			layout.inArrivalOrder = true
		case dag.Hold:
			layout.ungrouped = true
		case dag.DeltaJoin:
			layout.joinSide = byte(i + 1)
		}
		in := &input{spec: spec, sorter: o.newSorter(layout)}
		if o.inputs = append(o.inputs, in); spec.Limit > 0 && !spec.Weighted {
			in.sorter.keepFirst(spec)
		}
	}
	if o.spec.Direct != nil {
		o.direct, err = o.newDirectJoin()
	}
	return err
}

// Push implements op.Operator. It always asks for more, because the state must be complete even if
// the output is not needed.
func (o *Operator) Push(ctx context.Context, input int, b *op.Batch, out op.Output) (op.Flow, error) {
	if o.direct != nil {
		return op.More, o.direct.push(ctx, input, b, out)
	}
	if o.spec.Rule == dag.Release {
		return op.More, o.passOrHold(ctx, b, out)
	}
	return op.More, o.inputs[input].sorter.addBatch(ctx, b, 1)
}

// Finish implements op.Operator.
func (o *Operator) Finish(ctx context.Context, input int, out op.Output) error {
	if o.direct != nil {
		if err := o.direct.finish(ctx, input, out); err != nil {
			return err
		}
	}
	if o.finished++; o.finished < len(o.inputs) {
		return nil
	}
	for _, in := range o.inputs {
		if err := in.open(ctx, o.task); err != nil {
			return err
		}
	}
	o.out = &emitter{env: o.env, types: o.spec.Out, to: out, weighted: true}
	err := o.apply(ctx)
	for _, in := range o.inputs {
		err = errors.Join(err, in.stored.Err(), in.delta.Err())
	}
	if err == nil {
		err = o.out.flush(ctx)
	}
	for _, in := range o.inputs {
		if err == nil {
			err = in.section.Close()
		}
	}
	return errors.Join(err, o.Close()) // later operators may need the memory
}

func (o *Operator) apply(ctx context.Context) error {
	switch o.spec.Rule {
	case dag.Recompute:
		return o.recompute(ctx)
	case dag.Fold:
		return o.fold(ctx)
	case dag.FirstRow:
		return o.firstRows(ctx)
	case dag.NewBits:
		return o.newBits(ctx)
	case dag.Hold:
		return o.hold(ctx)
	case dag.Release:
		return o.release(ctx)
	case dag.Carry:
		return o.carry(ctx)
	case dag.DeltaJoin:
		return o.join(ctx)
	case dag.Update:
		return o.update(ctx)
	case dag.Snapshot:
		return o.snapshot(ctx)
	}
	return o.diff(ctx)
}

// step must be called for each key or row. It periodically checks for cancellation and lets other
// queries run.
func (o *Operator) step(ctx context.Context) error {
	if o.steps++; o.steps%1024 != 0 {
		return nil
	}
	turns.Of(ctx).Yield(ctx)
	return context.Cause(ctx)
}

// Close implements op.Operator.
func (o *Operator) Close() (err error) {
	for _, c := range o.closers {
		err = errors.Join(err, c())
	}
	o.closers, o.inputs = nil, nil
	return err
}

var errMissingRow = errkind.Internal.New("internal: a continuous query deleted a row that is not in its state")
