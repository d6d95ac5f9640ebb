package ast

// Walk traverses e in preorder, calling the visit function for each expression. If that function
// returns false, Walk skips the expression's children. Walk does not enter subqueries.
func Walk(e Expr, visit func(Expr) bool) {
	if e == nil || !visit(e) {
		return
	}
	for _, inner := range children(e) {
		Walk(inner, visit)
	}
}

// children returns the direct subexpressions of e.
func children(e Expr) []Expr {
	switch e := e.(type) {
	case *Field:
		return []Expr{e.X}
	case *Index:
		return []Expr{e.X, e.I}
	case *Paren:
		return []Expr{e.X}
	case *Unary:
		return []Expr{e.X}
	case *Binary:
		return []Expr{e.X, e.Y, e.Escape}
	case *Is:
		return []Expr{e.X}
	case *Between:
		return []Expr{e.X, e.Lo, e.Hi}
	case *In:
		return append([]Expr{e.X}, e.List...)
	case *Quantified:
		return []Expr{e.X, e.List}
	case *Row:
		return e.Items
	case *Call:
		return callChildren(e)
	case *Lambda:
		return []Expr{e.Body}
	case *Cast:
		return []Expr{e.X}
	case *Extract:
		return []Expr{e.X}
	case *AtTimeZone:
		return []Expr{e.X, e.Zone}
	case *Case:
		list := []Expr{e.Operand}
		for _, w := range e.Whens {
			list = append(list, w.If, w.Then)
		}
		return append(list, e.Else)
	case *ListLit:
		return e.Items
	case *StructLit:
		return e.Values
	case *NamedArgument:
		return []Expr{e.Value}
	case *Comprehension:
		if e.If == nil {
			return []Expr{e.List, e.Value}
		}
		return []Expr{e.List, e.Value, e.If}
	}
	return nil
}

func callChildren(c *Call) []Expr {
	list := append([]Expr(nil), c.Args...)
	for _, k := range c.OrderBy {
		list = append(list, k.Expr)
	}
	list = append(list, c.Filter)
	if c.Over == nil {
		return list
	}
	list = append(list, c.Over.Partition...)
	for _, k := range c.Over.OrderBy {
		list = append(list, k.Expr)
	}
	if f := c.Over.Frame; f != nil {
		for _, b := range []*Bound{f.Start, f.End} {
			if b != nil {
				list = append(list, b.Offset)
			}
		}
	}
	return list
}
