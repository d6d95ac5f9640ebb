package analyze

import (
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// bindFormat binds format(pattern, …). The pattern shows whether it is PostgreSQL's or DuckDB's.
func (b *exprBinder) bindFormat(c *ast.Call) expr.Expr {
	pattern, ok := c.Args[0].(*ast.StringLit)
	if !ok {
		b.a.errorf(c.Args[0], "join texts with ||", "format takes a pattern in quotes")
		return nil
	}
	hasPercent := strings.Contains(pattern.Value, "%s") || strings.Contains(pattern.Value, "%I") || strings.Contains(pattern.Value, "%L")
	if len(c.Args) > 1 && !hasPercent && strings.Contains(pattern.Value, "{") {
		return b.bindBraceFormat(c, pattern)
	}
	return b.bindPercentFormat(c, pattern)
}

// bindPercentFormat binds format('%s is %I', x, y).
func (b *exprBinder) bindPercentFormat(c *ast.Call, pattern *ast.StringLit) expr.Expr {
	call := func(name string, args ...ast.Expr) ast.Expr {
		return &ast.Call{Span: c.Span, Name: ast.Name{Span: c.Span, Text: name}, Args: args}
	}
	text := func(s string) ast.Expr { return &ast.StringLit{Span: pattern.Span, Value: s} }
	var parts []ast.Expr
	for rest, args := pattern.Value, c.Args[1:]; ; {
		before, after, found := strings.Cut(rest, "%")
		if parts = append(parts, text(before)); !found {
			return b.bind(call("concat", parts...))
		}
		kind := after[:min(1, len(after))]
		rest = after[len(kind):]
		switch {
		case kind == "%":
			parts = append(parts, text("%"))
			continue
		case len(args) > 0 && kind == "s":
			parts = append(parts, args[0])
		case len(args) > 0 && kind == "I":
			parts = append(parts, call("quote_ident", args[0]))
		case len(args) > 0 && kind == "L":
			parts = append(parts, call("coalesce", call("quote_literal", args[0]), text("NULL")))
		default:
			b.a.errorf(pattern, "it has %s, %I and %L, each for one argument", "the pattern has %q, for which there is no argument", "%"+kind)
			return nil
		}
		args = args[1:]
	}
}

// bindBraceFormat binds format('{} is {1:.2f}', x, y). The result is NULL if a value is.
func (b *exprBinder) bindBraceFormat(c *ast.Call, pattern *ast.StringLit) expr.Expr {
	args, ok := b.bindAll(c.Args[1:])
	if !ok {
		return nil
	}
	var out expr.Expr = expr.Constant("")
	add := func(x expr.Expr) { out = expr.MustCall("||", out, x) }
	for rest, next := pattern.Value, 0; ; {
		at := strings.IndexAny(rest, "{}")
		if at < 0 {
			add(expr.Constant(rest))
			return out
		}
		if strings.HasPrefix(rest[at+1:], rest[at:at+1]) { // {{ or }}
			add(expr.Constant(rest[:at+1]))
			rest = rest[at+2:]
			continue
		}
		add(expr.Constant(rest[:at]))
		field, after, closed := strings.Cut(rest[at+1:], "}")
		position, spec, _ := strings.Cut(field, ":")
		i, err := strconv.Atoi(position)
		if position == "" {
			i, err, next = next, nil, next+1
		}
		if rest[at] == '}' || !closed || err != nil || i < 0 || i >= len(args) {
			b.a.errorf(pattern, "", "the pattern of format has a brace that matches no argument; {{ and }} stand for braces")
			return nil
		}
		b.a.reserveCopies(args[i], 1)
		value := formatField(args[i], spec)
		if value == nil {
			b.a.errorf(pattern, "", "format does not support {:%s} for %s; it has {}, {:d}, {:,} and {:.2f}", spec, args[i].Type())
			return nil
		}
		add(value)
		rest = after
	}
}

// formatField returns a value as text according to the specification after the colon, or nil.
func formatField(x expr.Expr, spec string) expr.Expr {
	t := x.Type()
	switch digits, isFixed := strings.CutSuffix(strings.TrimPrefix(spec, "."), "f"); {
	case spec == "", spec == "d" && t.IsInt(), spec == "s" && t.Kind == types.String, t.Kind == types.Null:
		return mustCast(x, types.STRING)
	case (spec == "," || spec == "_") && t.IsInt():
		reversed := expr.MustCall("reverse", mustCast(x, types.STRING))
		grouped := expr.MustCall("regexp_replace", reversed, expr.Constant(`(\d{3})\B`), expr.Constant(`\1`+spec), expr.Constant("g"))
		return expr.MustCall("reverse", grouped)
	case isFixed && spec[0] == '.' && t.IsNumeric(): // rounds the decimal digits half away from zero, like round
		if scale, err := strconv.Atoi(digits); err == nil && scale >= 0 && scale <= types.MaxPrecision/2 {
			return mustCast(mustCast(x, types.DecimalOf(types.MaxPrecision, scale)), types.STRING)
		}
	}
	return nil
}
