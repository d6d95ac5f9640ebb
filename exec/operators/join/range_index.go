package join

import (
	"context"
	"errors"
	"math/bits"
	"slices"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// A rangeIndex finds the build rows of a group that satisfy the bounds of a probe row. The rows are
// sorted by their lower bound, so those that satisfy it form a prefix. Within the prefix, a maxTree
// finds the rows that satisfy the upper bound. The cost is therefore proportional to the number of
// matches, even for wide and overlapping ranges. A row with a NULL bound never matches.
type rangeIndex struct {
	low, high *rangeBound // either may be nil
	bounds    []*rangeBound
	from      []int32 // start of each group in the rows slice
	rows      []int32 // sorted by group, then by lower bound (or by input order if there is no lower bound)
	ranks     maxTree // rank of each row when ordered by upper bound
	found     []int32
	marks     []uint64
}

// indexBytesPerRow is the approximate memory per row needed to build a rangeIndex.
const indexBytesPerRow = 64

// newRangeIndex returns an index over the build side. If evaluating a bound fails for some row, it
// returns nil instead of an error, because the query must fail only if that row is actually
// compared.
func newRangeIndex(
	ctx context.Context, env *op.Env, r *dag.JoinRange, probeColumns int, t *buildSide,
) (*rangeIndex, error) {
	x := &rangeIndex{}
	add := func(spec *dag.JoinBound, after bool) (*rangeBound, error) {
		b := &rangeBound{env: env, after: after}
		x.bounds = append(x.bounds, b)
		return b, b.open(spec, probeColumns, t)
	}
	var err error
	if r.Low != nil {
		x.low, err = add(r.Low, !r.Low.Strict)
	}
	if r.High != nil && err == nil {
		x.high, err = add(r.High, r.High.Strict)
	}
	if err == nil {
		err = x.sortGroups(ctx, t)
	}
	if err != nil {
		x.close()
		if errors.As(err, new(*expr.RowError)) {
			return nil, nil
		}
		return nil, err
	}
	return x, nil
}

// sortGroups sorts the rows of each group.
func (x *rangeIndex) sortGroups(ctx context.Context, t *buildSide) error {
	x.from = make([]int32, len(t.from))
	x.rows = make([]int32, 0, len(t.order))
	for g := range len(t.from) - 1 {
		for _, r := range t.groupRows(int32(g)) {
			if !slices.ContainsFunc(x.bounds, func(b *rangeBound) bool { return b.null.Null(int(r)) }) {
				x.rows = append(x.rows, r)
			}
		}
		x.from[g+1] = int32(len(x.rows))
	}
	for _, b := range x.bounds {
		if err := b.sort(ctx, x.rows, x.from); err != nil {
			return err
		}
	}
	if x.low != nil {
		x.rows = x.low.rows
	}
	if x.high == nil {
		return nil
	}
	place := make([]int32, t.buffer.Len())
	for at, r := range x.high.rows {
		place[r] = int32(at)
	}
	list := make([]int32, len(x.rows))
	for at, r := range x.rows {
		list[at] = place[r]
	}
	x.ranks = newMaxTree(list)
	return nil
}

// computeProbeBounds evaluates the bounds for the selected rows of b. It returns false if
// evaluation fails for some row. The caller must call releaseProbeBounds.
func (x *rangeIndex) computeProbeBounds(b *op.Batch) (bool, error) {
	for _, bound := range x.bounds {
		if err := bound.computeProbeValues(b); err != nil {
			if errors.As(err, new(*expr.RowError)) {
				return false, nil
			}
			return false, err
		}
	}
	return true, nil
}

// releaseProbeBounds releases the values from computeProbeBounds.
func (x *rangeIndex) releaseProbeBounds() {
	for _, b := range x.bounds {
		b.releaseProbeValues()
	}
}

// candidateRange returns the range of positions in x.rows that satisfy the lower bound, and the
// minimum rank that satisfies the upper bound.
func (x *rangeIndex) candidateRange(group int32, probe int) (from, to int, least int32) {
	if group == hashtable.NotFound || int(group) >= len(x.from)-1 {
		return 0, 0, 0
	}
	for _, b := range x.bounds {
		if b.missing.Null(probe) {
			return 0, 0, 0
		}
	}
	from, to = int(x.from[group]), int(x.from[group+1])
	end := to
	if x.low != nil {
		to = x.low.search(from, end, probe)
	}
	if x.high != nil && from < to {
		least = int32(x.high.search(from, end, probe))
		if int(least) == end {
			to = from
		}
	}
	return from, to, least
}

// hasMatch reports whether a probe row matches any row of a group.
func (x *rangeIndex) hasMatch(group int32, probe int) bool {
	from, to, least := x.candidateRange(group, probe)
	return from < to && (x.high == nil || x.ranks.nextAtLeast(from, to, least) < to)
}

// matches returns the rows of a group that match a probe row, in input order. The result is valid
// until the next call.
func (x *rangeIndex) matches(group int32, probe int) []int32 {
	from, to, least := x.candidateRange(group, probe)
	x.found = x.found[:0]
	if x.high == nil {
		x.found = append(x.found, x.rows[from:to]...)
	} else {
		for at := x.ranks.nextAtLeast(from, to, least); at < to; at = x.ranks.nextAtLeast(at+1, to, least) {
			x.found = append(x.found, x.rows[at])
		}
	}
	if x.low != nil {
		x.sortFound()
	}
	return x.found
}

// sortFound sorts x.found. If there are many rows, it uses a bitmap, which costs one pass over the
// words of x.marks.
func (x *rangeIndex) sortFound() {
	if len(x.found) < 2 {
		return
	}
	words := int(slices.Max(x.found))/64 + 1
	if len(x.found) < words {
		slices.Sort(x.found)
		return
	}
	x.marks = vec.Scratch(x.marks, words)
	clear(x.marks)
	for _, r := range x.found {
		x.marks[r/64] |= 1 << (r % 64)
	}
	x.found = x.found[:0]
	for w, m := range x.marks {
		for ; m != 0; m &= m - 1 {
			x.found = append(x.found, int32(w*64+bits.TrailingZeros64(m)))
		}
	}
}

// bytes returns the memory used, including the maximum sizes of x.found and x.marks.
func (x *rangeIndex) bytes() int64 {
	if x == nil {
		return 0
	}
	n := 4*int64(cap(x.from)+2*cap(x.rows)) + int64(cap(x.rows)/8) + x.ranks.bytes()
	for _, b := range x.bounds {
		n += b.bytes()
	}
	return n
}

func (x *rangeIndex) close() {
	if x != nil {
		for _, b := range x.bounds {
			b.close()
		}
	}
}
