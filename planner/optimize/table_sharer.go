package optimize

import (
	"context"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// A tableSharer adds shared tables to a plan that is being rewritten.
type tableSharer struct {
	columns columnAllocator
	sizes   *logical.Sizes
	tables  []*logical.Shared // in dependency order
	lastID  int
	added   int
}

// share turns n into a shared table, and returns two readers of it. The first has the columns of n.
// The second has new columns, which the replacements give for each column of n.
func (s *tableSharer) share(n logical.Node, name string) (same, copied logical.Node, replacements map[int]expr.Expr) {
	s.lastID++
	s.added++
	// The projection lets prune-columns drop the columns that only n itself reads.
	projected := &logical.Project{Input: n, Items: passedItems(n.Columns())}
	s.tables = append(s.tables, &logical.Shared{ID: s.lastID, Name: name, Input: projected})
	first, second := &logical.SharedScan{ID: s.lastID, Name: name}, &logical.SharedScan{ID: s.lastID, Name: name}
	s.sizes.AddShared(s.lastID, n)
	replacements = map[int]expr.Expr{}
	for _, c := range n.Columns() {
		own := s.columns.newColumn(c.Name, c.Type)
		replacements[c.ID] = own.Ref()
		first.Out = append(first.Out, logical.SharedColumn{Column: c, From: c.ID})
		second.Out = append(second.Out, logical.SharedColumn{Column: own, From: c.ID})
	}
	return first, second, replacements
}

// transformAndShare is like transformPlan, but the rewrite function may add shared tables.
func transformAndShare(
	ctx context.Context, plan *logical.Sink, rewrite func(logical.Node, *tableSharer) logical.Node,
) *logical.Sink {
	s := &tableSharer{columns: columnAllocator{plan: plan}, sizes: logical.NewSizes(plan)}
	for _, sh := range plan.Shared {
		s.lastID = max(s.lastID, sh.ID)
	}
	f := func(n logical.Node) logical.Node {
		if ctx.Err() != nil || s.added == maxKeyFilters {
			return n
		}
		return rewrite(n, s)
	}
	for _, sh := range plan.Shared {
		input := logical.Transform(sh.Input, f)
		s.tables = append(s.tables, &logical.Shared{ID: sh.ID, Name: sh.Name, Input: input})
	}
	out := *plan
	if out.Input = logical.Transform(plan.Input, f); s.added == 0 {
		return plan
	}
	out.Shared = s.tables
	return &out
}
