package optimize

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// pruneWindow removes unused window functions, and the node itself if none remain.
func (p *columnPruner) pruneWindow(n *logical.Window, needed columnSet) logical.Node {
	out := *n
	out.Items = nil
	below := needed.with(func(s columnSet) {
		for _, it := range n.Items {
			if !needed[it.ID] {
				continue
			}
			out.Items = append(out.Items, it)
			for _, e := range it.Exprs() {
				s.addColumnsOf(e)
			}
			s.addColumns(it.Limits())
		}
		if len(out.Items) > 0 {
			s.addColumns(n.Partition)
			s.addKeys(n.Order)
		}
	})
	out.Input = p.prune(n.Input, below)
	if len(out.Items) == 0 {
		return out.Input
	}
	return &out
}

// pushWindow pushes down conditions on the partition keys, since they select whole partitions.
func pushWindow(n *logical.Window, conds []expr.Expr) logical.Node {
	by := map[int]expr.Expr{}
	for _, c := range n.Partition {
		by[c.ID] = c.Ref()
	}
	below, above := splitConditions(conds, func(c expr.Expr) bool {
		return !expr.CanFail(c) && !expr.Volatile(c) && readsOnlyReplaced(c, by)
	})
	return filterUnlessEmpty(n.With([]logical.Node{pushConditions(n.Input, below)}), above)
}
