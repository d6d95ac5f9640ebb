package task

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// failingOpener opens a source of numbers with fault injection.
type failingOpener struct {
	opener
	open, closeReader, newSink error
}

func (o failingOpener) OpenSource(context.Context, string, connect.Options) (connect.Source, error) {
	return failingSource{o.source, o.open, o.closeReader}, nil
}

func (o failingOpener) NewSink(context.Context, string, types.Schema, connect.Options) (connect.Sink, error) {
	if o.newSink != nil {
		return nil, o.newSink
	}
	return o.sink, nil
}

type failingSource struct {
	*numbers
	open, closeReader error
}

func (s failingSource) Open(ctx context.Context, split connect.Split, scan connect.Scan) (connect.Reader, error) {
	if s.open != nil {
		return nil, s.open
	}
	r, err := s.numbers.Open(ctx, split, scan)
	return failingReader{r, s.closeReader}, err
}

type failingReader struct {
	connect.Reader
	close error
}

func (r failingReader) Close() error { return r.close }

// A query returns the errors of its source and its sink.
func TestFailedCallsOfOpener(t *testing.T) {
	for name, o := range map[string]failingOpener{
		"a split": {open: errShut}, "the end of a reader": {closeReader: errShut}, "the sink": {newSink: errShut},
	} {
		o.opener = opener{&numbers{splits: 2}, &memorySink{}}
		rt := runtimeFor(t, o.opener, nil)
		rt.Opener = o
		if _, err := RunGraph(t.Context(), pipeline(1, nil, toSink), rt, &Stats{}); !errors.Is(err, errShut) ||
			o.sink.committed {
			t.Errorf("%s: %v, committed: %t", name, err, o.sink.committed)
		}
	}
}

// A failure to reopen a split is an error, including when reading nested fields.
func TestSplitCannotBeReadAgain(t *testing.T) {
	for _, src := range []connect.Source{shut{}, partSource{shut{}}} {
		l := &rereadLeaf{queue: &splitQueue{source: src, splits: splitsOf(1)}, splits: []int{0}, stats: &Stats{}}
		if _, err := l.next(t.Context()); !errors.Is(err, errShut) {
			t.Errorf("%T: %v", src, err)
		}
	}
}

// A graph is validated before anything is opened.
func TestWrongGraphDoesNotStart(t *testing.T) {
	g := pipeline(1, nil, &dag.Result{Columns: []int{7}})
	if r, err := Start(t.Context(), g, Part{}, runtimeFor(t, opener{source: &numbers{}}, nil),
		&Stats{}); r != nil || err == nil {
		t.Errorf("it runs: %v", err)
	}
}

// fixedSplits always returns the same splits.
type fixedSplits struct {
	Splits
	list []int
}

func (s fixedSplits) Take(context.Context, int) (TakenSplits, error) {
	return TakenSplits{Splits: s.list}, nil
}
func (fixedSplits) End(int) {}

func (s fixedSplits) UnclaimedBefore(context.Context, int) ([]int, error) { return s.list, nil }

// An out-of-range split index from another server is rejected.
func TestSplitsOfAnotherSource(t *testing.T) {
	for _, split := range []int{-1, 3, 4} {
		q := &splitQueue{splits: splitsOf(3), assigner: fixedSplits{list: []int{split}}}
		want := fmt.Sprintf("split %d is out of range for a source with 3 splits: the source changed while it was being read", split)
		if _, err := q.claimNextSplit(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, without %q", err, want)
		}
	}
}

// When a failed query searches for an earlier error, it reads no later splits and never reruns an
// external program.
func TestNothingIsReadAgain(t *testing.T) {
	scan := pipeline(1, nil, toSink).Stages[0].Ops[0].Spec
	for name, tc := range map[string]struct {
		stage *dag.Stage
		left  []int
	}{"other splits": {chain(scan), []int{-1, 1, 2}}, "a program": {chain(scan, &dag.Exec{}), []int{0}}} {
		src := &numbers{splits: 3}
		q := &splitQueue{source: src, splits: splitsOf(3), assigner: fixedSplits{list: tc.left}}
		r := &execution{
			rt: runtimeFor(t, opener{source: src}, nil), stats: &Stats{}, queues: []map[int]*splitQueue{{0: q}},
		}
		r.env = r.rt.Env
		if err := r.firstRowError(t.Context(), &rowError{
			stage: tc.stage, queue: q, split: 1, err: errShut,
		}); !errors.Is(err, errShut) || src.opened.Load() > 0 {
			t.Errorf("%s: %v, after %d splits", name, err, src.opened.Load())
		}
	}
}
