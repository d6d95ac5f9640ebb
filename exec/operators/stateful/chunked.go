package stateful

import (
	"context"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators/window"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// Chunked is the operator for a dag.Chunked.
type Chunked struct {
	owner Operator // has only the fields that a body needs
	spec  *dag.Chunked
	body  *body
	rows  int
	limit int // number of rows after which a run of the body ends
}

// chunkedRows is the number of rows after which a Chunked operator ends the run of its body.
const chunkedRows = 1 << 15

// NewChunked returns the operator for spec. newOperator creates the operators of its body.
func NewChunked(spec *dag.Chunked, newOperator func(dag.Spec) op.Operator) *Chunked {
	c := &Chunked{owner: Operator{task: Task{NewOperator: newOperator}}, spec: spec, limit: chunkedRows}
	for _, o := range spec.Body {
		if w, ok := o.Spec.(*dag.Window); ok && window.IsHashable(w) {
			c.limit = vec.MaxBatchRows / 2 // a hashed window avoids a copy if the chunk is a single batch
		}
	}
	return c
}

// Open implements op.Operator.
func (c *Chunked) Open(_ context.Context, env *op.Env) error {
	c.owner.env = env
	c.body = c.owner.newBody(c.spec.Body, nil)
	return nil
}

// Push implements op.Operator.
func (c *Chunked) Push(ctx context.Context, _ int, b *op.Batch, out op.Output) (op.Flow, error) {
	c.body.out = out
	if _, err := c.body.Push(ctx, b); err != nil {
		return op.Enough, err
	}
	if c.rows += b.Len(); c.rows < c.limit {
		return op.More, nil
	}
	c.rows = 0
	return op.More, c.body.finish(ctx)
}

// Finish implements op.Operator.
func (c *Chunked) Finish(ctx context.Context, _ int, _ op.Output) error { return c.body.finish(ctx) }

// Close implements op.Operator.
func (c *Chunked) Close() error { return c.owner.Close() }
