package match

import (
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/dag/rowpattern"
)

// none is the index of a row or variable that does not exist. vec.Take turns it into NULL.
const none = -1

// A table holds the sorted rows of a task, and owns everything that is computed from them.
type table struct {
	ctx   context.Context
	spec  *dag.Match
	env   *op.Env
	cols  []arrow.Array
	rows  int32
	parts []int32 // start of each partition, followed by the number of rows

	labels     arrow.Array // the name of each variable
	account    *op.Account // tracks the search's memory, excluding the rows
	owned      []arrow.Array
	ownedBytes int64
	evaluators []*expr.Evaluator
}

func (t *table) release() {
	vec.ReleaseAll(t.cols)
	vec.ReleaseAll(t.owned)
	for _, ev := range t.evaluators {
		ev.Close()
	}
	t.account.Close()
}

// own takes ownership of an array and keeps it until the table is released.
func (t *table) own(a arrow.Array) arrow.Array {
	const headerBytes = 256
	t.owned, t.ownedBytes = append(t.owned, a), t.ownedBytes+headerBytes+int64(a.Len()*vec.ElementBytes(a.DataType()))
	return a
}

func (t *table) newEvaluator(e expr.Expr) (*expr.Evaluator, error) {
	ev, err := expr.NewEvaluator(e, t.env.Alloc, t.env.Eval)
	if err == nil {
		t.evaluators = append(t.evaluators, ev)
	}
	return ev, err
}

// checkStopped yields the CPU slot and checks for cancellation.
func (t *table) checkStopped() error {
	turns.Of(t.ctx).Yield(t.ctx)
	if t.ctx.Err() != nil {
		return context.Cause(t.ctx)
	}
	return nil
}

// termColumn returns the values of a navigation term. The indexes refer to variables if the term is
// a Classifier, and to rows otherwise.
func (t *table) termColumn(term *dag.MatchTerm, indexes []int32) (arrow.Array, error) {
	switch term.Kind {
	case rowpattern.Value:
		return vec.Take(t.env.Alloc, t.cols[term.Column], indexes)
	case rowpattern.Classifier:
		return vec.Take(t.env.Alloc, t.labels, indexes)
	}
	b := array.NewBooleanBuilder(t.env.Alloc)
	defer b.Release()
	for _, row := range indexes {
		if row == none {
			b.AppendNull()
		} else {
			b.Append(true)
		}
	}
	return b.NewArray(), nil
}

// null is the sentinel that represents NULL in the values passed to the integers method.
const null = -1 << 63

// integers builds a column from int64 values. The column's type must be stored as int64.
func (t *table) integers(typ types.Type, values []int64) arrow.Array {
	b := vec.NewFixedBuilder[int64](t.env.Alloc, typ.Arrow(), len(values))
	for i, v := range values {
		if b.Values[i] = v; v == null {
			b.Values[i] = 0
			b.Set(i)
		}
	}
	return b.Finish()
}

// integerAt returns the value of an INT or timestamp column.
func (t *table) integerAt(column int, row int32) (int64, bool) {
	if isNull(t.cols[column], int(row)) {
		return 0, false
	}
	return vec.Values[int64](t.cols[column])[row], true
}

func isNull(a arrow.Array, i int) bool { return a.IsNull(i) || a.DataType().ID() == arrow.NULL }

// chunkRows is the number of rows for which a rowColumn is evaluated at once.
const chunkRows = 2048

// A rowColumn is an expression that has one value for each row of the table. It is evaluated on
// demand, a chunk at a time. An error in a row that is never requested must not fail the query, so
// a chunk that fails is evaluated row by row instead.
type rowColumn struct {
	t      *table
	ev     *expr.Evaluator
	input  func(from, to int32) ([]arrow.Array, error)
	chunks []arrow.Array
	failed []bool
	single map[int32]arrow.Array // rows evaluated individually because their chunk failed to evaluate
}

func (t *table) newRowColumn(e expr.Expr, input func(from, to int32) ([]arrow.Array, error)) (*rowColumn, error) {
	ev, err := t.newEvaluator(e)
	n := t.rows/chunkRows + 1
	return &rowColumn{
		t: t, ev: ev, input: input, chunks: make([]arrow.Array, n), failed: make([]bool, n),
		single: map[int32]arrow.Array{},
	}, err
}

// overInput returns the rowColumn for an expression over the input columns.
func (t *table) overInput(e expr.Expr) (*rowColumn, error) {
	return t.newRowColumn(e, func(from, to int32) ([]arrow.Array, error) {
		cols := make([]arrow.Array, len(t.cols))
		for _, i := range expr.Columns(e) {
			cols[i] = array.NewSlice(t.cols[i], int64(from), int64(to))
		}
		return cols, nil
	})
}

// overTerms returns the rowColumn for an expression whose terms are all relative to the same row.
func (t *table) overTerms(e expr.Expr) (*rowColumn, error) {
	return t.newRowColumn(e, func(from, to int32) (cols []arrow.Array, err error) {
		cols = make([]arrow.Array, len(t.spec.Terms))
		rows := make([]int32, to-from)
		for _, i := range expr.Columns(e) {
			term := &t.spec.Terms[i]
			next, _ := slices.BinarySearch(t.parts, from+1) // index of the next partition
			for row := from; row < to; row++ {
				if row == t.parts[next] {
					next++
				}
				rows[row-from] = shift(row, term.Shift, t.parts[next-1], t.parts[next])
			}
			if cols[i], err = t.termColumn(term, rows); err != nil {
				return cols, err
			}
		}
		return cols, nil
	})
}

// shift returns the row at the given offset from another row. It returns the constant none if the
// result is outside [from, to).
func shift(row int32, by int, from, to int32) int32 {
	if at := int64(row) + int64(by); row != none && at >= int64(from) && at < int64(to) {
		return int32(at)
	}
	return none
}

func (c *rowColumn) eval(from, to int32) (arrow.Array, error) {
	cols, err := c.input(from, to)
	defer vec.ReleaseAll(cols)
	if err != nil {
		return nil, err
	}
	values, err := c.ev.Eval(expr.Input{Cols: cols, Rows: int(to - from)}, nil)
	if err != nil {
		return nil, err
	}
	return c.t.own(values), nil
}

// at returns the array and index where a row's value is stored. The table owns the array.
func (c *rowColumn) at(row int32) (values arrow.Array, i int, err error) {
	n := row / chunkRows
	if c.chunks[n] == nil && !c.failed[n] {
		c.chunks[n], err = c.eval(n*chunkRows, min((n+1)*chunkRows, c.t.rows))
		var inRow *expr.RowError
		if c.failed[n] = errors.As(err, &inRow); err != nil && !c.failed[n] {
			return nil, 0, err
		}
	}
	if !c.failed[n] {
		return c.chunks[n], int(row % chunkRows), nil
	}
	if c.single[row] == nil {
		if c.single[row], err = c.eval(row, row+1); err != nil {
			return nil, 0, err
		}
	}
	return c.single[row], 0, nil
}
