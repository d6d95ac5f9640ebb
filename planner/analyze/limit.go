package analyze

import (
	"math"
	"strconv"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// bindRowCount evaluates the argument of LIMIT or OFFSET. It returns the fallback value for ALL and
// NULL.
func (a *Analyzer) bindRowCount(t *boundTable, e ast.Expr, what string, fallback int64) (int64, bool) {
	if e == nil || what == "LIMIT" && isWordAll(e) {
		return fallback, true
	}
	if p, ok := e.(*ast.Param); ok && a.Typed.isNull(p.Name) {
		return fallback, true
	}
	if isLiteralText(e) {
		return a.parseInteger(e, what)
	}
	// The value is needed during planning, so it cannot refer to any column.
	outer := a.outer
	a.outer = make([]*outerTable, len(outer))
	for i := range outer {
		a.outer[i] = &outerTable{scope: &scope{}}
	}
	defer func() { a.outer = outer }()
	row, errs := &boundTable{node: &logical.Values{Rows: 1}, scope: &scope{}}, len(a.diags.List)
	x := a.bind(row, e, what)
	if x == nil || len(a.diags.List) > errs {
		return 0, false
	}
	if !x.Type().IsNumeric() && x.Type().Kind != types.Null && x.Type().Kind != types.String {
		a.report(errkind.TypeMismatch, e, "", "%s must be an integer, not %s", what, x.Type())
		return 0, false
	}
	if x = mustCast(x, types.INT); !expr.IsConstant(x) {
		return a.queryRowCount(t, row, x, e, fallback)
	}
	folded, err := expr.Fold(a.ctx, x)
	if err != nil {
		a.errorf(e, "", "%s", err)
		return 0, false
	}
	if l, ok := folded.(*expr.Literal); ok && l.Value != nil {
		return l.Value.(int64), true
	}
	return fallback, true
}

// isLiteralText reports whether e is a single literal other than NULL, a parameter or a word.
func isLiteralText(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.StringLit, *ast.NumberLit, *ast.UnitLit, *ast.BoolLit, *ast.Ref, *ast.IntervalLit, *ast.Param:
		return true
	case *ast.Cast:
		return isLiteralText(e.X)
	case *ast.Paren:
		return isLiteralText(e.X)
	}
	return isNumberLiteral(e)
}

// queryRowCount runs a query to evaluate x, a row count that contains a subquery, over the single
// row of its input. The count applies to t.
func (a *Analyzer) queryRowCount(t, input *boundTable, x expr.Expr, at ast.Expr, fallback int64) (int64, bool) {
	const what, hint = "a computed LIMIT or OFFSET", "write a number"
	if !a.requireBounded(t, at, what, hint) || !a.requireBounded(input, at, what, hint) {
		return 0, false
	}
	if a.defers || a.Typed.areUnknown() {
		return fallback, true
	}
	_, item, _ := a.columnFor("count", x)
	input.node = newProject(input.node, []logical.Item{item})
	input.scope = &scope{entries: []scopeEntry{{name: "count", col: item.Column}}}
	rows, ok := a.queryRows(input, at, &textRows{types: []types.Type{types.INT}})
	if !ok || len(rows) == 0 || rows[0][0] == nil {
		return fallback, ok
	}
	n, err := strconv.ParseInt(*rows[0][0], 10, 64)
	return n, err == nil
}

// bindLimitWithTies keeps n rows after the offset, and all later rows that tie with the last one.
func (a *Analyzer) bindLimitWithTies(t *boundTable, v *ast.Limit, n, offset int64) {
	node := t.node
	if before, ok := node.(*logical.Limit); ok && before.Count == math.MaxInt64 && offset == 0 { // a preceding OFFSET
		node, offset = before.Input, before.Offset
	}
	sort, ok := node.(*logical.Sort)
	if !ok && !t.scope.poison {
		a.errorf(v, "", "WITH TIES must directly follow ORDER BY")
	}
	if !ok || !a.requireBounded(t, v, "WITH TIES", "use QUALIFY rank() OVER (ORDER BY …) <= n") {
		return
	}
	if n == 0 {
		t.node = &logical.Limit{Input: sort}
		return
	}
	rank := logical.WindowItem{Column: a.newColumn("rank", types.INT), Fn: "rank"}
	ranked := &logical.Window{Input: sort.Input, Order: sort.Keys, Items: []logical.WindowItem{rank}}
	last := expr.Constant(offset + min(n, math.MaxInt64-offset))
	kept := &logical.Filter{Input: ranked, Cond: expr.MustCall("<=", rank.Ref(), last)}
	t.node = &logical.Limit{Input: &logical.Sort{Input: kept, Keys: sort.Keys}, Count: math.MaxInt64, Offset: offset}
}
