package analyze

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// bindUnpivot binds UNPIVOT v FOR k IN (a, b, …), which produces a row with the name and value of
// each listed column that is not NULL.
func (a *Analyzer) bindUnpivot(t *boundTable, v *ast.Unpivot) {
	before := len(a.diags.List)
	from, items := a.bindItems(t, v.Items, "UNPIVOT")
	if t.scope.poison || len(a.diags.List) > before {
		t.scope = &scope{poison: true}
		return
	}
	common := types.NULL
	gone := map[int]bool{}
	for _, e := range from {
		var ok bool
		if common, ok = types.CommonType(common, e.col.Type); !ok {
			a.errorf(v, "cast it first: SET "+e.name+" = "+e.name+"::STRING",
				"UNPIVOT columns must have a common type, but %q is %s and %q is %s",
				from[0].name, from[0].col.Type, e.name, e.col.Type)
			t.scope = &scope{poison: true}
			return
		}
		gone[e.col.ID] = true
	}
	t.node = extendNode(t.node, items)
	list := make([]expr.Expr, len(from))
	for i, e := range from {
		list[i] = expr.MustBuild(expr.NewStruct([]string{"k", "v"},
			[]expr.Expr{expr.Constant(e.name), mustCast(e.col.Ref(), common)}))
	}
	pairs := expr.MustBuild(expr.NewCall("list_value", list...))
	pair := a.newColumn("pair", *pairs.Type().Elem)
	t.node = &logical.Unnest{Input: t.node, List: pairs, Element: pair}
	entries := t.scope.entries
	t.scope.entries, t.scope.index = nil, nil
	for _, e := range entries {
		if !gone[e.col.ID] {
			t.scope.entries = append(t.scope.entries, e)
		}
	}
	var parts []logical.Item
	for i, name := range []*ast.Name{v.Key, v.Value} {
		field := expr.MustBuild(expr.NewCall("struct_extract", pair.Ref(), expr.Constant([]string{"k", "v"}[i])))
		e, item, _ := a.columnFor(name.Text, field)
		parts, t.scope.entries = append(parts, item), append(t.scope.entries, e)
	}
	t.node = extendNode(t.node, parts)
	none := expr.MustBuild(expr.NewCall("is_null", parts[1].Ref()))
	t.node = &logical.Filter{Input: t.node, Cond: expr.MustBuild(expr.NewNot(none))}
}

// not returns the negation of a BOOL expression built by the planner.
func not(x expr.Expr) expr.Expr { return expr.MustBuild(expr.NewNot(x)) }
