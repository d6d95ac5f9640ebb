package operators

import (
	"context"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
)

// JointTargetSink writes selected columns to a target that several tasks write in parallel. Each
// task writes its own part. The sink does not commit the target.
type JointTargetSink struct {
	columns []int
	form    TextForm
	open    func() (connect.TaskTarget, error)
	env     *op.Env
	share   connect.TaskTarget
	rows    int64
}

// NewJointTargetSink returns an operator that writes columns to the part returned by the open
// function.
func NewJointTargetSink(columns []int, form TextForm, open func() (connect.TaskTarget, error)) *JointTargetSink {
	return &JointTargetSink{columns: columns, form: form, open: open}
}

// Open implements op.Operator.
func (s *JointTargetSink) Open(_ context.Context, env *op.Env) (err error) {
	s.env = env
	s.share, err = s.open()
	return err
}

// Push implements op.Operator.
func (s *JointTargetSink) Push(_ context.Context, _ int, b *op.Batch, _ op.Output) (op.Flow, error) {
	if b.Len() == 0 {
		return op.More, nil
	}
	cols, err := b.DenseColumns(s.env.Alloc, s.columns)
	if err != nil {
		return op.Enough, err
	}
	defer vec.ReleaseAll(cols)
	s.form.setTimeZone(cols)
	s.rows += int64(b.Len())
	return op.More, s.share.Write(cols, b.Len(), b.Split)
}

// EndSplit signals that all rows of a split have been pushed.
func (s *JointTargetSink) EndSplit(split int) error { return s.share.EndSplit(split) }

// Finish implements op.Operator.
func (s *JointTargetSink) Finish(context.Context, int, op.Output) error { return s.share.End() }

// Rows returns the number of rows written.
func (s *JointTargetSink) Rows() int64 { return s.rows }

// Close implements op.Operator. It does nothing, because the owner of the target commits or aborts
// all parts.
func (*JointTargetSink) Close() error { return nil }
