package analyze

import (
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/parser/ast"
)

// rewriteIgnoreNulls rewrites f(x IGNORE NULLS) as an aggregate over the rows in which x is not
// NULL. It returns nil after an error.
func (b *exprBinder) rewriteIgnoreNulls(c *ast.Call) ast.Expr {
	name := strings.ToLower(c.Name.Text)
	out := *c
	out.NoNulls = false
	if len(c.Args) == 0 || !expr.IsAggregate(name) && !windowFunctions[name].framed &&
		name != "lag" && name != "lead" || name == "nth_value" {
		b.a.errorf(c, "IGNORE NULLS works with first_value, last_value, lag, lead and aggregate functions",
			"%s does not support IGNORE NULLS", name)
		return nil
	}
	if !expr.IsAggregate(name) && c.Over == nil {
		return &out // binding the call will report the missing OVER
	}
	filled := &ast.Is{Span: c.Span, X: c.Args[0], What: "NULL", Not: true}
	if out.Filter = filled; c.Filter != nil {
		out.Filter = &ast.Binary{Span: c.Span, Op: "AND", X: filled, Y: c.Filter}
	}
	switch name {
	case "first_value":
		out.Name.Text = "first"
	case "last_value":
		out.Name.Text = "last"
	case "lag", "lead":
		return b.rewriteLagIgnoreNulls(c, &out, name)
	}
	return &out
}

// rewriteLagIgnoreNulls rewrites lag as the last non-NULL value before the row, and lead as the
// first non-NULL value after it.
func (b *exprBinder) rewriteLagIgnoreNulls(c, out *ast.Call, name string) ast.Expr {
	if len(c.Args) > 1 {
		if n, ok := c.Args[1].(*ast.NumberLit); !ok || n.Text != "1" {
			b.a.errorf(c.Args[1], "remove the offset", "%s with IGNORE NULLS only supports an offset of 1", name)
			return nil
		}
	}
	over := *c.Over
	one := &ast.NumberLit{Span: c.Span, Text: "1"}
	out.Name.Text, over.Frame = "last", &ast.Frame{
		Unit: "ROWS", Start: &ast.Bound{Kind: "UNBOUNDED PRECEDING"}, End: &ast.Bound{Kind: "PRECEDING", Offset: one},
	}
	if name == "lead" {
		out.Name.Text, over.Frame = "first", &ast.Frame{
			Unit: "ROWS", Start: &ast.Bound{Kind: "FOLLOWING", Offset: one},
			End: &ast.Bound{Kind: "UNBOUNDED FOLLOWING"},
		}
	}
	out.Args, out.Over = c.Args[:1], &over
	if len(c.Args) < 3 {
		return out
	}
	return &ast.Call{
		Span: c.Span, Name: ast.Name{Span: c.Name.Span, Text: "coalesce"}, Args: []ast.Expr{out, c.Args[2]},
	}
}
