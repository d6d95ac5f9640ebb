package logical

import (
	"math"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// valueDomains estimates the number of distinct values in each column. Columns that a join
// compares, or that are copies of each other, share one domain. For example, customer.nation then
// has no more values than the nation table has rows, even without file statistics.
type valueDomains struct {
	parent map[int]int // union-find parent by column ID; roots are absent
	of     map[int]valueCount
	spread map[int]storedValues
}

// A valueCount is the number of distinct values in a domain. If it is not exact, it is only an
// upper bound from a table's row count, which is close to the true number if the column is a key.
type valueCount struct {
	values       float64
	isExact, key bool
}

// storedValues is the range of a stored column according to its file's statistics.
type storedValues struct{ least, most float64 }

func (s *Sizes) estimateDomains() *valueDomains {
	if s.domains != nil {
		return s.domains
	}
	d := &valueDomains{parent: map[int]int{}, of: map[int]valueCount{}, spread: map[int]storedValues{}}
	s.domains = d
	for _, root := range s.roots {
		Walk(root, func(n Node) { s.addDomainsOf(n) })
	}
	return d
}

func (s *Sizes) addDomainsOf(n Node) {
	d := s.domains
	switch n := n.(type) {
	case *Scan:
		rows := scanRows(n)
		for _, c := range n.Out {
			of := valueCount{values: rows}
			if n.Figures != nil && c.From.Pseudo == "" {
				if least, most, ok := n.Figures.ValueRange(c.From.Index); ok {
					d.spread[c.ID] = storedValues{least, most}
					of.key = c.Type.IsInt()
					if values := float64((most - least) * valuesPerUnit(c.Type)); values+1 < rows/rowsPerValue {
						of = valueCount{values: values + 1, isExact: true}
					}
				}
				if texts, ok := n.Figures.DistinctTexts(c.From.Index); ok && texts < rows/rowsPerValue {
					of = valueCount{values: texts, isExact: true}
				}
			}
			d.add(c.ID, of)
		}
	case *Project:
		d.addItems(n.Items)
	case *Extend:
		d.addItems(n.Items)
	case *Aggregate:
		d.addItems(n.Keys)
	case *SharedScan:
		for _, c := range n.Out {
			d.unite(c.ID, c.From)
		}
	case *Join:
		for _, k := range n.Keys {
			if l, r := columnOf(k.Left), columnOf(k.Right); l != nil && r != nil {
				d.unite(l.ID, r.ID)
			}
		}
	case *Range, *Listing, *Nexmark:
		for _, c := range n.Columns() {
			d.add(c.ID, valueCount{values: s.Rows(n)})
		}
	}
}

// rowsPerValue is the minimum average number of rows per value for a column that is not a key.
const rowsPerValue = 1.5

// valuesPerUnit returns the number of distinct values of type t per unit of the numeric scale that
// file statistics use.
func valuesPerUnit(t types.Type) float64 {
	switch {
	case t.IsInt() || t.Kind == types.Date:
		return 1
	case t.Kind == types.Decimal:
		return math.Pow10(t.Scale)
	}
	return math.Inf(1)
}

func (d *valueDomains) addItems(items []Item) {
	for _, it := range items {
		if c := columnOf(it.Expr); c != nil {
			d.unite(it.ID, c.ID)
		}
	}
}

// columnOf returns the column that e reads if e is a column or a cast of one, and nil otherwise.
func columnOf(e expr.Expr) *expr.Column {
	if c, ok := e.(*expr.Cast); ok {
		e = c.Arg
	}
	c, _ := e.(*expr.Column)
	return c
}

func (d *valueDomains) root(id int) int {
	for {
		up, ok := d.parent[id]
		if !ok {
			return id
		}
		if above, ok := d.parent[up]; ok { // path halving keeps the time linear for long chains of joins
			d.parent[id], up = above, above
		}
		id = up
	}
}

func (d *valueDomains) unite(a, b int) {
	a, b = d.root(a), d.root(b)
	if a == b {
		return
	}
	d.parent[a] = b
	if of, ok := d.of[a]; ok {
		d.add(b, of)
	}
}

// add merges a column's estimate into its domain. It keeps the largest exact count. If there is no
// exact count, it keeps the smallest upper bound, which presumably comes from the table in which
// the column is a key.
func (d *valueDomains) add(id int, of valueCount) {
	id = d.root(id)
	have, ok := d.of[id]
	switch {
	case !ok, of.isExact && !have.isExact:
		d.of[id] = of
	case of.isExact == have.isExact && of.isExact:
		d.of[id] = valueCount{values: math.Max(have.values, of.values), isExact: true}
	case of.isExact == have.isExact:
		d.of[id] = valueCount{values: math.Min(have.values, of.values), key: have.key || of.key}
	}
}

// distinctValues estimates the number of distinct values of e. ok is false if nothing is known.
func (d *valueDomains) distinctValues(e expr.Expr) (n float64, ok bool) {
	c := columnOf(e)
	if c == nil {
		return 0, false
	}
	of, ok := d.of[d.root(c.ID)]
	return math.Max(1, of.values), ok
}

// originRows returns the row counts of the scans that produce the given columns or, for computed
// columns, of the nodes that compute them.
func (s *Sizes) originRows(n Node, ids map[int]bool) []float64 {
	here := false
	for _, c := range n.Columns() {
		here = here || ids[c.ID]
	}
	if !here {
		return nil
	}
	switch n := n.(type) {
	case *Scan:
		return []float64{scanRows(n)}
	case *Project:
		below := map[int]bool{}
		for _, it := range n.Items {
			if !ids[it.ID] {
				continue
			}
			c := columnOf(it.Expr)
			if c == nil {
				return []float64{s.Rows(n)}
			}
			below[c.ID] = true
		}
		return s.originRows(n.Input, below)
	case *Extend:
		if !slices.ContainsFunc(n.Items, func(it Item) bool { return ids[it.ID] }) {
			return s.originRows(n.Input, ids)
		}
	case *Filter, *Sort, *Join:
		var out []float64
		for _, in := range n.Inputs() {
			out = append(out, s.originRows(in, ids)...)
		}
		return out
	}
	return []float64{s.Rows(n)}
}

// Groups estimates the number of distinct combinations of the given columns of n. It assumes that
// the columns are independent, and that a column without statistics is unique, so it tends to be
// too high.
func (s *Sizes) Groups(n Node, cols []Column) float64 {
	rows, all := s.Rows(n), 1.0
	for _, c := range cols {
		all = math.Min(rows, all*s.valuesIn(n, c))
	}
	return math.Max(1, all)
}

// valuesIn estimates the number of distinct values of a column of n. Unlike the column's domain, it
// takes into account the filters on the table that the column comes from.
func (s *Sizes) valuesIn(n Node, c Column) float64 {
	values := s.Rows(n)
	if all, ok := s.estimateDomains().distinctValues(c.Ref()); ok {
		values = math.Min(values, all)
	}
	switch n := n.(type) {
	case *Scan:
		if all, ok := s.exactDistinctValues(c.Ref()); ok && n.Filter != nil {
			own := slices.DeleteFunc(slices.Clone(Conjuncts(n.Filter)), func(e expr.Expr) bool {
				return !slices.Equal(expr.Columns(e), []int{c.ID})
			})
			values = math.Min(values, all*s.selectivityOfAll(own))
		}
	case *Join, *Filter:
		for _, in := range n.Inputs() {
			if HasColumn(in, c.ID) {
				values = math.Min(values, s.valuesIn(in, c))
			}
		}
	}
	return math.Max(1, values)
}
