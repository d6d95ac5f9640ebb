package vec

import (
	"bytes"
	"iter"
)

// maxSearchedGap is the largest gap, in bytes, between two strings that a single search scans
// across. Scanning a small gap is faster than starting a new search.
const maxSearchedGap = 256

// RowsContaining yields, in ascending order, the non-NULL rows among the first n that contain the
// sought bytes. Strings that are stored close together and in row order, as in a file's page, are
// searched in a single pass. The index argument is the search function and must behave like
// bytes.Index.
func (r *StringReader) RowsContaining(sought []byte, n int, index func(s, sep []byte) int) iter.Seq[int] {
	return func(yield func(int) bool) {
		hasRuns := r.views != nil && r.codes == nil && len(sought) > 0
		for i := 0; i < n; {
			if hasRuns && r.Valid(i) && r.views[i].size > inlineMax {
				to, end := r.runOfViews(i, n)
				if !r.searchRun(sought, i, to, end, index, yield) {
					return
				}
				i = to
				continue
			}
			if r.Valid(i) && bytes.Contains(r.At(i), sought) && !yield(i) {
				return
			}
			i++
		}
	}
}

// runOfViews finds the run of rows, starting at the given one, whose long strings are stored close
// together in one buffer. It returns the row at which the run ends and the end offset of the run's
// last string.
func (r *StringReader) runOfViews(from, n int) (to int, end int32) {
	views, none := r.views[:n], r.None()
	buf := views[from].buf
	end = views[from].off + views[from].size
	for to = from + 1; to < len(views); to++ {
		if v := &views[to]; v.size > inlineMax && (none || r.Valid(to)) {
			if v.buf != buf || uint32(v.off-end) > maxSearchedGap {
				break
			}
			end = v.off + v.size
		}
	}
	return to, end
}

// searchRun yields the matching rows of a run. It returns false if the yield function returns
// false.
func (r *StringReader) searchRun(
	sought []byte, from, to int, end int32, index func(s, sep []byte) int, yield func(int) bool,
) bool {
	data, none := r.bufs[r.views[from].buf][:end], r.None()
	next := -1 // offset of the first match at or after the start of the latest long string
	for i := from; i < to; i++ {
		v := &r.views[i]
		if int(v.size) < len(sought) || !none && r.Null(i) {
			continue
		}
		if v.size <= inlineMax {
			if bytes.Contains(v.inline(), sought) && !yield(i) {
				return false
			}
			continue
		}
		if off := int(v.off); next < off {
			if next = off + index(data[off:], sought); next < off {
				next = len(data)
			}
		}
		if next+len(sought) <= int(v.off+v.size) && !yield(i) {
			return false
		}
	}
	return true
}
