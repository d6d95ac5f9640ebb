package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
)

// Project evaluates a list of expressions over each batch.
type Project struct {
	op.Base
	exprs []expr.Expr
	evals evaluators
	reads columnReads
	mem   memory.Allocator
	rows  int // maximum rows per output batch; 0 means no limit
}

// targetBatchBytes is the target batch size when functions produce wide rows. Only a single-row
// batch may exceed vec.MaxBatchBytes. The size matters because batches in transit to other tasks do
// not count against any budget.
const targetBatchBytes = 1 << 20

// NewProject returns an operator whose columns are the values of exprs.
func NewProject(exprs []expr.Expr) *Project { return &Project{exprs: exprs} }

// Open implements op.Operator.
func (p *Project) Open(_ context.Context, env *op.Env) (err error) {
	for _, e := range p.exprs {
		p.reads.add(e)
	}
	p.mem = env.Alloc
	p.evals, err = newEvaluators(p.exprs, env)
	return err
}

// Push implements op.Operator.
func (p *Project) Push(ctx context.Context, _ int, b *op.Batch, out op.Output) (op.Flow, error) {
	if p.isPassThrough() { // only column references, so keep the selection
		next := *b
		next.Cols = make([]arrow.Array, len(p.exprs))
		for i, e := range p.exprs {
			next.Cols[i] = b.Cols[e.(*expr.Column).ID]
		}
		return out.Push(ctx, &next)
	}
	flow := op.More
	for from := 0; from < b.Len() && flow == op.More; {
		part := b
		if p.rows > 0 && from+p.rows < b.Len() || from > 0 {
			part = b.Slice(from, min(from+max(p.rows, 1), b.Len()))
		}
		cols, err := p.compute(part)
		if err != nil {
			return op.Enough, err
		}
		if p.shrinkBatches(part.Len()) {
			vec.ReleaseAll(cols)
			continue
		}
		from += part.Len()
		next := part.WithColumns(cols)
		flow, err = out.Push(ctx, next)
		next.Release()
		if err != nil {
			return op.Enough, err
		}
	}
	return flow, nil
}

func (p *Project) compute(b *op.Batch) ([]arrow.Array, error) {
	from, err := p.reads.gatherRepeated(p.mem, b)
	if err != nil {
		return nil, err
	}
	if from != b {
		defer from.Release()
	}
	return p.evals.eval(from)
}

// shrinkBatches adjusts the batch size based on the memory used by the last evaluation, which
// covered the given number of rows. It reports whether those rows must be recomputed in smaller
// batches.
func (p *Project) shrinkBatches(rows int) bool {
	made := p.evals.allocatedBytes()
	if rows > 1 && made > vec.MaxBatchBytes {
		p.rows = int(min(int64(rows/2), max(1, int64(rows)*targetBatchBytes/max(made, 1))))
		return true
	}
	if p.rows > 0 && made < targetBatchBytes/2 {
		p.rows = min(2*p.rows, vec.MaxBatchRows)
	}
	return false
}

func (p *Project) isPassThrough() bool {
	for _, e := range p.exprs {
		if _, ok := e.(*expr.Column); !ok {
			return false
		}
	}
	return true
}

// Close implements op.Operator.
func (p *Project) Close() error {
	p.evals.close()
	return nil
}

// evaluators computes a list of expressions.
type evaluators []*expr.Evaluator

func newEvaluators(exprs []expr.Expr, env *op.Env) (evaluators, error) {
	evs := make(evaluators, 0, len(exprs))
	for _, e := range exprs {
		ev, err := expr.NewEvaluator(e, env.Alloc, env.Eval)
		if err != nil {
			evs.close()
			return nil, err
		}
		evs = append(evs, ev)
	}
	return evs, nil
}

// eval returns a dense column for each expression. The caller must release the columns.
func (evs evaluators) eval(b *op.Batch) ([]arrow.Array, error) {
	cols := make([]arrow.Array, 0, len(evs))
	for _, ev := range evs {
		c, err := ev.Eval(b.Input(), b.Sel)
		if err != nil {
			vec.ReleaseAll(cols)
			return nil, b.Locate(err)
		}
		cols = append(cols, c)
	}
	return cols, nil
}

// allocatedBytes returns the number of bytes that functions requested for the last batch.
func (evs evaluators) allocatedBytes() (bytes int64) {
	for _, ev := range evs {
		bytes += ev.AllocatedBytes()
	}
	return bytes
}

func (evs evaluators) close() {
	for i, ev := range evs {
		if ev != nil {
			ev.Close()
			evs[i] = nil
		}
	}
}
