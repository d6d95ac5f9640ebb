package task

import (
	"context"
	"errors"
	"io"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
	"github.com/rainsql/rainsql/planner/dag"
)

// A fileOperator is an operator that writes a file or part of one.
type fileOperator struct {
	path string
	op   interface{ Rows() int64 }
}

// newSink creates a sink operator. The sink uses the context passed to Start, which outlives the
// task's context, because Commit may still have to flush.
func (r *execution) newSink(ctx context.Context, st *dag.Stage, s *dag.Sink, index int) op.Operator {
	if s.Sharing == "" {
		o := operators.NewSink(s.Columns, textFormOf(s), func() (connect.Sink, error) {
			return r.rt.Opener.NewSink(ctx, s.Path, s.Schema, s.Options)
		})
		r.sinks = append(r.sinks, fileOperator{path: s.Path, op: o})
		return o
	}
	sh := r.joints[st.ID]
	if sh == nil {
		var here []int
		for i := range st.Tasks {
			if r.part.isLocal(st.ID, i) {
				here = append(here, i)
			}
		}
		sh = &jointTarget{turn: make(chan struct{}, 1), open: func() (connect.JointTarget, error) {
			return r.rt.Opener.NewJoint(ctx, s.Path, s.Schema, s.Options, s.Sharing, here)
		}}
		r.joints[st.ID] = sh
	}
	o := operators.NewJointTargetSink(s.Columns, textFormOf(s), func() (connect.TaskTarget, error) {
		return sh.openShare(index)
	})
	r.sinks = append(r.sinks, fileOperator{path: s.Path, op: o})
	return o
}

func textFormOf(s *dag.Sink) operators.TextForm {
	return operators.TextForm{Schema: s.Schema, TimeZone: s.Options.TimeZone}
}

// newDryRunSink creates a sink operator that discards its output but reports the same row errors as
// a real sink.
func newDryRunSink(s *dag.Sink) op.Operator {
	return operators.NewSink(s.Columns, textFormOf(s), func() (connect.Sink, error) {
		return formats.NewWriter(io.Discard, s.Options.Format, s.Schema, s.Options)
	})
}

// A jointTarget represents a target that all tasks of a stage write in parallel. The tasks in this
// process share it.
type jointTarget struct {
	open func() (connect.JointTarget, error)
	turn chan struct{} // acts as a lock while the target is being opened, which may be slow
	all  connect.JointTarget
	err  error // error from opening the target
}

// openShare returns a task's part of the target. The first call opens the target.
func (s *jointTarget) openShare(index int) (connect.TaskTarget, error) {
	s.turn <- struct{}{}
	if s.all == nil && s.err == nil {
		s.all, s.err = s.open()
	}
	<-s.turn
	if s.err != nil {
		return nil, s.err
	}
	return s.all.Task(index)
}

// commitJoints commits the targets that the local tasks wrote in parallel.
func (r *execution) commitJoints() error {
	for _, st := range r.graph.Stages {
		if s := r.joints[st.ID]; s != nil && s.all != nil {
			if err := s.all.Commit(); err != nil {
				return err
			}
		}
	}
	return nil
}

// abortJoints aborts the joint targets that were not committed.
func (r *execution) abortJoints() error {
	var errs []error
	for _, s := range r.joints {
		if s.all != nil {
			errs = append(errs, s.all.Abort())
		}
	}
	return errors.Join(errs...)
}
