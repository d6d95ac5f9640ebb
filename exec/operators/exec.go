package operators

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// Exec pipes rows through an external program and emits the program's output as it arrives. Each
// task runs one process.
type Exec struct {
	spec    *dag.Exec
	start   connect.StartProgram
	env     *op.Env
	process connect.Process
}

// NewExec returns the operator that spec describes. The start function launches the program.
func NewExec(spec *dag.Exec, start connect.StartProgram) *Exec {
	return &Exec{spec: spec, start: start}
}

// Open implements op.Operator.
func (e *Exec) Open(ctx context.Context, env *op.Env) (err error) {
	e.env = env
	e.process, err = e.start(ctx, &e.spec.Program, env.Alloc)
	return err
}

// errEnoughRows is returned to stop reading a process's output when no more rows are wanted.
type errEnoughRows struct{}

func (errEnoughRows) Error() string { return "no more rows are needed" }

func emitTo(ctx context.Context, out op.Output) func(*connect.Batch) error {
	return func(b *connect.Batch) error {
		flow, err := out.Push(ctx, &op.Batch{Cols: b.Columns, Rows: b.Rows, Split: -1})
		if err == nil && flow == op.Enough {
			return errEnoughRows{}
		}
		return err
	}
}

// Push implements op.Operator.
func (e *Exec) Push(ctx context.Context, _ int, b *op.Batch, out op.Output) (op.Flow, error) {
	cols, err := b.DenseColumns(e.env.Alloc, e.spec.Columns)
	if err != nil {
		return op.Enough, err
	}
	defer vec.ReleaseAll(cols)
	more, err := e.process.Push(ctx, cols, b.Len(), emitTo(ctx, out))
	switch {
	case errors.Is(err, errEnoughRows{}):
		return op.Enough, e.stop()
	case err != nil || !more:
		return op.Enough, err
	}
	return op.More, nil
}

// stop terminates the program.
func (e *Exec) stop() error {
	err := e.process.Close()
	e.process = nil
	return err
}

// Finish implements op.Operator.
func (e *Exec) Finish(ctx context.Context, _ int, out op.Output) error {
	if e.process == nil {
		return nil
	}
	if err := e.process.Finish(ctx, emitTo(ctx, out)); err != nil && !errors.Is(err, errEnoughRows{}) {
		return err
	}
	return e.stop()
}

// Close implements op.Operator.
func (e *Exec) Close() error {
	if e.process == nil {
		return nil
	}
	return e.stop()
}
