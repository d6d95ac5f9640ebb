package stateful

import (
	"context"
	"errors"
	"iter"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/planner/dag"
)

// The change in a join's output during an epoch is a sum of terms. For one key, let K be the left
// rows that the epoch leaves unchanged, and R and R' the right rows before and after the epoch. For
// a join f whose output is a sum over its left rows, the change is
//
//	f(inserted, R') - f(deleted, R) + f(K, R') - f(K, R)
//
// An inner join is also a sum over its right rows, so its last two terms reduce to f(K, R' - R). An
// outer join is an inner join plus the unmatched rows. No term pairs a deleted row with an inserted
// one, so no transient row appears.

// A weightedRow is an encoded row with its number of copies, which is negative for a deletion.
type weightedRow struct {
	row    []byte
	weight int64
}

// A rowSet yields a subset of one key's rows. It can be iterated repeatedly, but not concurrently
// with another set from the same input.
type rowSet = iter.Seq[weightedRow]

// A joinSide provides the row sets of one input for the current key.
type joinSide struct {
	*input
	key    []byte
	replay bool // treat the stored rows as insertions
	err    error
}

func (s *joinSide) rows(weight func(before, after int64) int64) rowSet {
	return func(yield func(weightedRow) bool) {
		for v := range s.versions(s.key) {
			if v.after < 0 {
				s.err = errMissingRow
				return
			}
			if s.replay {
				v.before = 0
			}
			if w := weight(v.before, v.after); w != 0 && !yield(weightedRow{v.Row(), w}) {
				return
			}
		}
	}
}

func (s *joinSide) before() rowSet { return s.rows(func(before, _ int64) int64 { return before }) }
func (s *joinSide) after() rowSet  { return s.rows(func(_, after int64) int64 { return after }) }

func (s *joinSide) unchanged() rowSet {
	if !s.spec.Weighted && !s.replay { // no stored row is deleted, so the changes need not be read
		return func(yield func(weightedRow) bool) {
			for s.stored.SeekKey(s.key); s.stored.Next(); {
				if e := &s.stored.Entry; !yield(weightedRow{e.Row(), e.Weight}) {
					return
				}
			}
		}
	}
	return s.rows(func(before, after int64) int64 { return min(before, after) })
}

// changes returns the insertions if sign is 1, the deletions if it is -1, and both if it is 0. It
// does not read the state, except in a replay.
func (s *joinSide) changes(sign int64) rowSet {
	if s.replay {
		return s.rows(func(_, after int64) int64 { return after * min(1, sign+1) })
	}
	return func(yield func(weightedRow) bool) {
		for s.delta.SeekKey(s.key); s.delta.Next(); {
			if e := &s.delta.Entry; e.Weight*sign >= 0 && !yield(weightedRow{e.Row(), e.Weight}) {
				return
			}
		}
	}
}

func isEmpty(rows rowSet) bool {
	for range rows {
		return false
	}
	return true
}

// firstOf returns one copy of the first row of a set.
func firstOf(rows rowSet) rowSet {
	return func(yield func(weightedRow) bool) {
		for r := range rows {
			yield(weightedRow{r.row, 1})
			return
		}
	}
}

// join implements dag.DeltaJoin.
func (o *Operator) join(ctx context.Context) error {
	left, right := &joinSide{
		input: o.inputs[0], replay: o.spec.Replay,
	}, &joinSide{input: o.inputs[1], replay: o.spec.Replay}
	changes := o.newSorter(layout{columns: len(o.spec.Out), weighted: true})
	pairs := o.newTerms(ctx, o.spec.Body, left, right, o.out, nil)
	perLeft := o.newTerms(ctx, o.spec.PerLeft, left, right, changes.signed(ctx, 1), changes)
	perRight := o.newTerms(ctx, o.spec.PerRight, right, left, changes.signed(ctx, 1), changes)
	left.storesChanges, right.storesChanges = true, true
	err := o.eachKey(ctx, o.keysToVisit(), func(key []byte) error {
		left.key, right.key = key, key
		return errors.Join(pairs.addPairTerms(ctx), perLeft.addRowTerms(ctx), perRight.addRowTerms(ctx),
			left.err, right.err)
	})
	for _, t := range []*terms{pairs, perLeft, perRight} {
		if err == nil && t != nil {
			err = t.run(ctx)
		}
	}
	return err
}

// terms collects the join terms of many keys, so that one run of a body can compute all of them.
// Each term has its own tag, and the body joins the rows with equal tags.
type terms struct {
	owner       *Operator
	left, right *joinSide
	body        *body
	changes     *sorter // receives the body's output if it must be consolidated; otherwise nil

	build, probe *emitter
	probeRows    []taggedRow // held until the build side has ended
	bytes        int         // total size of the rows on both sides
	tag          int64
	piece        []weightedRow
}

type taggedRow struct {
	weightedRow
	tag int64
}

// newTerms returns a collector of terms for the given body, or nil if the join has no such body.
func (o *Operator) newTerms(
	ctx context.Context, spec dag.Body, left, right *joinSide, out op.Output, changes *sorter,
) *terms {
	if len(spec) == 0 {
		return nil
	}
	t := &terms{owner: o, left: left, right: right, body: o.newBody(spec, out), changes: changes}
	t.build = &emitter{env: o.env, types: right.spec.Types, to: t.body.buildSide(ctx), tagged: true, weighted: true}
	t.probe = &emitter{env: o.env, types: left.spec.Types, to: t.body, tagged: true, weighted: true}
	return t
}

// addPairTerms adds the terms of the inner join for the current key.
func (t *terms) addPairTerms(ctx context.Context) error {
	if t == nil {
		return nil
	}
	left, right := t.left, t.right
	if !t.mayHavePairs() {
		return nil
	}
	if left.changed.includes(left.key) || left.replay {
		matches := right.after()
		if t.owner.direct != nil { // the new rows of both inputs have already been joined
			matches = right.unchanged()
		}
		if err := t.addProduct(ctx, left.changes(1), matches, false); err != nil {
			return err
		}
	}
	if left.spec.Weighted && left.changed.includes(left.key) {
		if err := t.addProduct(ctx, left.changes(-1), right.before(), false); err != nil {
			return err
		}
	}
	if !right.changed.includes(right.key) && !right.replay {
		return nil
	}
	return t.addProduct(ctx, right.changes(0), left.unchanged(), true)
}

// mayHavePairs reports whether the current key can have a term. Most keys of a selective join have
// none, and this check is cheaper than building their row sets.
func (t *terms) mayHavePairs() bool {
	left, right := t.left, t.right
	if t.owner.direct != nil {
		return left.hasStoredRows() || right.hasStoredRows()
	}
	return (left.changed.includes(left.key) || left.hasStoredRows()) &&
		(right.changed.includes(right.key) || right.hasStoredRows())
}

func (s *joinSide) hasStoredRows() bool {
	s.stored.SeekKey(s.key)
	return s.stored.Next()
}

// addProduct adds every pairing of a changed row with a row from the other input. It uses a block
// nested loop, so neither set has to fit in memory. If the swapped flag is set, the changed rows
// are from the right input.
func (t *terms) addProduct(ctx context.Context, changed, other rowSet, swapped bool) error {
	addChanged, addOther := t.addLeft, t.addRight
	if swapped {
		addChanged, addOther = addOther, addChanged
	}
	if isEmpty(other) {
		return nil
	}
	return t.eachPiece(changed, func(piece []weightedRow) error {
		started := false
		for r := range other {
			if !started {
				t.tag++
				for _, c := range piece {
					if err := addChanged(ctx, c); err != nil {
						return err
					}
				}
			}
			if err := addOther(ctx, r); err != nil {
				return err
			}
			if started = !t.isFull(2); !started {
				if err := t.run(ctx); err != nil {
					return err
				}
			}
		}
		return t.runIfFull(ctx)
	})
}

// addRowTerms adds the terms for the current key. It is used for joins that must see all matches of
// a left row together.
func (t *terms) addRowTerms(ctx context.Context) error {
	if t == nil {
		return nil
	}
	left, right := t.left, t.right
	before, after := right.before(), right.after()
	changed := !isEmpty(right.changes(0))
	if t.owner.spec.ByExistence {
		before, after = firstOf(before), firstOf(after)
		changed = changed && isEmpty(before) != isEmpty(after)
	}
	add := func(rows rowSet, f func([]weightedRow) error) error {
		return t.eachPiece(rows, func(piece []weightedRow) error {
			if err := f(piece); err != nil {
				return err
			}
			return t.runIfFull(ctx)
		})
	}
	err := add(left.changes(1), func(piece []weightedRow) error { return t.addTerm(ctx, piece, 1, after) })
	if err == nil && left.spec.Weighted {
		err = add(left.changes(-1), func(piece []weightedRow) error { return t.addTerm(ctx, piece, 1, before) })
	}
	if err != nil || !changed {
		return err
	}
	// The positive and negative terms for each piece of the left rows are computed in the same run,
	// so the rows that they have in common cancel out.
	return add(left.unchanged(), func(piece []weightedRow) error {
		return errors.Join(t.addTerm(ctx, piece, 1, after), t.addTerm(ctx, piece, -1, before))
	})
}

func (t *terms) addTerm(ctx context.Context, left []weightedRow, sign int64, right rowSet) error {
	t.tag++
	for _, r := range left {
		if err := t.addLeft(ctx, weightedRow{r.row, sign * r.weight}); err != nil {
			return err
		}
	}
	for r := range right {
		if err := t.addRight(ctx, r); err != nil {
			return err
		}
	}
	return nil
}

// maxPieceBytes limits the rows that a join holds for one side of a term.
const maxPieceBytes = 1 << 20

// eachPiece calls f with consecutive non-empty pieces of a set.
func (t *terms) eachPiece(rows rowSet, f func([]weightedRow) error) error {
	t.piece = t.piece[:0]
	bytes := 0
	for r := range rows {
		if t.piece, bytes = append(t.piece, r), bytes+len(r.row); len(t.piece) == chunkRows/2 || bytes > maxPieceBytes {
			if err := f(t.piece); err != nil {
				return err
			}
			t.piece, bytes = t.piece[:0], 0
		}
	}
	if len(t.piece) == 0 {
		return nil
	}
	return f(t.piece)
}

func (t *terms) addLeft(ctx context.Context, r weightedRow) error {
	t.probeRows, t.bytes = append(t.probeRows, taggedRow{r, t.tag}), t.bytes+len(r.row)
	return t.owner.step(ctx)
}

func (t *terms) addRight(ctx context.Context, r weightedRow) error {
	t.bytes += len(r.row)
	return t.build.addTagged(ctx, r.row, r.weight, t.tag)
}

// isFull reports whether enough rows have been collected to fill the given number of chunks.
func (t *terms) isFull(chunks int) bool {
	return len(t.probeRows)+t.build.total >= chunks*chunkRows || t.bytes > chunks*2*maxPieceBytes
}

func (t *terms) runIfFull(ctx context.Context) error {
	if !t.isFull(1) {
		return nil
	}
	return t.run(ctx)
}

// run computes the collected terms.
func (t *terms) run(ctx context.Context) error {
	if len(t.probeRows) == 0 {
		return nil
	}
	err := t.build.flush(ctx)
	if err == nil {
		err = t.body.endBuildSide(ctx)
	}
	for _, r := range t.probeRows {
		if err == nil {
			err = t.probe.addTagged(ctx, r.row, r.weight, r.tag)
		}
	}
	if err == nil {
		err = t.probe.flush(ctx)
	}
	if err == nil {
		err = t.body.finish(ctx)
	}
	clear(t.probeRows)
	t.probeRows, t.bytes, t.build.total = t.probeRows[:0], 0, 0
	if err != nil || t.changes == nil {
		return err
	}
	return t.changes.drain(ctx, t.owner.out.addEntry(ctx))
}
