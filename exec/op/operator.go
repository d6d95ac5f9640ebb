package op

import (
	"cmp"
	"context"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
)

// Flow is an operator's answer to a batch: whether it wants more.
type Flow uint8

// The answers. Enough travels upstream until it stops the sources.
const (
	More Flow = iota
	Enough
)

// Operator is one step of a task. All calls come from the task's goroutine, in
// the order Open, then Push for each batch, Finish once for each
// input, Close. No call follows an error but Close.
type Operator interface {
	// Open readies the operator. env outlives it.
	Open(ctx context.Context, env *Env) error
	// Push takes a batch of an input. The batch is borrowed: Retain to keep it.
	// After Enough the input brings no more, but Finish still comes.
	Push(ctx context.Context, input int, b *Batch, out Output) (Flow, error)
	// Finish notes that an input has ended. After the last one the operator
	// pushes what it holds back; the task then finishes what follows.
	Finish(ctx context.Context, input int, out Output) error
	// Close frees everything. It is idempotent, and safe before Open.
	Close() error
}

// Output takes the batches of an operator. The callee borrows a batch:
// its maker releases it after Push returns.
type Output interface {
	Push(ctx context.Context, b *Batch) (Flow, error)
}

// Env is the environment of a task's operators. It is shared by them and read only.
type Env struct {
	Alloc   memory.Allocator
	Memory  *Memory       // the query's budget on this node
	Turns   *turns.Share  // the query's part in the processors; nil: it takes what it gets
	Sorts   *SortProgress // what sorts tell of themselves; nil: nothing
	Eval    *expr.Env     // what expressions see of the query: its time
	SpillAt int64         // in tests: how many bytes an operator holds before it turns to disk, although there is memory; 0: it does where memory is short

	batchRows int // 0 means vec.MaxBatchRows
}

// BatchRows returns the most rows that the operator should put into a batch.
func (e *Env) BatchRows() int { return cmp.Or(e.batchRows, vec.MaxBatchRows) }

// WithBatchRows returns the environment for an operator with the given BatchRows.
func (e *Env) WithBatchRows(rows int) *Env {
	if rows == e.BatchRows() {
		return e
	}
	own := *e
	own.batchRows = rows
	return &own
}

// Committer is an operator whose effect becomes visible only when the whole
// query has succeeded. Commit comes after the last Finish and before Close; a
// Close without it undoes everything.
type Committer interface {
	Commit() error
}

// Base can be embedded by an operator that has nothing to do in some of Open, Finish and Close.
type Base struct{}

// Open implements Operator.
func (Base) Open(context.Context, *Env) error { return nil }

// Finish implements Operator.
func (Base) Finish(context.Context, int, Output) error { return nil }

// Close implements Operator.
func (Base) Close() error { return nil }
