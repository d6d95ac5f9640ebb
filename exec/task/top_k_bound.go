package task

import (
	"cmp"
	"context"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/dag"
)

// A top-k lets its scan skip the rows that sort after the worst row it holds. That alone does not
// help SORT ts DESC LIMIT n over a time-ordered log, where every batch replaces all held rows. The
// scan therefore first reads the most promising split. It chooses that split by statistics, or
// takes the last split if there are none. The rows of that split go through a separate top-k whose
// only effect is to set the bound. All splits are then read as usual, so neither the result nor the
// order of ties depends on this step.
//
// Text files have no statistics. If a file has a stable identity, as a stored file does, its source
// caches the key's range in each split (connect.SplitRanges). Later top-k queries skip the splits
// that are beyond their bound.

// A topKBound is the bound of the top-k downstream of a scan.
type topKBound struct {
	*connect.Bound
	column   connect.Column // the first sort key
	operator int            // index of the top-k in the stage
}

func (q *splitQueue) setTopK(b *topKBound, find func(context.Context)) { q.topK, q.findTopK = b, find }

// isBeyondTopK reports whether all rows of a split sort after the top-k's bound, so that the split
// can be skipped. It checks only cached ranges and position pseudo-columns, because readers apply
// the statistics of stored columns themselves. A split is never skipped if other readers need its
// counts.
func (q *splitQueue) isBeyondTopK(split int) bool {
	if q.topK == nil || q.counter != nil {
		return false
	}
	if c := q.topK.column; c.Pseudo == "" {
		learned, ok := unwrapSource(q.source).(connect.RangeLearner)
		if !ok || c.Path != nil {
			return false
		}
		least, most, ok := learned.KnownRange(q.splits[split], c.Index)
		return ok && q.topK.Excludes(least, most)
	}
	st, ok := unwrapSource(q.source).(connect.SplitStatistics)
	if !ok {
		return false
	}
	least, most, ok := st.SplitRange(q.splits[split], q.topK.column)
	return ok && q.topK.Excludes(int64(least), int64(most))
}

// unwrapSource strips the wrappers from a scan's source and returns the underlying source.
func unwrapSource(src connect.Source) connect.Source {
	for {
		switch s := src.(type) {
		case *sharedSource:
			src = s.Source
		case clockTypeSource:
			src = s.Source
		case partSource:
			src = s.Source
		default:
			return src
		}
	}
}

const (
	minSplits               = 8       // with fewer splits, reading them all is just as fast
	minSplitsWithStatistics = 2       // minimum number of splits if the source has split statistics
	maxSplitsForBound       = 8       // maximum number of splits that are read twice
	maxCountedAhead         = 1 << 30 // maximum source size for counting splits only to find a bound
)

// findTopKBound sets the bound of a top-k by reading the most promising splits.
func (r *execution) findTopKBound(ctx context.Context, st *dag.Stage, scan int, q *splitQueue) {
	if len(q.splits) < minSplitsWithStatistics || q.counter != nil || !isRepeatable(st, scan, q.topK.operator) {
		return
	}
	if c, ok := q.source.(connect.CountingSource); ok && c.NeedsCounts(q.scan) && q.source.Size() > maxCountedAhead {
		return
	}
	order := q.promisingSplits()
	for n := 1; n <= max(min(1, len(order)), len(order)/minSplits) && n <= maxSplitsForBound && !q.topK.IsSet() &&
		ctx.Err() == nil; n *= 8 {
		splits := slices.Clone(order[:n])
		slices.Sort(splits)
		r.runTopK(ctx, st, q, splits)
	}
}

// isRepeatable reports whether the operators from a scan to a top-k are deterministic and have no
// other inputs.
func isRepeatable(st *dag.Stage, scan, topK int) bool {
	if s := st.Ops[scan].Spec.(*dag.Scan); scan != 0 || s.Filter != nil && expr.Volatile(s.Filter.Expr) {
		return false
	}
	for i, o := range st.Ops[1 : topK+1] {
		if len(o.Inputs) != 1 || o.Inputs[0] != i {
			return false
		}
		switch s := o.Spec.(type) {
		case *dag.Position, *dag.TopK:
		case *dag.Filter:
			if expr.Volatile(s.Cond.Expr) {
				return false
			}
		case *dag.Project:
			if slices.ContainsFunc(s.Exprs, func(e dag.Expr) bool { return expr.Volatile(e.Expr) }) {
				return false
			}
		default:
			return false
		}
	}
	return true
}

// promisingSplits returns the splits in order of how promising they are for the top-k, best first.
// It returns nil if the natural order is already good or nothing is known about the splits.
func (q *splitQueue) promisingSplits() []int {
	order := make([]int, len(q.splits))
	middle := make([]float64, len(q.splits)) // midpoint of each split's range; lower is better
	st, known := unwrapSource(q.source).(connect.SplitStatistics)
	firstBest := 0.0
	for i, split := range q.splits {
		order[i] = i
		if known {
			var least, most float64
			if least, most, known = st.SplitRange(split, q.topK.column); q.topK.Greatest {
				least, most = -most, -least
			}
			if middle[i] = least/2 + most/2; i == 0 {
				firstBest = least
			}
		}
	}
	switch {
	case known:
		slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(middle[a], middle[b]) })
		if middle[order[0]] >= firstBest {
			return nil // no split is clearly better than the first
		}
	case q.topK.Greatest && len(order) >= minSplits: // assume that the file is in time order
		slices.Reverse(order)
	default:
		return nil
	}
	return order
}

// runTopK runs the given splits through the operators up to the top-k, to set its bound. It ignores
// errors, because the regular tasks read the same rows and report them.
func (r *execution) runTopK(ctx context.Context, st *dag.Stage, q *splitQueue, splits []int) {
	// Other tasks may still be under construction, so share only the fields that are already
	// complete.
	own := &execution{
		rt: r.rt, part: r.part, graph: r.graph, widths: r.widths, env: r.env, queues: r.queues, bounds: r.bounds,
		stats: &Stats{},
	}
	upToTopK := *st
	upToTopK.Ops, upToTopK.Outputs = st.Ops[:q.topK.operator+1], nil
	t, err := own.buildTask(ctx, &upToTopK, 0, &rereadLeaf{queue: q, splits: splits, stats: own.stats})
	if err == nil {
		_ = t.run(ctx, r.env)
	}
	_ = t.close()
	r.stats.Bytes.Add(own.stats.Bytes.Load())
	r.stats.Rows.Add(own.stats.Rows.Load())
}
