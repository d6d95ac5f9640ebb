package analyze

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// This file reduces the other forms of ASOF JOIN to the one that asof.go plans, whose condition
// consists only of comparisons between the two inputs.

// asofUsingCondition returns the condition for ASOF JOIN … USING: an equality for each column but
// the last, which is compared with >=. It also hides the right input's keys from *. It returns nil
// after an error.
func (a *Analyzer) asofUsingCondition(t, right *boundTable, names []*ast.Name) (on ast.Expr) {
	var rightKeys []scopeEntry
	for i, n := range names {
		l, leftOK := a.findUsingKey(t.scope, n, "left")
		r, rightOK := a.findUsingKey(right.scope, n, "right")
		if !leftOK || !rightOK {
			return nil
		}
		comparison := &ast.Binary{
			Span: n.Span, Op: "=", X: a.placeholder(n.Span, l.col.Ref()), Y: a.placeholder(n.Span, r.col.Ref()),
		}
		if i == len(names)-1 {
			comparison.Op = ">="
		}
		on, rightKeys = conjunction(on, comparison), append(rightKeys, r)
	}
	right.scope = right.scope.clone()
	hideEntries(right.scope.entries, rightKeys)
	return on
}

// addOtherCondition adds a conjunct that does not compare the two inputs to an ASOF JOIN.
func (on *asofCondition) addOtherCondition(x expr.Expr, right *boundTable) {
	rightColumns := right.node.Columns()
	readsRight := slices.ContainsFunc(expr.Columns(x), func(id int) bool {
		return slices.ContainsFunc(rightColumns, func(c logical.Column) bool { return c.ID == id })
	})
	switch x = mustCast(x, types.BOOL); {
	case readsOnly(x, right.node):
		right.node = &logical.Filter{Input: right.node, Cond: x}
	case !readsRight: // a left row can only match if the condition is true
		on.left, on.right = append(on.left, x), append(on.right, expr.Constant(true))
	default:
		on.residual = append(on.residual, x)
	}
}

// bindAsofByPairs plans an ASOF JOIN as an ordinary join on the whole condition. A semi or anti
// join needs nothing more, because a closest match exists if any match does. Other joins then keep
// the best pair for each left row.
func (a *Analyzer) bindAsofByPairs(t, right *boundTable, v *ast.Join, on asofCondition) {
	if on.op == "NEAREST" || v.Within != nil {
		a.errorf(v, "", "NEAREST and WITHIN require an inner or left ASOF JOIN whose other conditions are "+
			"equalities or read only one table")
		t.scope = &scope{poison: true}
		return
	}
	t.flow = t.flow.joinedWith(right.flow)
	j, last := &logical.Join{Kind: joinKinds[v.Kind], Left: t.node, Right: right.node}, len(on.left)-1
	for i := range last {
		if expr.IsConstant(on.right[i]) {
			on.residual = append(on.residual, on.left[i])
		} else {
			j.Keys = append(j.Keys, logical.JoinKey{Left: on.left[i], Right: on.right[i]})
		}
	}
	if j.Residual = expr.MustCall(on.op, on.left[last], on.right[last]); len(on.residual) > 0 {
		j.Residual = &expr.Logic{Args: append([]expr.Expr{j.Residual}, on.residual...)}
	}
	if !j.Kind.Pairs() {
		t.node = j
		return
	}
	if !a.requireBounded(t, v, "an ASOF JOIN with a further condition on both tables",
		"apply that condition with FILTER after the join") {
		return
	}
	number := logical.WindowItem{Column: a.newColumn("left row", types.INT), Fn: "row_number"}
	j.Left = &logical.Window{Input: t.node, Items: []logical.WindowItem{number}}
	_, value, _ := a.columnFor("at", on.right[last])
	closestFirst := &logical.Sort{
		Input: extendNode(j, []logical.Item{value}),
		Keys:  []logical.SortKey{{Column: number.Column}, {Column: value.Column, Desc: on.op[0] == '>'}},
	}
	t.node = &logical.Distinct{Input: closestFirst, On: []logical.Column{number.Column}, Ordered: true}
	t.scope = &scope{entries: slices.Concat(t.scope.entries, right.scope.entries), source: t.scope.source}
}
