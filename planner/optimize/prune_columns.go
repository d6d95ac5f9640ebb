package optimize

import (
	"context"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/prefix"
	"github.com/rainsql/rainsql/planner/logical"
)

// pruneColumns removes unused columns all the way down to the scans, so that they are never
// decoded.
func pruneColumns(ctx context.Context, plan *logical.Sink) *logical.Sink {
	need := columnSet{}
	need.addColumns(plan.Cols)
	p := &columnPruner{shared: map[int]columnSet{}}
	out := *plan
	out.Input = p.prune(plan.Input, need)
	out.Shared = make([]*logical.Shared, len(plan.Shared))
	for i := len(plan.Shared) - 1; i >= 0; i-- { // visit readers before the tables they read
		sh := *plan.Shared[i]
		sh.Input = p.prune(sh.Input, p.neededOfShared(sh.ID))
		out.Shared[i] = &sh
	}
	return &out
}

type columnPruner struct {
	shared map[int]columnSet // columns needed by the readers of each shared table
	joined prefix.Buffer[logical.Column]
}

// A columnSet is a set of column IDs.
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

func (s columnSet) set(id int, member bool) {
	if member {
		s[id] = true
	} else {
		delete(s, id)
	}
}

func (s columnSet) hasAll(cols []logical.Column) bool {
	for i := range cols {
		if !s[cols[i].ID] {
			return false
		}
	}
	return true
}

// filter returns the elements of cols that are in the set. The result is never nil.
func (s columnSet) filter(cols []logical.Column) []logical.Column {
	out := make([]logical.Column, 0, min(len(cols), len(s)))
	for i := range cols {
		if s[cols[i].ID] {
			out = append(out, cols[i])
		}
	}
	return out
}

// prune rewrites n to output the needed columns and as few others as possible.
func (p *columnPruner) prune(n logical.Node, needed columnSet) logical.Node {
	switch n := n.(type) {
	case *logical.Scan:
		return pruneScan(n, needed)
	case *logical.Range:
		out := *n
		out.Out = needed.filter(n.Out)
		return &out
	case *logical.Nexmark:
		out := &logical.Nexmark{Table: n.Table}
		out.Out, out.Chosen = chosenColumns(n.Out, n.Chosen, needed)
		return out
	case *logical.Listing:
		out := *n
		out.Out, out.Chosen = chosenColumns(n.Out, n.Chosen, needed)
		return &out
	case *logical.ViewScan:
		out := *n
		out.Out, out.Chosen = chosenColumns(n.Out, n.Chosen, needed)
		return &out
	case *logical.Number:
		return withInput(n, p.prune(n.Input, needed))
	case *logical.Changes:
		below := columnSet{}
		below.addColumns(n.Cols) // all columns are needed, because each affects which changes cancel out
		return withInput(n, p.prune(n.Input, below))
	case *logical.Empty:
		return &logical.Empty{Out: needed.filter(n.Out)}
	case *logical.Project:
		return p.pruneProject(n, needed)
	case *logical.Extend:
		return p.pruneExtend(n, needed)
	case *logical.Aggregate:
		return p.pruneAggregate(n, needed)
	case *logical.AggregatePhase:
		below := columnSet{}
		if n.Phase != logical.Partial {
			below.addColumns(n.StateColumns())
			return withInput(n, p.prune(n.Input, below))
		}
		for _, e := range logical.Exprs(n.Of) {
			below.addColumnsOf(e)
		}
		return withInput(n, p.prune(n.Input, below))
	case *logical.Distinct:
		below := columnSet{}
		if n.Ordered {
			below = needed.with(func(columnSet) {})
		}
		below.addColumns(n.On)
		return withInput(n, p.prune(n.Input, below))
	case *logical.SetOp:
		return p.pruneSetOp(n, needed)
	case *logical.Join:
		return p.pruneJoin(n, needed)
	case *logical.Window:
		return p.pruneWindow(n, needed)
	case *logical.Match:
		return p.pruneMatch(n, needed)
	case *logical.Unnest:
		below := needed.with(func(s columnSet) { s.addColumnsOf(n.List) })
		out := *n
		out.Out = needed.filter(n.KeptColumns()) // dropping unneeded columns avoids copying the list once per element
		return withInput(&out, p.prune(n.Input, below))
	case *logical.Exec:
		below := columnSet{}
		below.addColumns(n.Cols)
		return withInput(n, p.prune(n.Input, below))
	case *logical.SharedScan:
		return p.pruneShared(n, needed)
	case logical.PassThrough:
		return withInput(n, p.prune(n.Inputs()[0], needed.with(func(s columnSet) {
			s.addColumns(n.Reads())
			for _, e := range logical.Exprs(n) {
				s.addColumnsOf(e)
			}
		})))
	}
	// Any other node may read all columns of its inputs. The inputs must still be visited, because
	// shared tables keep only the columns that some reader needs.
	var inputs []logical.Node
	for _, in := range n.Inputs() {
		all := columnSet{}
		all.addColumns(in.Columns())
		inputs = append(inputs, p.prune(in, all))
	}
	return n.With(inputs)
}

// chosenColumns returns the needed columns of a source, and their positions in its schema.
func chosenColumns(cols []logical.Column, positions []int, needed columnSet) (out []logical.Column, chosen []int) {
	for i, c := range cols {
		if needed[c.ID] {
			out, chosen = append(out, c), append(chosen, positions[i])
		}
	}
	return out, chosen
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

func (p *columnPruner) pruneExtend(n *logical.Extend, needed columnSet) logical.Node {
	var computed []logical.Item
	below := needed.with(func(s columnSet) {
		for _, it := range n.Items {
			if needed[it.ID] {
				computed = append(computed, it)
				delete(s, it.ID)
				s.addColumnsOf(it.Expr)
			}
		}
	})
	out := &logical.Project{Input: p.prune(n.Input, below), Items: []logical.Item{}}
	for _, c := range needed.filter(out.Input.Columns()) {
		out.Items = append(out.Items, logical.Item{Column: c, Expr: c.Ref()})
	}
	out.Items = append(out.Items, computed...)
	return out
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

// pruneSetOp prunes the columns of a UNION ALL. Other set operations compare whole rows and need
// all their columns.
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
	// Modify the set of needed columns in place and restore it later, because copying it for each
	// join in a chain would take quadratic time.
	previous := map[int]bool{}
	setNeeded := func(id int, value bool) {
		if _, saved := previous[id]; !saved {
			previous[id] = needed[id]
		}
		needed.set(id, value)
	}
	for _, e := range logical.Exprs(n) {
		for _, id := range expr.Columns(e) {
			setNeeded(id, true)
		}
	}
	out := *n
	out.Right = p.prune(n.Right, needed)
	for _, c := range out.Right.Columns() { // keep the set from growing along a chain of joins
		setNeeded(c.ID, false)
	}
	out.Left = p.prune(n.Left, needed)
	for id, value := range previous {
		needed.set(id, value)
	}
	var added []logical.Column // columns appended after those of the left side
	switch {
	case n.Kind.Pairs():
		added = out.Right.Columns()
	case n.Mark != nil:
		added = []logical.Column{*n.Mark}
	}
	switch left := out.Left.Columns(); {
	case n.Out != nil:
		out.Out = needed.filter(n.Out)
	case len(left) > 0 && needed.hasAll(left):
		out.Out = p.joined.Extend(left, needed.filter(added)...)
	default:
		out.Out = append(needed.filter(left), needed.filter(added)...)
	}
	return &out
}

func (p *columnPruner) pruneShared(n *logical.SharedScan, needed columnSet) logical.Node {
	out := *n
	out.Out = []logical.SharedColumn{}
	for _, c := range n.Out {
		if needed[c.ID] {
			out.Out = append(out.Out, c)
			p.neededOfShared(n.ID)[c.From] = true
		}
	}
	return &out
}

func (p *columnPruner) neededOfShared(id int) columnSet {
	if p.shared[id] == nil {
		p.shared[id] = columnSet{}
	}
	return p.shared[id]
}
