package analyze

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/tabledef"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/format"
	"github.com/rainsql/rainsql/planner/logical"
)

// This file converts column definitions and constraints to a tabledef.Definition, and binds the
// expressions that a definition stores.

// serialTypes maps PostgreSQL's auto-incrementing types to the types of their values.
var serialTypes = map[string]string{
	"SMALLSERIAL": "INT16", "SERIAL2": "INT16", "SERIAL": "INT32", "SERIAL4": "INT32", "BIGSERIAL": "INT",
	"SERIAL8": "INT",
}

// addColumn adds a column to the table's schema, without its constraints. It returns false after an
// error.
func (a *Analyzer) addColumn(c *changedTable, column *ast.TableColumn) bool {
	name, written := column.Name.Text, *column.Type
	if slices.Contains(c.schema.Names(), name) {
		a.report(errkind.AlreadyExists, column.Name, "", "column %q already exists", name)
		return false
	}
	plain, isSerial := serialTypes[written.Text]
	if isSerial {
		written.Text = plain
	}
	typ, ok := a.bindType(&written)
	if typ.Kind == types.String && strings.Contains(written.Text, "CHAR") && strings.Contains(written.Text, "(") {
		a.warn(fmt.Sprintf("warning: the length of column %q is not enforced", name))
	}
	a.rejectConflictingClauses(column, isSerial)
	c.schema = append(slices.Clip(c.schema), types.Field{Name: name, Type: typ})
	c.def.Change(name, func(d *tabledef.Column) {
		d.Identity, d.NotNull, d.AnyScale = isSerial, isSerial, a.isAnyNumeric(column.Type, typ)
	})
	return ok
}

func (a *Analyzer) rejectConflictingClauses(column *ast.TableColumn, hasDefault bool) {
	nullability := ""
	for _, k := range column.Constraints {
		switch k.Kind {
		case ast.Default, ast.Identity, ast.AlwaysIdentity:
			if hasDefault {
				a.errorf(k, "", "column %q has more than one default value", column.Name.Text)
			}
			hasDefault = true
		case ast.Nullable, ast.NotNull:
			if nullability != "" && nullability != k.Kind {
				a.errorf(k, "", "column %q cannot be both NULL and NOT NULL", column.Name.Text)
			}
			nullability = k.Kind
		}
	}
}

// addConstraint adds a constraint to the table's definition. The column is the one after which the
// constraint is written, or nil.
func (a *Analyzer) addConstraint(c *changedTable, k *ast.Constraint, column *ast.Name) {
	names := k.Columns
	if column != nil {
		names = []*ast.Name{column}
	}
	positions, ok := a.columnPositions(c, names)
	if !ok {
		return
	}
	columns := make([]string, len(positions))
	for i, at := range positions {
		columns[i] = c.schema[at].Name
	}
	switch k.Kind {
	case ast.NotNull:
		c.def.Change(columns[0], func(d *tabledef.Column) { d.NotNull = true })
	case ast.Default:
		a.setDefault(c, c.schema[positions[0]], k.Expr)
	case ast.Identity, ast.AlwaysIdentity:
		if k.Kind == ast.AlwaysIdentity {
			a.warn(fmt.Sprintf("warning: column %q accepts explicit values, although it is GENERATED ALWAYS",
				columns[0]))
		}
		if !c.schema[positions[0]].Type.IsInt() {
			a.errorf(k, "", "an identity column must have an integer type")
		}
		c.def.Change(columns[0], func(d *tabledef.Column) { d.Identity, d.NotNull = true, true })
	case ast.Check:
		text := a.storedExpr(ast.Rewrite(k.Expr, c.withoutQualifier))
		if a.bindCheck(c.placeholderRows(a), text, k.Expr) != nil {
			c.def.Checks = append(c.def.Checks,
				tabledef.Check{Name: a.constraintName(c, k, columns, "check"), Expr: text})
		}
	case ast.Unique:
		c.def.Keys = append(c.def.Keys, tabledef.Key{Name: a.constraintName(c, k, columns, "key"), Columns: columns})
	case ast.PrimaryKey:
		if c.def.PrimaryKey() != nil {
			a.errorf(k, "", "table %s cannot have more than one primary key", c.name)
		}
		key := tabledef.Key{Name: a.constraintName(c, k, nil, "pkey"), Columns: columns, Primary: true}
		c.def.Keys = append(c.def.Keys, key)
		for _, name := range columns {
			c.def.Change(name, func(d *tabledef.Column) { d.NotNull = true })
		}
	case ast.ForeignKey:
		a.warn("warning: the foreign key from " + c.name + " to " + k.Table.Text + " is not enforced")
	}
}

// withoutQualifier rewrites table.column as column, which stays valid if the table is renamed.
func (c *changedTable) withoutQualifier(e ast.Expr) ast.Expr {
	if field, ok := e.(*ast.Field); ok {
		if table, ok := field.X.(*ast.Ref); ok && strings.EqualFold(table.Name.Text, c.name) {
			if _, isColumn, _ := c.schema.Index(field.Name.Text); isColumn {
				return &ast.Ref{Span: field.Span, Name: field.Name}
			}
		}
	}
	return e
}

// constraintName returns the name of a new constraint. The default is the one that PostgreSQL
// would choose.
func (a *Analyzer) constraintName(c *changedTable, k *ast.Constraint, columns []string, suffix string) string {
	if k.Name != nil {
		if c.def.HasConstraint(k.Name.Text) {
			a.report(errkind.AlreadyExists, k.Name, "", "constraint %q already exists", k.Name.Text)
		}
		return k.Name.Text
	}
	base := strings.Join(slices.Concat([]string{c.name}, columns, []string{suffix}), "_")
	name := base
	for n := 1; c.def.HasConstraint(name); n++ {
		name = fmt.Sprint(base, n)
	}
	return name
}

// columnPositions resolves a list of distinct column names. ok is false after an error.
func (a *Analyzer) columnPositions(c *changedTable, names []*ast.Name) (positions []int, ok bool) {
	for _, n := range names {
		at, found, _ := c.schema.Index(n.Text)
		if !found {
			a.report(errkind.UndefinedColumn, n, "available columns: "+strings.Join(c.schema.Names(), ", "),
				"column %q does not exist in %s", n.Text, c.name)
			return nil, false
		}
		if slices.Contains(positions, at) {
			a.errorf(n, "", "column %q is specified more than once", n.Text)
			return nil, false
		}
		positions = append(positions, at)
	}
	return positions, true
}

// setDefault checks and records the default value of a column.
func (a *Analyzer) setDefault(c *changedTable, f types.Field, value ast.Expr) {
	text := a.storedExpr(value)
	x := a.bindStoredExpr(&scope{}, text, value, "DEFAULT")
	if x == nil {
		return
	}
	if x = a.assignedValue(c, f, x, value); x == nil {
		return
	}
	a.checkDefault(f, x, value)
	c.def.Change(f.Name, func(d *tabledef.Column) { d.Default, d.Identity = &text, false })
}

// checkDefault reports an error if the default value x is a literal that its column cannot hold.
func (a *Analyzer) checkDefault(f types.Field, x expr.Expr, at ast.Node) {
	folded, err := expr.Fold(a.ctx, x)
	if cast, ok := folded.(*expr.Cast); ok && err == nil { // Fold leaves a cast that fails
		if _, ok := cast.Arg.(*expr.Literal); ok {
			a.report(errkind.InvalidText, at, "", "the default of column %q is not a valid %s", f.Name, f.Type)
		}
	}
}

func (a *Analyzer) storedExpr(e ast.Expr) tabledef.Expr {
	return tabledef.Expr{Text: format.Expr(e), Postgres: a.env.dialect == postgresDialect}
}

// bindStoredExpr binds a default value or a check. Anyone who can write files can store such an
// expression, so it has no access to subqueries or to the definitions and parameters of the
// session. Errors are reported at the given node. The result is nil after an error.
func (a *Analyzer) bindStoredExpr(in *scope, e tabledef.Expr, at ast.Node, where string) expr.Expr {
	tree, src := a.parseStoredExpr(e.Text)
	if tree == nil {
		a.errorf(at, "", "invalid expression in %s: %s", where, e.Text)
		return nil
	}
	env, params, typed, outer, outside, text := *a.env, a.params, a.Typed, a.outer, a.diags, a.src
	a.env.lets, a.env.macros, a.params, a.Typed, a.outer = nil, nil, nil, nil, nil
	a.diags, a.src = &parser.Diagnostics{Source: src}, src
	if a.env.SetDialect(""); e.Postgres {
		a.env.dialect = postgresDialect
	}
	x := (&exprBinder{a: a, scope: in, where: where, whole: tree}).bind(tree)
	found := a.diags.List
	*a.env, a.params, a.Typed, a.outer, a.diags, a.src = env, params, typed, outer, outside, text
	if len(found) > 0 {
		a.report(found[0].Kind, at, "", "%s %s: %s", where, e.Text, found[0].Msg)
		return nil
	}
	return x
}

// bindCheck returns a condition that is true for the rows of t that satisfy a check, or nil after
// an error. A check is satisfied unless it is false.
func (a *Analyzer) bindCheck(t *boundTable, check tabledef.Expr, at ast.Node) expr.Expr {
	x := a.bindStoredExpr(t.scope, check, at, "CHECK")
	if x == nil {
		return nil
	}
	if k := x.Type().Kind; k != types.Bool && k != types.Null {
		a.report(errkind.TypeMismatch, at, "", "the condition in CHECK must be BOOL, not %s", x.Type())
		return nil
	}
	return expr.MustCall("coalesce", mustCast(x, types.BOOL), expr.Constant(true))
}

// bindDefault returns the default value of a column for each row of t, or nil after an error.
func (a *Analyzer) bindDefault(c *changedTable, t *boundTable, f types.Field) expr.Expr {
	column := c.def.Columns[f.Name]
	var x expr.Expr = expr.Null(f.Type)
	switch {
	case column.Identity:
		x = a.nextIdentity(c, t, f)
	case column.Default != nil:
		x = a.bindStoredExpr(&scope{}, *column.Default, c.at, "DEFAULT")
	}
	if x == nil {
		return nil
	}
	return a.assignedValue(c, f, x, c.at)
}

// nextIdentity numbers the rows of t, continuing after the largest value of a column.
func (a *Analyzer) nextIdentity(c *changedTable, t *boundTable, f types.Field) expr.Expr {
	number := a.rowNumber(t, c.at)
	old, _ := a.scanTable(c)
	if number == nil || old.scope.poison || !old.scope.hasColumn(f.Name) { // ALTER TABLE is adding the column
		return number
	}
	call, err := expr.NewAgg("max", []expr.Expr{old.column(f.Name).Ref()}, false, nil, nil)
	if err != nil || !f.Type.IsInt() {
		a.errorf(c.at, "", "the identity column %q must have an integer type", f.Name)
		return nil
	}
	largest := a.newColumn("max", f.Type)
	t.node = &logical.Join{
		Kind: logical.SingleJoin, Left: t.node, Ordered: true,
		Right: &logical.Aggregate{Input: old.node, Aggs: []logical.AggItem{{Column: largest, Call: call}}},
	}
	return expr.MustCall("+", expr.MustCall("coalesce", largest.Ref(), expr.Constant(int64(0))), number)
}

// maxWidenedScale limits the scale of a column that is declared as NUMERIC. It leaves room for 20
// digits before the decimal point.
const maxWidenedScale = 18

// assignedValue converts x for storing in a column. The result has the column's type, except that
// it can have a larger scale if the column allows that. It is nil after an error.
func (a *Analyzer) assignedValue(c *changedTable, f types.Field, x expr.Expr, at ast.Node) expr.Expr {
	from, to := x.Type(), f.Type
	if from.Kind == types.Decimal && to.Kind == types.Decimal && from.Scale > to.Scale &&
		c.def.Columns[f.Name].AnyScale {
		if to = types.DecimalOf(to.Precision, min(from.Scale, maxWidenedScale)); to.Scale < from.Scale {
			a.warn(fmt.Sprintf("warning: values of column %q are rounded to %d decimal places", f.Name, to.Scale))
		}
	}
	if from.Equal(to) {
		return x
	}
	cast, err := expr.NewAssignment(a.beforeCast(x, to), to)
	if err != nil {
		a.errorf(at, "", "column %q: %s", f.Name, err)
		return nil
	}
	return cast
}

// parseStoredExpr returns the syntax tree of a stored expression and the source text that the
// tree's positions refer to. The tree is nil if the text is not an expression.
func (a *Analyzer) parseStoredExpr(text string) (tree ast.Expr, src string) {
	src = "SELECT " + text + " AS x"
	script, err := a.parseView("definition", src)
	if err != nil || len(script.Statements) != 1 {
		return nil, src
	}
	if p, ok := script.Statements[0].Body.(*ast.Pipeline); ok && len(p.Verbs) == 1 {
		if list, ok := p.Verbs[0].(*ast.Transform); ok && len(list.Items) == 1 {
			return list.Items[0].Expr, src
		}
	}
	return nil, src
}

// renameInCheck returns the text of a check after one of the table's columns is renamed. It also
// reports whether the check refers to that column.
func (a *Analyzer) renameInCheck(c *changedTable, text string, column int, to string) (renamed string, refers bool) {
	tree, _ := a.parseStoredExpr(text)
	ast.Walk(tree, func(e ast.Expr) bool {
		if lambda, ok := e.(*ast.Lambda); ok { // a parameter hides the column of the same name
			return !slices.ContainsFunc(lambda.Params, func(p ast.Name) bool {
				return strings.EqualFold(p.Text, c.schema[column].Name)
			})
		}
		if r, ok := e.(*ast.Ref); ok {
			if at, found, _ := c.schema.Index(r.Name.Text); found && at == column {
				r.Name.Text, refers = to, true
			}
		}
		return true
	})
	if !refers {
		return text, false
	}
	return format.Expr(tree), true
}
