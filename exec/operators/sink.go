package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// Sink writes selected columns to a file. Nothing is visible before Commit.
type Sink struct {
	op.Base
	columns []int
	form    TextForm
	open    func() (connect.Sink, error)
	env     *op.Env
	sink    connect.Sink
	rows    int64
}

// TextForm specifies how a sink formats values as text.
type TextForm struct {
	Schema   types.Schema
	TimeZone string // time zone for TIMESTAMPs; "" means UTC
}

// setTimeZone converts each column to the time zone, and releases the original column.
func (f TextForm) setTimeZone(cols []arrow.Array) {
	if f.TimeZone == "" {
		return
	}
	for i, c := range cols {
		cols[i] = vec.WithZone(c, f.Schema[i].Type, f.TimeZone)
		c.Release()
	}
}

// NewSink returns an operator that writes columns to the sink returned by the open function.
func NewSink(columns []int, form TextForm, open func() (connect.Sink, error)) *Sink {
	return &Sink{columns: columns, form: form, open: open}
}

// Open implements op.Operator.
func (s *Sink) Open(_ context.Context, env *op.Env) (err error) {
	s.env = env
	s.sink, err = s.open()
	return err
}

// Push implements op.Operator.
func (s *Sink) Push(_ context.Context, _ int, b *op.Batch, _ op.Output) (op.Flow, error) {
	cols, err := b.DenseColumns(s.env.Alloc, s.columns)
	if err != nil {
		return op.Enough, err
	}
	defer vec.ReleaseAll(cols)
	s.form.setTimeZone(cols)
	s.rows += int64(b.Len())
	return op.More, s.sink.Write(cols, b.Len())
}

// Commit implements op.Committer.
func (s *Sink) Commit() error { return s.sink.Commit() }

// Rows returns the number of rows written.
func (s *Sink) Rows() int64 { return s.rows }

// Close implements op.Operator.
func (s *Sink) Close() error {
	if s.sink == nil {
		return nil
	}
	err := s.sink.Abort() // a no-op after Commit
	s.sink = nil
	return err
}
