package dag

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// buildWithPosition is like buildNode, but for consumers that need the row order. If a window has
// repartitioned the rows of a file, the last output column holds their original position, which
// gatherInOneTask uses to restore the order.
func (b *builder) buildWithPosition(n logical.Node) *stageOutput {
	return b.noteExpectedRows(n, b.buildInFileOrder(n))
}

func (b *builder) buildInFileOrder(n logical.Node) *stageOutput {
	switch n := n.(type) {
	case *logical.Window:
		return b.buildWindow(n)
	case *logical.SharedScan:
		return b.buildSharedScan(n)
	case *logical.Join:
		return b.buildJoin(n)
	case *logical.Filter:
		if early := filterEarly(n); early != nil {
			return b.buildWithPosition(early)
		}
		s := b.buildWithPosition(n.Input)
		return s.addOperator(&Filter{Cond: b.bindColumns(s, n.Cond)})
	case *logical.Extend:
		return b.buildWithPosition(n.Project())
	case *logical.Project:
		return b.addProject(b.buildWithPosition(n.Input), n)
	}
	return b.buildNode(n)
}

// buildPartitioned builds n so that rows with equal keys are in the same task, and returns the
// positions of the keys. It stays in the current stage if that has one task or is already suitably
// partitioned. Otherwise it adds an exchange.
func (b *builder) buildPartitioned(n logical.Node, keys []logical.Column) (*stageOutput, []int) {
	s := b.buildWithPosition(n)
	at := b.positions(s, keys)
	switch {
	case s.stage.Tasks == 1:
	case len(at) == 0:
		s = b.gatherInOneTask(s)
	case !s.hasGroupsInOneTask(keys):
		if s.inFile && !s.hasPosition {
			s.addOperator(&Position{})
			s.cols = append(slices.Clone(s.cols), positionColumn)
			s.hasPosition = true
		}
		placed := s.hasPosition
		s = b.addExchange(s, b.cfg.Parallelism, Edge{Kind: Hash, Keys: at})
		s.hasPosition = placed
		for _, c := range keys {
			s.partitionedBy = append(s.partitionedBy, c.ID)
		}
	}
	return s, at
}

func (b *builder) buildWindow(n *logical.Window) *stageOutput {
	s, at := b.buildPartitioned(n.Input, n.Partition)
	s.inFile = s.inFile && s.stage.Tasks == 1
	spec := &Window{Partition: at, Order: b.sortKeys(s, n.Order), Items: []WindowItem{}}
	for _, it := range n.Items {
		spec.Items = append(spec.Items, b.bindWindowItem(s, it))
	}
	width := len(s.cols)
	if s.hasPosition {
		last := width - 1
		spec.Position = &last
	}
	s.addOperator(spec)
	s.cols = slices.Clone(s.cols)
	for _, it := range n.Items {
		s.cols = append(s.cols, it.Column)
	}
	if s.hasPosition { // move the position column back to the end
		at := firstIntegers(len(s.cols))
		s.keepPositions(append(slices.Delete(at, width-1, width), width-1))
	}
	return s
}

// positionColumn is the column that the Position operator appends.
var positionColumn = logical.Column{ID: -1, Name: "position", Type: types.INT}

func (b *builder) bindWindowItem(s *stageOutput, it logical.WindowItem) WindowItem {
	out := WindowItem{Name: it.Name, Fn: it.Fn, Type: it.Type, Frame: Frame{Unit: it.Frame.Unit}}
	out.Frame.Exclude = it.Frame.Exclude
	if it.Agg != nil {
		out.Agg = &Agg{it.Agg.Rewrite(func(e expr.Expr) expr.Expr { return b.bindColumns(s, e).Expr })}
	}
	for _, a := range it.Args {
		out.Args = append(out.Args, b.bindColumns(s, a))
	}
	if it.Frame.Unit != "" {
		out.Frame.Start, out.Frame.End = b.bindFrameBound(s, it.Frame.Start), b.bindFrameBound(s, it.Frame.End)
	}
	return out
}

func (b *builder) bindFrameBound(s *stageOutput, l logical.Bound) Bound {
	out := Bound{Kind: BoundKind(l.Kind), Offset: l.Offset}
	if l.Limit != nil {
		at := b.positionOf(s, l.Limit.ID, l.Limit.Name)
		out.Limit = &at
	}
	return out
}

// hasGroupsInOneTask reports whether rows with equal values in cols are already in the same task.
func (s *stageOutput) hasGroupsInOneTask(cols []logical.Column) bool {
	return len(s.partitionedBy) > 0 && !slices.ContainsFunc(s.partitionedBy, func(id int) bool {
		return !slices.ContainsFunc(cols, func(c logical.Column) bool { return c.ID == id })
	})
}

// keepPositions projects s to the columns at the given positions.
func (s *stageOutput) keepPositions(at []int) {
	cols := make([]logical.Column, len(at))
	for i, from := range at {
		cols[i] = s.cols[from]
	}
	s.addOperator(projectPositions(cols, at))
	s.cols = cols
}

// mergeByPosition merges the rows into one task in order of their position column, and then drops
// that column.
func (b *builder) mergeByPosition(s *stageOutput) *stageOutput {
	last := len(s.cols) - 1
	s = b.addExchange(s, 1, Edge{Kind: Merge, Sort: []SortKey{{Column: last}}})
	s.hasPosition = true
	return b.dropPosition(s)
}

// dropPosition removes the position column, if there is one.
func (b *builder) dropPosition(s *stageOutput) *stageOutput {
	if !s.hasPosition {
		return s
	}
	s.keepPositions(firstIntegers(len(s.cols) - 1))
	s.hasPosition = false
	return s
}
