package analyze

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// bindUnpivotTable binds the general form of UNPIVOT. Each item becomes a struct of its name and
// its values, and the list of these structs is unnested.
func (a *Analyzer) bindUnpivotTable(t *boundTable, v *ast.UnpivotTable) {
	names := append([]*ast.Name{v.Key}, v.Values...)
	if v.Key == nil {
		names = []*ast.Name{quotedName(v.Span, "name"), quotedName(v.Span, "value")}
	}
	rows, consumed := a.bindUnpivotRows(t, v, len(names)-1)
	if rows == nil {
		t.scope = &scope{poison: true}
		return
	}
	row := a.newColumn("row", *rows.Type().Elem)
	t.node = &logical.Unnest{Input: t.node, List: rows, Element: row}
	t.scope.entries = slices.DeleteFunc(t.scope.entries, func(e scopeEntry) bool { return consumed[e.col.ID] })
	t.scope.index = nil
	var items []logical.Item
	for i, field := range fieldsOf(row.Ref()) {
		name := names[i].Text
		for n := 1; len(t.scope.matches("", name)) > 0; n++ {
			name = names[i].Text + "_" + strconv.Itoa(n)
		}
		e, item, _ := a.columnFor(name, field)
		t.scope.entries, items = append(t.scope.entries, e), append(items, item)
	}
	t.node = extendNode(t.node, items)
	for _, value := range items[1:] {
		if !v.IncludeNulls {
			t.node = &logical.Filter{Input: t.node, Cond: not(expr.MustCall("is_null", value.Ref()))}
		}
	}
}

// bindUnpivotRows returns the list of structs for an UNPIVOT with the given number of value
// columns, and the IDs of the columns that it consumes. The list is nil after an error.
func (a *Analyzer) bindUnpivotRows(t *boundTable, v *ast.UnpivotTable, width int) (expr.Expr, map[int]bool) {
	if t.scope.poison {
		return nil, nil
	}
	x := &expander{a: a, rows: t.scope}
	rows, consumed := &ast.ListLit{Span: v.Span}, map[int]bool{}
	for _, it := range v.Items {
		if it.Star != nil {
			it = &ast.Item{Span: it.Span, Expr: callAt(it.Span, "columns", it.Star)}
		}
		for _, it := range x.items([]*ast.Item{it}) {
			rows.Items = append(rows.Items, x.unpivotRow(it, width, consumed))
		}
	}
	if x.failed {
		return nil, nil
	}
	b := &exprBinder{a: a, table: t, scope: t.scope, where: "UNPIVOT"}
	structs, ok := b.bindAll(rows.Items)
	if !ok {
		return nil, nil
	}
	common := types.NULL
	for i, s := range structs {
		if common, ok = types.CommonType(common, s.Type()); !ok {
			a.report(errkind.TypeMismatch, rows.Items[i], "cast the columns, as in ON COLUMNS(*)::STRING",
				"UNPIVOT columns must have a common type")
			return nil, nil
		}
	}
	return b.newCall(rows, rows.Items, "list_value", structs...), consumed
}

// unpivotRow returns the struct for one item. Without an alias, the item is named after the columns
// that it reads.
func (x *expander) unpivotRow(it *ast.Item, width int, consumed map[int]bool) ast.Expr {
	values := x.a.rowItems(it.Expr)
	if values == nil {
		values = []ast.Expr{it.Expr}
	}
	if len(values) != width {
		x.errorf(it, "", "UNPIVOT has %d value columns, but this item has %d", width, len(values))
	}
	var parts []string
	row := &ast.StructLit{Span: it.Span, Names: []ast.Name{*quotedName(it.Span, "name")}}
	for i, value := range values {
		parts = append(parts, cmp.Or(addColumnsRead(consumed, value, x.rows).name, x.a.nodeText(value)))
		row.Names = append(row.Names, *quotedName(it.Span, "value"+strconv.Itoa(i)))
	}
	name := &ast.StringLit{Span: it.Span, Value: strings.Join(parts, "_")}
	if it.Alias != nil {
		name.Value = it.Alias.Text
	}
	row.Values = append([]ast.Expr{name}, values...)
	return row
}
