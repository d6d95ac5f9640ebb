package match

import (
	"encoding/binary"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// A runningAggregate is an aggregate in a condition. It saves a state for each row that it
// aggregates, so backtracking only has to drop the latest states.
type runningAggregate struct {
	s      *search
	call   *expr.AggCall
	set    int
	arg    *rowColumn     // NULL for rows that the aggregate ignores
	states []runningState // computed on demand, so it may be shorter than the set
}

type runningState struct {
	count int32
	best  int32          // row of the minimum or maximum
	exact decimal128.Num // sum of INT or DECIMAL values
	float float64        // sum of FLOAT values
}

const runningStateBytes = 32

func (s *search) newRunningAggregate(call *expr.AggCall, set int) (r *runningAggregate, err error) {
	var arg expr.Expr = expr.Constant(true)
	if len(call.Args) > 0 {
		arg = call.Args[0]
	}
	if call.Filter != nil {
		if arg, err = expr.NewCase([]expr.When{{If: call.Filter, Then: arg}}, nil); err != nil {
			return nil, err
		}
	}
	r = &runningAggregate{s: s, call: call, set: set}
	r.arg, err = s.overInput(arg)
	return r, err
}

// state returns the state after all rows that are currently in the set.
func (r *runningAggregate) state() (state runningState, err error) {
	if n := len(r.states); n > 0 {
		state = r.states[n-1]
	}
	for _, row := range r.s.members[r.set][len(r.states):] {
		if err := r.add(&state, row); err != nil {
			return state, err
		}
		r.states = append(r.states, state)
	}
	return state, nil
}

func (r *runningAggregate) add(state *runningState, row int32) error {
	values, i, err := r.arg.at(row)
	if err != nil || isNull(values, i) {
		return err
	}
	switch state.count++; {
	case r.call.Fn == "count":
	case r.call.Fn == "sum":
		ok := true
		switch v := vec.ValueAt(values, i).(type) {
		case int64:
			state.exact = state.exact.Add(decimal128.FromI64(v))
		case decimal128.Num:
			state.exact, ok = vec.AddDecimals(state.exact, v)
		case float64:
			state.float += v
		}
		if !ok {
			return r.overflowError()
		}
	case state.count == 1:
		state.best = row
	default:
		best, j, _ := r.arg.at(state.best) // this row has been evaluated before
		if order := vec.Compare(values, i, best, j); order != 0 && order < 0 == (r.call.Fn == "min") {
			state.best = row
		}
	}
	return nil
}

func (r *runningAggregate) overflowError() error {
	return errkind.OutOfRange.Errorf("%s in DEFINE overflows %s; cast its argument to FLOAT",
		expr.AggString(r.call), r.call.T)
}

// column returns the current value as a column of one row, which the caller must release.
func (r *runningAggregate) column() (arrow.Array, error) {
	state, err := r.state()
	if err != nil {
		return nil, err
	}
	var value any
	switch {
	case r.call.Fn == "count":
		value = int64(state.count)
	case state.count == 0:
	case r.call.Fn != "sum":
		best, i, _ := r.arg.at(state.best) // this row has been evaluated before
		return vec.Take(r.s.env.Alloc, best, []int32{int32(i)})
	case r.call.T.Kind == types.Decimal:
		if value = state.exact; !state.exact.FitsInPrecision(decimal128.MaxPrecision) {
			return nil, r.overflowError()
		}
	case r.call.T.Kind == types.Int64:
		sum := int64(state.exact.LowBits())
		if value = sum; decimal128.FromI64(sum) != state.exact {
			return nil, r.overflowError()
		}
	default:
		value = state.float
	}
	return vec.FromLiteral(r.s.env.Alloc, value, r.call.T, 1)
}

// appendKey appends the aggregate's state to a memo key. The state includes everything that can
// affect the aggregate's value as more rows are matched.
func (r *runningAggregate) appendKey(key []byte) ([]byte, error) {
	state, err := r.state()
	if r.call.Fn != "count" {
		state.count = min(state.count, 1)
	}
	for _, v := range [...]uint64{
		uint64(state.count), uint64(state.best), state.exact.LowBits(), uint64(state.exact.HighBits()),
		math.Float64bits(state.float),
	} {
		key = binary.AppendUvarint(key, v)
	}
	return key, err
}
