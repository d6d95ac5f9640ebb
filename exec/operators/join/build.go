package join

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// buildSide holds the build rows of a join, indexed by key. A row with a NULL key never matches,
// unless that key is compared null-safely. Rows that cannot match are stored only if the join emits
// unmatched build rows.
type buildSide struct {
	env           *op.Env
	table         *hashtable.Table
	buffer        rowstore.Buffer
	group         [][]int32 // group of each stored row, by batch; freed by the finish method
	columns       []arrow.Array
	from          []int32 // start of each group in the order slice
	order         []int32 // row indexes, sorted by group
	single        bool    // every group has exactly one row
	matched       []bool  // whether each row has matched, if tracked
	groupRowCount int     // total length of the group slices
	seen          int     // rows that were indexed by key but not stored
}

func (t *buildSide) open(env *op.Env) {
	t.env, t.buffer = env, rowstore.NewBuffer(env.Alloc)
	t.table = hashtable.New(env.Alloc, nil)
}

// rowCount returns the number of build rows.
func (t *buildSide) rowCount() int { return t.seen + t.buffer.Len() }

func (t *buildSide) bytes() int64 {
	return t.table.Bytes() + t.buffer.Bytes() + 4*int64(t.groupRowCount+cap(t.from)+cap(t.order)) +
		int64(cap(t.matched))
}

// add adds the selected rows of b with the given keys. If the keep flag is false, only the keys are
// stored. If the all flag is set, rows with NULL keys are stored too.
func (t *buildSide) add(b *op.Batch, keys []arrow.Array, nullSafe []bool, keep, all bool) error {
	n := b.Len()
	usable := rowsWithKey(keys, nullSafe, n)
	rows := usable
	if rows == nil || all {
		rows = vec.RowIndexes(n)
	}
	groups := make([]int32, len(rows))
	if usable == nil {
		if err := t.table.FindOrInsert(keys, n, groups); err != nil {
			return err
		}
	} else {
		dense := make([]arrow.Array, 0, len(keys))
		defer func() { vec.ReleaseAll(dense) }()
		for _, k := range keys {
			d, err := vec.Take(t.env.Alloc, k, usable)
			if err != nil {
				return err
			}
			dense = append(dense, d)
		}
		found := make([]int32, len(usable))
		if err := t.table.FindOrInsert(dense, len(usable), found); err != nil {
			return err
		}
		if all {
			for i := range groups {
				groups[i] = hashtable.NotFound
			}
			for i, r := range usable {
				groups[r] = found[i]
			}
		} else {
			groups = found
		}
	}
	if !keep {
		t.seen += len(rows)
		return nil
	}
	t.group, t.groupRowCount = append(t.group, groups), t.groupRowCount+len(groups)
	for i, r := range rows {
		rows[i] = b.Row(int(r))
	}
	return t.buffer.AddRows(b, rows)
}

// rowsWithKey returns the rows whose keys can match. It returns nil if every row can match.
func rowsWithKey(keys []arrow.Array, nullSafe []bool, n int) []int32 {
	some := false
	for i, k := range keys {
		some = some || !nullSafe[i] && !vec.ValidityOf(k).None()
	}
	if !some {
		return nil
	}
	rows := make([]int32, 0, n)
	for i := range n {
		if hasKey(keys, nullSafe, i) {
			rows = append(rows, int32(i))
		}
	}
	return rows
}

func hasKey(keys []arrow.Array, nullSafe []bool, row int) bool {
	for i, k := range keys {
		if !nullSafe[i] && vec.ValidityOf(k).Null(row) {
			return false
		}
	}
	return true
}

// finish sorts the rows by group. It is called after the last row is added.
func (t *buildSide) finish() (err error) {
	if t.columns, err = t.buffer.Merge(); err != nil {
		return err
	}
	if err := t.compactTexts(); err != nil {
		return err
	}
	t.table.Seal()
	t.from = make([]int32, t.table.Len()+1)
	for _, groups := range t.group {
		for _, g := range groups {
			if g != hashtable.NotFound {
				t.from[g+1]++
			}
		}
	}
	for g := range t.table.Len() {
		t.from[g+1] += t.from[g]
	}
	next := append([]int32(nil), t.from...)
	t.order = make([]int32, t.from[t.table.Len()])
	row := int32(0)
	for _, groups := range t.group {
		for _, g := range groups {
			if g != hashtable.NotFound {
				t.order[next[g]] = row
				next[g]++
			}
			row++
		}
	}
	t.group, t.groupRowCount = nil, 0
	t.single = len(t.order) == t.table.Len() && t.maxGroupSize() == 1
	return nil
}

// compactTexts compacts string columns that span many buffers, because every output column gathered
// from them would refer to all of those buffers.
func (t *buildSide) compactTexts() error {
	const many = 16
	for i, c := range t.columns {
		if !vec.IsText(c.DataType()) || len(c.Data().Buffers()) < many {
			continue
		}
		own, err := vec.Compact(t.env.Alloc, c)
		if err != nil {
			return err
		}
		c.Release()
		t.columns[i] = own
	}
	return nil
}

// trackMatches starts recording which rows have matched.
func (t *buildSide) trackMatches() { t.matched = make([]bool, t.buffer.Len()) }

// findGroups looks up n probe rows and writes each row's group to the out slice. A row without a
// match gets hashtable.NotFound.
func (t *buildSide) findGroups(keys []arrow.Array, n int, nullSafe []bool, out []int32) {
	t.table.Find(keys, n, out)
	for i, k := range keys {
		if !nullSafe[i] {
			for r := range vec.ValidityOf(k).NullRows(n) {
				out[r] = hashtable.NotFound
			}
		}
	}
}

// groupRows returns the rows of a group in input order.
func (t *buildSide) groupRows(g int32) []int32 {
	if g == hashtable.NotFound || int(g) >= len(t.from)-1 {
		return nil
	}
	return t.order[t.from[g]:t.from[g+1]]
}

// maxGroupSize returns the number of rows in the largest group.
func (t *buildSide) maxGroupSize() int32 {
	var most int32
	for g := range len(t.from) - 1 {
		most = max(most, t.from[g+1]-t.from[g])
	}
	return most
}

// gatherColumn gathers rows of a column. An index of -1 produces NULL.
func (t *buildSide) gatherColumn(all []types.Type, column int, rows []int32) (arrow.Array, error) {
	if t.columns == nil {
		return nullColumn(t.env, all[column], len(rows)), nil
	}
	return vec.Take(t.env.Alloc, t.columns[column], rows)
}

func (t *buildSide) close() {
	t.buffer.Release()
	t.columns = nil
	if t.table != nil {
		t.table.Release()
	}
}

// rowPairs holds candidate pairs of a probe row and a build row. A probe row is identified by its
// index among the batch's selected rows. A build row is identified by its row index, which is -1 if
// there is no match.
type rowPairs struct {
	probe, build []int32
	rows         []int32 // see probeRows
	old          [2][]int32
}

func (p *rowPairs) add(probe, build int32) {
	p.probe, p.build = append(p.probe, probe), append(p.build, build)
}

// addSingle sets the pairs for a build side in which every group has one row. The order slice maps
// each group to its row.
func (p *rowPairs) addSingle(groups, order []int32) {
	p.probe, p.build = vec.Scratch(p.probe, len(groups)), vec.Scratch(p.build, len(groups))
	k := 0
	for i, g := range groups { // branch-free: the next pair overwrites an unmatched one
		none := g >> 31
		p.probe[k], p.build[k] = int32(i), order[g&^none]
		k += 1 + int(none)
	}
	p.probe, p.build = p.probe[:k], p.build[:k]
}

func (p *rowPairs) len() int { return len(p.probe) }

func (p *rowPairs) reset() { p.probe, p.build = p.probe[:0], p.build[:0] }

// keep retains only the pairs at the given positions.
func (p *rowPairs) keep(sel []int32) {
	for i, s := range sel {
		p.probe[i], p.build[i] = p.probe[s], p.build[s]
	}
	p.probe, p.build = p.probe[:len(sel)], p.build[:len(sel)]
}

// addUnmatched inserts the unmatched probe rows in [from, end) among the pairs, in order, with a
// build index of -1.
func (p *rowPairs) addUnmatched(matched []bool, from, end int) {
	if !slices.Contains(matched[from:end], false) {
		return
	}
	probe, build, k := p.probe, p.build, 0
	p.probe, p.build = p.old[0][:0], p.old[1][:0]
	for row := int32(from); row < int32(end); row++ {
		if !matched[row] {
			p.add(row, -1)
		}
		for ; k < len(probe) && probe[k] == row; k++ {
			p.add(row, build[k])
		}
	}
	p.probe, p.build = append(p.probe, probe[k:]...), append(p.build, build[k:]...)
	p.old = [2][]int32{probe, build}
}

// probeRows returns the probe rows as indexes into their batch. The slice is valid until the next
// call.
func (p *rowPairs) probeRows(sel []int32) []int32 {
	if sel == nil {
		return p.probe
	}
	p.rows = vec.Scratch(p.rows, len(p.probe))
	for i, r := range p.probe {
		p.rows[i] = sel[r]
	}
	return p.rows
}

// alignWithProbe rewrites the build rows so that there is one for each row of b, including the rows
// that are not selected. It returns the rows of b that are in a pair. No row may be in two pairs.
func (p *rowPairs) alignWithProbe(b *op.Batch) (sel []int32) {
	sel = slices.Clone(p.probeRows(b.Sel))
	aligned := vec.Scratch(p.old[1], b.Rows)
	clear(aligned)
	for i, row := range sel {
		aligned[row] = p.build[i]
	}
	p.build, p.old[1] = aligned, p.build
	return sel
}

// hasEachProbeRowOnce reports whether the pairs contain every probe row exactly once, in order.
func (p *rowPairs) hasEachProbeRowOnce(rows int) bool {
	if len(p.probe) != rows {
		return false
	}
	for i, row := range p.probe {
		if int(row) != i {
			return false
		}
	}
	return true
}
