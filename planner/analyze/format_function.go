package analyze

import (
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// bindFormat binds format(pattern, …) for a literal pattern. It infers from the pattern whether to
// use PostgreSQL or DuckDB syntax.
func (b *exprBinder) bindFormat(c *ast.Call) expr.Expr {
	pattern := c.Args[0].(*ast.StringLit)
	braces, percents := patternSyntaxes(pattern.Value, len(c.Args)-1)
	if braces && !percents {
		return b.bindBraceFormat(c, pattern)
	}
	if braces {
		b.a.warn("the format pattern contains both {} and %s; the arguments replace the % specifiers, as in PostgreSQL")
	}
	return b.bindPercentFormat(c, pattern)
}

// patternSyntaxes reports which syntaxes are consistent with the number of arguments. It checks
// that number against the pattern's braces (DuckDB syntax) and against its %s, %I and %L specifiers
// (PostgreSQL syntax).
func patternSyntaxes(pattern string, args int) (braces, percents bool) {
	if args == 0 || !strings.Contains(pattern, "{") {
		return false, true
	}
	specifiers, valid := 0, true
	for _, rest := range strings.Split(strings.ReplaceAll(pattern, "%%", " "), "%")[1:] {
		if rest == "" || !strings.Contains("sIL", rest[:1]) {
			valid = false
			continue
		}
		specifiers++
	}
	if specifiers == 0 {
		return true, false
	}
	fields, ok := parseBracePattern(pattern)
	used := 0
	for _, f := range fields {
		used = max(used, f.arg+1)
	}
	return ok && used == args, valid && specifiers == args
}

// A braceField is a segment of a DuckDB-style pattern: literal text followed by {arg:spec}. The arg
// field is -1 if there is only text.
type braceField struct {
	text string
	arg  int
	spec string
}

// parseBracePattern splits a pattern into fields. ok is false if a brace is not part of a valid
// field.
func parseBracePattern(pattern string) (fields []braceField, ok bool) {
	for rest, next := pattern, 0; ; {
		at := strings.IndexAny(rest, "{}")
		if at < 0 {
			return append(fields, braceField{text: rest, arg: -1}), true
		}
		if strings.HasPrefix(rest[at+1:], rest[at:at+1]) { // an escaped brace, {{ or }}
			fields, rest = append(fields, braceField{text: rest[:at+1], arg: -1}), rest[at+2:]
			continue
		}
		field, after, closed := strings.Cut(rest[at+1:], "}")
		position, spec, _ := strings.Cut(field, ":")
		i, err := strconv.Atoi(position)
		if position == "" {
			i, err, next = next, nil, next+1
		}
		if rest[at] == '}' || !closed || err != nil || i < 0 {
			return nil, false
		}
		fields, rest = append(fields, braceField{text: rest[:at], arg: i, spec: spec}), after
	}
}

// bindPercentFormat binds format('%s is %I', x, y). A NULL argument for %I makes the result NULL.
// PostgreSQL raises an error instead, but released versions of rainsql accept such an argument.
func (b *exprBinder) bindPercentFormat(c *ast.Call, pattern *ast.StringLit) expr.Expr {
	call := func(name string, args ...ast.Expr) ast.Expr {
		return &ast.Call{Span: c.Span, Name: ast.Name{Span: c.Span, Text: name}, Args: args}
	}
	text := func(s string) ast.Expr { return &ast.StringLit{Span: pattern.Span, Value: s} }
	var parts []ast.Expr // arguments for concat, which skips NULLs
	var result ast.Expr
	add := func(x ast.Expr) {
		if result != nil {
			x = &ast.Binary{Span: c.Span, Op: "||", OpAt: c.Span, X: result, Y: x}
		}
		result = x
	}
	for rest, args := pattern.Value, c.Args[1:]; ; {
		before, after, found := strings.Cut(rest, "%")
		if parts = append(parts, text(before)); !found {
			add(call("concat", parts...))
			return b.bind(result)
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
			add(call("concat", parts...))
			add(call("quote_ident", args[0]))
			parts = nil
		case len(args) > 0 && kind == "L":
			parts = append(parts, call("coalesce", call("quote_literal", args[0]), text("NULL")))
		default:
			b.a.errorf(pattern, "use %s, %I or %L, with one argument for each",
				"format specifier %q is invalid or has no matching argument", "%"+kind)
			return nil
		}
		args = args[1:]
	}
}

// bindBraceFormat binds format('{} is {1:.2f}', x, y). The result is NULL if any formatted value is
// NULL.
func (b *exprBinder) bindBraceFormat(c *ast.Call, pattern *ast.StringLit) expr.Expr {
	args, ok := b.bindAll(c.Args[1:])
	if !ok {
		return nil
	}
	fields, ok := parseBracePattern(pattern.Value)
	if !ok || slices.ContainsFunc(fields, func(f braceField) bool { return f.arg >= len(args) }) {
		b.a.errorf(pattern, "",
			"the format pattern has a brace with no matching argument; write {{ and }} for literal braces")
		return nil
	}
	var out expr.Expr = expr.Constant("")
	for _, f := range fields {
		if out = expr.MustCall("||", out, expr.Constant(f.text)); f.arg < 0 {
			continue
		}
		x := args[f.arg]
		b.a.reserveCopies(x, 1)
		value := formatField(x, f.spec)
		if value == nil {
			b.a.errorf(pattern, "", "format does not support {:%s} for %s; use {}, {:d}, {:,} or {:.2f}",
				f.spec, x.Type())
			return nil
		}
		out = expr.MustCall("||", out, value)
	}
	return out
}

// formatField returns an expression that formats x according to spec, the text after the colon. It
// returns nil if spec is not supported.
func formatField(x expr.Expr, spec string) expr.Expr {
	t := x.Type()
	switch digits, isFixed := strings.CutSuffix(strings.TrimPrefix(spec, "."), "f"); {
	case spec == "", spec == "d" && t.IsInt(), spec == "s" && t.Kind == types.String, t.Kind == types.Null:
		return mustCast(x, types.STRING)
	case (spec == "," || spec == "_") && t.IsInt():
		reversed := expr.MustCall("reverse", mustCast(x, types.STRING))
		grouped := expr.MustCall("regexp_replace", reversed, expr.Constant(`(\d{3})\B`), expr.Constant(`\1`+spec),
			expr.Constant("g"))
		return expr.MustCall("reverse", grouped)
	case isFixed && spec[0] == '.' && t.IsNumeric():
		scale, err := strconv.Atoi(digits)
		if err != nil || scale < 0 || scale > types.MaxPrecision/2 {
			return nil
		}
		const floatDigits = 15
		if t.IsInt() || t.Kind == types.Decimal && t.Precision > floatDigits { // converting to FLOAT would lose digits
			return mustCast(mustCast(x, types.DecimalOf(types.MaxPrecision, scale)), types.STRING)
		}
		return expr.MustCall("format_fixed", mustCast(x, types.FLOAT), expr.Constant(int64(scale)))
	}
	return nil
}
