package operators_test

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
)

// sinkToOutput wraps a sink operator and redirects the written rows to the operator's output.
type sinkToOutput struct {
	op.Operator
	ctx context.Context
	out op.Output
}

func newSinkToOutput(together bool, columns ...int) *sinkToOutput {
	s := &sinkToOutput{}
	if together {
		s.Operator = operators.NewJointTargetSink(columns, operators.TextForm{},
			func() (connect.TaskTarget, error) { return partOfTarget{s}, nil })
	} else {
		s.Operator = operators.NewSink(columns, operators.TextForm{}, func() (connect.Sink, error) { return s, nil })
	}
	return s
}

// Push implements op.Operator.
func (s *sinkToOutput) Push(ctx context.Context, input int, b *op.Batch, out op.Output) (op.Flow, error) {
	s.ctx, s.out = ctx, out
	return s.Operator.Push(ctx, input, b, nil)
}

// Write implements connect.Sink.
func (s *sinkToOutput) Write(cols []arrow.Array, rows int) error {
	_, err := s.out.Push(s.ctx, &op.Batch{Cols: cols, Rows: rows, Split: -1})
	return err
}

func (*sinkToOutput) Commit() error { return nil }
func (*sinkToOutput) Abort() error  { return nil }
func (*sinkToOutput) Bytes() int64  { return 0 }

// partOfTarget is a connect.TaskTarget.
type partOfTarget struct{ *sinkToOutput }

func (p partOfTarget) Write(cols []arrow.Array, rows, _ int) error {
	return p.sinkToOutput.Write(cols, rows)
}

func (partOfTarget) EndSplit(int) error { return nil }
func (partOfTarget) End() error         { return nil }
