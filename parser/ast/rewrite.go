package ast

import "slices"

// Rewrite returns a copy of e in which each subexpression x, starting with the innermost, is
// replaced by f(x). The function receives a copy of each node that has children, and may modify
// that copy. Like Walk, Rewrite does not enter subqueries.
func Rewrite(e Expr, f func(Expr) Expr) Expr {
	if e == nil {
		return nil
	}
	e, slots := copyNode(e)
	for _, slot := range slots {
		*slot = Rewrite(*slot, f)
	}
	return f(e)
}

// copyNode returns a shallow copy of e and pointers to the children of the copy. A node without
// children is not copied.
func copyNode(e Expr) (Expr, []*Expr) {
	switch e := e.(type) {
	case *Field:
		c := *e
		return &c, []*Expr{&c.X}
	case *Index:
		c := *e
		return &c, []*Expr{&c.X, &c.I}
	case *Paren:
		c := *e
		return &c, []*Expr{&c.X}
	case *Unary:
		c := *e
		return &c, []*Expr{&c.X}
	case *Binary:
		c := *e
		return &c, []*Expr{&c.X, &c.Y, &c.Escape}
	case *Is:
		c := *e
		return &c, []*Expr{&c.X}
	case *Between:
		c := *e
		return &c, []*Expr{&c.X, &c.Lo, &c.Hi}
	case *In:
		c := *e
		return &c, append(copyList(&c.List), &c.X)
	case *Quantified:
		c := *e
		return &c, []*Expr{&c.X, &c.List}
	case *Row:
		c := *e
		return &c, copyList(&c.Items)
	case *Call:
		return copyCall(*e)
	case *Lambda:
		c := *e
		return &c, []*Expr{&c.Body}
	case *Cast:
		c := *e
		return &c, []*Expr{&c.X}
	case *Extract:
		c := *e
		return &c, []*Expr{&c.X}
	case *AtTimeZone:
		c := *e
		return &c, []*Expr{&c.X, &c.Zone}
	case *Case:
		return copyCase(*e)
	case *ListLit:
		c := *e
		return &c, copyList(&c.Items)
	case *StructLit:
		c := *e
		return &c, copyList(&c.Values)
	case *NamedArgument:
		c := *e
		return &c, []*Expr{&c.Value}
	case *Comprehension:
		return copyComprehension(*e)
	}
	return e, nil
}

func copyList(list *[]Expr) (slots []*Expr) {
	*list = slices.Clone(*list)
	for i := range *list {
		slots = append(slots, &(*list)[i])
	}
	return slots
}

func copyKeys(keys *[]*SortKey) (slots []*Expr) {
	*keys = slices.Clone(*keys)
	for i, k := range *keys {
		c := *k
		(*keys)[i], slots = &c, append(slots, &c.Expr)
	}
	return slots
}

// copyCall shares the window frame, whose offsets are constants.
func copyCall(c Call) (Expr, []*Expr) {
	slots := slices.Concat(copyList(&c.Args), copyKeys(&c.OrderBy), []*Expr{&c.Filter})
	if c.Over != nil {
		over := *c.Over
		c.Over, slots = &over, slices.Concat(slots, copyList(&over.Partition), copyKeys(&over.OrderBy))
	}
	return &c, slots
}

func copyCase(c Case) (Expr, []*Expr) {
	slots := []*Expr{&c.Operand, &c.Else}
	c.Whens = slices.Clone(c.Whens)
	for i := range c.Whens {
		slots = append(slots, &c.Whens[i].If, &c.Whens[i].Then)
	}
	return &c, slots
}

func copyComprehension(c Comprehension) (Expr, []*Expr) {
	slots := []*Expr{&c.List}
	for _, l := range []**Lambda{&c.Value, &c.If} {
		if *l != nil {
			lambda := **l
			*l, slots = &lambda, append(slots, &lambda.Body)
		}
	}
	return &c, slots
}
