package window

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
)

// maxRowsPerUpdate is the maximum number of rows passed to an accumulator in one call.
const maxRowsPerUpdate = 1 << 16

// A frameFeeder passes the rows of frames to an accumulator in batches.
type frameFeeder struct {
	a      *windowAggregate
	acc    expr.Accumulator
	rows   []int32
	groups []uint32
}

// add adds rows [from, to) to a group.
func (f *frameFeeder) add(group uint32, from, to int32) error {
	for at := from; at < to; at++ {
		if !f.a.isIncluded(int(at)) {
			continue
		}
		f.rows, f.groups = append(f.rows, at), append(f.groups, group)
		if len(f.rows) == maxRowsPerUpdate {
			if err := f.flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (f *frameFeeder) flush() error {
	if len(f.rows) == 0 {
		return nil
	}
	if err := f.a.checkStopped(0); err != nil {
		return err
	}
	args := make([]arrow.Array, 0, len(f.a.args))
	defer func() { vec.ReleaseAll(args) }()
	for _, c := range f.a.args {
		t, err := vec.Take(f.a.w.env.Alloc, c, f.rows)
		if err != nil {
			return err
		}
		args = append(args, t)
	}
	err := f.acc.Update(f.groups, args)
	f.rows, f.groups = f.rows[:0], f.groups[:0]
	return err
}

// aggregateEachFrame aggregates each frame from scratch, for functions that need to see all rows. A
// row is read once for every frame that contains it.
func (a *windowAggregate) aggregateEachFrame() (arrow.Array, error) {
	var parts []arrow.Array
	defer func() { vec.ReleaseAll(parts) }()
	for from := 0; from < len(a.from); {
		to, rows := from, int64(0)
		for to < len(a.from) &&
			(to == from || to%a.segments != 0 || rows+int64(a.to[to]-a.from[to]) <= maxRowsPerUpdate) {
			rows += int64(a.to[to] - a.from[to])
			to++
		}
		part, err := a.aggregateFrames(from, to)
		if err != nil {
			return nil, err
		}
		parts = append(parts, part)
		if err := a.w.account.Add(vec.Bytes(part)); err != nil {
			return nil, err
		}
		defer func() { _ = a.w.account.Add(-vec.Bytes(part)) }()
		from = to
	}
	return vec.Concat(a.w.env.Alloc, parts)
}

func (a *windowAggregate) aggregateFrames(from, to int) (arrow.Array, error) {
	acc, err := expr.NewAccumulator(a.call, a.w.env.Alloc)
	if err != nil {
		return nil, err
	}
	defer acc.Release()
	acc.Resize((to - from) / a.segments)
	f := &frameFeeder{a: a, acc: acc}
	for i := from; i < to; i++ {
		if err := f.add(a.frameOf(i-from), a.from[i], a.to[i]); err != nil {
			return nil, err
		}
	}
	if err := f.flush(); err != nil {
		return nil, err
	}
	return acc.Result()
}
