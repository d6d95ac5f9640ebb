package vec

import (
	"bytes"
	"iter"
)

// maxSearchedGap is the number of bytes between two strings that a search reads through, because
// doing so is faster than starting another search.
const maxSearchedGap = 256

// RowsContaining yields, in ascending order, those of the first n rows that are not NULL and
// contain sought. Strings that are stored close together and in row order, as those of a file's
// page are, are searched in a single pass by index, which must behave like bytes.Index.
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

// runOfViews returns the end of the rows whose long strings closely follow the given row's string
// in its buffer, and the offset at which the last of those strings ends.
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

// searchRun yields the matching rows of a run. It returns false if yield does.
func (r *StringReader) searchRun(
	sought []byte, from, to int, end int32, index func(s, sep []byte) int, yield func(int) bool,
) bool {
	data, none := r.bufs[r.views[from].buf][:end], r.None()
	next := -1 // offset of the first occurrence at or after the start of the last long string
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
