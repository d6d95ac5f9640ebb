package dag

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// buildWithPosition is node for operators that can use the order of the rows: where a
// window has spread the rows of a file by its partitions, the stream's last
// column is their position, by which single brings them back in order.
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
		s := b.buildWithPosition(n.Input)
		return s.addOperator(&Filter{Cond: b.bindColumns(s, n.Cond)})
	case *logical.Extend:
		return b.buildWithPosition(n.Project())
	case *logical.Project:
		return b.addProject(b.buildWithPosition(n.Input), n)
	}
	return b.buildNode(n)
}

// buildWindow computes functions where the partitions are: in the stage at hand if it
// has one task, or has the rows by these partitions already; else behind an
// exchange.
func (b *builder) buildWindow(n *logical.Window) *stageOutput {
	s := b.buildWithPosition(n.Input)
	at := b.positions(s, n.Partition)
	switch {
	case s.stage.Tasks == 1:
	case len(at) == 0:
		s = b.gatherInOneTask(s)
	case !s.hasGroupsInOneTask(n.Partition):
		if s.inFile && !s.placed {
			s.addOperator(&Position{})
			s.cols = append(slices.Clone(s.cols), positionColumn)
			s.placed = true
		}
		placed := s.placed
		s = b.addExchange(s, b.cfg.Parallelism, Edge{Kind: Hash, Keys: at})
		s.placed = placed
		for _, c := range n.Partition {
			s.spread = append(s.spread, c.ID)
		}
	}
	s.inFile = s.inFile && s.stage.Tasks == 1
	spec := &Window{Partition: at, Order: b.sortKeys(s, n.Order), Items: []WindowItem{}}
	for _, it := range n.Items {
		spec.Items = append(spec.Items, b.bindWindowItem(s, it))
	}
	width := len(s.cols)
	if s.placed {
		last := width - 1
		spec.Position = &last
	}
	s.addOperator(spec)
	s.cols = slices.Clone(s.cols)
	for _, it := range n.Items {
		s.cols = append(s.cols, it.Column)
	}
	if s.placed { // the position comes last again
		at := firstIntegers(len(s.cols))
		s.keepPositions(append(slices.Delete(at, width-1, width), width-1))
	}
	return s
}

// positionColumn is the column that a Position appends.
var positionColumn = logical.Column{ID: -1, Name: "position", Type: types.INT}

func (b *builder) bindWindowItem(s *stageOutput, it logical.WindowItem) WindowItem {
	out := WindowItem{Name: it.Name, Fn: it.Fn, Type: it.Type, Frame: Frame{Unit: it.Frame.Unit}}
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

// hasGroupsInOneTask reports that rows that agree in these columns are in one task.
func (s *stageOutput) hasGroupsInOneTask(cols []logical.Column) bool {
	return len(s.spread) > 0 && !slices.ContainsFunc(s.spread, func(id int) bool {
		return !slices.ContainsFunc(cols, func(c logical.Column) bool { return c.ID == id })
	})
}

// keepPositions leaves exactly the columns of the stream at these positions.
func (s *stageOutput) keepPositions(at []int) {
	cols := make([]logical.Column, len(at))
	for i, from := range at {
		cols[i] = s.cols[from]
	}
	s.addOperator(projectPositions(cols, at))
	s.cols = cols
}

// mergeByPosition brings rows that carry their position to one task, and drops it.
func (b *builder) mergeByPosition(s *stageOutput) *stageOutput {
	last := len(s.cols) - 1
	s = b.addExchange(s, 1, Edge{Kind: Merge, Sort: []SortKey{{Column: last}}})
	s.placed = true
	return b.dropPosition(s)
}

// dropPosition drops the position, if there is one.
func (b *builder) dropPosition(s *stageOutput) *stageOutput {
	if !s.placed {
		return s
	}
	s.keepPositions(firstIntegers(len(s.cols) - 1))
	s.placed = false
	return s
}
