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

// bindKeyedLoad binds an upsert, which is INTO with the key option. The rows of t replace the rows
// in the file that have the same keys. The file is rewritten with its remaining rows followed by
// the new rows. If the file changes in the meantime, the commit fails and the query is retried.
func (a *Analyzer) bindKeyedLoad(t *boundTable, s *ast.Sink, p string, o *connect.Options) {
	if o.Mode != "" {
		a.errorf(s.Options, "remove the mode option", "the key and mode options cannot be used together")
		return
	}
	keys := make([]ast.Expr, len(o.Key))
	for i, name := range o.Key {
		keys[i] = &ast.Ref{Span: s.Options.Span, Name: ast.Name{Span: s.Options.Span, Text: name, Quoted: true}}
	}
	isStream := t.flow.kind != bounded
	if t.scope.poison || isStream && !a.keepLastChanges(t, s.Options, o.Key) ||
		!isStream && !a.assertUniqueKeys(t, s.Options, keys) {
		return
	}
	fresh := &usedLet{table: t, shared: a.newShared("the new rows", t.node)}
	pattern := partition.Pattern(p)
	old := connect.Options{Format: o.Format, Header: o.Header, Delimiter: o.Delimiter, Quote: o.Quote, Null: o.Null}
	rows := a.scanShared(fresh, "new")
	if isStream {
		op := rows.scope.entries[len(rows.scope.entries)-1].col
		rows.node = &logical.Filter{
			Input: rows.node, Cond: expr.MustCall("=", op.Ref(), expr.Constant(logical.InsertOp)),
		}
	}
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
		o.ReplacedVersion = new(uint64) // no old rows are read, so the file must still be absent at commit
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
	if *t = *kept; isTableFile(p) && err == nil && !t.scope.poison {
		a.keepDefinition(t, s, p, found, o)
	}
}

// keepDefinition makes an upsert enforce and preserve the constraints of a table.
func (a *Analyzer) keepDefinition(t *boundTable, s *ast.Sink, file string, stored *Table, o *connect.Options) {
	c := a.newChangedTable(s.Span, file, stored)
	switch {
	case c == nil || c.def.Encode() == "":
	case c.def.Query != "":
		a.errorf(s, "use REFRESH MATERIALIZED VIEW", "cannot upsert into a materialized view")
	default:
		a.enforceDefinition(c, t)
		o.TableDefinition = c.def.Encode()
	}
}

// keepLastChanges reduces a stream to the last change of each key in an epoch. The rest of the
// upsert treats those changes as a bounded relation. Its last column is hidden and holds each
// change's operation.
func (a *Analyzer) keepLastChanges(t *boundTable, at *ast.Options, key []string) bool {
	cols, ok := a.keyColumns(t, at, key)
	if !ok {
		return false
	}
	op := a.addChanges(t, cols)
	a.keepLastRows(t, cols)
	t.scope.entries, t.scope.index = append(t.scope.visible(), scopeEntry{name: opColumn, col: op, hidden: true}), nil
	t.flow = streamFlow{}
	return true
}

// assertUniqueKeys ensures that each key has one row. It removes identical rows and adds a runtime
// check that fails if different rows share a key.
func (a *Analyzer) assertUniqueKeys(t *boundTable, at *ast.Options, keys []ast.Expr) bool {
	before := len(a.diags.List)
	a.bindDistinct(t, &ast.Distinct{Span: at.Span})
	over := &ast.Over{Span: at.Span, Partition: keys}
	for _, e := range t.scope.visible() { // sort so that the error always shows the same row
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
		Message: "different rows have the same key; add LIMIT 1 BY " + strings.Join(exprTexts(a, keys), ", ") +
			" before INTO to keep the first row for each key",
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

// dropDeleted filters out the rows for which the delete option is true. If the option is just a
// column name, that column is also dropped, unless the file already has it.
func (a *Analyzer) dropDeleted(t, kept *boundTable, o *ast.Options) bool {
	opt := findOption(o, "delete")
	if opt == nil {
		return true
	}
	if !a.dropRowsWhere(t, opt) {
		return false
	}
	if ref, ok := opt.Value.(*ast.Ref); ok && (kept == t || !kept.scope.hasColumn(ref.Name.Text)) {
		a.bindDrop(t, &ast.Drop{Span: opt.Span, Names: []*ast.Column{{Span: opt.Span, Name: &ref.Name}}})
	}
	return true
}

// textColumns returns the columns of a CSV or JSON file that must be read as strings, so that
// existing rows are rewritten unchanged. With an inferred type, 1.10 could become 1.1. CSV
// timestamps are excluded, because the CSV writer formats a timestamp differently from a cast to
// STRING.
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
		case isCSV && !t.HasClock() && !t.IsNested() && t.Kind != types.Interval, !isCSV && t.Kind == types.String &&
			f.Type.IsTemporal():
			list = append(list, types.Field{Name: f.Name, Type: types.STRING})
		}
	}
	return list
}

// excludeKeys removes from t the rows whose keys also occur in the other table. NULL keys compare
// equal. The "guessed" argument holds the inferred types of t's columns, some of which are read as
// strings.
func (a *Analyzer) excludeKeys(t, others *boundTable, at ast.Node, keys []ast.Expr, guessed types.Schema) {
	join := &logical.Join{Kind: logical.AntiJoin, Left: t.node, Right: others.node}
	for _, k := range keys {
		name := k.(*ast.Ref).Name.Text
		if !t.scope.hasColumn(name) {
			if !a.assumeColumn(t.scope, "", name) {
				a.errorf(at, "available columns: "+strings.Join(t.scope.schema().Names(), ", "),
					"key column %q does not exist in the file", name)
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
			a.errorf(at, "SET "+name+" = "+name+"::INT before INTO",
				"key column %q is %s in the file but %s in the new rows, which could lose precision",
				name, from, right.Type())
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

// widestType returns the common type of a and b, or STRING if they have none.
func widestType(a, b types.Type) types.Type {
	if common, ok := types.CommonType(a, b); ok {
		return common
	}
	return types.STRING
}

// alignColumns projects both relations to the union of their columns, matched by name, with the
// first relation's columns first. Missing columns are filled with NULL.
func (a *Analyzer) alignColumns(one, other *boundTable) {
	left, right := one.scope.visible(), other.scope.visible()
	var names []string
	var wide []types.Type
	find := func(list []scopeEntry, name string) int {
		fields := make(types.Schema, len(list))
		for i, e := range list {
			fields[i].Name = e.name
		}
		i, _, _ := fields.Index(name) // falls back to a case-insensitive match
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
