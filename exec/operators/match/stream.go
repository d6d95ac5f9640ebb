package match

import (
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/dag/rowpattern"
)

// restoreProgress sets the number of matches in the current partition. It returns the row of the
// first attempt, and the row after the furthest match.
func (s *search) restoreProgress() (row, covered int32) {
	var progress [dag.MatchProgressColumns]int64
	if s.spec.Stream != nil {
		for i, column := range s.spec.Stream.Progress {
			progress[i], _ = s.integerAt(column, s.from)
		}
	}
	rowAt := func(offset int64) int32 { return s.from + int32(max(0, min(offset, int64(s.to-s.from)))) }
	s.matches = progress[1]
	return rowAt(progress[0]), rowAt(progress[2])
}

// contextRows returns the number of rows that must be kept before the start of a match attempt, so
// that a later epoch can resume it.
func contextRows(spec *dag.Match) int32 {
	rows := 0
	if spec.Search.Program.Has(rowpattern.AtStart) { // retain one row, so that ^ cannot match again in a later epoch
		rows = 1
	}
	for _, t := range spec.Terms {
		if rows = max(rows, -t.Shift); t.Kind == rowpattern.MatchNumber { // retain one row to carry the match count
			rows = max(rows, 1)
		}
	}
	return int32(rows)
}

// keepRows outputs the rows that are needed to resume the search at the given row. It does nothing
// unless the writer is producing state rather than matches. Only the first row records the search's
// progress, so the stored form of the other rows does not change between epochs. isPending is set
// if the current attempt is undecided.
func (w *writer) keepRows(resume, covered int32, isPending bool) error {
	if !w.keeps || !w.isOpen {
		return nil
	}
	first, wake := max(w.from, resume-w.context), int64(null)
	if isPending && w.spec.Time != nil && w.deadline >= w.spec.Stream.Bound {
		wake = w.deadline
	}
	values := [...]int64{int64(resume - first), w.matches, int64(max(0, covered-first)), wake}
	for row := first; row < w.to; row++ {
		w.passed = append(w.passed, row)
		for i := range values {
			w.progress[i], values[i] = append(w.progress[i], values[i]), null
		}
		if err := w.flushIfFull(); err != nil {
			return err
		}
	}
	return nil
}
