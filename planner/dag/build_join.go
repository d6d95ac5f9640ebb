package dag

import (
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/prefix"
	"github.com/rainsql/rainsql/planner/logical"
)

// A plannedJoin is a join whose build and probe sides have been chosen.
type plannedJoin struct {
	n            *logical.Join
	kind         JoinKind
	probe, build *stageOutput
	probeKeys    []expr.Expr
	buildKeys    []expr.Expr
	probeRows    float64
	buildRows    float64
}

// buildJoin builds a join that reads the smaller side first and keeps it in memory. Either the
// smaller side is broadcast to every task of the larger side, or both sides are hash-partitioned by
// their keys.
func (b *builder) buildJoin(n *logical.Join) *stageOutput {
	p := b.chooseSides(n)
	spec := &Join{Kind: p.kind, In: n.In, NullSafe: []bool{}}
	for _, k := range n.Keys {
		spec.NullSafe = append(spec.NullSafe, k.NullSafe)
	}
	spec.Probe, spec.Build = b.computeColumns(p.probe, p.probeKeys), b.computeColumns(p.build, p.buildKeys)
	spec.ProbeTypes, spec.BuildTypes = b.probeTypes.of(p.probe.cols), typesOf(p.build.cols)
	s := b.exchangeSides(p, spec)
	if n.Residual != nil {
		s.cols = slices.Concat(p.probe.cols, p.build.cols)
		cond := b.bindColumns(s, n.Residual)
		spec.Residual = &cond
	}
	var added []logical.Column // columns appended after those of the probe side
	switch {
	case p.kind.Pairs():
		added = p.build.cols
	case n.Mark != nil:
		added = []logical.Column{*n.Mark}
	}
	s.cols = n.Columns()
	if spec.Out = positionsInOrder(s.cols, p.probe.cols, added); spec.Out == nil {
		spec.Out = b.positions(&stageOutput{cols: slices.Concat(p.probe.cols, added)}, s.cols)
	}
	if s.hasPosition {
		spec.Out = append(spec.Out, len(p.probe.cols)-1)
		s.cols = append(slices.Clip(s.cols), positionColumn)
	}
	return s
}

// chainTypes caches the column types along a chain of joins, so that each column is converted only
// once.
type chainTypes struct {
	cols   []logical.Column // columns passed to the previous call
	types  []types.Type
	buffer prefix.Buffer[types.Type]
}

func (c *chainTypes) of(cols []logical.Column) []types.Type {
	if prefix.IsShared(cols, c.cols) {
		c.types = c.buffer.Extend(c.types, typesOf(cols[len(c.cols):])...)
	} else {
		c.types = typesOf(cols)
	}
	c.cols = cols
	return c.types
}

// positionsInOrder returns the positions of cols in the concatenation of the two given lists, or
// nil if cols is not a subsequence of that concatenation. It avoids building an index, which would
// dominate the planning time for a long chain of joins.
func positionsInOrder(cols, first, second []logical.Column) []int {
	out := make([]int, 0, len(cols))
	for offset, side := range [][]logical.Column{first, second} {
		offset *= len(first)
		for i := range side {
			if len(out) < len(cols) && side[i].ID == cols[len(out)].ID {
				out = append(out, offset+i)
			}
		}
	}
	if len(out) < len(cols) {
		return nil
	}
	return out
}

// chooseSides makes the smaller input the build side if the join kind allows it. If both are small,
// it picks the right input, so that the result keeps the order of the left.
func (b *builder) chooseSides(n *logical.Join) *plannedJoin {
	p := &plannedJoin{n: n, kind: JoinKind(n.Kind), probeRows: b.sizes.Rows(n.Left), buildRows: b.sizes.Rows(n.Right)}
	for _, k := range n.Keys {
		p.probeKeys, p.buildKeys = append(p.probeKeys, k.Left), append(p.buildKeys, k.Right)
	}
	probe, build := n.Left, n.Right
	turned := map[JoinKind]JoinKind{InnerJoin: InnerJoin, LeftJoin: RightJoin, RightJoin: LeftJoin, FullJoin: FullJoin}
	if kind, ok := turned[p.kind]; ok && p.probeRows < p.buildRows && p.buildRows > logical.SmallTable {
		p.kind, probe, build = kind, build, probe
		p.probeKeys, p.buildKeys = p.buildKeys, p.probeKeys
		p.probeRows, p.buildRows = p.buildRows, p.probeRows
	}
	p.probe, p.build = b.buildWithPosition(probe), b.buildNode(build)
	if p.kind.KeepsBuild() {
		p.probe = b.dropPosition(p.probe) // unmatched build rows have no position
	}
	return p
}

// computeColumns returns the position of each expression in the output of s, adding columns for
// those that are not plain columns.
func (b *builder) computeColumns(s *stageOutput, exprs []expr.Expr) []int {
	out := make([]int, len(exprs))
	var computed []Expr
	for i, e := range exprs {
		bound := b.bindColumns(s, e)
		if c, ok := bound.Expr.(*expr.Column); ok {
			out[i] = c.ID
			continue
		}
		out[i], computed = len(s.cols)+len(computed), append(computed, bound)
	}
	if len(computed) == 0 {
		return out
	}
	p := identityProject(s.cols)
	p.Exprs = append(p.Exprs, computed...)
	cols := slices.Clone(s.cols)
	for i, at := range out {
		if at >= len(s.cols) {
			name := fmt.Sprintf("key %d", i+1)
			p.Names, cols = append(p.Names, name),
				append(cols, logical.Column{ID: -1, Name: name, Type: p.Exprs[at].Type()})
		}
	}
	if s.hasPosition { // keep the row position as the last column
		position, last := len(s.cols)-1, len(cols)-1
		p.Exprs[position], p.Exprs[last] = p.Exprs[last], p.Exprs[position]
		p.Names[position], p.Names[last] = p.Names[last], p.Names[position]
		cols[position], cols[last] = cols[last], cols[position]
		out[slices.Index(out, last)] = position
	}
	s.addOperator(p)
	s.cols = cols
	return out
}

// maxBroadcastRows returns the largest estimated build side, in rows, that is broadcast to avoid
// shuffling the probe side. A larger build side is partitioned, which also allows it to spill to
// disk.
func (b *builder) maxBroadcastRows() float64 {
	// perRow is ten times a typical row size, to allow for wrong estimates.
	const unknown, most, perRow = 1_000_000, 10_000_000, 1 << 10
	if b.cfg.Memory <= 0 {
		return unknown
	}
	return min(most, float64(b.cfg.Memory)/perRow)
}

// exchangeSides sends both sides to the tasks that join them.
func (b *builder) exchangeSides(p *plannedJoin, spec *Join) *stageOutput {
	dividing := 0
	if p.n.In {
		dividing = 1 // do not partition by the first key, because a NULL in it affects every row
	}
	tasks := p.probe.stage.Tasks
	inPlace := p.n.Ordered || p.buildRows <= logical.SmallTable || b.cfg.Parallelism == 1 ||
		tasks > 1 && p.buildRows <= b.maxBroadcastRows() && 2*p.buildRows <= p.probeRows
	divided := len(spec.Probe) > dividing
	switch {
	case tasks == 1 && (inPlace || !divided), tasks > 1 && !p.kind.KeepsBuild() && (inPlace || !divided):
		return b.joinInPlace(p, spec)
	case divided:
		next := b.newStage(b.cfg.Parallelism)
		probe := b.addEdge(p.probe, next, Edge{Kind: Hash, Keys: spec.Probe[dividing:]})
		build := b.addEdge(p.build, next, Edge{Kind: Hash, Keys: spec.Build[dividing:]})
		next.Ops = append(next.Ops, Op{Spec: spec, Inputs: []int{probe.op, build.op}})
		return &stageOutput{stage: next, op: len(next.Ops) - 1}
	}
	// Only a task that sees all probe rows can determine which build rows are unmatched.
	p.probe = b.gatherInOneTask(p.probe)
	return b.joinInPlace(p, spec)
}

// joinInPlace appends the join to the probe side's stage, preserving its row order, and sends the
// build side to each of that stage's tasks.
func (b *builder) joinInPlace(p *plannedJoin, spec *Join) *stageOutput {
	st := p.probe.stage
	e := Edge{Kind: Broadcast}
	if st.Tasks == 1 {
		e.Kind = Gather
	}
	build := b.addEdge(p.build, st, e)
	st.Ops = append(st.Ops, Op{Spec: spec, Inputs: []int{p.probe.op, build.op}})
	keeps := !p.kind.KeepsBuild()
	return &stageOutput{
		stage: st, op: len(st.Ops) - 1, inFile: p.probe.inFile && keeps, hasPosition: p.probe.hasPosition && keeps,
	}
}
