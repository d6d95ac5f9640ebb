// Package sorter sorts rows in memory (Sorter) and merges sorted runs from disk (Runs). The
// in-memory sort is a radix sort on a 64-bit prefix of the first key. Rows with equal prefixes are
// sorted by the next bytes of a string or by the next key, and full keys are compared only as a
// last resort.
package sorter

import (
	"cmp"
	"context"
	"math/bits"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// Order returns the indexes of the n rows of cols, stably sorted by the given keys. The progress
// argument may be nil.
func Order(
	ctx context.Context, progress *op.SortProgress, cols []arrow.Array, n int, keys []dag.SortKey,
) ([]int32, error) {
	rows := vec.RowIndexes(n)
	New(ctx, progress, cols, keys).Sort(rows)
	return rows, context.Cause(ctx)
}

// Sorter sorts row indexes. It can be reused for several sets of rows of the same columns.
type Sorter struct {
	prefix   func(row int32) uint64 // see Prefixes
	start    keyOffset              // the position that the prefix function reads
	columns  []arrow.Array
	orders   []vec.SortOrder
	compare  func(i, j int) int
	rank     []prefixedRow
	spare    []prefixedRow
	stop     <-chan struct{}  // closed to cancel the sort; may be nil
	progress *op.SortProgress // may be nil
	stopped  bool
	done     func(rows int)

	compareKey []func(i, j int) int // compares a single key; created on first use
}

// prefixedRow is a row with its prefix.
type prefixedRow struct {
	prefix uint64
	row    int32
}

// A keyOffset is the position in the sort keys from which prefixes are taken. The rows that are
// being sorted are equal before that position.
type keyOffset struct {
	key   int
	bytes int // offset within a string
}

// New returns a Sorter for cols. The progress argument may be nil. Once ctx is canceled, Sort
// returns early and leaves the rows in an undefined order, so the caller must check ctx.
func New(ctx context.Context, progress *op.SortProgress, cols []arrow.Array, keys []dag.SortKey) *Sorter {
	keyCols, orders := KeyColumns(cols, keys)
	shared := commonPrefixLength(keyCols[0], 0, keyCols[0].Len(), func(i int) int { return i })
	return &Sorter{
		prefix:   sortPrefixesAfter(shared, keyCols[0], orders[0]),
		start:    keyOffset{bytes: shared},
		columns:  keyCols,
		orders:   orders,
		compare:  vec.NewComparator(keyCols, keyCols, orders),
		stop:     ctx.Done(),
		progress: progress,
	}
}

// Sort sorts row indexes in place. The indexes must initially be in ascending order, which makes
// the sort stable.
func (s *Sorter) Sort(rows []int32) {
	s.rank, s.spare = vec.Scratch(s.rank, len(rows)), vec.Scratch(s.spare, len(rows))
	for i, r := range rows {
		s.rank[i] = prefixedRow{prefix: s.prefix(r), row: r}
	}
	s.done = func(int) {}
	if len(rows) >= rowsPerCheck { // do not report small sorts, of which there may be millions
		s.done = s.progress.Start(len(rows))
	}
	s.sortByPrefix(s.rank, s.spare, len(rows), s.start)
	s.done(len(rows))
	for i, r := range s.rank {
		rows[i] = r.row
	}
}

const (
	// rowsPerCheck is the number of rows sorted between cancellation checks.
	rowsPerCheck = 1 << 16
	// MaxInsertionRows is the size up to which insertion sort beats radix sort.
	MaxInsertionRows = 24
)

// sortByPrefix sorts one part of the rows with a radix sort. The "left" argument is the number of
// rows that remain to be sorted, including that part. The "spare" slice is scratch space of the
// same length as the part.
func (s *Sorter) sortByPrefix(part, spare []prefixedRow, left int, offset keyOffset) {
	if len(part) <= MaxInsertionRows {
		s.insertionSort(part)
		return
	}
	differs, descents, previous := uint64(0), uint64(0), uint64(0)
	for _, r := range part {
		_, descends := bits.Sub64(r.prefix, previous, 0)
		differs, descents, previous = differs|(r.prefix^part[0].prefix), descents|descends, r.prefix
	}
	switch {
	case differs == 0:
		s.sortTies(part, spare, left, offset)
		return
	case descents == 0: // common for the times in a log
		for from, to := 0, 1; from < len(part) && !s.stopped; from, to = to, to+1 {
			for to < len(part) && part[to].prefix == part[from].prefix {
				to++
			}
			if to-from > 1 {
				s.sortByPrefix(part[from:to], spare[from:to], left-from, offset)
			}
			if from/rowsPerCheck != to/rowsPerCheck {
				s.checkStopped()
			}
		}
		return
	}
	width, ends := 8, make([]int32, 1<<8)
	if len(part) >= rowsPerCheck {
		width, ends = 11, make([]int32, 1<<11)
		s.done(len(s.rank) - left)
		s.checkStopped()
	}
	if s.stopped {
		return
	}
	shift, mask := max(bits.Len64(differs)-width, 0), uint64(len(ends)-1)
	for _, r := range part {
		ends[r.prefix>>shift&mask]++
	}
	at := int32(0)
	for d := range ends {
		n := ends[d]
		ends[d] = at
		at += n
	}
	for _, r := range part {
		d := r.prefix >> shift & mask
		spare[ends[d]] = r
		ends[d]++
	}
	copy(part, spare)
	from := int32(0)
	for _, to := range ends {
		if to-from > 1 {
			s.sortByPrefix(part[from:to], spare[from:to], left-int(from), offset)
		}
		from = to
	}
}

// sortTies sorts rows whose prefixes at the given offset are equal, by advancing the offset.
func (s *Sorter) sortTies(part, spare []prefixedRow, left int, offset keyOffset) {
	const minRows = 64 // fewer rows do not repay the setup of a prefix function
	if len(part) < minRows {
		s.sortByKeys(part)
		return
	}
	next := offset
	if s.haveEqualKey(part, offset.key) {
		if next = (keyOffset{key: offset.key + 1}); next.key == len(s.columns) {
			return // the radix sort is stable
		}
	}
	column := s.columns[next.key]
	next.bytes = commonPrefixLength(column, next.bytes, len(part), func(i int) int { return int(part[i].row) })
	if next == offset {
		s.sortByKeys(part)
		return
	}
	prefix := sortPrefixesAfter(next.bytes, column, s.orders[next.key])
	for i := range part {
		part[i].prefix = prefix(part[i].row)
	}
	s.sortByPrefix(part, spare, left, next)
}

func (s *Sorter) haveEqualKey(part []prefixedRow, key int) bool {
	if s.compareKey == nil {
		s.compareKey = make([]func(i, j int) int, len(s.columns))
	}
	if s.compareKey[key] == nil {
		column := s.columns[key : key+1]
		s.compareKey[key] = vec.NewComparator(column, column, s.orders[key:key+1])
	}
	compare, first := s.compareKey[key], int(part[0].row)
	return !slices.ContainsFunc(part[1:], func(r prefixedRow) bool { return compare(first, int(r.row)) != 0 })
}

// checkStopped sets s.stopped if the sort has been canceled.
func (s *Sorter) checkStopped() {
	select {
	case <-s.stop:
		s.stopped = true
	default:
	}
}

func (s *Sorter) insertionSort(part []prefixedRow) {
	for i := 1; i < len(part); i++ {
		r, at := part[i], i
		for at > 0 && s.isBefore(r, part[at-1]) {
			part[at] = part[at-1]
			at--
		}
		part[at] = r
	}
}

// isBefore reports whether row a sorts strictly before row b.
func (s *Sorter) isBefore(a, b prefixedRow) bool {
	if a.prefix != b.prefix {
		return a.prefix < b.prefix
	}
	return s.compare(int(a.row), int(b.row)) < 0
}

// sortByKeys sorts rows by comparing their full keys.
func (s *Sorter) sortByKeys(part []prefixedRow) {
	compared := 0
	slices.SortFunc(part, func(a, b prefixedRow) int {
		if compared++; compared%rowsPerCheck == 0 {
			s.checkStopped()
		}
		if s.stopped {
			return 0
		}
		if c := s.compare(int(a.row), int(b.row)); c != 0 {
			return c
		}
		return cmp.Compare(a.row, b.row)
	})
}

// KeyColumns returns the columns that the sort keys refer to, and the sort order of each.
func KeyColumns(cols []arrow.Array, keys []dag.SortKey) ([]arrow.Array, []vec.SortOrder) {
	out := make([]arrow.Array, len(keys))
	orders := make([]vec.SortOrder, len(keys))
	for i, k := range keys {
		out[i] = cols[k.Column]
		orders[i] = vec.SortOrder{Desc: k.Desc, NullsFirst: k.NullsFirst}
	}
	return out, orders
}
