package window

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
)

// leafRows is the number of rows in a leaf of the tree.
const leafRows = 32

// aggregateByTree computes aggregates with mergeable states, using a segment tree over each
// partition. A leaf holds the state of 32 rows, and an inner node merges its two children. A frame
// consists of a few rows at each end and a few nodes in between.
func (a *windowAggregate) aggregateByTree() (arrow.Array, error) {
	acc, err := expr.NewAccumulator(a.call, a.w.env.Alloc)
	if err != nil {
		return nil, err
	}
	defer acc.Release()
	acc.Resize(a.frameCount())
	if err := a.addFrameEnds(acc); err != nil {
		return nil, err
	}
	level, held, err := a.newLeaves()
	if err != nil {
		return nil, err
	}
	defer func() {
		vec.ReleaseAll(level.states)
		_ = a.w.account.Add(-held)
	}()
	// The lo and hi slices hold the remaining range of each frame, measured in nodes of the current
	// level.
	lo, hi := make([]int32, len(a.from)), make([]int32, len(a.from))
	any := false
	for i := range lo {
		lo[i], hi[i] = a.wholeLeaves(i)
		any = any || lo[i] < hi[i]
	}
	for any {
		var nodes []int32
		var groups []uint32
		any = false
		for i := range lo {
			if lo[i] >= hi[i] {
				continue
			}
			base := level.start[a.inPart[i]]
			if lo[i]&1 == 1 {
				nodes, groups = append(nodes, base+lo[i]), append(groups, a.frameOf(i))
				lo[i]++
			}
			if hi[i]&1 == 1 && lo[i] < hi[i] {
				hi[i]--
				nodes, groups = append(nodes, base+hi[i]), append(groups, a.frameOf(i))
			}
			lo[i], hi[i] = lo[i]/2, hi[i]/2
			any = any || lo[i] < hi[i]
		}
		if err := a.mergeNodes(acc, level.states, nodes, groups); err != nil {
			return nil, err
		}
		if !any {
			break
		}
		next, err := a.parentLevel(level)
		if err != nil {
			return nil, err
		}
		vec.ReleaseAll(level.states)
		level = next
	}
	return acc.Result()
}

// wholeLeaves returns the range of leaves that are entirely within a frame, relative to the
// partition's first leaf. The range is empty if the frame contains no complete leaf.
func (a *windowAggregate) wholeLeaves(frame int) (lo, hi int32) {
	base := a.parts[a.inPart[frame]]
	lo = (a.from[frame] - base + leafRows - 1) / leafRows
	hi = (a.to[frame] - base) / leafRows
	if lo >= hi {
		return 0, 0
	}
	return lo, hi
}

// addFrameEnds passes the rows at both ends of each frame to the accumulator. These are the rows
// that no complete leaf covers.
func (a *windowAggregate) addFrameEnds(acc expr.Accumulator) error {
	f := &frameFeeder{a: a, acc: acc}
	for i := range a.from {
		lo, hi := a.wholeLeaves(i)
		if lo >= hi {
			if err := f.add(a.frameOf(i), a.from[i], a.to[i]); err != nil {
				return err
			}
			continue
		}
		base := a.parts[a.inPart[i]]
		if err := f.add(a.frameOf(i), a.from[i], base+lo*leafRows); err != nil {
			return err
		}
		if err := f.add(a.frameOf(i), base+hi*leafRows, a.to[i]); err != nil {
			return err
		}
	}
	return f.flush()
}

// A treeLevel holds the states of all nodes at one height, ordered by partition.
type treeLevel struct {
	states []arrow.Array
	start  []int32 // first node of each partition, then the total node count
}

// newLeaves computes the leaf level. It also returns the number of bytes that it added to the
// account.
func (a *windowAggregate) newLeaves() (*treeLevel, int64, error) {
	l := &treeLevel{start: make([]int32, len(a.parts))}
	for p := range len(a.parts) - 1 {
		l.start[p+1] = l.start[p] + (a.parts[p+1]-a.parts[p]+leafRows-1)/leafRows
	}
	acc, err := expr.NewAccumulator(a.call, a.w.env.Alloc)
	if err != nil {
		return nil, 0, err
	}
	defer acc.Release()
	acc.Resize(int(l.start[len(l.start)-1]))
	f := &frameFeeder{a: a, acc: acc}
	for p := range len(a.parts) - 1 {
		for from := a.parts[p]; from < a.parts[p+1]; from += leafRows {
			leaf := l.start[p] + (from-a.parts[p])/leafRows
			if err := f.add(uint32(leaf), from, min(from+leafRows, a.parts[p+1])); err != nil {
				return nil, 0, err
			}
		}
	}
	if err := f.flush(); err != nil {
		return nil, 0, err
	}
	held := 2 * acc.Bytes()
	if err := a.w.account.Add(held); err != nil {
		return nil, 0, err
	}
	l.states, err = acc.State()
	return l, held, err
}

// parentLevel merges the nodes of a level pairwise.
func (a *windowAggregate) parentLevel(l *treeLevel) (*treeLevel, error) {
	up := &treeLevel{start: make([]int32, len(l.start))}
	var groups []uint32
	for p := range len(l.start) - 1 {
		n := l.start[p+1] - l.start[p]
		up.start[p+1] = up.start[p] + (n+1)/2
		for i := range n {
			groups = append(groups, uint32(up.start[p]+i/2))
		}
	}
	acc, err := expr.NewAccumulator(a.call, a.w.env.Alloc)
	if err != nil {
		return nil, err
	}
	defer acc.Release()
	acc.Resize(int(up.start[len(up.start)-1]))
	if err := acc.Merge(groups, l.states); err != nil {
		return nil, err
	}
	up.states, err = acc.State()
	return up, err
}

// mergeNodes merges the states of tree nodes into the states of the frames that cover them, in
// batches.
func (a *windowAggregate) mergeNodes(acc expr.Accumulator, states []arrow.Array, nodes []int32, groups []uint32) error {
	for from := 0; from < len(nodes); from += maxRowsPerUpdate {
		if err := a.checkStopped(0); err != nil {
			return err
		}
		to := min(from+maxRowsPerUpdate, len(nodes))
		taken := make([]arrow.Array, 0, len(states))
		var err error
		for _, s := range states {
			var t arrow.Array
			if t, err = vec.Take(a.w.env.Alloc, s, nodes[from:to]); err != nil {
				break
			}
			taken = append(taken, t)
		}
		if err == nil {
			err = acc.Merge(groups[from:to], taken)
		}
		vec.ReleaseAll(taken)
		if err != nil {
			return err
		}
	}
	return nil
}
