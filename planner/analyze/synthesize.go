package analyze

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// These functions build syntax trees for constructs that the binder rewrites as simpler ones.

func callAt(at ast.Span, function string, args ...ast.Expr) *ast.Call {
	return &ast.Call{Span: at, Name: ast.Name{Span: at, Text: function}, Args: args, Brackets: at}
}

func quotedName(at ast.Span, text string) *ast.Name {
	return &ast.Name{Span: at, Text: text, Quoted: true}
}

func integerAt(at ast.Span, n int) ast.Expr { return &ast.NumberLit{Span: at, Text: strconv.Itoa(n)} }

// conjunction returns x AND y. Either operand may be nil.
func conjunction(x, y ast.Expr) ast.Expr {
	if x == nil || y == nil {
		return cmp.Or(x, y)
	}
	return &ast.Binary{Span: spanOf(x), Op: "AND", X: x, Y: y}
}

// placeholder returns a syntax tree node that binds to x, an expression that is already bound.
func (a *Analyzer) placeholder(at ast.Span, x expr.Expr) ast.Expr {
	if a.unfolded == nil {
		a.unfolded = map[*ast.Call]expr.Expr{}
	}
	c := callAt(at, "value "+strconv.Itoa(len(a.unfolded)))
	a.unfolded[c] = x
	return c
}

// typeOf returns the type of e in scope s without reporting errors. It returns the type of NULL if
// e is invalid or needs a plan of its own, as a subquery, an aggregate or a window function does.
func (a *Analyzer) typeOf(e ast.Expr, s *scope) types.Type {
	if x := (&exprBinder{a: a}).bindSilently(e, s); x != nil {
		return x.Type()
	}
	return types.NULL
}

// reserveRepeats accounts for n copies of e, before they are made.
func (a *Analyzer) reserveRepeats(e ast.Expr, n int) {
	size := 0
	ast.Walk(e, func(ast.Expr) bool { size++; return true })
	a.reserveExprNodes(size * n)
}

// findCall returns the first call in e that satisfies the test, or nil.
func findCall(e ast.Expr, test func(*ast.Call) bool) (found *ast.Call) {
	ast.Walk(e, func(e ast.Expr) bool {
		if c, ok := e.(*ast.Call); ok && found == nil && test(c) {
			found = c
		}
		return found == nil
	})
	return found
}

// isBuiltinCall reports whether c calls the given function, and no user-defined function has taken
// that name.
func (a *Analyzer) isBuiltinCall(c *ast.Call, function string) bool {
	return strings.EqualFold(c.Name.Text, function) && a.env.macros.get(function) == nil
}

// hasAggregateSyntax reports whether c has *, DISTINCT, ORDER BY, FILTER or OVER.
func hasAggregateSyntax(c *ast.Call) bool {
	return c.Star || c.Distinct || len(c.OrderBy) > 0 || c.Filter != nil || c.Over != nil || c.NoNulls
}
