package stateful

import (
	"context"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/planner/dag"
)

// Chunked is the operator for a dag.Chunked.
type Chunked struct {
	owner Operator // holds only what a body needs
	spec  *dag.Chunked
	body  *body
	rows  int
}

// chunkedRows is the number of rows after which a Chunked operator ends the run of its body.
const chunkedRows = 1 << 15

// NewChunked returns the operator for spec. newOperator creates the operators of its body.
func NewChunked(spec *dag.Chunked, newOperator func(dag.Spec) op.Operator) *Chunked {
	return &Chunked{owner: Operator{task: Task{NewOperator: newOperator}}, spec: spec}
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
	if c.rows += b.Len(); c.rows < chunkedRows {
		return op.More, nil
	}
	c.rows = 0
	return op.More, c.body.finish(ctx)
}

// Finish implements op.Operator.
func (c *Chunked) Finish(ctx context.Context, _ int, _ op.Output) error { return c.body.finish(ctx) }

// Close implements op.Operator.
func (c *Chunked) Close() error { return c.owner.Close() }
