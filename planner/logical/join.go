package logical

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// JoinKind specifies which rows a Join returns.
type JoinKind string

// Join kinds. Two rows match if all their keys are equal and they satisfy the residual condition.
const (
	InnerJoin JoinKind = "inner" // all matching pairs
	LeftJoin  JoinKind = "left"  // matching pairs plus unmatched left rows, padded with NULLs
	RightJoin JoinKind = "right" // matching pairs plus unmatched right rows, padded with NULLs
	FullJoin  JoinKind = "full"  // matching pairs plus unmatched rows from both sides
	SemiJoin  JoinKind = "semi"  // left rows that have a match
	AntiJoin  JoinKind = "anti"  // left rows that have no match
	// MarkJoin returns every left row once, with a BOOL mark that indicates whether it has a match.
	// If Join.In is set, the first key comes from x IN (…), and the mark is NULL if a NULL makes
	// the comparison unknown.
	MarkJoin JoinKind = "mark"
	// SingleJoin is a LeftJoin for a scalar subquery. More than one match is an error.
	SingleJoin JoinKind = "single"
)

// A JoinKey is an equality between two expressions of the same type. Left reads only the left input
// and Right only the right. NULL matches NULL only if NullSafe is set.
type JoinKey struct {
	Left, Right expr.Expr
	NullSafe    bool
}

// Join combines two inputs. Its columns are those of the left input, followed by those of the right
// input if Kind.Pairs is true, or by the mark for a MarkJoin.
type Join struct {
	Kind        JoinKind
	Left, Right Node
	Keys        []JoinKey
	Residual    expr.Expr // additional condition over both sides; may be nil
	Mark        *Column   // the mark column; set only for a MarkJoin
	In          bool      // for a MarkJoin, the first key comes from x IN (…)
	Out         []Column  // subset of columns to output; nil means all
	Ordered     bool      // preserve the order of the left side, as subqueries require
}

// Conjuncts returns the operands of e if it is an AND, or else e itself.
func Conjuncts(e expr.Expr) []expr.Expr {
	if l, ok := e.(*expr.Logic); ok && !l.Or {
		return l.Args
	}
	return []expr.Expr{e}
}

// KeyOf converts e to a join key if it compares an expression over the left input with one over the
// right input, using = or IS NOT DISTINCT FROM.
func KeyOf(e expr.Expr, left, right Node) (JoinKey, bool) {
	c, ok := e.(*expr.Call)
	fn, nullSafe := "=", ok && c.Fn == "not"
	if nullSafe { // the form NOT (x IS DISTINCT FROM y)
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

// ReadsOnly reports whether e reads at least one column and all its columns come from n.
func ReadsOnly(e expr.Expr, n Node) bool {
	ids := expr.Columns(e)
	if len(ids) > 4 { // for many IDs, make one pass over the columns instead of one pass per ID
		have := map[int]bool{}
		for _, c := range n.Columns() {
			have[c.ID] = true
		}
		return !slices.ContainsFunc(ids, func(id int) bool { return !have[id] })
	}
	return len(ids) > 0 && !slices.ContainsFunc(ids, func(id int) bool { return !HasColumn(n, id) })
}

// HasColumn reports whether n outputs the column with the given ID. It searches a chain of joins
// from the end, without listing all its columns.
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

// newKey returns the key l = r if both sides have the same type or can be cast to a common type
// without errors.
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

// Pairs reports whether the join outputs columns from both sides.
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

// NewMark returns the mark column for a MarkJoin.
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
