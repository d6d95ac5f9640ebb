package analyze

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/parser/ast"
)

// An exprBinder converts syntax tree expressions to typed expressions. Its methods return nil after
// reporting an error.
type exprBinder struct {
	a           *Analyzer
	table       *boundTable       // relation to which subqueries are joined
	scope       *scope            // visible names
	where       string            // current verb or clause, for error messages
	whole       ast.Expr          // top-level expression being bound, or nil
	sides       *joinSides        // set when binding a join's ON condition
	group       *aggregateContext // set when binding the items of AGGREGATE
	match       *matchBinder      // set when binding MEASURES or DEFINE
	inAggregate bool
	inOver      bool               // inside OVER or a window function's arguments
	lambdas     []lambdaParameters // parameters of enclosing lambdas, innermost last
	arguments   []expr.Expr        // values of $1, $2, … in a function body; nil elsewhere
}

func (a *Analyzer) bind(t *boundTable, e ast.Expr, where string) expr.Expr {
	return (&exprBinder{a: a, table: t, scope: t.scope, where: where, whole: e}).bind(e)
}

func (b *exprBinder) bindAll(list []ast.Expr) (out []expr.Expr, ok bool) {
	ok = true
	for _, e := range list {
		x := b.bind(e)
		ok = ok && x != nil
		out = append(out, x)
	}
	return out, ok
}

func (b *exprBinder) bindCondition(e ast.Expr, where string) expr.Expr {
	x := b.bind(e)
	if x != nil && x.Type().Kind != types.Bool && x.Type().Kind != types.Null {
		b.a.report(errkind.TypeMismatch, e, "use a comparison to get a BOOL value",
			"the condition in %s must be BOOL, not %s", where, x.Type())
		return nil
	}
	return x
}

// bindNode converts one syntax tree node to a typed expression. Only bind() may call it.
func (b *exprBinder) bindNode(e ast.Expr) expr.Expr {
	if r, ok := e.(*ast.Ref); ok {
		if x := b.findLambdaParameter(r.Name.Text); x != nil {
			return x
		}
	}
	if b.group != nil {
		if x, ok := b.findKey(e); ok {
			return x
		}
	}
	if n := b.scope.names; n != nil && n.groups != nil {
		if x, ok := b.findGrouped(e); ok {
			return x
		}
	}
	if b.match != nil {
		if x, ok := b.match.bindNode(b, e); ok {
			return x
		}
	}
	if b.rejectInLambda(e) {
		return nil
	}
	switch e := e.(type) {
	case *ast.Paren:
		return b.bind(e.X)
	case *ast.Ref:
		return b.bindColumn(e, "", e.Name)
	case *ast.Field:
		return b.bindField(e)
	case *ast.NumberLit, *ast.UnitLit, *ast.StringLit, *ast.BoolLit, *ast.NullLit, *ast.TypedLit,
		*ast.IntervalLit, *ast.Param:
		return b.bindLiteral(e)
	case *ast.Unary:
		return b.bindUnary(e)
	case *ast.Binary:
		return b.bindBinary(e)
	case *ast.Is:
		return b.bindIs(e)
	case *ast.Between:
		x := b.bindCall(e, "between", e.X, e.Lo, e.Hi)
		return b.negate(x, e.Not)
	case *ast.In:
		return b.bindIn(e)
	case *ast.Call:
		return b.bindFunction(e)
	case *ast.Lambda:
		return b.reportMisplacedLambda(e)
	case *ast.Cast:
		return b.roundToPrecision(e, b.bindCast(e))
	case *ast.Case:
		return b.bindCase(e)
	case *ast.Extract:
		x := b.bind(e.X)
		if x == nil {
			return nil
		}
		return b.newCall(e, []ast.Expr{e, e.X}, "date_part", expr.Constant(e.Part), x)
	case *ast.Exists:
		return b.bindExists(e)
	case *ast.Subquery:
		if e.Array {
			return b.bindArrayQuery(e)
		}
		return b.bindScalarSubquery(e)
	case *ast.AtTimeZone:
		return b.bindAtTimeZone(e)
	case *ast.Index:
		if list := b.singleElementArray(e); list != nil {
			return b.bind(list)
		}
		return b.bindCall(e, "list_extract", e.X, e.I)
	case *ast.ListLit:
		return b.bindCall(e, "list_value", e.Items...)
	case *ast.StructLit:
		return b.bindStruct(e)
	case *ast.Quantified:
		return b.bindQuantified(e)
	case *ast.GroupingKey:
		b.a.errorf(e, "", "%s is only allowed in GROUP BY and AGGREGATE … BY", e.Kind)
	case *ast.Row:
		return b.bindRowValue(e.Span, e.Items)
	case *ast.Star:
		return b.bindStarValue(e)
	case *ast.Comprehension:
		return b.bindComprehension(e)
	case *ast.NamedArgument:
		b.a.errorf(e, "pass the arguments by position", "a named argument is not allowed here")
	default:
		b.a.errorf(e, "", "unknown expression %T", e)
	}
	return nil
}

func (b *exprBinder) bindColumn(n ast.Node, table string, name ast.Name) expr.Expr {
	e, err := b.scope.lookup(table, name.Text)
	if err != nil && b.scope.names != nil {
		if table == "" {
			if x, ok := b.bindAlias(name.Text); ok {
				return x
			}
		}
		if b.scope.names.groups != nil && b.reportUngrouped(n, table, name) {
			return nil
		}
	}
	if err != nil {
		if col, ok := b.a.useOuterColumn(table, name.Text); ok {
			return col.Ref()
		}
		if b.a.hasOuterColumn(table, name.Text) { // the column's definition has already caused an error
			return nil
		}
		if table == "" && !name.Quoted && postgresValues[strings.ToLower(name.Text)] {
			return b.bind(&ast.Call{Span: name.Span, Name: name, Brackets: name.Span})
		}
		if found, ok := b.scope.findSynonym(table, name.Text); ok {
			e, err = found, nil
		}
	}
	switch {
	case err != nil &&
		(b.a.assumeColumn(b.scope, table, name.Text) || len(b.scope.entries) > 0 && b.a.rebindWithKey(name.Text)):
		return nil
	case err != nil && table == "" && len(b.scope.matches("", name.Text)) == 0 && b.wholeRowOf(name) != nil:
		return b.bindStruct(b.wholeRowOf(name))
	case err != nil && (b.a.inLet > 0 || b.a.hasManyErrors()):
		b.a.errorf(n, "", "%s", err)
		return nil
	case err != nil:
		_, hint, _ := b.scope.find(table, name.Text)
		if near := b.a.quotingHint(n, b.scope); near != "" && !name.Quoted {
			hint = near
		} else if table == "" && !name.Quoted && expr.IsFunction(strings.ToLower(name.Text)) &&
			!b.scope.hasCorrection(table, name.Text) {
			hint = "to call the function, add parentheses: " + name.Text + "()"
		} else if b.where == "INTO" || len(b.scope.entries) == 0 && !b.scope.poison && table == "" ||
			name.Quoted && !b.scope.hasCorrection(table, name.Text) {
			b.a.errorf(n, "strings must be enclosed in single quotes: '"+name.Text+"'", "%s", err)
			b.a.markNeedsQuotes()
			return nil
		}
		b.a.errorf(n, hint, "%s", err)
		return nil
	case e.poison:
		return nil
	}
	if b.group != nil {
		return b.reportNotAKey(n.(ast.Expr), e)
	}
	return e.col.Ref()
}

// bindField binds t.a, which is either a column of a table or a field of a STRUCT.
func (b *exprBinder) bindField(e *ast.Field) expr.Expr {
	t, ok := e.X.(*ast.Ref)
	if inner, nested := e.X.(*ast.Field); nested { // a schema-qualified column, as in public.orders.id
		if b.hasTable(inner.Name.Text) && b.isSchema(inner.X) {
			return b.bindColumn(e, inner.Name.Text, e.Name)
		}
	}
	ok = ok && b.findLambdaParameter(t.Name.Text) == nil
	if ok && b.hasTable(t.Name.Text) && !b.isStructField(t.Name.Text, e.Name.Text) {
		return b.bindColumn(e, t.Name.Text, e.Name)
	}
	if ok {
		if _, err := b.scope.lookup("", t.Name.Text); err != nil && !b.a.hasOuterColumn("", t.Name.Text) {
			if b.a.assumeColumn(b.scope, "", t.Name.Text) {
				return nil
			}
			if strings.EqualFold(t.Name.Text, "alias") { // DuckDB's alias.x, which bypasses a column named x
				if x, ok := b.bindAlias(e.Name.Text); ok {
					return x
				}
			}
			hint := b.a.quotingHint(e, b.scope)
			if hint == "" {
				hint = b.tableHint(t.Name.Text)
			}
			b.a.report(errkind.UndefinedColumn, t, hint, "table or column %q does not exist", t.Name.Text)
			return nil
		}
	}
	x := b.bind(e.X)
	if x == nil {
		return nil
	}
	if x.Type().Kind == types.Null {
		return expr.Null(types.NULL)
	}
	if !expr.HasFields(x.Type()) && !x.Type().HoldsJSON {
		b.a.errorf(e, "", "%s has type %s, which has no fields", b.a.nodeText(e.X), x.Type())
		return nil
	}
	if x.Type().Kind == types.Struct && !expr.HasField(x.Type(), e.Name.Text) && b.a.rebindWithKey(e.Name.Text) {
		return nil
	}
	return b.newCall(e, []ast.Expr{e.X, e}, "struct_extract", x, expr.Constant(e.Name.Text))
}

// isStructField reports whether a qualified name such as a.b refers to a struct field. That is the
// case if no table "a" has a column "b", and a struct column "a" has a field "b".
func (b *exprBinder) isStructField(name, field string) bool {
	if _, missing := b.scope.lookup(name, field); missing == nil {
		return false
	}
	e, missing := b.scope.lookup("", name)
	return missing == nil && !e.poison && (e.col.Type.Kind == types.Json || expr.HasField(e.col.Type, field))
}

func (b *exprBinder) tableHint(name string) string {
	var tables []string
	for _, e := range b.scope.entries {
		if e.table != "" {
			tables = append(tables, e.table)
		}
	}
	if near := suggest.Nearest(name, tables); near != "" {
		return fmt.Sprintf("did you mean %s?", near)
	}
	if len(tables) == 0 {
		return "table names go out of scope after TRANSFORM, AGGREGATE and set operations"
	}
	return "the table in scope is " + tables[0]
}

func (b *exprBinder) bindUnary(e *ast.Unary) expr.Expr {
	switch e.Op {
	case "NOT":
		return b.bindCall(e, "not", e.X)
	case "*":
		b.a.errorf(e, "", "*COLUMNS(…) is not allowed in %s", b.where)
		return nil
	case "-":
		if n, ok := e.X.(*ast.NumberLit); ok {
			return b.bindNumber(n, true)
		}
		return b.bindCall(e, "-", e.X)
	}
	x := b.bind(e.X)
	if x != nil && !x.Type().IsNumeric() && x.Type().Kind != types.Null {
		b.a.report(errkind.UndefinedFunction, e, "", "unary + does not support %s", x.Type())
		return nil
	}
	return x
}

// operatorFunctions maps operators to the functions that implement them, where the names differ.
var operatorFunctions = map[string]string{
	"IS DISTINCT FROM": "is_distinct", "^": "pow", "&&": "list_has_any", "@>": "list_has_all", "**": "pow",
	"^@": "starts_with", "<<": "bit_shift_left", ">>": "bit_shift_right",
}

// negatedOperators maps each negated operator to the function that it negates.
var negatedOperators = map[string]string{
	"NOT LIKE": "like", "NOT ILIKE": "ilike", "!~": "~", "IS NOT DISTINCT FROM": "is_distinct",
}

func (b *exprBinder) bindBinary(e *ast.Binary) expr.Expr {
	if x, ok := b.bindDerivedOperator(e); ok {
		return x
	}
	if b.a.rowItems(e.X) != nil || b.a.rowItems(e.Y) != nil {
		return b.bindRowComparison(e)
	}
	if e.Op == "AND" || e.Op == "OR" {
		return b.bindLogic(e)
	}
	if fn, ok := negatedOperators[e.Op]; ok {
		return b.negate(b.bindOperator(e, fn), true)
	}
	if e.Op == "NEAREST" {
		b.a.errorf(e.OpAt, "use ORDER BY abs(a - b) to sort by distance",
			"NEAREST is only allowed in the ON condition of an ASOF JOIN")
		return nil
	}
	if e.Op == "<@" {
		return b.bindOperator(&ast.Binary{Span: e.Span, X: e.Y, Y: e.X}, "list_has_all")
	}
	return b.bindOperator(e, cmp.Or(operatorFunctions[e.Op], strings.ToLower(e.Op)))
}

func (b *exprBinder) bindOperator(e *ast.Binary, fn string) expr.Expr {
	if e.Escape != nil {
		return b.bindCall(e, fn, e.X, e.Y, e.Escape)
	}
	args, ok := b.bindAll([]ast.Expr{e.X, e.Y})
	if !ok {
		return nil
	}
	if e.Op == "&&" && args[0].Type().Kind == types.Bool {
		b.a.errorf(e.OpAt, "write AND", "&& tests whether two lists overlap")
		return nil
	}
	if x, ok := b.bindJSONBOperator(e, args); ok {
		return x
	}
	for i, x := range args { // allow array literals, as in l = '{1,2}'
		if list, is := b.castWrittenValue(&ast.Cast{Span: e.Span, X: e}, x, args[1-i].Type()); is && list != nil {
			args[i] = list
		}
	}
	if fn == "=" || fn == "<>" {
		castTextToNumber(args)
	}
	if b.a.usesPostgresNames() && (fn == "like" || fn == "ilike") && !isPlainPattern(args[1]) {
		args = append(args, expr.Constant(`\`))
	}
	return b.newCall(e, []ast.Expr{e.X, e.Y}, fn, args...)
}

// isPlainPattern reports whether x is a constant LIKE pattern without a backslash, which is
// PostgreSQL's default escape character.
func isPlainPattern(x expr.Expr) bool {
	pattern, ok := x.(*expr.Literal)
	return ok && !strings.Contains(fmt.Sprint(pattern.Value), `\`)
}

// bindLogic binds a chain of ANDs or ORs as one flat expression.
func (b *exprBinder) bindLogic(e *ast.Binary) expr.Expr {
	var parts []ast.Expr
	var x ast.Expr = e
	for {
		bin, ok := x.(*ast.Binary)
		if !ok || bin.Op != e.Op {
			break
		}
		parts = append(parts, bin.Y)
		x = bin.X
	}
	parts = append(parts, x)
	args := make([]expr.Expr, len(parts))
	ok := true
	for i := range parts {
		part := parts[len(parts)-1-i]
		arg := b.bindCondition(part, e.Op)
		ok = ok && arg != nil
		args[i] = arg
	}
	if !ok {
		return nil
	}
	return expr.MustBuild(expr.NewLogic(e.Op == "OR", args...))
}

func (b *exprBinder) negate(x expr.Expr, not bool) expr.Expr {
	if x == nil || !not {
		return x
	}
	return expr.MustBuild(expr.NewNot(x))
}

func (b *exprBinder) bindIs(e *ast.Is) expr.Expr {
	if items := b.a.rowItems(e.X); items != nil && e.What == "NULL" && b.a.env.dialect == postgresDialect {
		var all ast.Expr // the test applies to each element
		for _, item := range items {
			all = conjunction(all, &ast.Is{Span: e.Span, X: item, What: e.What, Not: e.Not})
		}
		return b.bind(all)
	}
	if e.What == "NULL" {
		return b.negate(b.bindCall(e, "is_null", e.X), e.Not)
	}
	x := b.bindCondition(e.X, "IS "+e.What)
	if x == nil {
		return nil
	}
	if e.What == "UNKNOWN" {
		return b.negate(expr.MustCall("is_null", x), e.Not)
	}
	if e.What == "FALSE" {
		x = b.negate(x, true)
	}
	return b.negate(expr.MustBuild(expr.NewCase([]expr.When{{If: x, Then: expr.Constant(true)}}, expr.Constant(false))),
		e.Not)
}

func (b *exprBinder) bindIn(e *ast.In) expr.Expr {
	if items := b.a.rowItems(e.X); len(items) > 1 || items != nil && e.Sub == nil {
		return b.bindRowIn(e)
	}
	if e.Sub != nil {
		return b.bindInSubquery(e)
	}
	x := b.bind(e.X)
	list, ok := b.bindAll(e.List)
	if x == nil || !ok {
		return nil
	}
	operands := append([]expr.Expr{x}, list...)
	compareInDomain("in", operands)
	b.compareAsJSONB("in", operands)
	out, err := expr.NewIn(operands[0], operands[1:], e.Not)
	if err != nil {
		b.reportCallError(e, append([]ast.Expr{e.X}, e.List...), err)
		return nil
	}
	return out
}

// bindStruct binds {a: x, b: y}.
func (b *exprBinder) bindStruct(e *ast.StructLit) expr.Expr {
	names, nodes := make([]string, len(e.Names)), make([]ast.Expr, 0, 2*len(e.Names))
	for i, n := range e.Names {
		names[i] = n.Text
		nodes = append(nodes, e, e.Values[i]) // struct_pack takes a name and a value per field
	}
	values, ok := b.bindAll(e.Values)
	if !ok {
		return nil
	}
	x, err := expr.NewStruct(names, values)
	if err != nil {
		b.reportCallError(e, nodes, err)
		return nil
	}
	return x
}

func (b *exprBinder) bindCast(e *ast.Cast) expr.Expr {
	t, ok := b.a.bindType(e.Type)
	x := b.bind(e.X)
	if !ok || x == nil {
		return nil
	}
	if l, isLiteral := x.(*expr.Literal); isLiteral && t.IsTemporal() {
		if word, _ := l.Value.(string); relativeTime(word) != nil {
			return mustCast(relativeTime(word), t)
		}
	}
	x = b.a.parseJSONFields(b.a.beforeCast(x, t), t)
	if b.a.isAnyNumeric(e.Type, x.Type()) {
		if x.Type().IsInt() && b.a.env.dialect == postgresDialect { // the cast prevents integer division
			return mustCast(x, types.DecimalOf(19, 0))
		}
		return x
	}
	if out, ok := b.castOID(e, x, t); ok {
		return out
	}
	if out, ok := b.castWrittenValue(e, x, t); ok {
		return out
	}
	if out, ok := b.overrideCastToText(e, x, t); ok {
		return out
	}
	convert := expr.NewCast
	if t.Kind == types.Json && x.Type().Kind == types.String {
		convert = func(x expr.Expr, _ types.Type, try bool) (expr.Expr, error) { return expr.ParseJSON(x, try) }
	}
	out, err := convert(x, t, e.Try)
	if err != nil {
		b.reportCallError(e, []ast.Expr{e.X}, err)
		return nil
	}
	return inCatalogType(out, t)
}

func (b *exprBinder) bindCase(e *ast.Case) expr.Expr {
	var operand expr.Expr
	if e.Operand != nil {
		if operand = b.bind(e.Operand); operand == nil {
			return nil
		}
		b.a.reserveCopies(operand, len(e.Whens)-1)
	}
	ok := true
	var whens []expr.When
	for _, w := range e.Whens {
		var cond expr.Expr
		if operand == nil {
			cond = b.bindCondition(w.If, "WHEN")
		} else if v := b.bind(w.If); v != nil {
			cond = b.newCall(w.If, []ast.Expr{e.Operand, w.If}, "=", operand, v)
		}
		then := b.bind(w.Then)
		ok = ok && cond != nil && then != nil
		whens = append(whens, expr.When{If: cond, Then: then})
	}
	var els expr.Expr
	if e.Else != nil {
		els = b.bind(e.Else)
		ok = ok && els != nil
	}
	if !ok {
		return nil
	}
	out, err := expr.NewCase(whens, els)
	if err != nil {
		b.reportCallError(e, nil, err)
		return nil
	}
	return out
}
