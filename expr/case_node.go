package expr

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// A columnAssembler builds a column from partial results, each computed for a subset of the rows.
type columnAssembler struct {
	f     *frame
	parts []arrow.Array
	at    []int32 // each row's index into the concatenated parts; -1 for NULL
	size  int32
}

func newColumnAssembler(f *frame) *columnAssembler {
	p := &columnAssembler{f: f, at: make([]int32, f.n)}
	vec.Fill(p.at, -1)
	return p
}

// add records v as the result for the rows at the given positions. It takes ownership of v.
func (p *columnAssembler) add(v vector, pos []int32) {
	for i, r := range pos {
		if v.IsConstant {
			p.at[r] = p.size
		} else {
			p.at[r] = p.size + int32(i)
		}
	}
	p.parts = append(p.parts, v.Arr)
	p.size += int32(v.Arr.Len())
}

func (p *columnAssembler) release() { vec.ReleaseAll(p.parts) }

func (p *columnAssembler) finish(t types.Type) (vector, error) {
	if len(p.parts) == 0 {
		a, err := vec.FromLiteral(p.f.ev.mem, nil, t, p.f.n)
		return vector{Arr: a}, err
	}
	all, err := vec.Concat(p.f.ev.mem, p.parts)
	if err != nil {
		return vector{}, err
	}
	defer all.Release()
	a, err := vec.Take(p.f.ev.mem, all, p.at)
	return vector{Arr: a}, err
}

// A caseNode evaluates CASE. Each branch is evaluated only for the rows that reach it.
type caseNode struct {
	conditions, thens []node
	els               node // nil means ELSE NULL
	t                 types.Type
}

func (c *caseNode) close() {
	closeAll(c.conditions)
	closeAll(c.thens)
	if c.els != nil {
		c.els.close()
	}
}

// chooseInt is a fast path for a CASE with one branch, where both THEN and ELSE are integer
// constants. ok is false for any other CASE.
func (c *caseNode) chooseInt(f *frame) (_ vector, ok bool, err error) {
	if len(c.thens) != 1 || f.n == 0 {
		return vector{}, false, nil
	}
	then, thenOK := intConstant(c.thens[0])
	els, elseOK := intConstant(c.els)
	if !thenOK || !elseOK {
		return vector{}, false, nil
	}
	hit, err := filter(c.conditions[0], f, f.ev.positions(f.n))
	if err != nil {
		return vector{}, true, err
	}
	b := vec.NewUnclearedBuilder[int64](f.ev.mem, c.t.Arrow(), f.n)
	vec.Fill(b.Values, els)
	for _, p := range hit {
		b.Values[p] = then
	}
	f.ev.reusePositions(hit)
	return vector{Arr: b.Finish()}, true, nil
}

// intConstant returns the value of n if it is an INT constant other than NULL.
func intConstant(n node) (v int64, ok bool) {
	c, ok := n.(*constNode)
	if !ok || c.arr.DataType().ID() != arrow.INT64 || c.arr.IsNull(0) {
		return 0, false
	}
	return vec.Values[int64](c.arr)[0], true
}

func (c *caseNode) eval(f *frame) (vector, error) {
	if v, ok, err := c.chooseInt(f); ok {
		return v, err
	}
	out := newColumnAssembler(f)
	defer out.release()
	left := vec.RowIndexes(f.n)
	for i := range c.conditions {
		if len(left) == 0 {
			break
		}
		hit, err := filterRows(c.conditions[i], f, left)
		if err != nil {
			return vector{}, err
		}
		if len(hit) == 0 {
			continue
		}
		if len(hit) == f.n { // fast path: all rows take this branch
			return c.thens[i].eval(f)
		}
		if err := evalRows(c.thens[i], f, hit, out); err != nil {
			return vector{}, err
		}
		left = withoutPositions(left, hit)
	}
	if c.els != nil && len(left) > 0 {
		if len(left) == f.n {
			return c.els.eval(f)
		}
		if err := evalRows(c.els, f, left, out); err != nil {
			return vector{}, err
		}
	}
	return out.finish(c.t)
}

// evalRows evaluates n for the rows of f at positions pos and adds the result to the assembler.
func evalRows(n node, f *frame, pos []int32, out *columnAssembler) error {
	g := f.sub(pos)
	defer g.release()
	v, err := n.eval(g)
	if err != nil {
		return err
	}
	out.add(v, pos)
	return nil
}

// filterRows returns the positions in pos for which n is true.
func filterRows(n node, f *frame, pos []int32) ([]int32, error) {
	if len(pos) == f.n {
		return filter(n, f, f.ev.positions(f.n))
	}
	g := f.sub(pos)
	defer g.release()
	hit, err := filter(n, g, f.ev.positions(len(pos)))
	for i, p := range hit {
		hit[i] = pos[p]
	}
	return hit, err
}

// withoutPositions returns the set difference of two sorted position slices. The second slice must
// be a subset of the first.
func withoutPositions(all, some []int32) []int32 {
	out := make([]int32, len(all)-len(some)+1) // one extra element, because the loop writes one position ahead
	kept, skipped := 0, 0
	for skipped < len(some) { // this form compiles without unpredictable branches
		p, same := all[kept+skipped], 0
		if out[kept] = p; p == some[skipped] {
			same = 1
		}
		kept, skipped = kept+1-same, skipped+same
	}
	return append(out[:kept], all[kept+skipped:]...)
}

// lazyNode returns the node for a function that evaluates its arguments lazily.
func lazyNode(name string, args []node, t types.Type) node {
	if name == "if" {
		return &caseNode{conditions: args[:1], thens: args[1:2], els: args[2], t: t}
	}
	return &coalesceNode{args: args, t: t}
}

// A coalesceNode returns its first non-NULL argument. Each argument is evaluated only for the rows
// that are still NULL.
type coalesceNode struct {
	args []node
	t    types.Type
}

func (c *coalesceNode) close() { closeAll(c.args) }

func (c *coalesceNode) eval(f *frame) (vector, error) {
	first, err := c.args[0].eval(f)
	if err != nil {
		return vector{}, err
	}
	valid := vec.ValidityOf(first.Arr)
	if valid.None() || f.n == 0 {
		return first, nil
	}
	if first.IsConstant {
		if valid.Valid(0) {
			return first, nil
		}
		first.Release()
		if len(c.args) == 1 {
			return nullVector(f, c.t)
		}
		return (&coalesceNode{args: c.args[1:], t: c.t}).eval(f)
	}
	out := newColumnAssembler(f)
	defer out.release()
	var left []int32
	out.add(first, vec.RowIndexes(f.n))
	for i := range f.n {
		if valid.Null(i) {
			left = append(left, int32(i))
		}
	}
	for _, a := range c.args[1:] {
		if len(left) == 0 {
			break
		}
		if left, err = c.fill(a, f, left, out); err != nil {
			return vector{}, err
		}
	}
	return out.finish(c.t)
}

// fill evaluates argument a for the remaining rows and returns those that are still NULL.
func (c *coalesceNode) fill(a node, f *frame, left []int32, out *columnAssembler) ([]int32, error) {
	g := f.sub(left)
	defer g.release()
	v, err := a.eval(g)
	if err != nil {
		return nil, err
	}
	valid := vec.ValidityOf(v.Arr)
	out.add(v, left)
	if valid.None() {
		return nil, nil
	}
	var still []int32
	for i, p := range left {
		if v.IsConstant {
			i = 0
		}
		if valid.Null(i) {
			still = append(still, p)
		}
	}
	return still, nil
}
