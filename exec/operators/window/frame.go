package window

import (
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// rowFrames holds the frame [lo, hi) of each row. Neither bound decreases from one row to the next.
type rowFrames struct {
	lo, hi []int32
	// Consecutive rows with the same frame share one entry in the fields below.
	id       []int32 // index of each row's distinct frame
	from, to []int32 // bounds of each distinct frame
	inPart   []int32 // partition of each distinct frame
	// segments is the number of consecutive entries in from, to and inPart that make up one frame.
	// It is 1 unless the frame has an EXCLUDE clause.
	segments int
}

// frameCount returns the number of distinct frames.
func (f *rowFrames) frameCount() int { return len(f.from) / f.segments }

// frameOf returns the distinct frame that an entry in from and to belongs to.
func (f *rowFrames) frameOf(segment int) uint32 { return uint32(segment / f.segments) }

// framesOf computes the frame of every row. The result is cached for all functions with the same
// frame.
func (r *windowRows) framesOf(f dag.Frame) (*rowFrames, error) {
	key := frameKey(f)
	if have := r.known[key]; have != nil {
		return have, nil
	}
	out := &rowFrames{lo: make([]int32, r.n), hi: make([]int32, r.n), id: make([]int32, r.n), segments: 1}
	var err error
	if f.Unit == "range" {
		err = r.setRangeEnds(f, out)
	} else {
		r.setCountedEnds(f, out)
	}
	if err != nil {
		return nil, err
	}
	if r.known[key] = out; f.Exclude != "" {
		return out, r.splitFrames(f.Exclude, out)
	}
	for at := range r.n {
		out.hi[at] = max(out.hi[at], out.lo[at])
		last := len(out.from) - 1
		if last < 0 || out.from[last] != out.lo[at] || out.to[last] != out.hi[at] || out.inPart[last] != r.part[at] {
			out.from, out.to, out.inPart = append(out.from, out.lo[at]), append(out.to, out.hi[at]),
				append(out.inPart, r.part[at])
			last++
		}
		out.id[at] = int32(last)
	}
	return out, r.w.account.Add(int64(cap(out.from)) * 12)
}

// frameKey returns a cache key that identifies a frame specification.
func frameKey(f dag.Frame) string {
	key := f.Unit + " " + f.Exclude
	for _, b := range []dag.Bound{f.Start, f.End} {
		key += fmt.Sprintf(" %s %d", b.Kind, b.Offset)
		if b.Limit != nil {
			key += fmt.Sprintf(" #%d", *b.Limit)
		}
	}
	return key
}

// setCountedEnds computes the bounds of ROWS and GROUPS frames.
func (r *windowRows) setCountedEnds(f dag.Frame, out *rowFrames) {
	rows := f.Unit == "rows"
	for at := range r.n {
		from, to := r.partitionBounds(at)
		first, last := int(r.peer[from]), int(r.peer[to-1]) // first and last peer group of the partition
		here := int(r.peer[at])
		// end returns the position of bound b. The "after" argument is 0 for the start of a frame
		// and 1 for its end.
		end := func(b dag.Bound, after int) int32 {
			k := int(min(b.Offset, int64(r.n)))
			switch b.Kind {
			case dag.UnboundedPreceding:
				return int32(from)
			case dag.UnboundedFollowing:
				return int32(to)
			case dag.Preceding:
				k = -k
			case dag.CurrentRow:
				k = 0
			}
			if rows {
				return int32(min(max(at+k+after, from), to))
			}
			return r.peers[min(max(here+k+after, first), last+1)]
		}
		out.lo[at], out.hi[at] = end(f.Start, 0), end(f.End, 1)
	}
}

// setRangeEnds computes the bounds of RANGE frames.
func (r *windowRows) setRangeEnds(f dag.Frame, out *rowFrames) error {
	for at := range r.n {
		from, to := r.partitionBounds(at)
		out.lo[at], out.hi[at] = int32(from), int32(to)
		if f.Start.Kind != dag.UnboundedPreceding {
			out.lo[at] = r.peers[r.peer[at]] // adjusted below if the bound has an offset
		}
		if f.End.Kind != dag.UnboundedFollowing {
			out.hi[at] = r.peers[r.peer[at]+1]
		}
	}
	if f.Start.Limit != nil {
		if err := r.moveEndsToLimit(*f.Start.Limit, false, out.lo); err != nil {
			return err
		}
	}
	if f.End.Limit != nil {
		return r.moveEndsToLimit(*f.End.Limit, true, out.hi)
	}
	return nil
}

// moveEndsToLimit moves each row's frame bound to the first key that is at or after the row's limit
// value. If the "beyond" flag is set, the key must be strictly after the limit. Rows with a NULL
// key keep their bound and are never within another row's limit.
func (r *windowRows) moveEndsToLimit(column int, beyond bool, ends []int32) error {
	key := r.w.spec.Order[0]
	compare := vec.Comparer(r.cols[key.Column], r.cols[column])
	null := vec.ValidityOf(r.cols[key.Column])
	for p := range len(r.parts) - 1 {
		rows := r.order[r.parts[p]:r.parts[p+1]]
		isNull := func(row int32) bool { return null.Null(int(row)) }
		valid := func(row int32) bool { return !isNull(row) }
		first := max(slices.IndexFunc(rows, valid), 0)
		last := len(rows)
		for last > first && isNull(rows[last-1]) {
			last--
		}
		at := first
		for i := first; i < last; i++ {
			if err := r.checkStopped(i); err != nil {
				return err
			}
			for at < last {
				c := compare(int(rows[at]), int(rows[i]))
				if key.Desc {
					c = -c
				}
				if c > 0 || c == 0 && !beyond {
					break
				}
				at++
			}
			ends[int(r.parts[p])+i] = r.parts[p] + int32(at)
		}
	}
	return nil
}
