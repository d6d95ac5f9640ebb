package match

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/dag/rowpattern"
)

// A writer collects output rows and evaluates the measures for a batch of them at a time.
type writer struct {
	*search
	out       op.Output
	batchRows int
	measures  []*expr.Evaluator
	terms     []int                // the terms that the measures read
	measured  []*measuredAggregate // indexed by term; nil unless the term is an aggregate

	passed  []int32   // the input row of each output row
	inMatch []int32   // for each output row, its index among the matched output rows, or none
	indexes [][]int32 // for each navigation term, the index that it resolves to in each matched output row
	numbers []int64   // the match number of each matched output row

	keeps    bool // output the rows that must be kept as state, instead of the matches
	context  int32
	progress [dag.MatchProgressColumns + 1][]int64 // the last column is the timer
}

func newWriter(s *search, out op.Output) (*writer, error) {
	spec := s.spec
	w := &writer{
		search: s, out: out, batchRows: rowstore.RowsPerBatch(s.env, s.cols), indexes: make([][]int32, len(spec.Terms)),
		measured: make([]*measuredAggregate, len(spec.Terms)), keeps: spec.Stream != nil && spec.Stream.Keep,
		context: contextRows(spec),
	}
	if w.keeps {
		return w, nil
	}
	for _, m := range spec.Measures {
		ev, err := s.newEvaluator(m.Expr)
		if err != nil {
			return nil, err
		}
		w.measures, w.terms = append(w.measures, ev), append(w.terms, expr.Columns(m.Expr)...)
	}
	slices.Sort(w.terms)
	w.terms = slices.Compact(w.terms)
	for _, i := range w.terms {
		if t := &spec.Terms[i]; t.Kind == rowpattern.Aggregate {
			var err error
			if w.measured[i], err = newMeasuredAggregate(s, t); err != nil {
				return nil, err
			}
		}
	}
	return w, nil
}

func (w *writer) release() {
	for _, a := range w.measured {
		if a != nil {
			a.release()
		}
	}
}

// addMatch outputs the current match.
func (w *writer) addMatch() error {
	search := &w.spec.Search
	if w.keeps || len(w.path) == 0 && search.Output == rowpattern.OmitEmpty {
		return nil
	}
	if len(w.path) == 0 || search.Output == rowpattern.OneRow {
		return w.addRow(w.start, w.next(), true)
	}
	isFirst := true
	for i, pc := range w.path {
		if row := w.start + int32(i); search.Program[pc].Op != rowpattern.Excluded {
			if err := w.addRow(row, row+1, isFirst); err != nil {
				return err
			}
			isFirst = false
		}
	}
	return nil
}

// addRow adds an output row. Its running terms cover the rows of the current match up to, but not
// including, the end index.
func (w *writer) addRow(row, end int32, startsMatch bool) error {
	for _, i := range w.terms {
		if t := &w.spec.Terms[i].Term; t.Kind == rowpattern.Aggregate {
			if err := w.measured[i].addRow(end, startsMatch); err != nil {
				return err
			}
		} else if t.Kind != rowpattern.MatchNumber {
			w.indexes[i] = append(w.indexes[i], w.resolve(t, end))
		}
	}
	w.passed, w.inMatch = append(w.passed, row), append(w.inMatch, int32(len(w.numbers)))
	w.numbers = append(w.numbers, w.matches)
	return w.flushIfFull()
}

// addUnmatched adds an output row whose measures are all NULL.
func (w *writer) addUnmatched(row int32) error {
	if w.keeps {
		return nil
	}
	w.passed, w.inMatch = append(w.passed, row), append(w.inMatch, none)
	return w.flushIfFull()
}

func (w *writer) flushIfFull() error {
	w.outputBytes = 0
	for _, i := range w.terms {
		if a := w.measured[i]; a != nil {
			w.outputBytes += a.bytes
		}
	}
	if len(w.passed) < w.batchRows && w.outputBytes < vec.MaxBatchBytes {
		return nil
	}
	return w.flush()
}

func (w *writer) flush() error {
	if len(w.passed) == 0 {
		return nil
	}
	b := &op.Batch{Rows: len(w.passed), Split: -1}
	defer b.Release()
	for _, at := range w.spec.Passed {
		col, err := vec.Take(w.env.Alloc, w.cols[at], w.passed)
		if err != nil {
			return err
		}
		b.Cols = append(b.Cols, col)
	}
	if w.keeps {
		for i, typ := range []types.Type{types.INT, types.INT, types.INT, types.TIMESTAMP} {
			b.Cols, w.progress[i] = append(b.Cols, w.integers(typ, w.progress[i])), w.progress[i][:0]
		}
	} else if err := w.appendMeasures(b); err != nil {
		return err
	}
	w.passed, w.inMatch, w.numbers = w.passed[:0], w.inMatch[:0], w.numbers[:0]
	if err := w.checkLimits(0); err != nil {
		return err
	}
	flow, err := w.out.Push(w.ctx, b)
	if err == nil && flow == op.Enough {
		return errEnough
	}
	return err
}

func (w *writer) appendMeasures(b *op.Batch) (err error) {
	in := expr.Input{Cols: make([]arrow.Array, len(w.spec.Terms)), Rows: len(w.numbers)}
	defer vec.ReleaseAll(in.Cols)
	for _, i := range w.terms {
		switch t := &w.spec.Terms[i]; t.Kind {
		case rowpattern.Aggregate:
			in.Cols[i], err = w.measured[i].column()
		case rowpattern.MatchNumber:
			in.Cols[i] = w.integers(types.INT, w.numbers)
		default:
			in.Cols[i], err = w.termColumn(t, w.indexes[i])
			w.indexes[i] = w.indexes[i][:0]
		}
		if err != nil {
			return err
		}
	}
	for i, ev := range w.measures {
		var col arrow.Array
		if in.Rows == 0 {
			col, err = vec.FromLiteral(w.env.Alloc, nil, w.spec.Measures[i].Type(), b.Rows)
		} else if col, err = ev.Eval(in, nil); err == nil && in.Rows < b.Rows {
			dense := col
			col, err = vec.Take(w.env.Alloc, dense, w.inMatch)
			dense.Release()
		}
		if err != nil {
			return err
		}
		b.Cols = append(b.Cols, col)
	}
	return nil
}
