package analyze

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

func (a *Analyzer) bindSetOp(t *boundTable, v *ast.SetOp) {
	kinds := map[string]logical.SetKind{
		"UNION": logical.UnionAll, "INTERSECT": logical.Intersect, "EXCEPT": logical.Except,
	}
	op, all := strings.ToUpper(v.Op), strings.EqualFold(v.Mode, "ALL")
	kind := kinds[op]
	if all && op != "UNION" {
		kind += " all"
	}
	for _, in := range v.Inputs {
		other := a.bindPipeline(in)
		if other.target != nil {
			a.errorf(in, "remove INTO, or use TEE INTO", "a pipeline that ends with INTO returns no rows to combine")
		}
		if v.ByName {
			a.matchColumnsByName(t, other)
		}
		operands := t.scope.operands
		if operands == nil || v.ByName {
			operands = [][]qualifiedName{operandNames(t.scope)}
		}
		operands = append(operands, operandNames(other.scope))
		a.newSetOp(t, other, kind, op, in)
		t.scope.operands = operands
		if set, ok := t.node.(*logical.SetOp); ok && op == "UNION" && !t.scope.poison {
			a.flattenUnion(set, !all)
		}
		if op == "UNION" && !all {
			cols, _ := t.scope.columns()
			t.node, t.flow = &logical.Distinct{Input: t.node, On: distinctColumns(cols)}, t.flow.grouped()
		}
	}
	t.sorted = false
}

// flattenUnion turns a newly built (a UNION ALL b) UNION ALL c into a single union of three inputs.
// Nested unions pass each row through every enclosing level, and checking their graph takes
// quadratic time. If the "distinct" flag is set, the result will be deduplicated, so a Distinct on
// the left input is dropped.
func (a *Analyzer) flattenUnion(set *logical.SetOp, distinct bool) {
	if _, old := a.widths[set]; old || set.Kind != logical.UnionAll {
		return // no new union was built because one side is an empty source
	}
	for {
		left := set.Parts[0]
		if d, ok := left.(*logical.Distinct); ok && distinct && !d.Ordered && sameColumns(d.On, set.Cols[0]) {
			left = d.Input
		}
		inner, ok := left.(*logical.SetOp)
		if !ok || inner.Kind != logical.UnionAll || !sameColumns(inner.Out, set.Cols[0]) {
			return
		}
		// Appending in place is safe because a plan is a tree, so only this node extends the inner
		// union.
		set.Parts, set.Cols = append(inner.Parts, set.Parts[1:]...), append(inner.Cols, set.Cols[1:]...)
	}
}

func sameColumns(a, b []logical.Column) bool {
	return slices.EqualFunc(a, b, func(x, y logical.Column) bool { return x.ID == y.ID })
}

// matchColumnsByName aligns the columns of two relations by name. A column that one side lacks is
// filled with NULL.
func (a *Analyzer) matchColumnsByName(t, other *boundTable) {
	if t.scope.poison || other.scope.poison {
		return
	}
	names := append(t.scope.visible(), other.scope.visible()...)
	for _, side := range []*boundTable{t, other} {
		have := &scope{entries: side.scope.visible()}
		out := &scope{source: side.scope.source, emptySources: side.scope.emptySources}
		var missing []logical.Item
		for _, e := range names {
			if _, err := out.lookup("", e.name); err == nil {
				continue
			}
			if found, err := have.lookup("", e.name); err == nil {
				out.entries = append(out.entries, found)
				continue
			}
			col := a.newColumn(e.name, types.NULL)
			missing = append(missing, logical.Item{Column: col, Expr: expr.Null(types.NULL)})
			out.entries = append(out.entries, scopeEntry{name: e.name, col: col})
		}
		side.node, side.scope = extendNode(side.node, missing), out
	}
}

func (a *Analyzer) newSetOp(t, other *boundTable, kind logical.SetKind, op string, at ast.Node) {
	if t.scope.poison || other.scope.poison {
		t.scope = &scope{poison: true}
		return
	}
	left, right := t.scope.visible(), other.scope.visible()
	switch { // an empty source adopts the columns of the other side
	case len(left) == len(right):
	case op != "UNION":
		if len(left) == 0 && len(t.scope.emptySources) > 0 || len(right) == 0 && len(other.scope.emptySources) > 0 {
			a.matchColumnsByName(t, other)
			left, right = t.scope.visible(), other.scope.visible()
		}
	case len(right) == 0 && len(other.scope.emptySources) > 0:
		return
	case len(left) == 0 && len(t.scope.emptySources) > 0:
		t.node, t.scope, t.flow = other.node, other.scope, other.flow
		return
	}
	if len(left) != len(right) {
		a.errorf(at, "use SELECT to choose the columns",
			"both sides of %s must have the same number of columns, but they have %d and %d", op, len(left), len(right))
		t.scope = &scope{poison: true}
		return
	}
	set := &logical.SetOp{Kind: kind}
	out := &scope{}
	common := make([]types.Type, len(left))
	for i := range left {
		if left[i].poison || right[i].poison {
			t.scope = &scope{poison: true}
			return
		}
		c, ok := types.CommonType(left[i].col.Type, right[i].col.Type)
		if !ok {
			a.errorf(at, "cast one side to the type of the other",
				"%s types do not match in column %d: %q is %s, but %q is %s", op, i+1,
				left[i].name, left[i].col.Type, right[i].name, right[i].col.Type)
			t.scope = &scope{poison: true}
			return
		}
		common[i] = c
		col := a.newColumn(left[i].name, c)
		set.Out = append(set.Out, col)
		out.entries = append(out.entries, scopeEntry{name: left[i].name, col: col})
	}
	flow := flowOfSetOp(t, other, kind, set.Out)
	for _, side := range []*boundTable{t, other} {
		node, cols := a.castColumns(side, common)
		set.Parts, set.Cols = append(set.Parts, node), append(set.Cols, cols)
	}
	t.node, t.scope, t.flow = set, out, flow
}

// castColumns casts the visible columns of t to the given types.
func (a *Analyzer) castColumns(t *boundTable, want []types.Type) (logical.Node, []logical.Column) {
	var items []logical.Item
	var cols []logical.Column
	for i, e := range t.scope.visible() {
		x := expr.Expr(e.col.Ref())
		if !e.col.Type.Equal(want[i]) {
			cast, err := expr.NewCast(x, want[i], false)
			if err != nil {
				panic(fmt.Sprintf("cannot cast %s to its common type %s: %v", e.col.Type, want[i], err))
			}
			x = cast
		}
		_, item, _ := a.columnFor(e.name, x)
		items = append(items, item)
		cols = append(cols, item.Column)
	}
	return extendNode(t.node, items), cols
}
