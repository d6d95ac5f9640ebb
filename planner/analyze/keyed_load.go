package analyze

import (
	"errors"
	"io/fs"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/partition"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// bindKeyedLoad binds INTO with the option key: the rows of t take the place of those in the file that have their keys. The file gets its
// other rows, and then these. It is refused at the commit if it was changed meanwhile, and the query is run again.
func (a *Analyzer) bindKeyedLoad(t *boundTable, s *ast.Sink, p string, o *connect.Options) {
	if t.flow.kind != bounded {
		a.errorf(s.Options, "leave key out", "key is for bounded queries")
		return
	}
	if o.Mode != "" {
		a.errorf(s.Options, "leave mode out", "key says what becomes of the rows that are there")
		return
	}
	keys := make([]ast.Expr, len(o.Key))
	for i, name := range o.Key {
		keys[i] = &ast.Ref{Span: s.Options.Span, Name: ast.Name{Span: s.Options.Span, Text: name, Quoted: true}}
	}
	if t.scope.poison || !a.assertUniqueKeys(t, s.Options, keys) {
		return
	}
	fresh := &usedLet{table: t, shared: a.newShared("the new rows", t.node)}
	pattern := partition.Pattern(p)
	old := connect.Options{Format: o.Format, Header: o.Header, Delimiter: o.Delimiter, Quote: o.Quote, Null: o.Null}
	rows := a.scanShared(fresh, "new")
	found, err := a.catalog.Table(a.ctx, pattern, old)
	first := errors.Is(err, fs.ErrNotExist) && !a.isWritten(pattern)
	var guessed types.Schema
	if err == nil {
		guessed = found.Schema
		old.Columns = textColumns(found, rows.scope)
	}
	kept := rows
	if !first {
		kept = a.bindFiles(&ast.Source{Span: s.Span, Path: s.Path}, s.Path, pattern, old)
	}
	if kept.scope.poison {
		t.scope = &scope{poison: true}
		return
	}
	if !a.dropDeleted(rows, kept, s.Options) {
		return
	}
	if first {
		a.warnIfHidingLocalFile(pattern, old)
		o.ReplacedVersion = new(uint64) // the plan keeps no rows, so the file must still be absent at the commit
		*t = *rows
		return
	}
	a.excludeKeys(kept, a.scanShared(fresh, "new"), s.Options, keys, guessed)
	if kept.scope.poison {
		t.scope = &scope{poison: true}
		return
	}
	a.alignColumns(kept, rows)
	a.newSetOp(kept, rows, logical.UnionAll, "INTO", s)
	*t = *kept
}

// assertUniqueKeys makes sure that a key belongs to one row: of equal rows one stays, and different ones are an error when the query runs.
func (a *Analyzer) assertUniqueKeys(t *boundTable, at *ast.Options, keys []ast.Expr) bool {
	before := len(a.diags.List)
	a.bindDistinct(t, &ast.Distinct{Span: at.Span})
	over := &ast.Over{Span: at.Span, Partition: keys}
	for _, e := range t.scope.visible() { // so that the error always shows the same row
		if !e.col.Type.IsNested() {
			over.OrderBy = append(over.OrderBy, &ast.SortKey{Span: at.Span, Expr: columnReference(at.Span, e)})
		}
	}
	number := a.bind(t, &ast.Call{Span: at.Span, Name: ast.Name{Span: at.Span, Text: "row_number"}, Over: over}, "key")
	if number == nil || len(a.diags.List) > before {
		return false
	}
	check := &logical.Assert{
		Input: t.node, Cond: expr.MustBuild(expr.NewCall("=", number, expr.Constant(int64(1)))),
		Message: "different rows have one key; LIMIT 1 BY " + strings.Join(exprTexts(a, keys), ", ") + " before INTO keeps the first of each",
	}
	check.Cols, check.Names = t.scope.columns()
	t.node = check
	return true
}

func exprTexts(a *Analyzer, list []ast.Expr) []string {
	out := make([]string, len(list))
	for i, e := range list {
		out[i] = a.nodeText(e)
	}
	return out
}

// dropDeleted leaves out the rows for which the option delete is true. A column that it names alone is not written, unless the file has it.
func (a *Analyzer) dropDeleted(t, kept *boundTable, o *ast.Options) bool {
	for _, opt := range o.List {
		if !strings.EqualFold(opt.Name.Text, "delete") {
			continue
		}
		if opt.Value == nil {
			a.errorf(opt, "write delete = gone", "delete takes a condition")
			return false
		}
		cond := a.bindCondition(t, opt.Value, "delete")
		if cond == nil {
			return false
		}
		known := expr.MustBuild(expr.NewCall("coalesce", cond, expr.Constant(false)))
		t.node = &logical.Filter{Input: t.node, Cond: not(known)}
		if ref, ok := opt.Value.(*ast.Ref); ok && (kept == t || !kept.scope.hasColumn(ref.Name.Text)) {
			a.bindDrop(t, &ast.Drop{Span: opt.Span, Names: []*ast.Column{{Span: opt.Span, Name: &ref.Name}}})
		}
	}
	return true
}

// textColumns are the columns of a text file that are read as text, so that the rows that stay are written as they are: a guessed type
// could make 1.1 of 1.10. Times are left out, as they are printed in another way than cast to text.
func textColumns(file *Table, rows *scope) (list types.Schema) {
	isCSV := strings.HasPrefix(file.Options.Format, "csv") || strings.HasPrefix(file.Options.Format, "tsv")
	if !isCSV && !strings.HasPrefix(file.Options.Format, "json") {
		return nil
	}
	for _, f := range file.Schema {
		t := types.STRING
		if i, ok, _ := rows.schema().Index(f.Name); ok {
			t = rows.schema()[i].Type
		}
		switch {
		case isCSV && !t.HasClock() && !t.IsNested() && t.Kind != types.Interval, !isCSV && t.Kind == types.String && f.Type.IsTemporal():
			list = append(list, types.Field{Name: f.Name, Type: types.STRING})
		}
	}
	return list
}

// excludeKeys leaves out the rows of t whose keys others has, too. A NULL is a key like others. guessed are the types of t's columns,
// some of which are read as text.
func (a *Analyzer) excludeKeys(t, others *boundTable, at ast.Node, keys []ast.Expr, guessed types.Schema) {
	join := &logical.Join{Kind: logical.AntiJoin, Left: t.node, Right: others.node}
	for _, k := range keys {
		name := k.(*ast.Ref).Name.Text
		if !t.scope.hasColumn(name) {
			if !a.assumeColumn(t.scope, "", name) {
				a.errorf(at, "there are: "+strings.Join(t.scope.schema().Names(), ", "),
					"the file has no column %q, by which its rows are to be replaced", name)
			}
			t.scope = &scope{poison: true}
			return
		}
		left, right := a.bind(t, k, "key"), a.bind(others, k, "key")
		if left == nil || right == nil {
			t.scope = &scope{poison: true}
			return
		}
		from := left.Type()
		if i, ok, _ := guessed.Index(name); ok && right.Type().Kind != types.String {
			from = guessed[i].Type
		}
		if from.IsInt() && right.Type().IsFloat() {
			a.errorf(at, "SET "+name+" = "+name+"::INT before INTO", "the key %q is %s in the file and %s in the new rows, which rounds", name, from, right.Type())
			t.scope = &scope{poison: true}
			return
		}
		common := widestType(from, right.Type())
		same, err := expr.NewCast(left, common, true)
		if err != nil || left.Type().Equal(common) {
			same = mustCast(left, common)
		}
		join.Keys = append(join.Keys, logical.JoinKey{Left: same, Right: mustCast(right, common), NullSafe: true})
	}
	t.node = join
}

// widestType is a type that holds the values of both: text where there is no other.
func widestType(a, b types.Type) types.Type {
	if common, ok := types.CommonType(a, b); ok {
		return common
	}
	return types.STRING
}

// alignColumns gives both tables the columns of either, by name: those of the first, and then the others. NULL stands where a table has none.
func (a *Analyzer) alignColumns(one, other *boundTable) {
	left, right := one.scope.visible(), other.scope.visible()
	var names []string
	var wide []types.Type
	find := func(list []scopeEntry, name string) int {
		fields := make(types.Schema, len(list))
		for i, e := range list {
			fields[i].Name = e.name
		}
		i, _, _ := fields.Index(name) // in another case, too
		return i
	}
	for _, e := range left {
		t := e.col.Type
		if i := find(right, e.name); i >= 0 {
			t = widestType(t, right[i].col.Type)
		}
		names, wide = append(names, e.name), append(wide, t)
	}
	for _, e := range right {
		if find(left, e.name) < 0 {
			names, wide = append(names, e.name), append(wide, e.col.Type)
		}
	}
	for _, t := range []*boundTable{one, other} {
		have := t.scope.visible()
		out := &scope{}
		var items []logical.Item
		for i, name := range names {
			x := expr.Expr(expr.Null(wide[i]))
			if at := find(have, name); at >= 0 {
				x = mustCast(have[at].col.Ref(), wide[i])
			}
			e, item, _ := a.columnFor(name, x)
			items, out.entries = append(items, item), append(out.entries, e)
		}
		t.node, t.scope = newProject(t.node, items), out
	}
}
