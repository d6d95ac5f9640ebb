package analyze

import (
	"path"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/tabledef"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// A table is a Parquet file in the store. A statement that changes a table is a single query, which
// either appends to the file or replaces it with the unchanged rows followed by the new rows. The
// commit requires the version of the file that planning saw, so concurrent statements are
// serializable. After a conflict, the engine binds the statement again.

// A TableChange describes how a Query changes a table.
type TableChange struct {
	Verb        string // INSERT, UPDATE, DELETE, MERGE, TRUNCATE, CREATE, ALTER or REFRESH
	Table, Path string
	Version     uint64 // the version of the file that the plan is based on
	// Counts is set if the plan's result is the number of changed rows, which is not shown as a
	// row. Otherwise the plan returns the rows of RETURNING, or has the table as its target.
	Counts  bool
	Upserts bool // the INSERT may also update rows
	// KeptRows is the number of existing rows that the plan writes to its target again.
	KeptRows int64
}

// A changedTable is the target of the statement being bound.
type changedTable struct {
	at         ast.Span // the position for errors that have no better one
	name, file string
	schema     types.Schema
	def        tabledef.Definition
	stored     *Table // nil if the statement creates the table

	given     []int                  // the positions of the columns that INSERT provides
	originals map[int]logical.Column // for each column that ALTER TABLE has converted, the stored column
}

// isTableFile reports whether a file can store a table with constraints.
func isTableFile(file string) bool {
	return registry.Lookup(file).Managed && strings.HasSuffix(file, ".parquet") && !connect.HasPattern(file)
}

func tableNameOf(file string) string {
	name, _, _ := strings.Cut(path.Base(file), ".")
	return name
}

// openTable resolves the target of a statement. It returns nil after an error, or if the statement
// is deferred.
func (a *Analyzer) openTable(n *ast.Name, verb string) *changedTable {
	switch file, ok := a.existingTable(n); {
	case !ok:
	case isViewFile(file):
		a.errorf(n, "change one of its underlying tables", "%s cannot change the view %s", verb, n.Text)
	case !isTableFile(file):
		a.errorf(n, "copy it to a table with CREATE TABLE … AS, or use an upsert: INTO 'file' (key = id)",
			"%s requires a Parquet file in the file store, but %q refers to '%s'", verb, n.Text, file)
	default:
		return a.openTableFile(n.Span, file)
	}
	return nil
}

func (a *Analyzer) openTableFile(at ast.Span, file string) *changedTable {
	if a.readsWrittenFiles(file) {
		a.defers = true
		return nil
	}
	stored, err := a.catalog.Table(a.ctx, file, connect.Options{})
	if err != nil {
		a.reportFileError(at, err)
		return nil
	}
	if parquet, ok := stored.Figures.(connect.TableFile); ok && parquet.ConvertedColumn() != "" {
		a.errorf(at, "to accept that, first run CREATE OR REPLACE TABLE t AS FROM t",
			"rewriting %s would change column %q: nanoseconds become microseconds, and maps become lists",
			file, parquet.ConvertedColumn())
		return nil
	}
	return a.newChangedTable(at, file, stored)
}

func (a *Analyzer) newChangedTable(at ast.Span, file string, stored *Table) *changedTable {
	def, err := DefinitionOf(stored)
	if err != nil {
		a.errorf(at, "", "%s: %s", file, err)
		return nil
	}
	return &changedTable{at: at, name: tableNameOf(file), file: file, schema: stored.Schema, def: def, stored: stored}
}

// DefinitionOf returns the constraints and defaults of a table.
func DefinitionOf(t *Table) (tabledef.Definition, error) {
	if file, ok := t.Figures.(connect.TableFile); ok {
		return tabledef.Decode(file.TableDefinition())
	}
	return tabledef.Definition{}, nil
}

// canAppend reports whether the given rows can be added without rewriting the table.
func (a *Analyzer) canAppend(c *changedTable, rows *boundTable) bool {
	file, ok := c.stored.Figures.(connect.TableFile)
	return ok && !a.HasEarlierServers && file.CanAppend(rows.scope.schema())
}

// scanTable returns the existing rows of a table, and the column that identifies each row.
func (a *Analyzer) scanTable(c *changedTable) (t *boundTable, rowID logical.Column) {
	if t = a.bindFiles(&ast.Source{Span: c.at}, c.at, c.file, connect.Options{}); !t.scope.poison {
		rowID = t.scope.hiddenColumn(string(connect.PseudoOffset))
	}
	return t, rowID
}

// placeholderRows returns an empty relation with the table's columns.
func (c *changedTable) placeholderRows(a *Analyzer) *boundTable {
	t := a.nullRows(&logical.Values{Rows: 1}, c.schema)
	t.node = &logical.Limit{Input: t.node}
	return t.setAlias(c.name)
}

// nullRows returns a row of NULLs for each row of n.
func (a *Analyzer) nullRows(n logical.Node, schema types.Schema) *boundTable {
	values := make([]expr.Expr, len(schema))
	for i, f := range schema {
		values[i] = expr.Null(f.Type)
	}
	return a.projectValues(n, schema.Names(), values)
}

// projectValues returns a relation that has only the given columns.
func (a *Analyzer) projectValues(n logical.Node, names []string, values []expr.Expr) *boundTable {
	out := &scope{}
	items := make([]logical.Item, len(values))
	for i, x := range values {
		var e scopeEntry
		e, items[i], _ = a.columnFor(names[i], x)
		out.entries = append(out.entries, e)
	}
	return &boundTable{node: newProject(n, items), scope: out}
}

// column returns a column that is known to exist.
func (t *boundTable) column(name string) logical.Column {
	e, _ := t.scope.lookup("", name)
	return e.col
}

// compute adds a column to the node of t, but not to its scope.
func (a *Analyzer) compute(t *boundTable, name string, x expr.Expr) logical.Column {
	_, item, _ := a.columnFor(name, x)
	t.node = extendNode(t.node, []logical.Item{item})
	return item.Column
}

// A rowSource returns a new relation over the same rows each time it is called.
type rowSource func() *boundTable

// share returns a source for the rows of t, which are computed only once.
func (a *Analyzer) share(name string, t *boundTable) rowSource {
	rows := &usedLet{table: t, shared: a.newShared(name, t.node)}
	return func() *boundTable {
		scan := a.scanShared(rows, name)
		for i, e := range t.scope.entries {
			scan.scope.entries[i].table = e.table
		}
		return scan
	}
}

// appendRows makes t the UNION ALL of t and more.
func (a *Analyzer) appendRows(c *changedTable, t, more *boundTable) {
	a.newSetOp(t, more, logical.UnionAll, "UNION ALL", c.at)
}

// appendCheck makes the rows of t depend on a node that produces no rows, but may fail or write.
func (a *Analyzer) appendCheck(c *changedTable, t *boundTable, check logical.Node) {
	if !t.scope.poison {
		a.appendRows(c, t, a.nullRows(check, t.scope.schema()))
	}
}

// tableTarget returns the target that appends the rows to the table, or replaces the table with
// them. It returns nil after an error.
func (a *Analyzer) tableTarget(c *changedTable, rows *boundTable, appends bool) *logical.Target {
	if a.stream != nil {
		a.errorf(c.at, "to keep a table up to date, use a materialized view or an upsert: INTO 't.parquet' (key = id)",
			"a statement that changes a table cannot read a stream")
		return nil
	}
	target, ok := a.bindSink(rows, fileSink(c.at, c.file, "replace"), "INTO")
	if !ok || rows.scope.poison {
		return nil
	}
	target.KeepsRows, target.Options.TableDefinition = true, c.def.Encode()
	target.Options.ReplacedVersion = &c.stored.Version
	if appends {
		target.Options.Mode, target.Options.AddsRowGroups = "append", true
	}
	return &target
}

// fileSink returns the syntax tree of 'file' (mode = '…').
func fileSink(at ast.Span, file, mode string) *ast.Sink {
	option := &ast.Option{
		Span: at, Name: &ast.Name{Span: at, Text: "mode"}, Value: &ast.StringLit{Span: at, Value: mode},
	}
	return &ast.Sink{
		Span: at, Path: &ast.Text{Span: at, Value: &ast.StringLit{Span: at, Value: file}},
		Options: &ast.Options{Span: at, List: []*ast.Option{option}},
	}
}

func (a *Analyzer) recordChange(c *changedTable, verb string) {
	a.change = &TableChange{Verb: verb, Table: c.name, Path: c.file, Version: c.stored.Version}
}

// writeAndReturn returns a relation that writes the rows to the target. The relation's own rows are
// the RETURNING list over the changed rows or, without a list, their number.
func (a *Analyzer) writeAndReturn(
	c *changedTable, rows *boundTable, target *logical.Target, changed *boundTable, returning []*ast.Item,
) *boundTable {
	if target == nil {
		return unknownTable()
	}
	if a.change.Counts = len(returning) == 0; a.change.Counts {
		counted, count := a.countRows(changed.node, nil)
		changed = a.projectValues(counted, []string{"count"}, []expr.Expr{count.Ref()})
	} else {
		entries, items := a.bindItems(changed, returning, "RETURNING")
		changed = &boundTable{node: newProject(changed.node, items), scope: &scope{entries: entries}}
	}
	written := a.compute(rows, "written", expr.Constant(true))
	tee := &logical.Tee{Input: rows.node, Target: *target, Divert: &written, Checked: []logical.Column{written}}
	tee.Cols, tee.Names = rows.scope.columns()
	a.appendCheck(c, changed, tee)
	return changed
}

// countRows groups the rows of n by the given columns, which keep their IDs.
func (a *Analyzer) countRows(n logical.Node, by []logical.Column) (counted logical.Node, count logical.Column) {
	count = a.newColumn("count", types.INT)
	call, _ := expr.NewAgg("count", nil, false, nil, nil) // count(*) is always valid
	groups := &logical.Aggregate{Input: n, Aggs: []logical.AggItem{{Column: count, Call: call}}}
	for _, col := range distinctColumns(by) {
		groups.Keys = append(groups.Keys, logical.Item{Column: col, Expr: col.Ref()})
	}
	return groups, count
}

// rejectDuplicates returns a node without rows that fails if two rows of n are equal in the given
// columns. Rows with a NULL in any of those columns are never equal.
func (a *Analyzer) rejectDuplicates(
	n logical.Node, by []logical.Column, kind errkind.Kind, message string,
) *logical.Assert {
	for _, col := range by {
		n = &logical.Filter{Input: n, Cond: expr.MustCall("is_not_null", col.Ref())}
	}
	counted, count := a.countRows(n, by)
	one := expr.Constant(int64(1))
	return &logical.Assert{
		Input: &logical.Filter{Input: counted, Cond: expr.MustCall(">", count.Ref(), one)},
		Cond:  expr.MustCall("=", count.Ref(), one), Kind: kind, Message: message,
	}
}
