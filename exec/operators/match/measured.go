package match

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/dag/rowpattern"
)

// A measuredAggregate computes an aggregate in MEASURES with an ordinary accumulator.
//
// With ONE ROW PER MATCH, each output row of a batch is a group. With ALL ROWS PER MATCH, there is
// one accumulator per match, and its result is read again each time it has received more rows.
// Either way, each row of a match is added only once.
type measuredAggregate struct {
	s      *search
	term   *dag.MatchTerm
	inputs []*expr.Evaluator
	filter *expr.Evaluator // may be nil
	reads  []int           // the columns that the inputs and the filter read
	acc    expr.Accumulator
	bytes  int64 // bytes that will be freed by the next call to column()

	// These rows have not been passed to the accumulator yet.
	rows, variables []int32
	groups          []uint32

	outputs int           // with ONE ROW PER MATCH, the number of groups
	added   int           // with ALL ROWS PER MATCH, the number of rows of this match added so far
	results []arrow.Array // with ALL ROWS PER MATCH, a single-row array for each result
	indexes []int32       // index in results for each output row
}

func newMeasuredAggregate(s *search, term *dag.MatchTerm) (a *measuredAggregate, err error) {
	a = &measuredAggregate{s: s, term: term}
	for _, e := range term.Agg.Exprs() {
		a.reads = append(a.reads, expr.Columns(e)...)
	}
	slices.Sort(a.reads)
	a.reads = slices.Compact(a.reads)
	for _, e := range term.Agg.Inputs() {
		ev, err := s.newEvaluator(e)
		if err != nil {
			return nil, err
		}
		a.inputs = append(a.inputs, ev)
	}
	if term.Agg.Filter != nil {
		a.filter, err = s.newEvaluator(term.Agg.Filter)
	}
	return a, err
}

func (a *measuredAggregate) release() {
	a.releaseAccumulator()
	vec.ReleaseAll(a.results)
	a.results = nil
}

func (a *measuredAggregate) releaseAccumulator() {
	if a.acc != nil {
		a.acc.Release()
		a.acc = nil
	}
}

// addRow adds an output row whose aggregate covers the rows of the current match up to, but not
// including, the end index.
func (a *measuredAggregate) addRow(end int32, startsMatch bool) error {
	rows := a.s.visibleRows(&a.term.Term, end)
	if a.s.spec.Search.Output == rowpattern.OneRow {
		a.outputs++
		return a.add(rows, a.outputs)
	}
	if startsMatch {
		a.releaseAccumulator()
		a.added = 0
	}
	if startsMatch || len(rows) > a.added || len(a.results) == 0 {
		if err := a.add(rows[a.added:], 1); err != nil {
			return err
		}
		result, err := a.result(1)
		if err != nil {
			return err
		}
		a.added, a.results, a.bytes = len(rows), append(a.results, result), a.bytes+vec.Bytes(result)
	}
	a.indexes = append(a.indexes, int32(len(a.results)-1))
	return nil
}

// add adds rows to the last group, whose index is groups-1.
func (a *measuredAggregate) add(rows []int32, groups int) error {
	for _, row := range rows {
		a.rows, a.variables = append(a.rows, row), append(a.variables, a.s.variableAt(row))
		if a.groups = append(a.groups, uint32(groups-1)); len(a.rows) == vec.MaxBatchRows {
			if err := a.update(groups); err != nil {
				return err
			}
			if err := a.s.checkStopped(); err != nil {
				return err
			}
		}
	}
	return nil
}

// update passes the pending rows to the accumulator.
func (a *measuredAggregate) update(groups int) (err error) {
	s := a.s
	if a.acc == nil {
		if a.acc, err = expr.NewAccumulator(a.term.Agg.AggCall, s.env.Alloc); err != nil {
			return err
		}
	}
	if a.acc.Resize(groups); len(a.rows) == 0 {
		return nil
	}
	defer func() { a.rows, a.variables, a.groups = a.rows[:0], a.variables[:0], a.groups[:0] }()
	in := expr.Input{Cols: make([]arrow.Array, len(s.cols)+1), Rows: len(a.rows)}
	defer vec.ReleaseAll(in.Cols)
	for _, at := range a.reads {
		if at == len(s.cols) {
			in.Cols[at], err = vec.Take(s.env.Alloc, s.labels, a.variables)
		} else {
			in.Cols[at], err = vec.Take(s.env.Alloc, s.cols[at], a.rows)
		}
		if err != nil {
			return err
		}
	}
	var selected []int32
	if a.filter != nil {
		if selected, err = a.filter.Filter(in, nil, nil); err != nil || len(selected) == 0 {
			return err
		}
		for i, row := range selected {
			a.groups[i] = a.groups[row]
		}
		a.groups = a.groups[:len(selected)]
	}
	args := make([]arrow.Array, len(a.inputs))
	defer vec.ReleaseAll(args)
	for i, ev := range a.inputs {
		if args[i], err = ev.Eval(in, selected); err != nil {
			return err
		}
	}
	err = a.acc.Update(a.groups, args)
	if s.spec.Search.Output == rowpattern.OneRow {
		a.bytes = a.acc.Bytes()
	}
	return err
}

func (a *measuredAggregate) result(groups int) (arrow.Array, error) {
	if err := a.update(groups); err != nil {
		return nil, err
	}
	return a.acc.Result()
}

// column returns the values of the output rows added since the last call. The caller must release
// the result.
func (a *measuredAggregate) column() (arrow.Array, error) {
	defer func() {
		vec.ReleaseAll(a.results)
		a.outputs, a.results, a.indexes, a.bytes = 0, a.results[:0], a.indexes[:0], 0
	}()
	if a.outputs > 0 {
		defer a.releaseAccumulator()
		return a.result(a.outputs)
	}
	if len(a.results) == 0 {
		return vec.FromLiteral(a.s.env.Alloc, nil, a.term.Agg.T, 0)
	}
	values, err := vec.Concat(a.s.env.Alloc, a.results)
	if err != nil {
		return nil, err
	}
	defer values.Release()
	return vec.Take(a.s.env.Alloc, values, a.indexes)
}
