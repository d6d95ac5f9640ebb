package optimize

import (
	"context"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// pruneColumns drops every column that nothing reads, down to the scans, which
// then do not decode it.
func pruneColumns(ctx context.Context, plan *logical.Sink) *logical.Sink {
	need := columnSet{}
	need.addColumns(plan.Cols)
	p := &columnPruner{shared: map[int]columnSet{}}
	out := *plan
	out.Input = p.prune(plan.Input, need)
	out.Shared = make([]*logical.Shared, len(plan.Shared))
	for i := len(plan.Shared) - 1; i >= 0; i-- { // those that read it come after it
		sh := *plan.Shared[i]
		sh.Input = p.prune(sh.Input, p.shared[sh.ID])
		out.Shared[i] = &sh
	}
	return &out
}

// columnPruner collects what all places that read a shared table need of it.
type columnPruner struct{ shared map[int]columnSet }

// columnSet is a set of columns.
type columnSet map[int]bool

func (s columnSet) addColumns(cols []logical.Column) {
	for _, c := range cols {
		s[c.ID] = true
	}
}

func (s columnSet) addColumnsOf(e expr.Expr) {
	if e == nil {
		return
	}
	for _, id := range expr.Columns(e) {
		s[id] = true
	}
}

func (s columnSet) addKeys(keys []logical.SortKey) {
	for _, k := range keys {
		s[k.Column.ID] = true
	}
}

func (s columnSet) with(more func(columnSet)) columnSet {
	out := make(columnSet, len(s))
	for id := range s {
		out[id] = true
	}
	more(out)
	return out
}

func columnsIn(cols []logical.Column, needed columnSet) []logical.Column {
	out := []logical.Column{}
	for _, c := range cols {
		if needed[c.ID] {
			out = append(out, c)
		}
	}
	return out
}

// prune returns n yielding at least the needed columns and few others.
func (p *columnPruner) prune(n logical.Node, needed columnSet) logical.Node {
	switch n := n.(type) {
	case *logical.Scan:
		return pruneScan(n, needed)
	case *logical.Range:
		out := *n
		out.Out = columnsIn(n.Out, needed)
		return &out
	case *logical.Nexmark:
		out := &logical.Nexmark{Table: n.Table}
		for i, c := range n.Out {
			if needed[c.ID] {
				out.Out, out.Chosen = append(out.Out, c), append(out.Chosen, n.Chosen[i])
			}
		}
		return out
	case *logical.Listing:
		out := *n
		out.Out, out.Chosen = nil, nil
		for i, c := range n.Out {
			if needed[c.ID] {
				out.Out, out.Chosen = append(out.Out, c), append(out.Chosen, n.Chosen[i])
			}
		}
		return &out
	case *logical.Empty:
		return &logical.Empty{Out: columnsIn(n.Out, needed)}
	case *logical.Filter:
		return withInput(n, p.prune(n.Input, needed.with(func(s columnSet) { s.addColumnsOf(n.Cond) })))
	case *logical.Project:
		return p.pruneProject(n, needed)
	case *logical.Aggregate:
		return p.pruneAggregate(n, needed)
	case *logical.Distinct:
		below := columnSet{}
		if n.Ordered {
			below = needed.with(func(columnSet) {})
		}
		below.addColumns(n.On)
		return withInput(n, p.prune(n.Input, below))
	case *logical.Sort:
		return withInput(n, p.prune(n.Input, needed.with(func(s columnSet) { s.addKeys(n.Keys) })))
	case *logical.TopK:
		return withInput(n, p.prune(n.Input, needed.with(func(s columnSet) { s.addKeys(n.Keys) })))
	case *logical.Limit:
		return withInput(n, p.prune(n.Input, needed))
	case *logical.Tee:
		return withInput(n, p.prune(n.Input, needed.with(func(s columnSet) { s.addColumns(n.Cols) })))
	case *logical.Assert:
		return withInput(n, p.prune(n.Input, needed.with(func(s columnSet) {
			s.addColumnsOf(n.Cond)
			s.addColumns(n.Cols)
		})))
	case *logical.Clock:
		return withInput(n, p.prune(n.Input, needed.with(func(s columnSet) {
			s.addColumns(n.Cols)
			for _, c := range []*logical.Column{n.Time, n.File} {
				if c != nil {
					s[c.ID] = true
				}
			}
			s.addColumnsOf(n.Late)
		})))
	case *logical.SetOp:
		return p.pruneSetOp(n, needed)
	case *logical.Join:
		return p.pruneJoin(n, needed)
	case *logical.Window:
		return p.pruneWindow(n, needed)
	case *logical.Unnest:
		below := needed.with(func(s columnSet) { s.addColumnsOf(n.List) })
		out := *n
		out.Out = columnsIn(n.KeptColumns(), needed) // above all not the list itself, once for each of its elements
		return withInput(&out, p.prune(n.Input, below))
	case *logical.Exec:
		below := columnSet{}
		below.addColumns(n.Cols)
		return withInput(n, p.prune(n.Input, below))
	case *logical.SharedScan:
		return p.pruneShared(n, needed)
	}
	return n
}

func withInput(n, input logical.Node) logical.Node { return n.With([]logical.Node{input}) }

func pruneScan(n *logical.Scan, needed columnSet) logical.Node {
	all := needed.with(func(s columnSet) { s.addColumnsOf(n.Filter) })
	out := *n
	out.Out = []logical.ScanColumn{}
	for _, c := range n.Out {
		if all[c.ID] {
			out.Out = append(out.Out, c)
		}
	}
	return &out
}

func (p *columnPruner) pruneProject(n *logical.Project, needed columnSet) logical.Node {
	items := []logical.Item{}
	below := columnSet{}
	for _, it := range n.Items {
		if needed[it.ID] {
			items = append(items, it)
			below.addColumnsOf(it.Expr)
		}
	}
	return &logical.Project{Input: p.prune(n.Input, below), Items: items}
}

func (p *columnPruner) pruneAggregate(n *logical.Aggregate, needed columnSet) logical.Node {
	out := *n
	out.Aggs = nil
	below := columnSet{}
	for _, k := range n.Keys {
		below.addColumnsOf(k.Expr)
	}
	for _, a := range n.Aggs {
		if !needed[a.ID] {
			continue
		}
		out.Aggs = append(out.Aggs, a)
		for _, arg := range a.Call.Args {
			below.addColumnsOf(arg)
		}
		below.addColumnsOf(a.Call.Filter)
		for _, k := range a.Call.OrderBy {
			below.addColumnsOf(k.Expr)
		}
	}
	out.Input = p.prune(n.Input, below)
	return &out
}

// pruneSetOp narrows a UNION ALL; the other operations compare whole rows.
func (p *columnPruner) pruneSetOp(n *logical.SetOp, needed columnSet) logical.Node {
	out := *n
	if n.Kind == logical.UnionAll {
		out.Out, out.Cols = nil, make([][]logical.Column, len(n.Cols))
		for i, c := range n.Out {
			if !needed[c.ID] {
				continue
			}
			out.Out = append(out.Out, c)
			for j := range n.Cols {
				out.Cols[j] = append(out.Cols[j], n.Cols[j][i])
			}
		}
	}
	out.Parts = make([]logical.Node, len(n.Parts))
	for i, part := range n.Parts {
		below := columnSet{}
		below.addColumns(out.Cols[i])
		out.Parts[i] = p.prune(part, below)
	}
	return &out
}

func (p *columnPruner) pruneJoin(n *logical.Join, needed columnSet) logical.Node {
	below := needed.with(func(s columnSet) {
		s.addColumnsOf(n.Residual)
		for _, k := range n.Keys {
			s.addColumnsOf(k.Left)
			s.addColumnsOf(k.Right)
		}
	})
	out := *n
	out.Right = p.prune(n.Right, below)
	for _, c := range out.Right.Columns() { // otherwise the set grows along a chain of joins
		delete(below, c.ID)
	}
	out.Left = p.prune(n.Left, below)
	out.Out = columnsIn(out.Columns(), needed)
	return &out
}

func (p *columnPruner) pruneShared(n *logical.SharedScan, needed columnSet) logical.Node {
	out := *n
	out.Out = []logical.SharedColumn{}
	if p.shared[n.ID] == nil {
		p.shared[n.ID] = columnSet{}
	}
	for _, c := range n.Out {
		if needed[c.ID] {
			out.Out = append(out.Out, c)
			p.shared[n.ID][c.From] = true
		}
	}
	return &out
}
