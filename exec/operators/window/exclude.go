package window

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/planner/dag"
)

// splitSegments is the number of segments in a frame with an EXCLUDE clause: the rows before the
// excluded ones, the current row if EXCLUDE TIES keeps it, and the rows after the excluded ones.
// Each segment may be empty.
const splitSegments = 3

// splitFrames gives each row its own frame, which consists of the rows in [lo, hi) that are not
// excluded.
func (r *windowRows) splitFrames(exclude string, f *rowFrames) error {
	f.segments = splitSegments
	size := splitSegments * r.n
	if err := r.w.account.Add(int64(size) * 12); err != nil {
		return err
	}
	f.from, f.to, f.inPart = make([]int32, 0, size), make([]int32, 0, size), make([]int32, 0, size)
	for at := range int32(r.n) {
		lo, hi := f.lo[at], max(f.hi[at], f.lo[at])
		add := func(from, to int32) {
			f.from, f.to = append(f.from, min(max(from, lo), hi)), append(f.to, min(max(to, lo), hi))
			f.inPart = append(f.inPart, r.part[at])
		}
		first, end, kept := at, at+1, int32(0)
		if exclude != dag.ExcludeCurrentRow {
			first, end = r.peers[r.peer[at]], r.peers[r.peer[at]+1]
		}
		if exclude == dag.ExcludeTies {
			kept = 1
		}
		add(lo, first)
		add(at, at+kept)
		add(end, hi)
		f.id[at] = at
	}
	return nil
}

// resultsOfSplitFrames returns the result for each frame with an EXCLUDE clause. Such frames do not
// slide, so only the algorithms that accept arbitrary ranges of rows apply.
func (a *windowAggregate) resultsOfSplitFrames(plain bool) (arrow.Array, error) {
	switch fn := a.call.Fn; {
	case plain && (fn == "first" || fn == "last" || fn == "any_value"):
		return a.pickedValues()
	case plain && a.call.HasMergeableStates() && fn != "arg_min" && fn != "arg_max": // ties go to the first row
		return a.aggregateByTree()
	}
	return a.aggregateEachFrame()
}

// pickAmongSegments reduces the rows that were picked from each segment to the first or last row of
// each frame. A negative index means that there is no row.
func pickAmongSegments(picked []int32, last bool) []int32 {
	out := make([]int32, 0, len(picked)/splitSegments)
	for rows := range slices.Chunk(picked, splitSegments) {
		found := int32(-1)
		for _, row := range rows {
			if row >= 0 && (last || found < 0) {
				found = row
			}
		}
		out = append(out, found)
	}
	return out
}
