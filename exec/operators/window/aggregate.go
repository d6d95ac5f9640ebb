package window

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// A windowAggregate computes an aggregate over window frames. The algorithm depends only on the
// function and the frames, never on the task's other rows, so that rounding is deterministic.
type windowAggregate struct {
	*windowRows
	call *expr.AggCall
	args []arrow.Array // AggCall.Inputs for all rows, in window order
	mask []bool        // rows that pass FILTER and DISTINCT; nil means all
	*rowFrames
}

// aggregate computes an aggregate for the frame of each row.
func (r *windowRows) aggregate(it *dag.WindowItem) (arrow.Array, error) {
	f, err := r.framesOf(it.Frame)
	if err != nil {
		return nil, err
	}
	a := &windowAggregate{windowRows: r, call: it.Agg.AggCall, rowFrames: f}
	if a.args, err = r.evalAll(a.call.Inputs()); err != nil {
		return nil, err
	}
	defer func() { vec.ReleaseAll(a.args) }()
	for _, c := range a.args {
		if err := r.w.account.Add(vec.Bytes(c)); err != nil {
			return nil, err
		}
		defer func() { _ = r.w.account.Add(-vec.Bytes(c)) }()
	}
	if err := a.computeFilter(); err != nil {
		return nil, err
	}
	if a.call.Distinct && a.segments == 1 && a.startsAtPartition() {
		if err := a.maskRepeatedValues(); err != nil {
			return nil, err
		}
	}
	values, err := a.resultsOfFrames()
	if err != nil {
		return nil, err
	}
	defer values.Release()
	return vec.Take(r.w.env.Alloc, values, f.id)
}

// resultsOfFrames returns the result for each distinct frame.
func (a *windowAggregate) resultsOfFrames() (arrow.Array, error) {
	plain := !a.call.Distinct && len(a.call.OrderBy) == 0
	switch fn := a.call.Fn; {
	case a.segments > 1:
		return a.resultsOfSplitFrames(plain)
	case plain && fn == "count":
		return a.counts(), nil
	case plain && pickingFunctions[fn]:
		return a.pickedValues()
	case plain && a.isExact():
		return a.exactSums()
	case !a.call.Distinct && (fn == "sum" || fn == "avg") && a.call.T.Kind == types.Float64 && a.startsAtPartition():
		return a.runningSums()
	case a.call.Distinct && (fn == "count" || a.isExact()):
		return a.distinctSums()
	case !a.call.Distinct && quantileFunctions[fn]:
		return a.quantilesOfFrames()
	case a.call.HasMergeableStates():
		return a.aggregateByTree()
	}
	return a.aggregateEachFrame()
}

// isExact reports whether the aggregate is an integer or decimal sum or mean, from which values can
// be subtracted exactly.
func (a *windowAggregate) isExact() bool {
	if a.call.Fn != "sum" && a.call.Fn != "avg" {
		return false
	}
	k := a.call.Args[0].Type().Kind
	return k != types.Float64 && k != types.Interval
}

// startsAtPartition reports whether every frame starts at the start of its partition.
func (a *windowAggregate) startsAtPartition() bool {
	for i, from := range a.from {
		if from != a.parts[a.inPart[i]] {
			return false
		}
	}
	return true
}

// isIncluded reports whether a row contributes to the aggregate.
func (a *windowAggregate) isIncluded(at int) bool { return a.mask == nil || a.mask[at] }

func (a *windowAggregate) computeFilter() error {
	if a.call.Filter == nil {
		return nil
	}
	col, err := a.eval(a.call.Filter)
	if err != nil {
		return err
	}
	defer col.Release()
	bits, null := vec.BoolsOf(col), vec.ValidityOf(col)
	a.mask = make([]bool, a.n)
	for at := range a.mask {
		a.mask[at] = null.Valid(at) && bits.At(at)
	}
	return nil
}

// maskRepeatedValues turns a DISTINCT aggregate into a plain aggregate over the first occurrence of
// each value in the partition. This is valid only for frames that start at the start of the
// partition, because such a frame contains a value if and only if it contains its first occurrence.
func (a *windowAggregate) maskRepeatedValues() error {
	kinds, _, err := a.numberDistinctValues()
	if err != nil {
		return err
	}
	plain := *a.call
	plain.Distinct = false
	a.call = &plain
	mask := make([]bool, a.n)
	seen := make([]int32, 0, a.n) // for each value, 1 + the index of the last partition that contained it
	for at, k := range kinds {
		if !a.isIncluded(at) {
			continue
		}
		for int(k) >= len(seen) {
			seen = append(seen, 0)
		}
		if part := a.part[at] + 1; seen[k] != part {
			seen[k], mask[at] = part, true
		}
	}
	a.mask = mask
	return nil
}

// numberDistinctValues assigns a number to each row, such that rows with equal arguments get the
// same number.
func (a *windowAggregate) numberDistinctValues() (of []uint32, n int, err error) {
	t := hashtable.New(a.w.env.Alloc, nil)
	defer t.Release()
	of = make([]uint32, a.n)
	err = t.Insert(a.args[:len(a.call.Args)], a.n, of)
	return of, t.Len(), err
}

// counts computes count(*) or count(x) as the difference of two running counts.
func (a *windowAggregate) counts() arrow.Array {
	running := a.runningCounts()
	b := vec.NewFixedBuilder[int64](a.w.env.Alloc, types.INT.Arrow(), len(a.from))
	for i := range b.Values {
		b.Values[i] = int64(running[a.to[i]] - running[a.from[i]])
	}
	return b.Finish()
}

// runningCounts returns the number of non-NULL rows before each row, followed by the total.
func (a *windowAggregate) runningCounts() []int32 {
	var null vec.Validity
	if len(a.args) > 0 {
		null = vec.ValidityOf(a.args[0])
	}
	out := make([]int32, a.n+1)
	for at := range a.n {
		out[at+1] = out[at]
		if a.isIncluded(at) && null.Valid(at) {
			out[at+1]++
		}
	}
	return out
}
