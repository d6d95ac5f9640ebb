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

// bindUnnest binds UNNEST list AS x, which produces one row per element.
func (a *Analyzer) bindUnnest(t *boundTable, v *ast.Unnest) {
	name, table := "", ""
	if v.Table != nil {
		table = v.Table.Text
	}
	if v.Alias != nil {
		name = v.Alias.Text
	} else if a.usesPostgresNames() || v.Ordinality {
		name = "unnest"
	} else {
		name = a.itemName(&ast.Item{Expr: v.Expr})
	}
	added := []scopeEntry{{table: table, name: name, poison: true}}
	if v.Ordinality {
		added = append(added, scopeEntry{table: table, name: "ordinality", poison: true})
		if v.OrdinalityAlias != nil {
			added[1].name = v.OrdinalityAlias.Text
		}
	}
	list := a.bind(t, v.Expr, "UNNEST")
	if list == nil {
		t.scope.entries = append(t.scope.entries, added...)
		return
	}
	if list.Type().Kind == types.Json { // a non-array value becomes a one-element list
		list = &expr.Cast{Arg: list, T: types.ListOf(types.JSON)}
	}
	elem := types.NULL
	switch k := list.Type().Kind; {
	case k == types.List:
		elem = *list.Type().Elem
	case k != types.Null:
		a.errorf(v.Expr, "", "UNNEST requires a LIST, not %s", list.Type())
		t.scope.entries = append(t.scope.entries, added...)
		return
	}
	items := []logical.Item{{Column: a.newColumn(name, elem), Expr: expr.Null(types.NULL)}}
	if v.Ordinality {
		items = append(items, logical.Item{Column: a.newColumn(added[1].name, types.INT), Expr: expr.Null(types.INT)})
	}
	switch {
	case list.Type().Kind == types.Null:
		t.node = &logical.Filter{Input: extendNode(t.node, items), Cond: expr.Constant(false)}
	case v.Ordinality:
		t.node = a.unnestWithPositions(t.node, list, items[0].Column, items[1].Column)
	default:
		t.node = &logical.Unnest{Input: t.node, List: list, Element: items[0].Column}
	}
	for i, it := range items {
		added[i].col, added[i].poison = it.Column, false
	}
	t.scope.entries = append(t.scope.entries, added...)
}

// unnestWithPositions returns a plan with one row per element of list, including the element's
// 1-based position.
func (a *Analyzer) unnestWithPositions(in logical.Node, list expr.Expr, element, position logical.Column) logical.Node {
	names := []string{"x", "n"}
	fields := []expr.Expr{
		&expr.Element{Name: "x", T: element.Type}, &expr.Element{Name: "n", Place: true, T: types.INT},
	}
	pairs := expr.MustBuild(expr.NewLambda("list_transform", list, names,
		expr.MustBuild(expr.NewStruct(names, fields))))
	pair := a.newColumn("pair", *pairs.Type().Elem)
	return extendNode(&logical.Unnest{Input: in, List: pairs, Element: pair}, []logical.Item{
		{Column: element, Expr: expr.MustCall("struct_extract", pair.Ref(), expr.Constant("x"))},
		{Column: position, Expr: expr.MustCall("struct_extract", pair.Ref(), expr.Constant("n"))},
	})
}

// rowFunction returns a list expression whose elements are the rows of a set-returning function. It
// returns nil for a scalar function.
func (a *Analyzer) rowFunction(name string, args []ast.Expr) ast.Expr {
	if len(args) == 0 {
		return nil
	}
	at := spanOf(args[0])
	call := func(name string, args ...ast.Expr) ast.Expr {
		return &ast.Call{Span: at, Name: ast.Name{Span: at, Text: name}, Args: args, Brackets: at}
	}
	x, n := ast.Name{Span: at, Text: "x"}, ast.Name{Span: at, Text: "n"}
	switch name {
	case "unnest":
		if len(args) == 1 {
			return args[0]
		}
	case "regexp_matches":
		return regexpMatchRows(at, args, a.env.dialect)
	case "generate_series", "range":
		return call(name, args...)
	case "regexp_split_to_table":
		if a.env.macros.get(name) == nil {
			split := call("regexp_split_to_array", args...).(*ast.Call)
			split.Schema = &ast.Name{Span: at, Text: "pg_catalog"}
			return split
		}
	case "json_array_elements", "jsonb_array_elements", "json_array_elements_text", "jsonb_array_elements_text",
		"json_object_keys", "jsonb_object_keys":
		switch all := (&ast.StringLit{Span: at, Value: "$[*]"}); {
		case len(args) != 1 || a.env.macros.get(name) != nil:
		case strings.HasSuffix(name, "_keys"):
			return call("json_keys", args[0])
		case strings.HasSuffix(name, "_text"):
			return call("json_extract_string", args[0], all)
		default:
			return call("json_extract", args[0], all)
		}
	case "generate_subscripts":
		return call("generate_series", &ast.NumberLit{Span: at, Text: "1"}, call("len", args[0]))
	case "_pg_expandarray":
		row := &ast.StructLit{
			Span: at, Names: []ast.Name{x, n},
			Values: []ast.Expr{&ast.Ref{Span: at, Name: x}, &ast.Ref{Span: at, Name: n}},
		}
		return call("list_transform", args[0], &ast.Lambda{Span: at, Params: []ast.Name{x, n}, Body: row})
	case "pg_partition_ancestors": // rainsql tables are never partitions of other tables
		return call("list_filter", &ast.ListLit{
			Span: at, Items: []ast.Expr{&ast.Cast{Span: at, X: args[0], Type: &ast.TypeName{Span: at, Text: "OID"}}},
		}, &ast.Lambda{Span: at, Params: []ast.Name{x}, Body: &ast.BoolLit{Span: at}})
	}
	return nil
}

func spanOf(n ast.Node) ast.Span {
	start, end := n.Extent()
	return ast.Span{Pos: start, EndPos: end}
}

// unfoldItems expands the set-returning calls in a select list, such as unnest(list), into one row
// per element. Multiple lists are expanded in parallel, and shorter ones are padded with NULL.
func (a *Analyzer) unfoldItems(t *boundTable, v *ast.Select) []*ast.Item {
	var calls []*ast.Call
	var lists []ast.Expr
	list, unfoldedNames := v.Items, map[string]bool{}
	for _, it := range list {
		ast.Walk(it.Expr, func(e ast.Expr) bool {
			c, ok := e.(*ast.Call)
			name := ""
			if ok {
				name = strings.ToLower(c.Name.Text)
			}
			// These functions return a list, as they do in DuckDB.
			if !ok || c.Over != nil || name == "range" || name == "generate_series" && !a.usesPostgresNames() {
				return true
			}
			if slices.Contains(calls, c) { // the fields of an unnested struct share their call
				return false
			}
			if rows := a.rowFunction(name, c.Args); rows != nil {
				if c.Distinct || c.Filter != nil || len(c.OrderBy) > 0 {
					a.errorf(c, "",
						"%s is not an aggregate function, so it does not accept *, DISTINCT, ORDER BY or FILTER", name)
				}
				calls, lists = append(calls, c), append(lists, rows)
				if it.Alias != nil && !t.scope.hasColumn(it.Alias.Text) {
					unfoldedNames[foldName(it.Alias.Text)] = true
				}
				return false
			}
			return true
		})
	}
	if len(calls) == 0 {
		return list
	}
	if a.unfolded == nil {
		a.unfolded = map[*ast.Call]expr.Expr{}
	}
	if !a.bindWindowsBeforeUnfolding(t, v, calls, unfoldedNames) {
		return nil
	}
	at := calls[0].Span
	rows := lists[0]
	if len(lists) > 1 {
		rows = &ast.Call{Span: at, Name: ast.Name{Span: at, Text: "list_zip"}, Args: lists}
	}
	a.bindUnnest(t, &ast.Unnest{
		Span: at, Expr: rows, Alias: &ast.Name{Span: at, Text: a.nodeText(calls[0]), Quoted: true},
	})
	last := &t.scope.entries[len(t.scope.entries)-1]
	if last.hidden = true; last.poison {
		return nil
	}
	for i, c := range calls {
		a.unfolded[c] = last.col.Ref()
		if len(lists) > 1 {
			a.unfolded[c] = expr.MustBuild(expr.NewCall("struct_extract", last.col.Ref(),
				expr.Constant(fmt.Sprintf("list_%d", i+1))))
		}
		if strings.EqualFold(c.Name.Text, "regexp_matches") {
			a.unfolded[c] = asPostgresArray(a.unfolded[c])
		}
	}
	return list
}

// bindWindowsBeforeUnfolding binds the window functions of a SELECT, which must see its rows before
// unnest multiplies them. A window function that reads an unnested value is bound later.
func (a *Analyzer) bindWindowsBeforeUnfolding(
	t *boundTable, v *ast.Select, unfolding []*ast.Call, names map[string]bool,
) bool {
	readsUnfolded := func(e ast.Expr) (found bool) {
		ast.Walk(e, func(e ast.Expr) bool {
			c, isCall := e.(*ast.Call)
			r, isName := e.(*ast.Ref)
			found = found || isCall && slices.Contains(unfolding, c) || isName && names[foldName(r.Name.Text)]
			return !found
		})
		return found
	}
	if slices.ContainsFunc(v.Windows, func(w *ast.NamedWindow) bool { return readsUnfolded(&ast.Call{Over: w.Over}) }) {
		return true
	}
	ok := true
	visit := func(e ast.Expr) bool {
		c, isCall := e.(*ast.Call)
		if !isCall || c.Over == nil || readsUnfolded(c) {
			return true
		}
		delete(a.unfolded, c) // the entry may be left over from an earlier binding of this query
		a.unfolded[c] = a.bind(t, c, "SELECT")
		ok = ok && a.unfolded[c] != nil
		return false
	}
	for _, it := range v.Items {
		ast.Walk(it.Expr, visit)
	}
	ast.Walk(v.Qualify, visit)
	for _, k := range v.OrderBy {
		ast.Walk(k.Expr, visit)
	}
	return ok
}

// bindRowFunction binds a function call in FROM. A set-returning function produces its rows, and a
// scalar function produces one row. ok is false if the function does not exist.
func (a *Analyzer) bindRowFunction(s *ast.Source, name string) (t *boundTable, ok bool) {
	args := make([]ast.Expr, len(s.Call.List))
	for i, arg := range s.Call.List {
		if args[i] = arg.Value; arg.Name != nil {
			return nil, false
		}
	}
	if name == "unnest" && len(args) > 1 {
		return a.bindUnnestOfLists(s, args), true
	}
	rows := a.rowFunction(name, args)
	if rows == nil {
		if !expr.IsFunction(name) && postgresFunctions[name] == "" {
			return nil, false
		}
		rows = &ast.ListLit{
			Span: s.Call.Span, Items: []ast.Expr{
				&ast.Call{Span: s.Call.Span, Name: *s.Name, Args: args, Brackets: s.Call.Span},
			},
		}
	}
	column := ast.Name{Span: s.Name.Span, Text: name, Quoted: true}
	if s.Alias != nil {
		column.Text = s.Alias.Text
	}
	t = &boundTable{node: &logical.Values{Rows: 1}, scope: &scope{source: name}}
	before := len(a.diags.List)
	a.bindUnnest(t, &ast.Unnest{Span: s.Span, Expr: rows, Alias: &column, Ordinality: s.Ordinality})
	if len(a.diags.List) > before {
		return unknownTable(), true
	}
	if strings.Contains(name, "_array_elements") { // PostgreSQL calls the column "value"
		t.scope.entries[0].synonym = "value"
	}
	return t, true
}
