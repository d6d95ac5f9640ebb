// Package join implements the hash join and the range join.
//
// If the join type allows a choice, the side with the smaller estimated size is the build side. It
// is read first and held in memory as a hash table of its keys and one chunk of rows. Without keys
// or range conditions, every pair of rows is tested.
//
// The planner (planner/dag/build_join.go) runs a join in one of three ways:
//
//   - As a broadcast join in the tasks of the probe side, which preserves the probe order. This
//     method is used if the build side is small, if there is no key, or if the join is a subquery.
//     A build side is small if it has at most 20,000 rows, or if it has at most a million rows and
//     at most half as many as the probe side. A broadcast join is never used if unmatched build
//     rows are kept. The tasks of one process share one copy of the build side (shared.go).
//   - In one task, if unmatched build rows are kept and there is no key.
//   - Otherwise with both sides partitioned by the hash of the keys.
//
// # Ranges
//
// Comparisons between the sides (<, <=, >, >=, BETWEEN) become a lower and an upper bound for the
// build side (planner/dag/join_range.go). range_index.go sorts the build rows of each key by one
// bound and keeps a tree of maxima over the other. A lookup takes logarithmic time, plus
// logarithmic time per match, however the ranges overlap. The index counts up to 64 bytes per row
// toward memory_limit.
//
// Joining a million points with 200,000 ranges takes 2.1 s of CPU time, compared with 1.3 s in
// DuckDB 1.5.5 (medians of five alternating runs, including start-up, on two cores of a busy 2.0
// GHz Xeon):
//
//	rainsql -c "FROM range(1000000) EXTEND value * 104729077 % 200000000 AS x
//	  JOIN (FROM range(200000) TRANSFORM value * 1000 AS lo, value * 1000 + 899 AS hi) AS r ON x BETWEEN lo AND hi
//	  AGGREGATE count(*) AS n"
package join

import (
	"context"
	"errors"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/dag"
)

// Join joins its first input, the probe side, with its second input, the build side. It first reads
// the build side into a hash table on the key columns, or into a list if there are no keys.
//
// If the residual condition has inequalities between the sides, an index over the build rows finds
// the matches. Otherwise every candidate is tested. Probe rows keep their order, and the matches of
// each probe row are in build order. If the build rows do not fit in memory, both sides are
// partitioned on disk.
type Join struct {
	spec     *dag.Join
	env      *op.Env
	ranges   *dag.JoinRange
	residual *pairCondition // may be nil
	rest     *pairCondition // the part of the residual condition that the index does not check
	account  *op.Account

	scattered bool            // the order of the probe rows does not matter
	level     int             // recursion depth of spilling
	spilled   *rowstore.Sides // nil while all build rows are in memory

	build     buildSide
	keyBounds []keyBoundsBuilder // key ranges to publish to probe-side scans
	shared    *SharedBuild       // nil if the build side is not shared
	isBuilder bool               // this join builds the shared build side
	in        inListKeys
	index     *rangeIndex // may be nil
	groups    []int32     // groups of the current probe batch
	pairs     rowPairs
	matched   []bool // whether each row of the current probe batch has matched
	through   int    // all output for the probe rows before this index has been emitted
}

// New returns the join that spec describes. The scattered flag indicates that the order of the
// probe rows does not matter, which allows spilling.
func New(spec *dag.Join, scattered bool) *Join { return &Join{spec: spec, scattered: scattered} }

// Open implements op.Operator.
func (j *Join) Open(_ context.Context, env *op.Env) (err error) {
	j.env, j.account = env, env.Memory.Account("join")
	j.build.open(env)
	j.in.open(env)
	if j.spec.Residual == nil {
		return nil
	}
	if j.residual, err = newPairCondition(j.spec.Residual.Expr, env); err != nil {
		return err
	}
	if j.ranges = j.spec.ParseRange(); j.ranges != nil && j.ranges.Rest != nil {
		j.rest, err = newPairCondition(j.ranges.Rest, env)
	}
	return err
}

// Push implements op.Operator.
func (j *Join) Push(ctx context.Context, input int, b *op.Batch, out op.Output) (op.Flow, error) {
	if b.Len() == 0 {
		return op.More, nil
	}
	switch {
	case input == 1 && j.usesSharedBuild():
		return op.More, nil
	case input == 1 && j.spilled != nil:
		return op.More, j.spillBuildRows(b)
	case input == 1:
		return op.More, j.addBuild(b)
	case j.spilled != nil:
		b, err := j.spillProbeRows(b)
		if err != nil || b.Len() == 0 {
			return op.More, err
		}
		return j.probeBatch(ctx, b, out)
	}
	return j.probeBatch(ctx, b, out)
}

// keepsBuildRows reports whether the join stores build rows, as opposed to only their keys.
func (j *Join) keepsBuildRows() bool { return j.spec.Kind.Pairs() || j.residual != nil }

func (j *Join) addBuild(b *op.Batch) error {
	keys, err := b.DenseColumns(j.env.Alloc, j.spec.Build)
	if err != nil {
		return err
	}
	defer func() { vec.ReleaseAll(keys) }()
	j.recordKeys(keys)
	if j.spec.In {
		if err := j.in.add(keys, b.Len()); err != nil {
			return err
		}
	}
	if err := j.build.add(b, keys, j.spec.NullSafe, j.keepsBuildRows(), j.spec.Kind.KeepsBuild()); err != nil {
		return err
	}
	return j.spillIfShort()
}

// Finish implements op.Operator.
func (j *Join) Finish(ctx context.Context, input int, out op.Output) error {
	if input == 1 && j.usesSharedBuild() {
		return j.waitForBuild(ctx)
	}
	if input == 0 && j.spilled != nil {
		return j.joinSpilled(ctx, out)
	}
	if input == 1 {
		if err := j.recordMemory(2*j.build.bytes() + j.in.table.Bytes()); err != nil {
			return err
		}
		if err := j.build.finish(); err != nil {
			return err
		}
		if j.spec.Kind.KeepsBuild() {
			j.build.trackMatches()
		}
		if err := j.buildRangeIndex(ctx); err != nil {
			return err
		}
		j.publishKeyBounds()
		j.publishBuild()
		return nil
	}
	if j.spec.Kind.KeepsBuild() {
		return j.emitUnmatchedBuildRows(ctx, out)
	}
	return nil
}

// minMatchesForIndex is the group size above which an index lookup is faster than testing each row.
const minMatchesForIndex = 4

// buildRangeIndex builds the range index after all build rows have arrived.
func (j *Join) buildRangeIndex(ctx context.Context) (err error) {
	held := j.build.bytes() + j.in.table.Bytes()
	if j.ranges != nil && j.build.maxGroupSize() > minMatchesForIndex {
		if err := j.recordMemory(held + indexBytesPerRow*int64(j.build.buffer.Len())); err != nil {
			return err
		}
		if j.index, err = newRangeIndex(ctx, j.env, j.ranges, len(j.spec.ProbeTypes), &j.build); err != nil {
			return err
		}
	}
	return j.recordMemory(held + j.index.bytes())
}

// probeBatch joins a batch of probe rows.
func (j *Join) probeBatch(ctx context.Context, b *op.Batch, out op.Output) (op.Flow, error) {
	if j.spilled == nil && j.build.rowCount() == 0 &&
		(j.spec.Kind == dag.InnerJoin || j.spec.Kind == dag.SemiJoin || j.spec.Kind == dag.RightJoin) {
		return op.Enough, nil // no probe row can match
	}
	keys, err := b.DenseColumns(j.env.Alloc, j.spec.Probe)
	if err != nil {
		return op.Enough, err
	}
	defer func() { vec.ReleaseAll(keys) }()
	j.groups = vec.Scratch(j.groups, b.Len())
	j.build.findGroups(keys, b.Len(), j.spec.NullSafe, j.groups)
	index, cond := j.index, j.residual
	if index != nil {
		able, err := index.computeProbeBounds(b)
		defer index.releaseProbeBounds()
		switch {
		case err != nil:
			return op.Enough, err
		case able:
			cond = j.rest
		default:
			index = nil
		}
	}
	if cond == nil && !j.spec.Kind.Pairs() {
		j.matched = vec.Scratch(j.matched, b.Len())
		for i, g := range j.groups {
			j.matched[i] = g != hashtable.NotFound && (index == nil || index.hasMatch(g, i))
		}
		return j.emitProbeRows(ctx, b, keys, out)
	}
	if index == nil && !j.spec.Kind.Pairs() && !j.build.single {
		if err := j.findFirstMatches(ctx, b, cond); err != nil {
			return op.Enough, err
		}
		return j.emitProbeRows(ctx, b, keys, out)
	}
	return j.findPairs(ctx, b, keys, index, cond, out)
}

// findPairs enumerates the candidate pairs for a probe batch in chunks, using the index if there is
// one, and keeps the pairs that satisfy cond.
func (j *Join) findPairs(
	ctx context.Context, b *op.Batch, keys []arrow.Array, index *rangeIndex, cond *pairCondition, out op.Output,
) (op.Flow, error) {
	n := b.Len()
	j.matched = vec.Scratch(j.matched, n)
	clear(j.matched)
	j.through = 0
	j.pairs.reset()
	batchRows := j.env.BatchRows()
	single := index == nil && j.build.single && n <= batchRows
	if single {
		j.pairs.addSingle(j.groups[:n], j.build.order)
	}
	for i := 0; i < n && !single; i++ {
		matches := j.build.groupRows(j.groups[i])
		if index != nil {
			matches = index.matches(j.groups[i], i)
		}
		for _, r := range matches {
			j.pairs.add(int32(i), r)
			if j.pairs.len() == batchRows {
				if flow, err := j.emitMatchingPairs(ctx, b, i, cond, out); err != nil || flow == op.Enough {
					return flow, err
				}
			}
		}
	}
	if flow, err := j.emitMatchingPairs(ctx, b, n, cond, out); err != nil || flow == op.Enough {
		return flow, err
	}
	if !j.spec.Kind.Pairs() {
		return j.emitProbeRows(ctx, b, keys, out)
	}
	return op.More, nil
}

// emitMatchingPairs filters the pending pairs and emits the matches. All pairs must have been found
// for the probe rows whose index is less than the end argument.
func (j *Join) emitMatchingPairs(
	ctx context.Context, b *op.Batch, end int, cond *pairCondition, out op.Output,
) (op.Flow, error) {
	turns.Of(ctx).Yield(ctx)
	if err := ctx.Err(); err != nil {
		return op.Enough, context.Cause(ctx)
	}
	if cond != nil && j.pairs.len() > 0 {
		if err := j.filterPairs(b, cond); err != nil {
			return op.Enough, err
		}
	}
	if j.spec.Kind == dag.InnerJoin && j.build.matched == nil {
		return j.emitPairs(ctx, b, out)
	}
	for k, p := range j.pairs.probe {
		if j.spec.Kind == dag.Single && j.matched[p] {
			return op.Enough, errMoreThanOne
		}
		j.matched[p] = true
		if j.build.matched != nil {
			j.build.matched[j.pairs.build[k]] = true
		}
	}
	if !j.spec.Kind.Pairs() {
		j.pairs.reset()
		return op.More, nil
	}
	if j.spec.Kind.KeepsProbe() {
		j.pairs.addUnmatched(j.matched, j.through, end)
		j.through = end
	}
	return j.emitPairs(ctx, b, out)
}

var errMoreThanOne = errkind.TooManyRows.New("a scalar subquery returned more than one row; " +
	"AGGREGATE it or add LIMIT 1")

// pairCondition is a condition over the columns of both sides.
type pairCondition struct {
	eval  *expr.Evaluator
	reads []int // the columns that the condition reads
}

func newPairCondition(e expr.Expr, env *op.Env) (*pairCondition, error) {
	eval, err := expr.NewEvaluator(e, env.Alloc, env.Eval)
	if err != nil {
		return nil, err
	}
	return &pairCondition{eval: eval, reads: expr.Columns(e)}, nil
}

func (c *pairCondition) close() {
	if c != nil {
		c.eval.Close()
	}
}

// filterPairs keeps the pairs for which cond is true.
func (j *Join) filterPairs(b *op.Batch, cond *pairCondition) error {
	cols := make([]arrow.Array, len(j.spec.ProbeTypes)+len(j.spec.BuildTypes))
	defer func() {
		for _, c := range cols {
			if c != nil {
				c.Release()
			}
		}
	}()
	for _, c := range cond.reads {
		col, err := j.gatherColumn(b, c)
		if err != nil {
			return err
		}
		cols[c] = col
	}
	sel, err := cond.eval.Filter(expr.Input{Cols: cols, Rows: j.pairs.len()}, nil, make([]int32, 0, j.pairs.len()))
	if err != nil {
		return dropRowFromError(err)
	}
	j.pairs.keep(sel)
	return nil
}

// dropRowFromError strips the row number from err, because joined rows do not correspond to a line
// of a file.
func dropRowFromError(err error) error {
	var re *expr.RowError
	if errors.As(err, &re) {
		return re.Err
	}
	return err
}

// gatherColumn gathers one column for the pending pairs. The column index counts the probe columns
// first and then the build columns.
func (j *Join) gatherColumn(b *op.Batch, at int) (arrow.Array, error) {
	if at < len(j.spec.ProbeTypes) {
		return vec.Take(j.env.Alloc, b.Cols[at], j.pairs.probeRows(b.Sel))
	}
	return j.build.gatherColumn(j.spec.BuildTypes, at-len(j.spec.ProbeTypes), j.pairs.build)
}

// emitPairs emits and clears the pending pairs.
func (j *Join) emitPairs(ctx context.Context, b *op.Batch, out op.Output) (op.Flow, error) {
	n := j.pairs.len()
	if n == 0 {
		return op.More, nil
	}
	// If each probe row has exactly one match, as in a foreign key join, the probe columns need not
	// be copied.
	unchanged := b.Sel == nil && j.pairs.hasEachProbeRowOnce(b.Rows)
	next := &op.Batch{Cols: make([]arrow.Array, len(j.spec.Out)), Rows: n, Split: b.Split}
	// If most probe rows have one match, the output selects them instead of copying them. The build
	// columns are then aligned with the probe batch.
	if !unchanged && j.build.single && n >= b.Rows-b.Rows/4 && j.spec.Kind == dag.InnerJoin && j.outputsMostlyProbe() {
		unchanged, next.Rows, next.Sel = true, b.Rows, j.pairs.alignWithProbe(b)
	}
	var gathered []arrow.Array
	defer func() { vec.ReleaseAll(gathered) }()
	for i, at := range j.spec.Out {
		if unchanged && at < len(j.spec.ProbeTypes) {
			next.Cols[i] = b.Cols[at]
			continue
		}
		col, err := j.gatherColumn(b, at)
		if err != nil {
			return op.Enough, err
		}
		next.Cols[i], gathered = col, append(gathered, col)
	}
	j.pairs.reset()
	return out.Push(ctx, next)
}

// outputsMostlyProbe reports whether at least two thirds of the output columns are from the probe
// side. Only then does a selection pay off, because the next operator may have to gather the
// aligned build columns a second time.
func (j *Join) outputsMostlyProbe() bool {
	probe := 0
	for _, at := range j.spec.Out {
		if at < len(j.spec.ProbeTypes) {
			probe++
		}
	}
	return 3*probe >= 2*len(j.spec.Out)
}

// emitProbeRows emits the matched probe rows for a semi join, the unmatched rows for an anti join,
// or all rows with a mark column for a mark join.
func (j *Join) emitProbeRows(ctx context.Context, b *op.Batch, keys []arrow.Array, out op.Output) (op.Flow, error) {
	next := &op.Batch{Rows: b.Rows, Sel: b.Sel, Split: b.Split}
	cols := b.Cols
	if j.spec.Kind == dag.MarkJoin {
		mark, err := j.markColumn(b, keys)
		if err != nil {
			return op.Enough, err
		}
		defer mark.Release()
		cols = append(append([]arrow.Array(nil), b.Cols...), mark)
	} else {
		want := j.spec.Kind == dag.SemiJoin
		sel := make([]int32, 0, b.Len())
		for i, m := range j.matched[:b.Len()] {
			if m == want {
				sel = append(sel, b.Row(i))
			}
		}
		if len(sel) == 0 {
			return op.More, nil
		}
		next.Sel = sel
	}
	for _, at := range j.spec.Out {
		next.Cols = append(next.Cols, cols[at])
	}
	return out.Push(ctx, next)
}

// markColumn builds the column that indicates whether each row of the batch has a match.
func (j *Join) markColumn(b *op.Batch, keys []arrow.Array) (arrow.Array, error) {
	values := vec.NewBools(j.env.Alloc, b.Rows)
	var unknown []bool
	if j.spec.In {
		unknown = j.in.nullResults(keys, b.Len())
	}
	for i := range b.Len() {
		row := int(b.Row(i))
		switch {
		case j.matched[i]:
			values.SetTrue(row)
		case unknown != nil && unknown[i]:
			values.Set(row)
		}
	}
	return values.Finish(), nil
}

// emitUnmatchedBuildRows emits the build rows that matched no probe row.
func (j *Join) emitUnmatchedBuildRows(ctx context.Context, out op.Output) error {
	var rows []int32
	for r, m := range j.build.matched {
		if !m {
			rows = append(rows, int32(r))
		}
	}
	for from := 0; from < len(rows); from += j.env.BatchRows() {
		part := rows[from:min(from+j.env.BatchRows(), len(rows))]
		next := &op.Batch{Rows: len(part), Split: -1}
		for _, at := range j.spec.Out {
			var col arrow.Array
			var err error
			if at < len(j.spec.ProbeTypes) {
				col = nullColumn(j.env, j.spec.ProbeTypes[at], len(part))
			} else {
				col, err = j.build.gatherColumn(j.spec.BuildTypes, at-len(j.spec.ProbeTypes), part)
			}
			if err != nil {
				next.Release()
				return err
			}
			next.Cols = append(next.Cols, col)
		}
		flow, err := out.Push(ctx, next)
		next.Release()
		if err != nil || flow == op.Enough {
			return err
		}
	}
	return nil
}

func nullColumn(env *op.Env, t types.Type, n int) arrow.Array {
	return array.MakeArrayOfNull(env.Alloc, t.Arrow(), n)
}

// Close implements op.Operator.
func (j *Join) Close() error {
	j.residual.close()
	j.rest.close()
	j.residual, j.rest = nil, nil
	j.index.close()
	if !j.usesSharedBuild() {
		j.build.close()
	}
	j.in.close()
	j.account.Close()
	err := j.spilled.Close()
	j.spilled = nil
	return err
}
