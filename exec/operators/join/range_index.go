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

// rangeIndex finds the build rows of a group that lie within the bounds of a
// probe row. Those that the lower bound allows are the first ones in its order;
// among them a tree leads to those that the upper bound allows. So wide and
// overlapping ranges cost no more than what is found. A row with a NULL in a
// bound is in no range.
type rangeIndex struct {
	low, high *rangeBound // nil: there is none
	bounds    []*rangeBound
	from      []int32 // where each group begins in rows
	rows      []int32 // group by group, in the order of low, or as they came
	places    maxTree // of each of rows, in the order of high
	found     []int32
	marks     []uint64
}

// indexBytesPerRow is about how many bytes a rangeIndex takes for a row while it is made.
const indexBytesPerRow = 64

// newRangeIndex returns an index of the build side. It is nil where a bound
// cannot be computed for some row: that is an error only if the row comes to be compared.
func newRangeIndex(ctx context.Context, env *op.Env, r *dag.JoinRange, probeColumns int, t *buildSide) (*rangeIndex, error) {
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
		for _, r := range t.partners(int32(g)) {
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
	x.places = newMaxTree(list)
	return nil
}

// computeProbeBounds computes the bounds of the rows of b that count. It is false where one cannot be. forget must follow.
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

// releaseProbeBounds releases the bounds that ask has computed.
func (x *rangeIndex) releaseProbeBounds() {
	for _, b := range x.bounds {
		b.releaseProbeValues()
	}
}

// candidateRange narrows a group to the positions in rows that low allows, and says
// which place in the order of high is the first that is enough.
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

// hasPartner reports whether a probe row has a partner in a group.
func (x *rangeIndex) hasPartner(group int32, probe int) bool {
	from, to, least := x.candidateRange(group, probe)
	return from < to && (x.high == nil || x.places.nextAtLeast(from, to, least) < to)
}

// partners are the rows of a group within the bounds of a probe row, in the
// order in which they came. They are valid until the next call.
func (x *rangeIndex) partners(group int32, probe int) []int32 {
	from, to, least := x.candidateRange(group, probe)
	x.found = x.found[:0]
	if x.high == nil {
		x.found = append(x.found, x.rows[from:to]...)
	} else {
		for at := x.places.nextAtLeast(from, to, least); at < to; at = x.places.nextAtLeast(at+1, to, least) {
			x.found = append(x.found, x.rows[at])
		}
	}
	if x.low != nil {
		x.sortFound()
	}
	return x.found
}

// sortFound orders what was found: many rows by marking them, as that takes a look at each word of marks.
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

// bytes is the memory held, with what found and marks may grow to.
func (x *rangeIndex) bytes() int64 {
	if x == nil {
		return 0
	}
	n := 4*int64(cap(x.from)+2*cap(x.rows)) + int64(cap(x.rows)/8) + x.places.bytes()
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
