// Package decorrelate turns correlated subqueries into joins, following Neumann and Kemper,
// "Unnesting Arbitrary Queries" (BTW 2015). Instead of running once per outer row, the subquery
// runs once over D, the set of distinct values of the outer columns that it uses, and includes
// those values in its output. A join on them then finds the result for each outer row.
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
	// NewShared adds a shared table, which the plan can read in several places.
	NewShared(name string, input logical.Node) *logical.Shared
	// Shared returns the shared table with the given ID. Subquery may replace its input.
	Shared(id int) *logical.Shared
}

type decorrelator struct {
	plan  Plan
	outer *logical.Shared
	used  []logical.Column
	ids   map[int]bool // IDs of the outer columns that the subquery uses
	// carried maps each rewritten shared table in the subquery to its copies of D's columns.
	carried map[int]map[int]logical.Column
	known   map[int]bool // cache of whether each shared table is correlated
}

// Subquery decorrelates a subquery that refers to the given columns of *outer. The result contains
// the subquery's rows for every value of D. The returned map links the ID of each outer column to
// its copy in the result. Because D reads the outer relation a second time, *outer is replaced with
// a scan of a shared table. If the subquery cannot be decorrelated, the "unsupported" result names
// the offending construct.
func Subquery(plan Plan, outer *logical.Node, used []logical.Column, subquery logical.Node) (
	result logical.Node, values map[int]logical.Column, unsupported string,
) {
	d := &decorrelator{
		plan: plan, used: used, ids: map[int]bool{}, carried: map[int]map[int]logical.Column{}, known: map[int]bool{},
	}
	for _, c := range used {
		d.ids[c.ID] = true
	}
	if s, ok := (*outer).(*logical.SharedScan); ok && readsAllRows(s) {
		d.outer = plan.Shared(s.ID)
		return d.pushOuterValues(subquery)
	}
	d.outer = plan.NewShared("the subquery's outer table", *outer)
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

// outerValues returns a plan for D with fresh column IDs, and a map from the outer column IDs to
// the new columns.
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

// pushOuterValues rewrites n to produce its rows for each value of D, extended with D's columns. It
// returns the new node, a map from outer column IDs to those columns and, on failure, the name of
// the unsupported construct.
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
	case *logical.Match:
		return nil, nil, "MATCH_RECOGNIZE"
	case *logical.Exec:
		return nil, nil, "USING EXEC"
	case *logical.Filter, *logical.Project, *logical.Extend, *logical.Sort, *logical.Unnest, *logical.Assert,
		*logical.Clock, *logical.Window, *logical.Distinct:
	default: // an unknown node might mix rows of different values of D
		if len(n.Inputs()) == 0 {
			return nil, nil, "this source"
		}
		name, _, _ := strings.Cut(logical.Describe(n), " ")
		return nil, nil, strings.ToUpper(name)
	}
	below, by, unsupported := d.pushOuterValues(n.Inputs()[0])
	if unsupported != "" {
		return nil, nil, unsupported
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

// isCorrelated reports whether n or any node below it uses an outer column, including through
// shared tables.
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

// usesSharedTable is like isCorrelated, but for a shared table. It caches the result because the
// table may be read in many places.
func (d *decorrelator) usesSharedTable(id int) bool {
	uses, known := d.known[id]
	if !known && id != d.outer.ID {
		uses = d.isCorrelated(d.plan.Shared(id).Input)
		d.known[id] = uses
	}
	return uses
}

// pushIntoSharedScan adds D's columns to a shared table, which affects all its readers. That is
// safe because all readers must be inside the subquery, the only place where the outer columns are
// visible.
func (d *decorrelator) pushIntoSharedScan(n *logical.SharedScan) (logical.Node, map[int]logical.Column, string) {
	by := d.carried[n.ID]
	if by == nil {
		sh := d.plan.Shared(n.ID)
		input, found, unsupported := d.pushOuterValues(sh.Input)
		if unsupported != "" {
			return nil, nil, unsupported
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

// pushIntoAggregate adds D's columns to the grouping keys. An aggregate without keys must produce a
// row even for empty input, so an outer join adds that row for each value of D that has no input
// rows.
func (d *decorrelator) pushIntoAggregate(n *logical.Aggregate) (logical.Node, map[int]logical.Column, string) {
	below, by, unsupported := d.pushOuterValues(n.Input)
	if unsupported != "" {
		return nil, nil, unsupported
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

// ResultOfNoRows returns the result of an aggregate over empty input, or nil if that result is
// NULL.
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

// pushIntoSetOp adds D's columns to every input of a set operation and to its output.
func (d *decorrelator) pushIntoSetOp(n *logical.SetOp) (logical.Node, map[int]logical.Column, string) {
	out := *n
	out.Parts, out.Cols = nil, nil
	for i, p := range n.Parts {
		part, by, unsupported := d.pushOuterValues(p)
		if unsupported != "" {
			return nil, nil, unsupported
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

// pushIntoJoin pushes D into the left side of a join, and also into the right side if that is
// correlated.
func (d *decorrelator) pushIntoJoin(n *logical.Join) (logical.Node, map[int]logical.Column, string) {
	switch n.Kind {
	case logical.FullJoin:
		return nil, nil, "FULL JOIN"
	case logical.RightJoin: // rewrite as a LEFT JOIN with the sides swapped
		swapped := *n
		swapped.Kind, swapped.Left, swapped.Right, swapped.Keys = logical.LeftJoin, n.Right, n.Left, nil
		for _, k := range n.Keys {
			k.Left, k.Right = k.Right, k.Left
			swapped.Keys = append(swapped.Keys, k)
		}
		n = &swapped
	}
	left, by, unsupported := d.pushOuterValues(n.Left)
	if unsupported != "" {
		return nil, nil, unsupported
	}
	out := *n
	out.Left = left
	if d.isCorrelated(n.Right) {
		right, more, unsupported := d.pushOuterValues(n.Right)
		if unsupported != "" {
			return nil, nil, unsupported
		}
		out.Right = right
		out.Keys = append([]logical.JoinKey(nil), n.Keys...)
		for _, c := range d.used {
			out.Keys = append(out.Keys, logical.JoinKey{Left: by[c.ID].Ref(), Right: more[c.ID].Ref(), NullSafe: true})
		}
	}
	return logical.MapExprs(&out, d.columnReplacer(by)), by, ""
}

// pushIntoLimit rewrites LIMIT as a filter on row_number, partitioned by D and ordered by the SORT
// below it, if any.
func (d *decorrelator) pushIntoLimit(n *logical.Limit) (logical.Node, map[int]logical.Column, string) {
	if p, ok := n.Input.(*logical.Project); ok { // a projection commutes with LIMIT
		return d.pushOuterValues(p.With([]logical.Node{n.With([]logical.Node{p.Input})}))
	}
	sort, sorted := n.Input.(*logical.Sort)
	input := n.Input
	if sorted {
		input = sort.Input
	}
	below, by, unsupported := d.pushOuterValues(input)
	if unsupported != "" {
		return nil, nil, unsupported
	}
	number := d.plan.NewColumn("row_number()", types.INT)
	w := &logical.Window{
		Input: below, Partition: d.outerColumns(by), Items: []logical.WindowItem{{Column: number, Fn: "row_number"}},
	}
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

// saturatingAdd returns the sum of two non-negative numbers, capped at the maximum int64.
func saturatingAdd(a, b int64) int64 {
	if s := a + b; s >= 0 {
		return s
	}
	return 1<<63 - 1
}

// outerColumns returns the columns of D, in the order of d.used.
func (d *decorrelator) outerColumns(by map[int]logical.Column) []logical.Column {
	out := make([]logical.Column, len(d.used))
	for i, c := range d.used {
		out[i] = by[c.ID]
	}
	return out
}
