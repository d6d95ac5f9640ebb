package analyze

import (
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

var quantileFunctions = []string{
	"quantile", "quantile_cont", "quantile_disc", "percentile_cont", "percentile_disc", "approx_quantile",
}

// fractionsOf returns the fractions of a call such as quantile_cont(x, [0.25, 0.75]). It returns
// nil for any other call.
func (a *Analyzer) fractionsOf(c *ast.Call) []ast.Expr {
	isCalled := func(function string) bool { return a.isBuiltinCall(c, function) }
	if len(c.Args) != 2 || !slices.ContainsFunc(quantileFunctions, isCalled) {
		return nil
	}
	list := ast.Unparen(c.Args[1])
	if cast, ok := list.(*ast.Cast); ok { // the fractions are converted to FLOAT in any case
		list = ast.Unparen(cast.X)
	}
	switch list := list.(type) {
	case *ast.ListLit:
		return list.Items
	case *ast.Index: // ARRAY[x]
		if r, ok := list.X.(*ast.Ref); ok && strings.EqualFold(r.Name.Text, "array") {
			return []ast.Expr{list.I}
		}
	}
	return nil
}

// withQuantileLists replaces each quantile that has a list of fractions with a list of quantiles.
// It returns e itself if there is none.
func (x *expander) withQuantileLists(e ast.Expr) ast.Expr {
	if findCall(e, func(c *ast.Call) bool { return x.a.fractionsOf(c) != nil }) == nil {
		return e
	}
	return ast.Rewrite(e, func(e ast.Expr) ast.Expr {
		c, ok := e.(*ast.Call)
		if !ok || x.a.fractionsOf(c) == nil {
			return e
		}
		x.a.reserveRepeats(c.Args[0], len(x.a.fractionsOf(c))+1)
		list := &ast.ListLit{Span: c.Span}
		for _, fraction := range x.a.fractionsOf(c) {
			list.Items = append(list.Items, x.quantile(*c, fraction))
		}
		count := *c
		count.Name.Text, count.Args, count.OrderBy = "count", c.Args[:1], nil
		hasValues := &ast.Binary{Span: c.Span, Op: ">", X: &count, Y: integerAt(c.Span, 0)}
		return &ast.Case{Span: c.Span, Whens: []ast.CaseWhen{{If: hasValues, Then: list}}}
	})
}

// quantile returns the element of a list of quantiles for one fraction. As in DuckDB, interpolating
// between DECIMAL values truncates the result to their scale.
func (x *expander) quantile(c ast.Call, fraction ast.Expr) ast.Expr {
	at, value := c.Span, c.Args[0]
	c.Args = []ast.Expr{value, fraction}
	t := x.a.typeOf(value, x.rows)
	if t.Kind != types.Decimal || x.a.env.dialect == postgresDialect ||
		!strings.HasSuffix(strings.ToLower(c.Name.Text), "_cont") {
		return &c
	}
	cast := func(e ast.Expr, to types.Type) ast.Expr {
		return &ast.Cast{Span: at, X: e, Type: &ast.TypeName{Span: at, Text: to.String()}}
	}
	unit := &ast.NumberLit{Span: at, Text: "1e" + strconv.Itoa(t.Scale)}
	c.Args[0] = callAt(at, "round", &ast.Binary{Span: at, Op: "*", X: value, Y: unit})
	return cast(&ast.Binary{Span: at, Op: "/", X: callAt(at, "trunc", &c), Y: unit}, t)
}
