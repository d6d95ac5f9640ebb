// Package decorrelate turns correlated subqueries into joins, following Neumann and Kemper,
// "Unnesting Arbitrary Queries" (BTW 2015). Instead of running for each outer row, the subquery
// runs once for D, the distinct values of the outer columns that it uses, and carries those values
// along. A join on them then finds the result for each outer row.
package decorrelate

import (
	"strings"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/logical"
)

// Plan is the plan under construction.
type Plan interface {
	// NewColumn returns a column with an unused ID.
	NewColumn(name string, t types.Type) logical.Column
	// NewShared adds a table that can be read in several places.
	NewShared(name string, input logical.Node) *logical.Shared
	// Shared returns a table that was added. Subquery may replace its input.
	Shared(id int) *logical.Shared
}

type decorrelator struct {
	plan  Plan
	outer *logical.Shared
	used  []logical.Column
	ids   map[int]bool // of used
	// carried are the tables shared within the subquery that carry D, and its columns there.
	carried map[int]map[int]logical.Column
	known   map[int]bool // the shared tables that were looked at, and whether they are correlated
}

// Subquery rewrites a subquery that refers to the columns used of *outer. The result has the rows
// for every value of D, and values maps the ID of each used column to its column in the result.
// Because D reads the outer table a second time, *outer is replaced with a scan of a shared table.
// If the subquery cannot be rewritten, refused names the construct that prevents it.
func Subquery(plan Plan, outer *logical.Node, used []logical.Column, subquery logical.Node) (
	result logical.Node, values map[int]logical.Column, refused string,
) {
	d := &decorrelator{plan: plan, used: used, ids: map[int]bool{}, carried: map[int]map[int]logical.Column{}, known: map[int]bool{}}
	for _, c := range used {
		d.ids[c.ID] = true
	}
	if s, ok := (*outer).(*logical.SharedScan); ok && readsAllRows(s) {
		d.outer = plan.Shared(s.ID)
		return d.pushOuterValues(subquery)
	}
	d.outer = plan.NewShared("the table around a subquery", *outer)
	back := &logical.SharedScan{ID: d.outer.ID, Name: d.outer.Name}
	for _, c := range d.outer.Input.Columns() {
		back.Out = append(back.Out, logical.SharedColumn{Column: c, From: c.ID})
	}
	*outer = back
	return d.pushOuterValues(subquery)
}

func readsAllRows(s *logical.SharedScan) bool {
	for _, c := range s.Out {
		if c.ID != c.From {
			return false
		}
	}
	return true
}

// outerValues is D under identities of its own, found by those of the outer columns.
func (d *decorrelator) outerValues() (logical.Node, map[int]logical.Column) {
	scan := &logical.SharedScan{ID: d.outer.ID, Name: d.outer.Name, Asks: true}
	by := map[int]logical.Column{}
	for _, c := range d.used {
		col := d.plan.NewColumn(c.Name, c.Type)
		by[c.ID] = col
		scan.Out = append(scan.Out, logical.SharedColumn{Column: col, From: c.ID})
	}
	return &logical.Distinct{Input: scan, On: scan.Columns()}, by
}

// pushOuterValues rewrites n so that it gives its rows for each value of D, with that
// value's columns, which the map finds. It names the part that it cannot rewrite.
func (d *decorrelator) pushOuterValues(n logical.Node) (logical.Node, map[int]logical.Column, string) {
	if !d.isCorrelated(n) {
		domain, by := d.outerValues()
		return &logical.Join{Kind: logical.InnerJoin, Left: n, Right: domain}, by, ""
	}
	switch n := n.(type) {
	case *logical.SharedScan:
		return d.pushIntoSharedScan(n)
	case *logical.Aggregate:
		return d.pushIntoAggregate(n)
	case *logical.SetOp:
		return d.pushIntoSetOp(n)
	case *logical.Join:
		return d.pushIntoJoin(n)
	case *logical.Limit:
		return d.pushIntoLimit(n)
	case *logical.Tee:
		return nil, nil, "TEE"
	case *logical.Exec:
		return nil, nil, "USING EXEC"
	case *logical.Filter, *logical.Project, *logical.Extend, *logical.Sort, *logical.Unnest, *logical.Assert,
		*logical.Clock, *logical.Window, *logical.Distinct:
	default: // another node might mix the rows of different values of D
		if len(n.Inputs()) == 0 {
			return nil, nil, "this source"
		}
		name, _, _ := strings.Cut(logical.Describe(n), " ")
		return nil, nil, strings.ToUpper(name)
	}
	below, by, refused := d.pushOuterValues(n.Inputs()[0])
	if refused != "" {
		return nil, nil, refused
	}
	out := logical.MapExprs(n.With([]logical.Node{below}), d.columnReplacer(by))
	switch out := out.(type) {
	case *logical.Project:
		p := *out
		p.Items = append([]logical.Item(nil), out.Items...)
		for _, c := range d.used {
			p.Items = append(p.Items, logical.Item{Column: by[c.ID], Expr: by[c.ID].Ref()})
		}
		return &p, by, ""
	case *logical.Window:
		q := *out
		q.Partition = append(append([]logical.Column(nil), out.Partition...), d.outerColumns(by)...)
		return &q, by, ""
	case *logical.Distinct:
		q := *out
		q.On = append([]logical.Column(nil), out.On...)
		for _, c := range d.used {
			q.On = append(q.On, by[c.ID])
		}
		return &q, by, ""
	}
	return out, by, ""
}

// isCorrelated reports whether n or what is below uses a column of the outer
// table, be it in a table that is shared among subqueries of its own.
func (d *decorrelator) isCorrelated(n logical.Node) bool {
	found := false
	logical.Walk(n, func(n logical.Node) {
		if s, ok := n.(*logical.SharedScan); ok && !found {
			found = d.carried[s.ID] != nil || d.usesSharedTable(s.ID)
		}
		for _, e := range logical.Exprs(n) {
			for _, id := range expr.Columns(e) {
				found = found || d.ids[id]
			}
		}
	})
	return found
}

// usesSharedTable is correlated for a shared table, which may be read in many places.
func (d *decorrelator) usesSharedTable(id int) bool {
	uses, known := d.known[id]
	if !known && id != d.outer.ID {
		uses = d.isCorrelated(d.plan.Shared(id).Input)
		d.known[id] = uses
	}
	return uses
}

// pushIntoSharedScan has the shared table carry D, for all its readers: they are all
// within the subquery, as no other table sees the outer columns.
func (d *decorrelator) pushIntoSharedScan(n *logical.SharedScan) (logical.Node, map[int]logical.Column, string) {
	by := d.carried[n.ID]
	if by == nil {
		sh := d.plan.Shared(n.ID)
		input, found, refused := d.pushOuterValues(sh.Input)
		if refused != "" {
			return nil, nil, refused
		}
		sh.Input, by = input, found
		d.carried[n.ID] = by
	}
	out := *n
	out.Out = append([]logical.SharedColumn(nil), n.Out...)
	here := map[int]logical.Column{}
	for _, c := range d.used {
		col := d.plan.NewColumn(c.Name, c.Type)
		here[c.ID] = col
		out.Out = append(out.Out, logical.SharedColumn{Column: col, From: by[c.ID].ID})
	}
	return &out, here, ""
}

func (d *decorrelator) columnReplacer(by map[int]logical.Column) func(expr.Expr) expr.Expr {
	return func(e expr.Expr) expr.Expr {
		return expr.Rewrite(e, func(x expr.Expr) expr.Expr {
			if c, ok := x.(*expr.Column); ok && d.ids[c.ID] {
				return by[c.ID].Ref()
			}
			return x
		})
	}
}

// pushIntoAggregate groups by D too. Without keys there is a group even of no rows: the
// values of D that have none get it by an outer join.
func (d *decorrelator) pushIntoAggregate(n *logical.Aggregate) (logical.Node, map[int]logical.Column, string) {
	below, by, refused := d.pushOuterValues(n.Input)
	if refused != "" {
		return nil, nil, refused
	}
	agg := *logical.MapExprs(n.With([]logical.Node{below}), d.columnReplacer(by)).(*logical.Aggregate)
	agg.Keys = append([]logical.Item(nil), agg.Keys...)
	out := map[int]logical.Column{}
	for _, c := range d.used {
		key := d.plan.NewColumn(c.Name, c.Type)
		out[c.ID] = key
		agg.Keys = append(agg.Keys, logical.Item{Column: key, Expr: by[c.ID].Ref()})
	}
	if len(n.Keys) > 0 {
		return &agg, out, ""
	}
	domain, all := d.outerValues()
	j := &logical.Join{Kind: logical.LeftJoin, Left: domain, Right: &agg}
	p := &logical.Project{Input: j}
	for _, c := range d.used {
		j.Keys = append(j.Keys, logical.JoinKey{Left: all[c.ID].Ref(), Right: out[c.ID].Ref(), NullSafe: true})
		p.Items = append(p.Items, logical.Item{Column: all[c.ID], Expr: all[c.ID].Ref()})
	}
	agg.Aggs = append([]logical.AggItem(nil), agg.Aggs...)
	for i, it := range agg.Aggs {
		agg.Aggs[i].Column = d.plan.NewColumn(it.Name, it.Type)
		value := expr.Expr(agg.Aggs[i].Ref())
		if empty := ResultOfNoRows(it.Call); empty != nil {
			value = expr.MustCall("coalesce", value, empty)
		}
		p.Items = append(p.Items, logical.Item{Column: it.Column, Expr: value})
	}
	return p, all, ""
}

// ResultOfNoRows returns the result of an aggregate without rows, or nil if that is NULL.
func ResultOfNoRows(call *expr.AggCall) expr.Expr {
	acc, err := expr.NewAccumulator(call, memory.DefaultAllocator)
	if err != nil {
		return nil
	}
	defer acc.Release()
	acc.Resize(1)
	col, err := acc.Result()
	if err != nil {
		return nil
	}
	defer col.Release()
	v := vec.ValueAt(col, 0)
	if v == nil {
		return nil
	}
	return &expr.Literal{Value: v, T: call.T}
}

// pushIntoSetOp carries D through every part, as columns of their own.
func (d *decorrelator) pushIntoSetOp(n *logical.SetOp) (logical.Node, map[int]logical.Column, string) {
	out := *n
	out.Parts, out.Cols = nil, nil
	for i, p := range n.Parts {
		part, by, refused := d.pushOuterValues(p)
		if refused != "" {
			return nil, nil, refused
		}
		cols := append([]logical.Column(nil), n.Cols[i]...)
		for _, c := range d.used {
			cols = append(cols, by[c.ID])
		}
		out.Parts, out.Cols = append(out.Parts, part), append(out.Cols, cols)
	}
	all := map[int]logical.Column{}
	out.Out = append([]logical.Column(nil), n.Out...)
	for _, c := range d.used {
		all[c.ID] = d.plan.NewColumn(c.Name, c.Type)
		out.Out = append(out.Out, all[c.ID])
	}
	return &out, all, ""
}

// pushIntoJoin carries D through the left side, and through the right where that is correlated too.
func (d *decorrelator) pushIntoJoin(n *logical.Join) (logical.Node, map[int]logical.Column, string) {
	switch n.Kind {
	case logical.FullJoin:
		return nil, nil, "FULL JOIN"
	case logical.RightJoin: // a LEFT JOIN with its sides exchanged
		swapped := *n
		swapped.Kind, swapped.Left, swapped.Right, swapped.Keys = logical.LeftJoin, n.Right, n.Left, nil
		for _, k := range n.Keys {
			k.Left, k.Right = k.Right, k.Left
			swapped.Keys = append(swapped.Keys, k)
		}
		n = &swapped
	}
	left, by, refused := d.pushOuterValues(n.Left)
	if refused != "" {
		return nil, nil, refused
	}
	out := *n
	out.Left = left
	if d.isCorrelated(n.Right) {
		right, more, refused := d.pushOuterValues(n.Right)
		if refused != "" {
			return nil, nil, refused
		}
		out.Right = right
		out.Keys = append([]logical.JoinKey(nil), n.Keys...)
		for _, c := range d.used {
			out.Keys = append(out.Keys, logical.JoinKey{Left: by[c.ID].Ref(), Right: more[c.ID].Ref(), NullSafe: true})
		}
	}
	return logical.MapExprs(&out, d.columnReplacer(by)), by, ""
}

// pushIntoLimit carries D through LIMIT: the rows of each value of D are numbered, in
// the order of the SORT below if there is one.
func (d *decorrelator) pushIntoLimit(n *logical.Limit) (logical.Node, map[int]logical.Column, string) {
	if p, ok := n.Input.(*logical.Project); ok { // row by row: it may as well come after
		return d.pushOuterValues(p.With([]logical.Node{n.With([]logical.Node{p.Input})}))
	}
	sort, sorted := n.Input.(*logical.Sort)
	input := n.Input
	if sorted {
		input = sort.Input
	}
	below, by, refused := d.pushOuterValues(input)
	if refused != "" {
		return nil, nil, refused
	}
	number := d.plan.NewColumn("row_number()", types.INT)
	w := &logical.Window{Input: below, Partition: d.outerColumns(by), Items: []logical.WindowItem{{Column: number, Fn: "row_number"}}}
	if sorted {
		w.Order = sort.Keys
	}
	var node logical.Node = w
	bound := func(fn string, than int64) bool {
		cond, err := expr.NewCall(fn, number.Ref(), expr.Constant(than))
		if err == nil {
			node = &logical.Filter{Input: node, Cond: cond}
		}
		return err == nil
	}
	if n.Offset > 0 && !bound(">", n.Offset) || n.Count >= 0 && !bound("<=", saturatingAdd(n.Count, n.Offset)) {
		return nil, nil, "LIMIT"
	}
	if sorted {
		node = sort.With([]logical.Node{node})
	}
	return node, by, ""
}

// saturatingAdd is a sum of numbers that are not negative, or the greatest INT.
func saturatingAdd(a, b int64) int64 {
	if s := a + b; s >= 0 {
		return s
	}
	return 1<<63 - 1
}

// outerColumns are those of D.
func (d *decorrelator) outerColumns(by map[int]logical.Column) []logical.Column {
	out := make([]logical.Column, len(d.used))
	for i, c := range d.used {
		out[i] = by[c.ID]
	}
	return out
}
