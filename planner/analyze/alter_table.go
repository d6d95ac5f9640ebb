package analyze

import (
	"path"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/tabledef"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// RenameTable is a bound statement that renames the file of a table or view.
type RenameTable struct{ From, To string }

func (a *Analyzer) bindAlter(s *ast.Alter) Statement {
	if _, found, ok := a.tableOfName(s.Table); !ok {
		return nil
	} else if !found && s.IfExists {
		return &Skipped{Notice: strings.ToLower(s.Object) + " " + s.Table.Text + " does not exist, skipping"}
	}
	renames := func(x *ast.Alteration) bool { return x.Kind == ast.RenameTable || x.Kind == ast.SetSchema }
	switch i := slices.IndexFunc(s.Changes, renames); {
	case i >= 0 && len(s.Changes) > 1:
		a.errorf(s.Changes[i], "use a separate statement", "%s cannot be combined with other changes",
			s.Changes[i].Kind)
	case i >= 0:
		return a.bindRenameTable(s, s.Changes[0])
	case s.Object != "TABLE":
		a.errorf(s.Changes[0], "create the view again", "ALTER %s supports only RENAME TO and SET SCHEMA", s.Object)
	default:
		if c := a.openTable(s.Table, "ALTER TABLE"); c != nil {
			return a.alterTable(s, c, s.Changes)
		}
	}
	return nil
}

func (a *Analyzer) bindRenameTable(s *ast.Alter, change *ast.Alteration) Statement {
	file, ok := a.existingTable(s.Table)
	switch {
	case !ok:
		return nil
	case a.readsWrittenFiles(file) || len(a.written) > 0:
		a.defers = true
		return nil
	case s.Object != "TABLE" && !isViewFile(file):
		a.errorf(s.Table, "write ALTER TABLE", "%q is not a view", s.Table.Text)
		return nil
	case strings.HasSuffix(file, MaterializedViewExtension):
		a.errorf(s.Table, "drop the view and create it again", "cannot rename a materialized view that has a job")
		return nil
	case !registry.Lookup(file).Managed || connect.HasPattern(file):
		a.errorf(s.Table, "", "only a single file in the file store can be renamed, but %q refers to '%s'",
			s.Table.Text, file)
		return nil
	}
	schema, _ := SplitSchema(file)
	name := change.To
	if change.Kind == ast.SetSchema {
		schema, name = schemaText(change.To), &ast.Name{Span: change.Span, Text: tableNameOf(file)}
		if !a.requireSchema(change.To, schema) {
			return nil
		}
	}
	other, _, ok := a.tableInSchema(schema, name)
	if !ok || !a.checkNewName(name) {
		return nil
	}
	to := SchemaDirectory(schema) + name.Text + strings.TrimPrefix(path.Base(file), tableNameOf(file))
	if other != "" && registry.Lookup(other).Managed && (other != file || to == file) {
		a.report(errkind.AlreadyExists, name, "", "table %q already exists", name.Text)
		return nil
	}
	return &RenameTable{From: file, To: to}
}

// alterTable returns the query that rewrites a table with the given changes, and checks all of its
// constraints.
func (a *Analyzer) alterTable(at ast.Node, c *changedTable, changes []*ast.Alteration) Statement {
	a.recordChange(c, "ALTER")
	t, _ := a.scanTable(c)
	c.originals = map[int]logical.Column{}
	for _, change := range changes {
		before := len(a.diags.List)
		if t.scope.poison {
			return nil
		}
		t = t.setAlias(c.name)
		t.scope = &scope{entries: t.scope.visible()}
		if a.applyAlteration(c, t, change); len(a.diags.List) > before {
			return nil
		}
		c.schema = t.scope.schema()
	}
	a.enforceDefinition(c, t)
	if t.target = a.tableTarget(c, t, false); t.target == nil {
		return nil
	}
	return a.queryOf(at, t)
}

// applyAlteration changes the table's definition and its rows t.
func (a *Analyzer) applyAlteration(c *changedTable, t *boundTable, change *ast.Alteration) {
	switch change.Kind {
	case ast.AddColumn:
		if _, exists, _ := c.schema.Index(change.Column.Name.Text); exists && change.Optional {
			a.warn("column " + change.Column.Name.Text + " already exists, skipping")
		} else if exists {
			a.report(errkind.AlreadyExists, change.Column.Name, "", "column %q already exists", change.Column.Name.Text)
		} else {
			a.addFilledColumn(c, t, change.Column)
		}
	case ast.AddConstraint:
		a.addConstraint(c, change.Constraint, nil)
	case ast.DropConstraint:
		if !c.def.HasConstraint(change.Name.Text) && !change.Optional {
			a.report(errkind.NotFound, change.Name, "", "table %s has no constraint %q", c.name, change.Name.Text)
		}
		c.def.DropConstraint(change.Name.Text)
	default:
		if _, exists, _ := c.schema.Index(change.Name.Text); !exists && change.Optional {
			a.warn("column " + change.Name.Text + " does not exist, skipping")
		} else if positions, ok := a.columnPositions(c, []*ast.Name{change.Name}); ok {
			a.alterColumn(c, t, positions[0], change)
		}
	}
}

func (a *Analyzer) addFilledColumn(c *changedTable, t *boundTable, column *ast.TableColumn) {
	if !a.addColumn(c, column) {
		return
	}
	for _, k := range column.Constraints {
		a.addConstraint(c, k, column.Name)
	}
	f := c.schema[len(c.schema)-1]
	if value := a.bindDefault(c, t, f); value != nil {
		t.scope.entries = append(t.scope.entries, scopeEntry{name: f.Name, col: a.compute(t, f.Name, value)})
	}
}

// alterColumn applies a change to the column at the given position.
func (a *Analyzer) alterColumn(c *changedTable, t *boundTable, at int, change *ast.Alteration) {
	f := c.schema[at]
	switch change.Kind {
	case ast.RenameColumn:
		if other, exists, _ := c.schema.Index(change.To.Text); exists && other != at {
			a.report(errkind.AlreadyExists, change.To, "", "column %q already exists", change.To.Text)
			return
		}
		for i, check := range c.def.Checks {
			c.def.Checks[i].Expr.Text, _ = a.renameInCheck(c, check.Expr.Text, at, change.To.Text)
		}
		c.def.RenameColumn(f.Name, change.To.Text)
		t.scope.entries[at].name = change.To.Text
	case ast.DropColumn:
		if len(c.schema) == 1 {
			a.errorf(change, "use DROP TABLE", "cannot drop the only column of table %s", c.name)
			return
		}
		c.def.Checks = slices.DeleteFunc(c.def.Checks, func(check tabledef.Check) bool {
			_, refers := a.renameInCheck(c, check.Expr.Text, at, f.Name)
			return refers
		})
		c.def.DropColumn(f.Name)
		t.scope.entries = slices.Delete(t.scope.entries, at, at+1)
	case ast.SetType:
		a.changeColumnType(c, t, at, change)
	case ast.SetDefault:
		a.setDefault(c, f, change.Expr)
	case ast.DropDefault:
		c.def.Change(f.Name, func(d *tabledef.Column) { d.Default, d.Identity = nil, false })
	case ast.SetNotNull, ast.DropNotNull:
		if change.Kind == ast.DropNotNull && slices.Contains(c.def.PrimaryKey(), f.Name) {
			a.errorf(change, "", "column %q is in the primary key, so it must be NOT NULL", f.Name)
		}
		c.def.Change(f.Name, func(d *tabledef.Column) { d.NotNull = change.Kind == ast.SetNotNull })
	}
	t.scope.index = nil
}

func (a *Analyzer) changeColumnType(c *changedTable, t *boundTable, at int, change *ast.Alteration) {
	f, ok := c.schema[at], false
	if f.Type, ok = a.bindType(change.Type); !ok {
		return
	}
	c.def.Change(f.Name, func(d *tabledef.Column) {
		d.AnyScale, d.Identity = a.isAnyNumeric(change.Type, f.Type), d.Identity && f.Type.IsInt()
	})
	var value expr.Expr
	if change.Expr != nil {
		changed := t.scope // USING sees the values from before the statement
		t.scope = &scope{entries: slices.Clone(changed.entries)}
		for i, e := range t.scope.entries {
			if original, ok := c.originals[e.col.ID]; ok {
				t.scope.entries[i].col = original
			}
		}
		value = a.bindAssigned(c, t, f, change.Expr, "USING")
		t.scope = changed
	} else {
		value = a.assignedValue(c, f, t.scope.entries[at].col.Ref(), change)
	}
	if value == nil {
		return
	}
	if c.def.Columns[f.Name].Default != nil {
		if x := a.bindDefault(c, t, f); x != nil {
			a.checkDefault(f, x, change)
		}
	}
	converted := a.newColumn(f.Name, value.Type())
	t.node = extendNode(t.node, []logical.Item{{Column: converted, Expr: value}})
	c.originals[converted.ID], t.scope.entries[at].col = t.scope.entries[at].col, converted
}

// bindCreateIndex binds CREATE INDEX. Tables have no indexes, so only a unique index has an effect,
// which is that of a UNIQUE constraint.
func (a *Analyzer) bindCreateIndex(b *ast.CreateIndex) Statement {
	if !b.Unique {
		before := len(a.diags.List)
		t := a.bindTable(&ast.Source{Span: b.Table.Span}, b.Table)
		for _, k := range b.Keys {
			a.bind(t, k.Expr, "CREATE INDEX")
		}
		if len(a.diags.List) > before {
			return nil
		}
		return &Skipped{Notice: "CREATE INDEX has no effect, because tables have no indexes"}
	}
	c := a.openTable(b.Table, "CREATE UNIQUE INDEX")
	if c == nil {
		return nil
	}
	if b.IfNotExists && b.Name != nil && c.def.HasConstraint(b.Name.Text) {
		return &Skipped{Notice: "index " + b.Name.Text + " already exists, skipping"}
	}
	unique := &ast.Constraint{Span: b.Span, Name: b.Name, Kind: ast.Unique}
	for _, k := range b.Keys {
		column, ok := k.Expr.(*ast.Ref)
		if !ok {
			a.reportUnsupported(k, "a unique index on an expression")
			return nil
		}
		unique.Columns = append(unique.Columns, &column.Name)
	}
	return a.alterTable(b, c, []*ast.Alteration{{Span: b.Span, Kind: ast.AddConstraint, Constraint: unique}})
}
