package task

import (
	"cmp"
	"context"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/dag"
)

// A top-k asks its scan for the rows only that come before the last that it holds. Over a log in the order of time SORT ts DESC LIMIT n
// would replace all that it holds with each batch. So the scan first reads the split that promises the best rows: by its statistics, else the last one.
// The rows go through a top-k of their own, which leaves nothing but its bound. All splits are then read as ever, so that neither the answer nor the
// order of equals depends on it.
//
// Text has no statistics. Where a file can be told again, as one of the store can, its source remembers between which values the key lies in each split
// (connect.SplitRanges), and the next top-k passes over those that are beyond its bound.

// topKBound is the bound of the top-k behind a scan.
type topKBound struct {
	*connect.Bound
	column   connect.Column // by which it sorts
	operator int            // of the stage
}

func (q *splitQueue) setTopK(b *topKBound, find func(context.Context)) { q.topK, q.findTopK = b, find }

// isBeyondTopK reports that the top-k wants no row of a split. A reader finds that out itself for stored columns, but not by where rows are in the file.
// Splits that are counted for others are read.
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

// unwrapSource returns the source that has been wrapped for a scan.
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
	minSplits               = 8       // fewer are read as fast
	minSplitsWithStatistics = 2       // for a source that tells which are best
	maxSplitsForBound       = 8       // that are read twice
	maxCountedAhead         = 1 << 30 // bytes that are worth counting for a split that needs it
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
	for n := 1; n <= max(min(1, len(order)), len(order)/minSplits) && n <= maxSplitsForBound && !q.topK.IsSet() && ctx.Err() == nil; n *= 8 {
		splits := slices.Clone(order[:n])
		slices.Sort(splits)
		r.runTopK(ctx, st, q, splits)
	}
}

// isRepeatable reports whether the operators from a scan to a top-k make the same of a row again, and read nothing else.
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

// promisingSplits returns the splits with the best rows for the top-k first; none if these come first anyway, or if nothing tells.
func (q *splitQueue) promisingSplits() []int {
	order := make([]int, len(q.splits))
	middle := make([]float64, len(q.splits)) // of the values of each split; less is better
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
			return nil // the splits are alike
		}
	case q.topK.Greatest && len(order) >= minSplits: // most files of unknown order grow with time
		slices.Reverse(order)
	default:
		return nil
	}
	return order
}

// runTopK sends the rows of some splits through the operators up to the top-k, which leaves its bound. An error is left to the tasks, which read
// the same rows.
func (r *execution) runTopK(ctx context.Context, st *dag.Stage, q *splitQueue, splits []int) {
	// Other tasks may still be made meanwhile: only what is complete before is shared.
	own := &execution{rt: r.rt, part: r.part, graph: r.graph, widths: r.widths, env: r.env, queues: r.queues, bounds: r.bounds, stats: &Stats{}}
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
