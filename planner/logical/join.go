package logical

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// JoinKind is which rows a Join yields.
type JoinKind string

// The joins. A row's partners are the rows of the other side that agree with it
// in every key and satisfy the residual condition.
const (
	InnerJoin JoinKind = "inner" // each pair of partners
	LeftJoin  JoinKind = "left"  // and the left rows without one, with NULLs
	RightJoin JoinKind = "right" // and the right rows without one
	FullJoin  JoinKind = "full"  // and both
	SemiJoin  JoinKind = "semi"  // the left rows that have a partner
	AntiJoin  JoinKind = "anti"  // the left rows that have none
	// MarkJoin yields every left row once, with a BOOL: whether it has a
	// partner. Where In is set, the first key is that of x IN (…): the mark is
	// NULL where only a NULL stands between the row and a partner.
	MarkJoin JoinKind = "mark"
	// SingleJoin is LeftJoin for a subquery that is a value: a second partner is an error.
	SingleJoin JoinKind = "single"
)

// JoinKey is an equality that partners satisfy, of values of one type: Left
// reads the left table only, Right the right. NULL equals nothing, or itself
// where NullSafe.
type JoinKey struct {
	Left, Right expr.Expr
	NullSafe    bool
}

// Join combines two tables. Its columns are those of the left, then those of
// the right where the kind pairs rows, or the mark.
type Join struct {
	Kind        JoinKind
	Left, Right Node
	Keys        []JoinKey
	Residual    expr.Expr // over both sides; nil: none
	Mark        *Column   // of MarkJoin
	In          bool      // of MarkJoin
	Out         []Column  // those of its columns that it yields; nil: all
	Ordered     bool      // the rows of the left side keep their order, as a subquery may not change it
}

// Conjuncts splits a AND b AND c.
func Conjuncts(e expr.Expr) []expr.Expr {
	if l, ok := e.(*expr.Logic); ok && !l.Or {
		return l.Args
	}
	return []expr.Expr{e}
}

// KeyOf makes a key of a condition by which an expression of the left table
// equals one of the right, be it as = or as IS NOT DISTINCT FROM has it.
func KeyOf(e expr.Expr, left, right Node) (JoinKey, bool) {
	c, ok := e.(*expr.Call)
	fn, nullSafe := "=", ok && c.Fn == "not"
	if nullSafe { // NOT x IS DISTINCT FROM y
		fn = "is_distinct"
		c, ok = c.Args[0].(*expr.Call)
	}
	if !ok || c.Fn != fn || expr.Volatile(e) {
		return JoinKey{}, false
	}
	l, r := c.Args[0], c.Args[1]
	if ReadsOnly(l, right) {
		l, r = r, l
	}
	if !ReadsOnly(l, left) || !ReadsOnly(r, right) {
		return JoinKey{}, false
	}
	return newKey(l, r, nullSafe)
}

// ReadsOnly reports that e reads columns of n, and no others.
func ReadsOnly(e expr.Expr, n Node) bool {
	ids := expr.Columns(e)
	if len(ids) > 4 { // one pass over the columns instead of one for each ID
		have := map[int]bool{}
		for _, c := range n.Columns() {
			have[c.ID] = true
		}
		return !slices.ContainsFunc(ids, func(id int) bool { return !have[id] })
	}
	return len(ids) > 0 && !slices.ContainsFunc(ids, func(id int) bool { return !HasColumn(n, id) })
}

// HasColumn reports whether n yields a column. It searches a chain of joins from its end, without
// listing the columns of the whole chain.
func HasColumn(n Node, id int) bool {
	switch n := n.(type) {
	case *Extend:
		return slices.ContainsFunc(n.Items, func(it Item) bool { return it.ID == id }) || HasColumn(n.Input, id)
	case *Join:
		if n.Out == nil {
			return n.Kind.Pairs() && HasColumn(n.Right, id) || n.Mark != nil && n.Mark.ID == id || HasColumn(n.Left, id)
		}
	}
	cols := n.Columns()
	for i := range cols {
		if cols[i].ID == id {
			return true
		}
	}
	return false
}

// newKey makes l = r a key, if both have one type or become it without fail.
func newKey(l, r expr.Expr, nullSafe bool) (JoinKey, bool) {
	common, ok := types.ComparisonType(l.Type(), r.Type())
	if !ok {
		return JoinKey{}, false
	}
	for _, side := range []*expr.Expr{&l, &r} {
		if (*side).Type().Equal(common) {
			continue
		}
		value, err := expr.NewCast(&expr.Column{T: (*side).Type()}, common, false)
		if err != nil || expr.CanFail(value) {
			return JoinKey{}, false
		}
		if *side, err = expr.NewCast(*side, common, false); err != nil {
			return JoinKey{}, false
		}
	}
	return JoinKey{Left: l, Right: r, NullSafe: nullSafe}, true
}

// Pairs reports that rows of both sides are put together.
func (k JoinKind) Pairs() bool { return k != SemiJoin && k != AntiJoin && k != MarkJoin }

// Columns implements Node.
func (n *Join) Columns() []Column {
	if n.Out != nil {
		return n.Out
	}
	return appendColumnsOf(nil, n)
}

// Inputs implements Node.
func (n *Join) Inputs() []Node { return []Node{n.Left, n.Right} }

// With implements Node.
func (n *Join) With(in []Node) Node { c := *n; c.Left, c.Right = in[0], in[1]; return &c }

// NewMark returns the column of a mark.
func NewMark(id int) *Column { return &Column{ID: id, Name: "mark", Type: types.BOOL} }

func (n *Join) mapExprs(f func(expr.Expr) expr.Expr) Node {
	c := *n
	c.Keys = make([]JoinKey, len(n.Keys))
	for i, k := range n.Keys {
		c.Keys[i] = JoinKey{Left: f(k.Left), Right: f(k.Right), NullSafe: k.NullSafe}
	}
	if n.Residual != nil {
		c.Residual = f(n.Residual)
	}
	return &c
}

func (n *Join) describe() string {
	s := string(n.Kind) + " join"
	for i, k := range n.Keys {
		op := " = "
		if k.NullSafe {
			op = " IS NOT DISTINCT FROM "
		}
		s += map[bool]string{true: " on ", false: ", "}[i == 0] + expr.String(k.Left) + op + expr.String(k.Right)
	}
	if n.Residual != nil {
		s += " where " + expr.String(n.Residual)
	}
	return s
}
