package analyze

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/dag/rowpattern"
	"github.com/rainsql/rainsql/planner/logical"
)

// The expressions in MEASURES and DEFINE are bound to expressions over terms (rowpattern.Term). A
// navigation function is distributed over the columns of its argument, so PREV(a * b) becomes
// PREV(a) * PREV(b). The argument is therefore never evaluated for a row that it does not refer to.

// A termKey identifies a term, so that equal terms share a column.
type termKey struct {
	term rowpattern.Term
	arg  int
	agg  string
}

// term returns the column for a term, and adds the term to the node if it is new.
func (m *matchBinder) term(t logical.MatchTerm, typ types.Type) expr.Expr {
	key := termKey{term: t.Term, arg: t.Arg.ID}
	if t.Agg != nil {
		encoded, _ := expr.MarshalAgg(t.Agg) // a bound call can always be encoded
		key.agg = string(encoded)
	}
	col, ok := m.terms[key]
	if !ok {
		col = m.a.newColumn(m.termName(t), typ)
		t.Column, m.terms[key], m.termsAt[col.ID] = col, col, len(m.node.Terms)
		m.node.Terms = append(m.node.Terms, t)
	}
	return col.Ref()
}

// termName returns the name that EXPLAIN shows. The name must identify the term, because it is part
// of the description of a stream's state.
func (m *matchBinder) termName(t logical.MatchTerm) string {
	nav, set := t.Term, m.node.Search.Sets[t.Term.Set].Name
	name := strings.ReplaceAll(string(nav.Kind), " ", "_") + "(" + set + ")"
	switch {
	case t.Agg != nil && set != "":
		name = expr.AggString(t.Agg) + " of " + set
	case t.Agg != nil:
		name = expr.AggString(t.Agg)
	case nav.Kind == rowpattern.Value:
		name = strings.TrimPrefix(set+"."+t.Arg.Name, ".")
	}
	if nav.First {
		name = fmt.Sprintf("first(%s, %d)", name, nav.Offset)
	} else if nav.Offset > 0 {
		name = fmt.Sprintf("last(%s, %d)", name, nav.Offset)
	}
	if nav.Final {
		name = "final " + name
	}
	if nav.Shift < 0 {
		return fmt.Sprintf("prev(%s, %d)", name, -nav.Shift)
	} else if nav.Shift > 0 {
		return fmt.Sprintf("next(%s, %d)", name, nav.Shift)
	}
	return name
}

// navigate replaces the input columns and the classifier in x by their values at the given row.
func (m *matchBinder) navigate(x expr.Expr, nav rowpattern.Term) expr.Expr {
	return expr.Rewrite(x, func(e expr.Expr) expr.Expr {
		switch c, ok := e.(*expr.Column); {
		case ok && c.ID == m.node.Classifier.ID:
			nav.Kind = rowpattern.Classifier
			return m.term(logical.MatchTerm{Term: nav}, c.T)
		case ok && m.input[c.ID]:
			nav.Kind = rowpattern.Value
			return m.term(logical.MatchTerm{Term: nav, Arg: logical.Column{ID: c.ID, Name: c.Name, Type: c.T}}, c.T)
		}
		return e
	})
}

// bindExpr binds a measure or a condition. It returns nil after an error.
func (m *matchBinder) bindExpr(t *boundTable, e ast.Expr, where string) (x expr.Expr) {
	b := &exprBinder{a: m.a, table: t, scope: t.scope, where: where, match: m}
	if m.defining >= 0 {
		x = b.bindCondition(e, where)
	} else {
		x = b.bind(e)
	}
	if x == nil || m.rejectOuterColumns(e, x) {
		return nil
	}
	return m.navigate(x, rowpattern.Term{})
}

func (m *matchBinder) rejectOuterColumns(at ast.Node, x expr.Expr) bool {
	found := slices.ContainsFunc(expr.Columns(x), m.a.isOuterColumn)
	if found {
		m.a.report(errkind.Unsupported, at, "", "MATCH_RECOGNIZE cannot refer to a column of an outer query")
	}
	return found
}

// bindNode binds the expressions that have a special meaning in MEASURES and DEFINE. It returns
// false for all others.
func (m *matchBinder) bindNode(b *exprBinder, e ast.Expr) (expr.Expr, bool) {
	isSubquery := false
	switch e := e.(type) {
	case *ast.Field:
		return m.bindQualified(b, e)
	case *ast.Call:
		return m.bindCall(b, e)
	case *ast.Exists, *ast.Subquery:
		isSubquery = true
	case *ast.In:
		isSubquery = e.Sub != nil
	case *ast.Quantified:
		isSubquery = e.Sub != nil
	}
	if isSubquery {
		m.a.report(errkind.Unsupported, e, "",
			"a subquery is not supported in %s; compute it as a column before MATCH_RECOGNIZE", b.where)
	}
	return nil, isSubquery
}

// bindQualified binds v.column, where v is a pattern variable.
func (m *matchBinder) bindQualified(b *exprBinder, e *ast.Field) (expr.Expr, bool) {
	ref, ok := e.X.(*ast.Ref)
	if !ok || b.findLambdaParameter(ref.Name.Text) != nil {
		return nil, false
	}
	set, ok := m.lookupSet(&ref.Name)
	if !ok {
		if b.hasTable(ref.Name.Text) || b.scope.hasColumn(ref.Name.Text) {
			return nil, false
		}
		m.findSet(&ref.Name)
		return nil, true
	}
	x := b.bindColumn(e, "", e.Name)
	if x == nil {
		return nil, true
	}
	return m.navigate(x, rowpattern.Term{Set: set}), true
}

func isNavigation(name string) bool {
	return name == "prev" || name == "next" || name == "first" || name == "last"
}

func (m *matchBinder) bindCall(b *exprBinder, c *ast.Call) (expr.Expr, bool) {
	name := strings.ToLower(c.Name.Text)
	isAggregate := !isNavigation(name) && expr.IsAggregate(name) && m.a.env.macros.get(name) == nil
	isSpecial := isNavigation(name) || name == "classifier" || name == "match_number" || name == "match_rowtime"
	switch {
	case c.Over != nil || !isSpecial && !isAggregate && windowFunctions[name].usage != "":
		m.a.report(errkind.Unsupported, c, "",
			"a window function is not allowed in %s; use PREV, NEXT, FIRST or LAST", b.where)
	case c.Semantics != "" && !isAggregate && name != "first" && name != "last":
		m.a.errorf(c, "", "%s applies only to FIRST, LAST and aggregate functions", c.Semantics)
	case c.Semantics == "FINAL" && m.defining >= 0:
		m.a.errorf(c, "", "FINAL is not allowed in DEFINE, because the match is not complete yet")
	case !isSpecial && !isAggregate:
		return nil, false
	case isSpecial && (c.Star || c.Distinct || len(c.OrderBy) > 0 || c.Filter != nil), c.NoNulls:
		m.a.errorf(c, "", "%s does not accept this modifier in MATCH_RECOGNIZE", name)
	case name == "classifier":
		return m.bindClassifier(c), true
	case m.inside != "":
		m.a.errorf(c, "", "%s cannot be nested in %s; only FIRST or LAST can be nested, directly in PREV or NEXT",
			name, m.inside)
	case isAggregate:
		return m.bindAggregate(b, c), true
	case isNavigation(name):
		return m.bindNavigation(b, c), true
	case len(c.Args) > 0:
		m.a.errorf(c, "", "%s takes no arguments", name)
	case name == "match_number":
		return m.term(logical.MatchTerm{Term: rowpattern.Term{Kind: rowpattern.MatchNumber}}, types.INT), true
	case len(m.node.Order) == 0 || !m.node.Order[0].Column.Type.HasClock():
		m.a.errorf(c, "", "match_rowtime requires the first ORDER BY key to be a timestamp")
	default:
		return m.navigate(m.node.Order[0].Column.Ref(), rowpattern.Term{Final: m.defining < 0}), true
	}
	return nil, true
}

func (m *matchBinder) bindClassifier(c *ast.Call) expr.Expr {
	if len(c.Args) == 0 {
		return m.node.Classifier.Ref()
	}
	ref, ok := c.Args[0].(*ast.Ref)
	if !ok || len(c.Args) > 1 {
		m.a.errorf(c, "", "classifier takes no arguments, or the name of a pattern variable or subset")
		return nil
	}
	set, ok := m.findSet(&ref.Name)
	if !ok {
		return nil
	}
	return m.navigate(m.node.Classifier.Ref(), rowpattern.Term{Set: set})
}

// A rowArgument converts the arguments of a navigation or aggregate function to expressions over a
// single row, and collects the variable sets that qualify their columns.
type rowArgument struct {
	m    *matchBinder
	sets []int
}

func (r *rowArgument) unqualify(x expr.Expr) expr.Expr {
	return expr.Rewrite(x, func(e expr.Expr) expr.Expr {
		c, ok := e.(*expr.Column)
		if !ok {
			return e
		}
		at, isTerm := r.m.termsAt[c.ID]
		if !isTerm {
			if r.m.input[c.ID] || c.ID == r.m.node.Classifier.ID {
				r.sets = append(r.sets, rowpattern.Universal)
			}
			return e
		}
		t := r.m.node.Terms[at]
		if r.sets = append(r.sets, t.Term.Set); t.Term.Kind == rowpattern.Classifier {
			return r.m.node.Classifier.Ref()
		}
		return t.Arg.Ref()
	})
}

// set returns the single variable set that the arguments of c refer to.
func (r *rowArgument) set(c *ast.Call) (int, bool) {
	switch sets := slices.Compact(r.sets); len(sets) {
	case 0:
		return rowpattern.Universal, true
	case 1:
		return sets[0], true
	}
	r.m.a.errorf(c, "", "all columns in the arguments of %s must be qualified by the same pattern variable",
		strings.ToLower(c.Name.Text))
	return 0, false
}

// navigationOffset returns the second argument of a navigation function, or the default.
func (m *matchBinder) navigationOffset(c *ast.Call, otherwise int) (int, bool) {
	name := strings.ToLower(c.Name.Text)
	if len(c.Args) == 1 {
		return otherwise, true
	} else if len(c.Args) != 2 {
		m.a.errorf(c, "", "%s takes an expression and an optional offset", name)
		return 0, false
	}
	n, ok := m.a.parseInteger(c.Args[1], "the offset of "+name)
	if ok && (n < 0 || n > rowpattern.MaxOffset) {
		m.a.errorf(c.Args[1], "", "the offset of %s must be between 0 and %d", name, rowpattern.MaxOffset)
		return 0, false
	}
	return int(n), ok
}

func (m *matchBinder) bindNavigation(b *exprBinder, c *ast.Call) expr.Expr {
	name := strings.ToLower(c.Name.Text)
	if name == "first" || name == "last" {
		offset, ok := m.navigationOffset(c, 0)
		if !ok {
			return nil
		}
		return m.bindAtRow(b, c, rowpattern.Term{First: name == "first", Offset: offset, Final: c.Semantics == "FINAL"})
	}
	shift, ok := m.navigationOffset(c, 1)
	if !ok {
		return nil
	}
	if name == "prev" {
		shift = -shift
	}
	inner, ok := ast.Unparen(c.Args[0]).(*ast.Call)
	if !ok || !strings.EqualFold(inner.Name.Text, "first") && !strings.EqualFold(inner.Name.Text, "last") {
		return m.bindAtRow(b, c, rowpattern.Term{Shift: shift})
	}
	x := b.bind(inner)
	if x == nil {
		return nil
	}
	return expr.Rewrite(x, func(e expr.Expr) expr.Expr {
		if col, ok := e.(*expr.Column); ok {
			if at, isTerm := m.termsAt[col.ID]; isTerm {
				t := m.node.Terms[at]
				t.Term.Shift = shift
				return m.term(t, col.T)
			}
		}
		return e
	})
}

// bindAtRow binds the first argument of c, evaluated at the row that nav selects.
func (m *matchBinder) bindAtRow(b *exprBinder, c *ast.Call, nav rowpattern.Term) expr.Expr {
	m.inside = strings.ToLower(c.Name.Text)
	x := b.bind(c.Args[0])
	if m.inside = ""; x == nil {
		return nil
	}
	arg, ok := &rowArgument{m: m}, false
	x = arg.unqualify(x)
	if nav.Set, ok = arg.set(c); !ok {
		return nil
	}
	if _, isColumn := x.(*expr.Column); isColumn {
		return m.navigate(x, nav)
	}
	// If the row does not exist, the result is NULL even for an argument such as coalesce(a, 0).
	nav.Kind = rowpattern.Exists
	exists := m.term(logical.MatchTerm{Term: nav}, types.BOOL)
	return expr.MustBuild(expr.NewCase([]expr.When{{If: exists, Then: m.navigate(x, nav)}}, nil))
}

func (m *matchBinder) bindAggregate(b *exprBinder, c *ast.Call) expr.Expr {
	if b.rejectInLambda(c) {
		return nil
	}
	m.inside = strings.ToLower(c.Name.Text)
	call := b.newAggCall(c, b)
	if m.inside = ""; call == nil {
		return nil
	}
	arg := &rowArgument{m: m}
	if c.StarOf != nil {
		set, _ := m.findSet(c.StarOf)
		arg.sets = []int{set}
	}
	call = call.Rewrite(arg.unqualify)
	set, ok := arg.set(c)
	if !ok || slices.ContainsFunc(call.Exprs(), func(e expr.Expr) bool { return m.rejectOuterColumns(c, e) }) {
		return nil
	}
	term := func(call *expr.AggCall) expr.Expr {
		nav := rowpattern.Term{Kind: rowpattern.Aggregate, Set: set, Final: c.Semantics == "FINAL"}
		return m.term(logical.MatchTerm{Term: nav, Agg: call}, call.T)
	}
	switch {
	case m.defining < 0:
		return term(call)
	case slices.ContainsFunc(call.Exprs(), func(e expr.Expr) bool {
		return expr.Volatile(e) || slices.Contains(expr.Columns(e), m.node.Classifier.ID)
	}):
		m.a.report(errkind.Unsupported, c, "", "an aggregate in DEFINE cannot use classifier() or a volatile function")
		return nil
	case dag.IsRunningAggregate(call):
		return term(call)
	case call.Fn == "avg" && !call.Distinct && call.Args[0].Type().IsNumeric():
		sum := term(expr.MustAggregate("sum", call.Filter, call.Args[0]))
		count := term(expr.MustAggregate("count", call.Filter, call.Args[0]))
		return expr.MustCall("/", expr.MustBuild(expr.NewCast(sum, types.FLOAT, false)), count)
	}
	m.a.report(errkind.Unsupported, c, "",
		"DEFINE supports only the aggregates count, min, max, sum and avg, without DISTINCT; "+
			"sum and avg require numbers")
	return nil
}
