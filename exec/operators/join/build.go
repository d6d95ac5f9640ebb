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

// buildSide is the build side of a join: its rows, found by key. A row with a NULL
// in a key that NULL does not equal has no partner, and is held only where
// rows without partner are yielded.
type buildSide struct {
	env     *op.Env
	table   *hashtable.Table
	buffer  rowstore.Buffer
	group   []int32 // of each row held, until finish
	columns []arrow.Array
	from    []int32 // where a group's rows begin in order
	order   []int32 // rows, group by group
	single  bool    // each group has one row
	matched []bool  // rows that had a partner, where that is asked
	seen    int     // rows with a key, held or not
}

func (t *buildSide) open(env *op.Env) {
	t.env, t.buffer = env, rowstore.NewBuffer(env.Alloc)
	t.table = hashtable.New(env.Alloc, nil)
}

// rowCount is how many there are to find.
func (t *buildSide) rowCount() int { return t.seen + t.buffer.Len() }

func (t *buildSide) bytes() int64 {
	return t.table.Bytes() + t.buffer.Bytes() + 4*int64(cap(t.group)+cap(t.from)+cap(t.order)) + int64(cap(t.matched))
}

// add takes the rows of b that count; keys are theirs. Without keep only the
// keys are held; all asks for rows without a key too.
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
	t.group = append(t.group, groups...)
	for i, r := range rows {
		rows[i] = b.Row(int(r))
	}
	return t.buffer.AddRows(b, rows)
}

// rowsWithKey lists the rows whose keys can have a partner; nil: all.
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

// finish orders the rows by group, once all are there.
func (t *buildSide) finish() (err error) {
	if t.columns, err = t.buffer.Merge(); err != nil {
		return err
	}
	if err := t.compactTexts(); err != nil {
		return err
	}
	t.table.Seal()
	t.from = make([]int32, t.table.Len()+1)
	for _, g := range t.group {
		if g != hashtable.NotFound {
			t.from[g+1]++
		}
	}
	for g := range t.table.Len() {
		t.from[g+1] += t.from[g]
	}
	next := append([]int32(nil), t.from...)
	t.order = make([]int32, t.from[t.table.Len()])
	for r, g := range t.group {
		if g != hashtable.NotFound {
			t.order[next[g]] = int32(r)
			next[g]++
		}
	}
	t.group = nil
	t.single = len(t.order) == t.table.Len() && t.mostPartners() == 1
	return nil
}

// compactTexts puts texts that lie in many buffers into few: each column that is made of them refers to all.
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

// trackMatches begins to note which rows have had a partner.
func (t *buildSide) trackMatches() { t.matched = make([]bool, t.buffer.Len()) }

// Find writes the group of each of n probe rows to out, or hashtable.NotFound.
func (t *buildSide) findGroups(keys []arrow.Array, n int, nullSafe []bool, out []int32) {
	t.table.Find(keys, n, out)
	for i, k := range keys {
		if null := vec.ValidityOf(k); !nullSafe[i] && !null.None() {
			for r := range n {
				if null.Null(r) {
					out[r] = hashtable.NotFound
				}
			}
		}
	}
}

// partners are the rows of a group, in the order in which they came.
func (t *buildSide) partners(g int32) []int32 {
	if g == hashtable.NotFound || int(g) >= len(t.from)-1 {
		return nil
	}
	return t.order[t.from[g]:t.from[g+1]]
}

// mostPartners is how many rows the largest group has.
func (t *buildSide) mostPartners() int32 {
	var most int32
	for g := range len(t.from) - 1 {
		most = max(most, t.from[g+1]-t.from[g])
	}
	return most
}

// gatherColumn gathers rows of a column; -1 gives NULL.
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

// rowPairs are rows of both sides that may belong together: probe rows as
// positions among those that count, build rows or -1.
type rowPairs struct {
	probe, build []int32
	rows         []int32 // see probeRows
	old          [2][]int32
}

func (p *rowPairs) add(probe, build int32) {
	p.probe, p.build = append(p.probe, probe), append(p.build, build)
}

// addSingle adds the pairs of rows whose groups have one row each, those of order.
func (p *rowPairs) addSingle(groups, order []int32) {
	p.probe, p.build = vec.Scratch(p.probe, len(groups)), vec.Scratch(p.build, len(groups))
	k := 0
	for i, g := range groups { // without a branch that is hard to foresee: the next pair takes the place of one without partner
		none := g >> 31
		p.probe[k], p.build[k] = int32(i), order[g&^none]
		k += 1 + int(none)
	}
	p.probe, p.build = p.probe[:k], p.build[:k]
}

func (p *rowPairs) len() int { return len(p.probe) }

func (p *rowPairs) reset() { p.probe, p.build = p.probe[:0], p.build[:0] }

// keep leaves the pairs at the given positions.
func (p *rowPairs) keep(sel []int32) {
	for i, s := range sel {
		p.probe[i], p.build[i] = p.probe[s], p.build[s]
	}
	p.probe, p.build = p.probe[:len(sel)], p.build[:len(sel)]
}

// addUnmatched puts the unmatched probe rows of a range in their places among the pairs, with -1 for a partner.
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

// probeRows are the probe rows as rows of their batch. The slice is valid until the next call.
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

// hasEachProbeRowOnce reports whether the probe rows of the pairs are 0 to rows-1, in order.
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
