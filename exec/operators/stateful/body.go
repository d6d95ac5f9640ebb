package stateful

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// chunkRows is the target number of rows for one run of a body. Once the target is reached, the run
// ends at the next key boundary. The value is large enough to amortize the cost of starting the
// operators, and small enough to keep their tables in the CPU cache.
const chunkRows = 8192

// A body runs a dag.Body repeatedly. A run starts when the first batch is pushed, and ends when the
// finish method is called.
type body struct {
	spec  dag.Body
	owner *Operator
	out   op.Output
	links []*link // nil between runs
}

// A link is an operator in a running body. It implements op.Output for the operator before it.
type link struct {
	op     op.Operator
	next   op.Output
	enough bool
}

func (l *link) Push(ctx context.Context, b *op.Batch) (flow op.Flow, err error) {
	if l.enough {
		return op.Enough, nil
	}
	flow, err = l.op.Push(ctx, 0, b, l.next)
	l.enough = flow == op.Enough
	return flow, err
}

func (o *Operator) newBody(spec dag.Body, out op.Output) *body {
	b := &body{spec: spec, owner: o, out: out}
	o.closers = append(o.closers, b.close)
	return b
}

func (b *body) start(ctx context.Context) error {
	if b.links != nil {
		return nil
	}
	for i, o := range b.spec {
		b.links = append(b.links, &link{op: b.owner.task.NewOperator(o.Spec), next: b.out})
		if i > 0 {
			b.links[i-1].next = b.links[i]
		}
		if err := b.links[i].op.Open(ctx, b.owner.env); err != nil {
			return err
		}
	}
	return nil
}

// Push implements op.Output for the first input of the body.
func (b *body) Push(ctx context.Context, batch *op.Batch) (op.Flow, error) {
	if len(b.spec) == 0 {
		return b.out.Push(ctx, batch)
	}
	if err := b.start(ctx); err != nil {
		return op.Enough, err
	}
	_, err := b.links[0].Push(ctx, batch)
	return op.More, err
}

// buildSide returns the Output for the second input of a body that starts with a join. The caller
// must call endBuildSide before it pushes to the first input.
func (b *body) buildSide(ctx context.Context) op.Output {
	return op.OutputFunc(func(batch *op.Batch) error {
		if err := b.start(ctx); err != nil {
			return err
		}
		_, err := b.links[0].op.Push(ctx, 1, batch, b.links[0].next)
		return err
	})
}

func (b *body) endBuildSide(ctx context.Context) error {
	if err := b.start(ctx); err != nil {
		return err
	}
	return b.links[0].op.Finish(ctx, 1, b.links[0].next)
}

// finish ends the current run, if there is one.
func (b *body) finish(ctx context.Context) error {
	for _, l := range b.links {
		if err := l.op.Finish(ctx, 0, l.next); err != nil {
			return err
		}
	}
	return b.close()
}

func (b *body) close() (err error) {
	for _, l := range b.links {
		err = errors.Join(err, l.op.Close())
	}
	b.links = nil
	return err
}

// A feed passes encoded rows to a body with one input.
type feed struct {
	emitter
	body *body
}

func (o *Operator) newFeed(spec dag.Body, columns []types.Type, out op.Output) *feed {
	b := o.newBody(spec, out)
	return &feed{emitter: emitter{env: o.env, types: columns, to: b}, body: b}
}

// finish ends the body's current run. The body does not run if it has received no rows.
func (f *feed) finish(ctx context.Context) error {
	if err := f.flush(ctx); err != nil {
		return err
	}
	f.total = 0
	return f.body.finish(ctx)
}
