package logical

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/dag/rowpattern"
)

// Match finds sequences of rows that match a pattern in each partition. It outputs the columns
// listed in Passed, followed by the measures. The order of the partitions in the output is
// unspecified.
type Match struct {
	Input     Node
	Partition []Column
	Order     []SortKey // order within a partition; ties keep their input order
	Time      *Column   // the timestamp that Search.Within limits, or nil
	Search    rowpattern.Search

	// Conditions and Measures read only the columns of Terms. There is one condition per variable.
	Terms      []MatchTerm
	Conditions []expr.Expr
	Measures   []Item
	Passed     []Column
	// Classifier is the column through which an aggregate's arguments read each row's pattern
	// variable.
	Classifier Column

	Stream *MatchStream // set only in the plan of an epoch
}

// A MatchTerm is a value that depends on the match, together with the column through which
// expressions read that value.
type MatchTerm struct {
	Column
	Term rowpattern.Term
	Arg  Column        // input column of a Value term
	Agg  *expr.AggCall // call of an Aggregate term, over input columns
}

// MatchStream specifies that more rows may follow the input. dag.MatchStream describes the fields.
// If Keep is set, the node's columns are Passed, Progress and Wake.
type MatchStream struct {
	Progress []Column
	Bound    int64
	Last     bool
	Keep     bool
	Wake     Column
}

// Columns implements Node.
func (n *Match) Columns() []Column {
	if s := n.Stream; s != nil && s.Keep {
		return slices.Concat(n.Passed, s.Progress, []Column{s.Wake})
	}
	return slices.Concat(n.Passed, itemColumns(n.Measures))
}

// Inputs implements Node.
func (n *Match) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Match) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

// WithoutUnusedTerms returns the node without the terms that no condition or measure reads.
func (n *Match) WithoutUnusedTerms() *Match {
	used := map[int]bool{}
	exprs := slices.Clone(n.Conditions)
	for _, m := range n.Measures {
		exprs = append(exprs, m.Expr)
	}
	for _, e := range exprs {
		for _, id := range expr.Columns(e) {
			used[id] = true
		}
	}
	c := *n
	c.Terms = slices.DeleteFunc(slices.Clone(n.Terms), func(t MatchTerm) bool { return !used[t.ID] })
	return &c
}

// InputIDs returns the IDs of the input columns that the node reads, possibly with duplicates.
func (n *Match) InputIDs() (ids []int) {
	for _, c := range slices.Concat(n.Partition, n.Passed) {
		ids = append(ids, c.ID)
	}
	for _, k := range n.Order {
		ids = append(ids, k.Column.ID)
	}
	if n.Time != nil {
		ids = append(ids, n.Time.ID)
	}
	for _, t := range n.Terms {
		if t.Term.Kind == rowpattern.Value {
			ids = append(ids, t.Arg.ID)
		} else if t.Agg != nil {
			for _, e := range t.Agg.Exprs() {
				ids = append(ids, expr.Columns(e)...)
			}
		}
	}
	return slices.DeleteFunc(ids, func(id int) bool { return id == n.Classifier.ID })
}

func (n *Match) mapExprs(f func(expr.Expr) expr.Expr) Node {
	c := *n
	c.Terms, c.Conditions = slices.Clone(n.Terms), slices.Clone(n.Conditions)
	for i, t := range n.Terms {
		if t.Agg != nil {
			c.Terms[i].Agg = t.Agg.Rewrite(f)
		}
	}
	for i, cond := range n.Conditions {
		c.Conditions[i] = f(cond)
	}
	c.Measures = mapItems(n.Measures, f)
	return &c
}

func (n *Match) describe() string {
	s := "match " + n.Search.Describe()
	if len(n.Partition) > 0 {
		s += " partition by " + columnNames(n.Partition)
	}
	if len(n.Order) > 0 {
		s += " order by " + keyList(n.Order)
	}
	defines := make([]string, len(n.Conditions))
	for i, cond := range n.Conditions {
		defines[i] = n.Search.Variables[i] + " AS " + expr.String(cond)
	}
	if len(defines) > 0 {
		s += " define " + strings.Join(defines, ", ")
	}
	if len(n.Measures) > 0 {
		s += " measures " + itemList(n.Measures)
	}
	return s
}
