package logical

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
)

// Window computes window functions over a frame of each row's partition. Its columns are the input
// columns followed by the items. It preserves the row order.
type Window struct {
	Input     Node
	Partition []Column
	Order     []SortKey // order within a partition; ties keep their input order
	Items     []WindowItem
	Asof      bool // the window finds the matches of an ASOF JOIN
	// StartsSessions marks the first of the nodes that assign rows to session windows.
	StartsSessions bool
}

// A WindowItem is a window function and its output column. The function is either Agg or Fn applied
// to Args. All arguments are input columns or constants.
type WindowItem struct {
	Column
	Fn    string // lowercase; empty if Agg is set
	Args  []expr.Expr
	Agg   *expr.AggCall
	Frame Frame
}

// A Frame specifies the rows of a partition that a window function sees. Unit is "rows", "range" or
// "groups".
type Frame struct {
	Unit       string
	Start, End Bound
	Exclude    string // "current row", "group", "ties" or ""
}

// A Bound is one end of a frame.
type Bound struct {
	Kind   BoundKind
	Offset int64   // non-negative offset in a rows or groups frame
	Limit  *Column // column with the boundary key value in a range frame
}

// BoundKind is the kind of a Bound.
type BoundKind string

// Kinds of frame bounds.
const (
	UnboundedPreceding BoundKind = "unbounded preceding"
	Preceding          BoundKind = "preceding"
	CurrentRow         BoundKind = "current row"
	Following          BoundKind = "following"
	UnboundedFollowing BoundKind = "unbounded following"
)

// Columns implements Node.
func (n *Window) Columns() []Column {
	out := append([]Column(nil), n.Input.Columns()...)
	for _, it := range n.Items {
		out = append(out, it.Column)
	}
	return out
}

// Inputs implements Node.
func (n *Window) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Window) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

// Exprs returns the item's expressions.
func (it WindowItem) Exprs() []expr.Expr {
	if it.Agg != nil {
		return it.Agg.Exprs()
	}
	return it.Args
}

// Limits returns the columns that bound the item's frame.
func (it WindowItem) Limits() []Column {
	var out []Column
	for _, b := range []Bound{it.Frame.Start, it.Frame.End} {
		if b.Limit != nil {
			out = append(out, *b.Limit)
		}
	}
	return out
}

// mapExprs returns the window with f applied to the expressions of its items.
func (n *Window) mapExprs(f func(expr.Expr) expr.Expr) Node {
	c := *n
	c.Items = slices.Clone(n.Items)
	for i, it := range n.Items {
		if it.Agg != nil {
			c.Items[i].Agg = it.Agg.Rewrite(f)
			continue
		}
		c.Items[i].Args = make([]expr.Expr, len(it.Args))
		for k, a := range it.Args {
			c.Items[i].Args[k] = f(a)
		}
	}
	return &c
}

// Text formats the function call without its OVER clause.
func (it WindowItem) Text() string {
	if it.Agg != nil {
		return expr.AggString(it.Agg)
	}
	args := make([]string, len(it.Args))
	for i, a := range it.Args {
		args[i] = expr.String(a)
	}
	return it.Fn + "(" + strings.Join(args, ", ") + ")"
}

// String formats the frame as RQL. It returns "" for a function without a frame.
func (f Frame) String() string {
	if f.Unit == "" {
		return ""
	}
	text := fmt.Sprintf("%s between %s and %s", f.Unit, f.Start, f.End)
	if f.Exclude != "" {
		text += " exclude " + f.Exclude
	}
	return text
}

// String formats the bound as RQL.
func (b Bound) String() string {
	switch {
	case b.Kind != Preceding && b.Kind != Following:
		return string(b.Kind)
	case b.Limit != nil:
		return b.Limit.Name
	}
	return fmt.Sprintf("%d %s", b.Offset, b.Kind)
}

func (n *Window) describe() string {
	items := make([]string, len(n.Items))
	for i, it := range n.Items {
		items[i] = withAlias(it.Text(), it.Name)
		if f := it.Frame; f.Unit != "" &&
			!(f.Unit == "range" && f.Start.Kind == UnboundedPreceding && f.End.Kind == CurrentRow && f.Exclude == "") {
			items[i] += " over " + f.String()
		}
	}
	s := "window " + strings.Join(items, ", ")
	if len(n.Partition) > 0 {
		s += " partition by " + columnNames(n.Partition)
	}
	if len(n.Order) > 0 {
		s += " order by " + keyList(n.Order)
	}
	return s
}
