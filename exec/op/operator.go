package op

import (
	"cmp"
	"context"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
)

// Flow is an operator's response to a batch. It indicates whether the operator wants more input.
type Flow uint8

// These are the possible Flow values. Enough propagates upstream until it stops the sources.
const (
	More Flow = iota
	Enough
)

// An Operator is one step of a task. All calls come from the task's goroutine, in this order: Open,
// Push for each batch, Finish once for each input, and Close. After an error, only Close is called.
type Operator interface {
	// Open initializes the operator. env remains valid until Close.
	Open(ctx context.Context, env *Env) error
	// Push processes a batch from the given input. The batch is borrowed, so the operator must call
	// Retain to keep it. After Push returns Enough, the input sends no more batches, but Finish is
	// still called.
	Push(ctx context.Context, input int, b *Batch, out Output) (Flow, error)
	// Finish signals the end of an input. After the last input ends, the operator pushes any
	// buffered rows, and the task then finishes the downstream operators.
	Finish(ctx context.Context, input int, out Output) error
	// Close releases all resources. It is idempotent and safe to call before Open.
	Close() error
}

// An Output receives the batches of an operator. Push borrows the batch, which its creator releases
// after Push returns.
type Output interface {
	Push(ctx context.Context, b *Batch) (Flow, error)
}

// Env is the read-only environment shared by a task's operators.
type Env struct {
	Alloc   memory.Allocator
	Memory  *Memory       // the query's budget on this node
	Turns   *turns.Share  // the query's share of CPU slots; nil means no scheduling
	Sorts   *SortProgress // receives sort progress; may be nil
	Eval    *expr.Env     // environment for expressions, such as the query's start time
	SpillAt int64         // forces spilling at this many bytes, for tests; 0 to disable

	batchRows int // 0 means vec.MaxBatchRows
}

// BatchRows returns the maximum number of rows that the operator should put in a batch.
func (e *Env) BatchRows() int { return cmp.Or(e.batchRows, vec.MaxBatchRows) }

// WithBatchRows returns an environment like e, but with the given maximum batch size.
func (e *Env) WithBatchRows(rows int) *Env {
	if rows == e.BatchRows() {
		return e
	}
	own := *e
	own.batchRows = rows
	return &own
}

// A Committer is an operator whose effects become visible only when the whole query has succeeded.
// Commit is called after the last Finish and before Close. Calling Close without Commit discards
// the effects.
type Committer interface {
	Commit() error
}

// Base provides no-op Open, Finish and Close methods for embedding in operators.
type Base struct{}

// Open implements Operator.
func (Base) Open(context.Context, *Env) error { return nil }

// Finish implements Operator.
func (Base) Finish(context.Context, int, Output) error { return nil }

// Close implements Operator.
func (Base) Close() error { return nil }
