package analyze

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
)

// bindDerivedOperator binds the operators that are defined in terms of functions. ok is false for
// all other operators.
func (b *exprBinder) bindDerivedOperator(e *ast.Binary) (x expr.Expr, ok bool) {
	op, not := strings.CutPrefix(e.Op, "NOT ")
	switch op {
	case "SIMILAR TO":
		x = b.bindSimilarTo(e)
	case "GLOB":
		x = b.bindGlob(e)
	case "IN":
		x = b.bindInValue(e)
	case "OVERLAPS":
		x = b.bindOverlaps(e)
	case "#>", "#>>", "?":
		x = b.bindJSONOperator(e)
	default:
		return nil, false
	}
	return b.negate(x, not), true
}

// bindSimilarTo binds SIMILAR TO. Its pattern is a regular expression, as in DuckDB, except in the
// PostgreSQL dialect or with ESCAPE, which DuckDB does not accept. There it is an SQL pattern.
func (b *exprBinder) bindSimilarTo(e *ast.Binary) expr.Expr {
	pattern := e.Y
	if e.Escape != nil {
		pattern = callAt(e.Span, "similar_to_regexp", e.Y, e.Escape)
	} else if b.a.env.dialect == postgresDialect {
		pattern = callAt(e.Span, "similar_to_regexp", e.Y)
	}
	return b.bindCall(e, "regexp_full_match", e.X, pattern)
}

func (b *exprBinder) bindGlob(e *ast.Binary) expr.Expr {
	x := b.bind(e.X)
	pattern, ok := b.bindConstant(e.Y, "the pattern of GLOB")
	if x == nil || !ok {
		return nil
	}
	if glob, isString := pattern.Value.(string); isString && pattern.T.Kind == types.String {
		return b.newCall(e, []ast.Expr{e.X, e.Y}, "regexp_full_match", x, expr.Constant(globRegexp(glob)))
	}
	return b.newCall(e, []ast.Expr{e.X, e.Y}, "regexp_full_match", x, pattern)
}

// globRegexp converts a GLOB pattern to a regular expression. As in DuckDB, a malformed pattern
// matches nothing.
func globRegexp(glob string) string {
	const nothing = `[^\x00-\x{10FFFF}]`
	out := []string{"(?s)"}
	for rest := []rune(glob); len(rest) > 0; {
		part, n := regexp.QuoteMeta(string(rest[0])), 1
		switch rest[0] {
		case '*':
			part = ".*"
		case '?':
			part = "."
		case '\\':
			if len(rest) == 1 {
				return nothing
			}
			part, n = regexp.QuoteMeta(string(rest[1])), 2
		case '[':
			if part, n = globClass(rest); n == 0 {
				return nothing
			}
		}
		out, rest = append(out, part), rest[n:]
	}
	return strings.Join(out, "")
}

// globClass converts the character class at the start of glob, and returns its length in the glob.
// The length is 0 if the class is not closed.
func globClass(glob []rune) (class string, n int) {
	class, n = "[", 1
	if n < len(glob) && glob[n] == '!' {
		class, n = "[^", 2
	}
	class += `\P{Any}` // keeps the class valid if all of its ranges are empty
	for first := n; n < len(glob); n++ {
		lo, hi := glob[n], glob[n]
		if lo == ']' && n > first {
			return class + "]", n + 1
		}
		if n+2 < len(glob) && glob[n+1] == '-' && glob[n+2] != ']' {
			hi, n = glob[n+2], n+2
		}
		if lo <= hi {
			class += fmt.Sprintf(`\x{%x}-\x{%x}`, lo, hi)
		}
	}
	return "", 0
}

// bindInValue binds x IN y, where y is a list or a string rather than a parenthesized list of
// values.
func (b *exprBinder) bindInValue(e *ast.Binary) expr.Expr {
	if r, ok := e.Y.(*ast.Ref); ok && !b.isValueName(r.Name.Text) && len(b.scope.matches("", r.Name.Text)) == 0 {
		b.a.report(errkind.UndefinedColumn, r, "to search a table, write IN (FROM "+b.a.nodeText(r)+")", "%s",
			b.scope.missingColumnMessage("", r.Name.Text))
		return nil
	}
	args, ok := b.bindAll([]ast.Expr{e.Y, e.X})
	if !ok {
		return nil
	}
	function := "list_contains"
	if t := args[0].Type(); t.Kind == types.String {
		function = "contains"
	} else if isRowType(t) {
		args[0] = b.newCall(e, nil, "list_value", fieldsOf(args[0])...)
	}
	if args[0] == nil {
		return nil
	}
	return b.newCall(e, []ast.Expr{e.Y, e.X}, function, args...)
}

// overlapsBody is the standard's definition of OVERLAPS for the periods [$1, $2) and [$3, $4).
const overlapsBody = `CASE WHEN $1 > $3 THEN $1 < $4 OR $2 < $4 WHEN $1 < $3 THEN $3 < $2 OR $4 < $2
	WHEN $1 = $3 AND $2 IS NOT NULL AND $4 IS NOT NULL THEN true END`

// bindOverlaps binds (start, end) OVERLAPS (start, end). Each end may also be a length, and may
// come before its start.
func (b *exprBinder) bindOverlaps(e *ast.Binary) expr.Expr {
	var bounds []expr.Expr
	for _, period := range []ast.Expr{e.X, e.Y} {
		items := b.a.rowItems(period)
		if len(items) != 2 {
			b.a.errorf(period, "write (start, end) OVERLAPS (start, end)", "OVERLAPS requires two values on each side")
			return nil
		}
		ends, ok := b.bindAll(items)
		if ok && ends[1].Type().Kind == types.Interval {
			ends[1] = b.newCall(e, items, "+", ends...)
		}
		if !ok || ends[1] == nil {
			return nil
		}
		for _, body := range []string{"least($1, $2)", "CASE WHEN $1 <= $2 THEN $2 WHEN $1 > $2 THEN $1 END"} {
			bound := b.bindBuiltinBody(e, body, ends)
			if bound == nil {
				return nil
			}
			bounds = append(bounds, bound)
		}
	}
	return b.bindBuiltinBody(e, overlapsBody, bounds)
}

// bindJSONOperator binds PostgreSQL's j #> path, j #>> path and j ? key.
func (b *exprBinder) bindJSONOperator(e *ast.Binary) expr.Expr {
	body, y := "jsonb_extract_path($1, $2::STRING[])", e.Y
	switch e.Op {
	case "#>>":
		body = "jsonb_extract_path_text($1, $2::STRING[])"
	case "?":
		body = `CASE json_type($1) WHEN 'OBJECT' THEN list_contains(json_keys($1), $2)
			WHEN 'ARRAY' THEN list_contains(json_extract($1, '$[*]'), to_json($2))
			WHEN 'VARCHAR' THEN json_extract_string($1, '$') = $2 ELSE json_type($1) <> json_type($1) END`
	}
	if _, isString := y.(*ast.StringLit); isString && e.Op != "?" {
		y = &ast.Cast{Span: spanOf(y), X: y, Type: &ast.TypeName{Span: spanOf(y), Text: "STRING[]"}}
	}
	args, ok := b.bindAll([]ast.Expr{e.X, y})
	if !ok {
		return nil
	}
	return b.bindBuiltinBody(e, body, args)
}

// castTextToNumber prepares an equality between a string and a number, neither of them a constant,
// by casting the string to a number. With a constant, the comparison stays an error, because the
// constant was probably meant to be a string.
func castTextToNumber(args []expr.Expr) {
	for i, x := range args {
		other := args[1-i]
		if x.Type().Kind == types.String && other.Type().IsNumeric() && !expr.IsConstant(x) && !expr.IsConstant(other) {
			if t, ok := textComparisonType(other.Type()); ok {
				args[i], args[1-i] = mustCast(x, t), mustCast(other, t)
			}
			return
		}
	}
}

// textComparisonType returns the type in which a string is compared with a number. A cast to the
// number's own type would round the string, so that '1.5' would equal 2. ok is false for a DECIMAL
// that has no room for more decimal places.
func textComparisonType(number types.Type) (t types.Type, ok bool) {
	const integerDigits, minExtraPlaces = 19, 9
	if number.IsFloat() {
		return number, true
	}
	scale := types.MaxPrecision - max(integerDigits, number.Precision-number.Scale)
	return types.DecimalOf(types.MaxPrecision, scale), scale >= number.Scale+minExtraPlaces
}

// joinKeyType is like types.ComparisonType for the two columns of a USING key, but compares a
// string with a number as castTextToNumber does.
func joinKeyType(left, right types.Type) (types.Type, bool) {
	switch {
	case left.Kind == types.String && right.IsNumeric():
		return textComparisonType(right)
	case right.Kind == types.String && left.IsNumeric():
		return textComparisonType(left)
	}
	return types.ComparisonType(left, right)
}
