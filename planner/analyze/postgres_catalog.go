package analyze

import (
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// bindCatalogTable binds a PostgreSQL catalog table, such as pg_catalog.pg_class or
// information_schema.tables.
func (a *Analyzer) bindCatalogTable(s *ast.Source, full string) (*boundTable, bool) {
	// the table may list files that earlier statements write
	if len(a.written) > 0 || a.hasDropped || a.hasChangedTables {
		a.defers = true
		return unknownTable(), true
	}
	found, _, err := a.catalog.SystemTable(a.ctx, a.catalogVariant(full))
	if err != nil {
		a.errorf(s.Name, "", "%s: %s", full, err)
		return unknownTable(), true
	}
	if found == nil {
		return nil, false
	}
	_, short, _ := strings.Cut(full, ".")
	return a.newListing(full, short, found), true
}

// indexReference matches the names through which a query reaches indexes and constraints in
// pg_class.
var indexReference = regexp.MustCompile(`(?i)\b(relhasindex|relchecks|pg_index|pg_get_indexdef|conindid)\b`)

// catalogVariant returns the table to read for a catalog. Only a script that refers to indexes gets
// them in pg_class, because finding them opens every table, which a plain list of tables must
// avoid.
func (a *Analyzer) catalogVariant(name string) string {
	if name == "pg_catalog.pg_class" && indexReference.MatchString(a.src) {
		return "pg_catalog.rainsql_indexed_class"
	}
	return name
}

// catalogSchemas lists the schemas that can qualify a function. They all share one namespace.
var catalogSchemas = map[string]bool{"pg_catalog": true, "information_schema": true, "public": true}

// catalogLookups describes the lookups by OID. Each entry holds a catalog table, its OID column and
// the column to return.
var catalogLookups = map[string][3]string{
	"pg_class":                 {"pg_catalog.pg_class", "oid", "relname"},
	"pg_class.relpages":        {"pg_catalog.pg_class", "oid", "relpages"},
	"pg_class.relnamespace":    {"pg_catalog.pg_class", "oid", "relnamespace"},
	"pg_constraint.definition": {"pg_catalog.rainsql_constraint_texts", "oid", "definition"},
	"pg_proc":                  {"pg_catalog.pg_proc", "oid", "proname"},
	"pg_proc.prorettype":       {"pg_catalog.pg_proc", "oid", "prorettype"},
	"pg_type":                  {"pg_catalog.rainsql_type_names", "oid", "name"},
	"pg_type.typname":          {"pg_catalog.pg_type", "oid", "typname"},
	"pg_namespace":             {"pg_catalog.pg_namespace", "oid", "nspname"},
	"pg_roles":                 {"pg_catalog.pg_roles", "oid", "rolname"},
	"pg_views.definition":      {"pg_catalog.rainsql_view_texts", "oid", "definition"},
}

// catalogColumns returns the key and value columns of the given catalogLookups entry.
func (a *Analyzer) catalogColumns(n ast.Node, which string) (keys, values []string, ok bool) {
	at := catalogLookups[which]
	t, _, err := a.catalog.SystemTable(a.ctx, a.catalogVariant(at[0]))
	if err != nil || t == nil {
		a.errorf(n, "", "cannot read %s: %v", at[0], err)
		return nil, nil, false
	}
	key, _, _ := t.Schema.Index(at[1])
	value, _, _ := t.Schema.Index(at[2])
	for _, r := range t.Cells() {
		if r[key] != nil && r[value] != nil {
			keys, values = append(keys, *r[key]), append(values, *r[value])
		}
	}
	return keys, values, true
}

// bindCatalogLookup binds lookup('pg_class', oid), which returns the catalog's value for an OID.
func (b *exprBinder) bindCatalogLookup(c *ast.Call) expr.Expr {
	if len(c.Args) == 2 {
		if which, ok := c.Args[0].(*ast.StringLit); ok && catalogLookups[which.Value] != [3]string{} {
			return b.lookUp(c, which.Value, b.bind(c.Args[1]))
		}
	}
	b.a.errorf(c, "", "pg_catalog.lookup takes the name of a system catalog and an OID")
	return nil
}

func (b *exprBinder) lookUp(n ast.Expr, which string, oid expr.Expr) expr.Expr {
	if oid == nil {
		return nil
	}
	keys, values, ok := b.a.catalogColumns(n, which)
	if !ok {
		return nil
	}
	if !strings.Contains(which, ".") { // PostgreSQL prints the invalid OID 0 as "-"
		keys, values = append(keys, "0"), append(values, "-")
	}
	if len(keys) == 0 {
		return expr.Null(types.STRING)
	}
	oids, texts := make([]expr.Expr, len(keys)), make([]expr.Expr, len(values))
	for i := range keys {
		oid, _ := strconv.ParseInt(keys[i], 10, 64)
		oids[i], texts[i] = expr.Constant(oid), expr.Constant(values[i])
	}
	place := b.newCall(n, nil, "list_position", b.newCall(n, nil, "list_value", oids...), oid)
	if place == nil {
		return nil
	}
	return b.newCall(n, nil, "list_extract", b.newCall(n, nil, "list_value", texts...), place)
}

// oidTypes maps each of PostgreSQL's OID alias types, whose values are displayed as names, to the
// catalog that holds the names.
var oidTypes = map[string]string{
	"regclass": "pg_class", "regtype": "pg_type", "regproc": "pg_proc", "regnamespace": "pg_namespace",
	"regrole": "pg_roles",
}

// inCatalogType casts x to t if their Catalog or HoldsJSON annotations differ.
func inCatalogType(x expr.Expr, t types.Type) expr.Expr {
	if x.Type().Catalog == t.Catalog && x.Type().HoldsJSON == t.HoldsJSON {
		return x
	}
	return &expr.Cast{Arg: x, T: t}
}

// castOID binds a cast to or from an OID alias type. ok is false if an ordinary cast applies.
func (b *exprBinder) castOID(e *ast.Cast, x expr.Expr, to types.Type) (out expr.Expr, ok bool) {
	from := x.Type()
	if from.Catalog == postgresArray && to.Kind == types.String {
		return postgresArrayText(x), true
	}
	if which := oidTypes[from.Catalog]; which != "" && to.Kind == types.String { // convert the OID to its name
		return b.lookUp(e, which, &expr.Cast{Arg: x, T: types.INT}), true
	}
	which := oidTypes[to.Catalog]
	if which != "" && from.IsInt() {
		return inCatalogType(x, to), true
	}
	if which == "" || from.Kind != types.String {
		return nil, false
	}
	text, isText := x.(*expr.Literal)
	if !isText || text.Value == nil {
		return nil, false
	}
	name := text.Value.(string)
	if oid, err := strconv.ParseInt(name, 10, 64); err == nil {
		return &expr.Literal{Value: oid, T: to}, true
	}
	name = name[strings.LastIndex(name, ".")+1:]
	name = strings.ReplaceAll(strings.TrimSpace(name), `"`, "")
	keys, values, ok := b.a.catalogColumns(e, which)
	if ok && which == "pg_type" { // also accept the internal names in pg_type.typname
		oids, names, _ := b.a.catalogColumns(e, "pg_type.typname")
		keys, values = append(keys, oids...), append(values, names...)
		if elem, isList := strings.CutSuffix(name, "[]"); isList && !slices.Contains(values, name) {
			name = "_" + elem
		}
	}
	if i := slices.Index(values, name); i >= 0 {
		oid, _ := strconv.ParseInt(keys[i], 10, 64)
		return &expr.Literal{Value: oid, T: to}, true
	}
	if ok && e.Try {
		return expr.Null(to), true
	}
	if ok {
		noun := map[string]string{
			"pg_class": "relation", "pg_type": "type", "pg_proc": "function", "pg_namespace": "schema",
			"pg_roles": "role",
		}[which]
		b.a.report(errkind.NotFound, e.X, "", "%s %q does not exist", noun, name)
	}
	return nil, true
}

// castWrittenValue converts a string literal in PostgreSQL syntax, either an array such as '{a,b}'
// or hexadecimal bytes. It returns false if x is not such a literal.
func (b *exprBinder) castWrittenValue(e *ast.Cast, x expr.Expr, to types.Type) (expr.Expr, bool) {
	literal, isText := x.(*expr.Literal)
	if isText {
		text, _ := literal.Value.(string)
		if bytes, ok := b.a.hexBytes(text, to); ok {
			return bytes, true
		}
	}
	if !isText || to.Kind != types.List || literal.T.Kind != types.String || literal.Value == nil {
		return nil, false
	}
	elements, ok := b.a.parseArray(literal.Value.(string))
	if !ok {
		return nil, false
	}
	list := make([]expr.Expr, len(elements))
	for i, text := range elements {
		list[i] = expr.Null(*to.Elem)
		if text == nil {
			continue
		}
		if bytes, ok := b.a.hexBytes(*text, *to.Elem); ok {
			list[i] = bytes
			continue
		}
		var err error
		if list[i], err = expr.NewCast(expr.Constant(*text), *to.Elem, e.Try); err != nil {
			b.reportCallError(e, []ast.Expr{e.X}, err)
			return nil, true
		}
	}
	if values, ok := constantValues(list); ok {
		return &expr.Literal{Value: values, T: to}, true
	}
	out := b.newCall(e, nil, "list_value", list...)
	if out == nil {
		return nil, true
	}
	return mustCast(out, to), true
}

// hexBytes converts a string such as '\x00ff' to BYTES, as clients of the PostgreSQL protocol
// expect.
func (a *Analyzer) hexBytes(text string, to types.Type) (expr.Expr, bool) {
	digits, isHex := strings.CutPrefix(text, `\x`)
	if !a.usesPostgresNames() || !isHex || to.Kind != types.Bytes {
		return nil, false
	}
	bytes, err := hex.DecodeString(digits)
	return &expr.Literal{Value: bytes, T: to}, err == nil
}

// constantValues returns the values of list if all its elements are fully resolved constants. A
// timestamp without a zone is not resolved, because the session's time zone is applied later.
func constantValues(list []expr.Expr) ([]any, bool) {
	values := make([]any, len(list))
	for i, x := range list {
		l, ok := x.(*expr.Literal)
		if !ok || l.Wall {
			return nil, false
		}
		values[i] = l.Value
	}
	return values, true
}

// bindArrayQuery binds ARRAY(query), the list of the query's values in row order. The list is empty
// if there are no rows.
func (b *exprBinder) bindArrayQuery(e *ast.Subquery) expr.Expr {
	name := func(text string) ast.Name { return ast.Name{Span: e.Span, Text: text, Quoted: true} }
	value, place, table := name("value"), name("place of the row"), name("values")
	ref := func(n ast.Name) ast.Expr { return &ast.Ref{Span: e.Span, Name: n} }
	number := &ast.Call{Span: e.Span, Name: ast.Name{Span: e.Span, Text: "row_number"}, Over: &ast.Over{Span: e.Span}}
	list := &ast.Call{
		Span: e.Span, Name: ast.Name{Span: e.Span, Text: "list"}, Args: []ast.Expr{ref(value)},
		OrderBy: []*ast.SortKey{{Span: e.Span, Expr: ref(place)}},
	}
	found := b.bindScalarSubquery(&ast.Subquery{Span: e.Span, Sub: &ast.Pipeline{
		Span: e.Span,
		From: &ast.Source{Span: e.Span, Sub: e.Sub, Alias: &table, Columns: []*ast.Name{&value}},
		Verbs: []ast.Verb{
			&ast.Extend{Span: e.Span, Items: []*ast.Item{{Span: e.Span, Expr: number, Alias: &place}}},
			&ast.Aggregate{Span: e.Span, Items: []*ast.Item{{Span: e.Span, Expr: list, Alias: &table}}},
		},
	}})
	if found == nil {
		return nil
	}
	empty := b.newCall(e, nil, "list_value")
	if empty == nil {
		return nil
	}
	return b.newCall(e, nil, "coalesce", found, mustCast(empty, found.Type()))
}

// singleElementArray returns the list literal for ARRAY[x]. It returns nil if e is a real
// subscript, for example on a column named "array".
func (b *exprBinder) singleElementArray(e *ast.Index) ast.Expr {
	r, ok := e.X.(*ast.Ref)
	if !ok || r.Name.Quoted || !strings.EqualFold(r.Name.Text, "array") || b.scope.hasColumn(r.Name.Text) ||
		b.a.hasOuterColumn("", r.Name.Text) {
		return nil
	}
	return &ast.ListLit{Span: e.Span, Items: []ast.Expr{e.I}}
}

// bindCurrentSetting binds current_setting('name') by looking up the name in pg_settings.
func (b *exprBinder) bindCurrentSetting(c *ast.Call) expr.Expr {
	var name string
	if len(c.Args) > 0 {
		x, ok := b.bind(c.Args[0]).(*expr.Literal)
		if !ok || x.Value == nil {
			return expr.Null(types.STRING)
		}
		name = fmt.Sprint(x.Value)
	}
	t, _, err := b.a.catalog.SystemTable(b.a.ctx, "pg_catalog.pg_settings")
	if err != nil || t == nil {
		return expr.Null(types.STRING)
	}
	for _, r := range t.Cells() {
		if strings.EqualFold(*r[0], name) {
			return expr.Constant(*r[1])
		}
	}
	return expr.Null(types.STRING)
}

// showOIDsAsNames converts the result columns that have an OID alias type, such as regclass, to
// names.
func (a *Analyzer) showOIDsAsNames(t *boundTable) {
	entries := t.scope.visible()
	out, changed := &scope{source: t.scope.source, all: t.scope.all, emptySources: t.scope.emptySources}, false
	items := make([]logical.Item, len(entries))
	for i, e := range entries {
		var x expr.Expr = e.col.Ref()
		if which := oidTypes[e.col.Type.Catalog]; which != "" && t.target == nil {
			b := &exprBinder{a: a, table: t, scope: t.scope}
			if named := b.lookUp(&ast.Ref{Name: ast.Name{Text: e.name}}, which,
				&expr.Cast{Arg: x, T: types.INT}); named != nil {
				x, changed = named, true
			}
		}
		var entry scopeEntry
		entry, items[i], _ = a.columnFor(e.name, x)
		out.entries = append(out.entries, entry)
	}
	if changed {
		t.node, t.scope = newProject(t.node, items), out
	}
}
