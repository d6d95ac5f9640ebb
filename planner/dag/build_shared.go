package dag

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/logical"
)

// buildSharedScan builds one reader of a shared table. Each reader gets its own spool. Otherwise,
// an operator that consumes one input before another could block the shared table for all readers,
// including itself.
func (b *builder) buildSharedScan(n *logical.SharedScan) *stageOutput {
	from := b.shared[n.ID]
	if from == nil {
		from = b.buildSharedTable(n)
		b.shared[n.ID] = from
	}
	s := b.addExchange(from, from.stage.Tasks, Edge{Kind: Forward, Spool: !n.Concurrent})
	p := &Project{Exprs: []Expr{}, Names: []string{}}
	for _, c := range n.Out {
		at := s.position(c.From)
		if at < 0 {
			b.err = errkind.Internal.Errorf("internal: column %q (%d) is not in shared table %d", c.Name, c.From, n.ID)
			return s
		}
		p.Exprs = append(p.Exprs, Expr{&expr.Column{ID: at, Name: c.Name, T: c.Type}})
		p.Names = append(p.Names, c.Name)
	}
	cols := n.Columns()
	if s.hasPosition = from.hasPosition; s.hasPosition {
		cols = append(cols, positionColumn)
		p.Exprs, p.Names = append(p.Exprs, b.bindColumns(s, positionColumn.Ref())), append(p.Names, positionColumn.Name)
	}
	s.addOperator(p)
	s.cols = cols
	return s
}

func (b *builder) buildSharedTable(n *logical.SharedScan) *stageOutput {
	if input := b.sharedInputs[n.ID]; input != nil {
		return b.buildWithPosition(input)
	}
	b.err = errkind.Internal.Errorf("internal: shared table %d does not exist", n.ID)
	return b.buildLeaf(&Values{}, nil)
}
