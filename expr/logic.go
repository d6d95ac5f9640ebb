package expr

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/vec"
)

// A logicNode evaluates AND or OR in three-valued logic. Each argument is evaluated only for the
// rows whose result is still undecided.
type logicNode struct {
	or   bool
	args []node
}

func (l *logicNode) close() { closeAll(l.args) }

// combineBits evaluates every argument for all rows and combines the bitmaps. It returns nil unless
// each argument compares an integer column without NULLs with a constant, which is cheap and
// cannot fail.
func (l *logicNode) combineBits(f *frame) (arrow.Array, error) {
	for _, a := range l.args {
		c, ok := a.(*columnFilter)
		if !ok || f.n < 2 || c.value == nil || f.check(c.col) != nil || !c.col.t.IsInt() && !c.col.t.HasClock() ||
			!vec.ValidityOf(f.in.Cols[c.col.id]).None() {
			return nil, nil
		}
	}
	out := vec.NewBools(f.ev.mem, f.n)
	defer out.Release()
	result := out.Bits()
	for i, a := range l.args {
		v, err := a.eval(f)
		if err != nil {
			return nil, err
		}
		bits, _ := vec.BoolsOf(v.Arr).Bits() // a kernel's result has no offset
		for at := range result {
			if i == 0 || l.or {
				result[at] |= bits[at]
			} else {
				result[at] &= bits[at]
			}
		}
		v.Release()
	}
	return out.Finish(), nil
}

func (l *logicNode) eval(f *frame) (vector, error) {
	if a, err := l.combineBits(f); a != nil || err != nil {
		return vector{Arr: a}, err
	}
	out := vec.NewBools(f.ev.mem, f.n)
	defer out.Release()
	unknown := make([]bool, f.n) // undecided rows that have seen a NULL
	left := vec.RowIndexes(f.n)
	for _, a := range l.args {
		if len(left) == 0 {
			break
		}
		still, err := l.evalArgument(a, f, left, unknown, out)
		if err != nil {
			return vector{}, err
		}
		left = still
	}
	for _, p := range left {
		switch {
		case unknown[p]:
			out.Set(int(p))
		case !l.or:
			out.SetTrue(int(p))
		}
	}
	return vector{Arr: out.Finish()}, nil
}

// evalArgument evaluates one argument for the undecided rows and returns the rows that remain
// undecided: those where it is NULL, true for AND, or false for OR.
func (l *logicNode) evalArgument(
	a node, f *frame, left []int32, unknown []bool, out *vec.BoolBuilder,
) ([]int32, error) {
	g := f
	if len(left) < f.n {
		g = f.sub(left)
		defer g.release()
	}
	v, err := a.eval(g)
	if err != nil {
		return nil, err
	}
	defer v.Release()
	bits, valid := vec.BoolsOf(v.Arr), vec.ValidityOf(v.Arr)
	still := left[:0:0]
	for i, p := range left {
		if v.IsConstant {
			i = 0
		}
		switch {
		case valid.Null(i):
			unknown[p] = true
		case bits.At(i) == l.or: // this argument decides the row
			if l.or {
				out.SetTrue(int(p))
			}
			continue
		}
		still = append(still, p)
	}
	return still, nil
}

// filter implements filterNode. For AND, each argument narrows the selection. For OR, each argument
// adds matches from the rows not yet selected.
func (l *logicNode) filter(f *frame, dst []int32) ([]int32, error) {
	if l.or {
		return l.filterAny(f, dst)
	}
	hit, err := filter(l.args[0], f, f.ev.positions(f.n))
	for _, a := range l.args[1:] {
		if err != nil || len(hit) == 0 {
			break
		}
		before := hit
		hit, err = filterRows(a, f, before)
		f.ev.reusePositions(before)
	}
	dst = append(dst, hit...)
	f.ev.reusePositions(hit)
	return dst, err
}

func (l *logicNode) filterAny(f *frame, dst []int32) ([]int32, error) {
	left := vec.RowIndexes(f.n)
	found := make([]bool, f.n)
	for _, a := range l.args {
		if len(left) == 0 {
			break
		}
		hit, err := filterRows(a, f, left)
		if err != nil {
			return dst, err
		}
		for _, p := range hit {
			found[p] = true
		}
		left = withoutPositions(left, hit)
	}
	for i, ok := range found {
		if ok {
			dst = append(dst, int32(i))
		}
	}
	return dst, nil
}
