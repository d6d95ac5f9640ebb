package analyze

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
)

// bindCall binds arguments and applies a function to them.
func (b *exprBinder) bindCall(n ast.Expr, fn string, args ...ast.Expr) expr.Expr {
	list, ok := b.bindAll(args)
	if !ok {
		return nil
	}
	if strings.EqualFold(fn, "coalesce") && len(list) > 1 { // allow array literals, as in coalesce(l, '{}')
		for i := range list[1:] {
			if x, is := b.castWrittenValue(&ast.Cast{X: n}, list[i+1], list[0].Type()); is && x != nil {
				list[i+1] = x
			}
		}
	}
	return b.newCall(n, args, fn, list...)
}

func (b *exprBinder) newCall(n ast.Expr, args []ast.Expr, fn string, list ...expr.Expr) expr.Expr {
	if x, ok := b.overrideCall(n, fn, list); ok {
		return x
	}
	compareInDomain(fn, list)
	b.compareAsJSONB(fn, list)
	fn, list = adaptToJSONText(b.a.adaptToRowValues(fn, list))
	x, err := expr.NewCall(fn, list...)
	if err != nil {
		b.reportCallError(n, args, err)
		return nil
	}
	return markJSONText(x)
}

// reportCallError reports an error at the offending argument, or at the call if no single argument
// is to blame.
func (b *exprBinder) reportCallError(n ast.Expr, args []ast.Expr, err error) {
	var fe *expr.FuncError
	if !errors.As(err, &fe) {
		b.a.errorf(n, "", "%s", err)
		return
	}
	at := ast.Node(n)
	if c, ok := n.(*ast.Call); ok && fe.Accepts == nil && fe.Err == nil {
		at = c.Name.Span
	}
	if fe.Arg >= 0 && fe.Arg < len(args) {
		at = args[fe.Arg]
	}
	msg, hint := fe.Explain()
	if i := fe.TextForNumber(); i >= 0 && i < len(args) {
		hint = b.numberHint(fe.Fn, args, i, hint)
	}
	hint = cmp.Or(b.parseTextHint(fe, args), hint)
	if fe.Fn == "+" && len(args) == 2 &&
		!slices.ContainsFunc(fe.Args, func(t types.Type) bool { return t.Kind != types.String }) {
		hint = fmt.Sprintf("to concatenate strings, write %s || %s", b.a.nodeText(args[0]), b.a.nodeText(args[1]))
	}
	b.a.report(errkind.Of(err), at, hint, "%s", msg)
}

// numberHint returns a hint for when args[i] is a string but fn expects a number.
func (b *exprBinder) numberHint(fn string, args []ast.Expr, i int, otherwise string) string {
	text := b.a.nodeText(args[i])
	if fn == "=" || fn == "<>" {
		// An equality test usually compares codes or keys, so the user probably meant the number to
		// be a string.
		if n, ok := args[1-i].(*ast.NumberLit); ok {
			return fmt.Sprintf("write '%s' to compare strings, or cast to a number: %s::INT", n.Text, text)
		}
		return otherwise
	}
	return fmt.Sprintf("cast the string to a number: %s::INT; with thousands commas use replace(%[1]s, ',', "+
		"'')::FLOAT, and with decimal commas use replace(replace(%[1]s, '.', ''), ',', '.')::FLOAT", text)
}

func (b *exprBinder) bindFunction(c *ast.Call) expr.Expr {
	name := strings.ToLower(c.Name.Text)
	if x := b.a.unfolded[c]; x != nil {
		return x
	}
	if b.a.outerAggregates.owner[c] != nil {
		return b.bindOuterAggregate(c)
	}
	if x, ok := b.bindCallForm(c, name); ok {
		return x
	}
	if m := b.a.env.macros.get(name); m != nil && b.arguments == nil && (c.Schema == nil || !expr.IsReplaceable(name)) {
		return b.expandMacro(c, m)
	}
	if c.NoNulls {
		if x := b.rewriteIgnoreNulls(c); x != nil {
			return b.bind(x)
		}
		return nil
	}
	switch {
	case name == "unnest" && len(c.Args) > 1:
		b.a.errorf(c, "", "unnest takes exactly one list")
		return nil
	case name == "unnest":
		b.a.errorf(c, "add UNNEST list AS x as an earlier step, and use x here",
			"unnest is only allowed in a SELECT list")
		return nil
	case c.Over != nil:
		return b.bindOver(c)
	case eventWindows[name] != "":
		b.a.errorf(c, "", "%s() is only allowed in BY", name)
		return nil
	case windowFunctions[name].usage != "":
		b.reportMissingOver(c, name)
		return nil
	case expr.IsAggregate(name):
		return b.bindAggregateCall(c)
	case c.Star, c.Distinct, len(c.OrderBy) > 0, c.Filter != nil:
		if !expr.IsFunction(name) {
			break
		}
		b.a.errorf(c, "", "%s is not an aggregate function, so it does not accept *, DISTINCT, ORDER BY or FILTER",
			name)
		return nil
	}
	if args := b.reorderDateArguments(name, c.Args); args != nil {
		return b.bindCall(c, c.Name.Text, args...)
	}
	if l := reduceLambda(name, c.Args); l != nil {
		return b.bindReduce(c, l)
	}
	if expr.TakesLambda(name) && len(c.Args) == 2 {
		if l, ok := c.Args[1].(*ast.Lambda); ok {
			return b.bindLambdaCall(c, l)
		}
	}
	if x, ok := b.bindPostgresOverload(c, name); ok {
		return x
	}
	if !expr.IsFunction(name) { // report an unknown function before any argument errors
		if x, ok := b.bindPostgresFunction(c, name); ok {
			return x
		}
		return b.newCall(c, nil, c.Name.Text)
	}
	return b.bindCall(c, c.Name.Text, c.Args...)
}

// reorderDateArguments converts GoogleSQL-style arguments, as in date_trunc(d, MONTH) and
// date_diff(to, from, DAY), to the native order. It returns nil if no conversion is needed.
func (b *exprBinder) reorderDateArguments(name string, args []ast.Expr) []ast.Expr {
	n := len(args)
	if trunc := name == "date_trunc" ||
		name == "datetrunc"; !(trunc && n == 2 || (name == "date_diff" || name == "datediff") && n == 3) {
		return nil
	}
	if first, ok := args[0].(*ast.Ref); ok && b.isDateUnit(first) { // the first argument is an unquoted date part
		return append([]ast.Expr{&ast.StringLit{Span: first.Span, Value: first.Name.Text}}, args[1:]...)
	}
	unit := ""
	switch e := args[n-1].(type) {
	case *ast.StringLit:
		if n == 2 {
			unit = e.Value
		}
	case *ast.Ref:
		if b.isDateUnit(e) {
			unit = e.Name.Text
		}
	}
	if !expr.IsDatePart(unit) {
		return nil
	}
	start, end := args[n-1].Extent()
	out := []ast.Expr{&ast.StringLit{Span: ast.Span{Pos: start, EndPos: end}, Value: unit}}
	for i := n - 2; i >= 0; i-- {
		out = append(out, args[i])
	}
	return out
}

// isDateUnit reports whether e names a date part rather than a column.
func (b *exprBinder) isDateUnit(e *ast.Ref) bool {
	return !b.scope.hasColumn(e.Name.Text) && !e.Name.Quoted && expr.IsDatePart(e.Name.Text)
}

// bindAtTimeZone binds AT TIME ZONE. It warns about t AT TIME ZONE 'UTC' AT TIME ZONE z if t is a
// TIMESTAMP. In PostgreSQL, that idiom converts a value without a time zone from UTC to z. Here a
// TIMESTAMP already has a time zone, so the idiom shifts it in the opposite direction.
func (b *exprBinder) bindAtTimeZone(e *ast.AtTimeZone) expr.Expr {
	x := b.bindCall(e, "timezone", e.Zone, e.X)
	inner, ok := ast.Unparen(e.X).(*ast.AtTimeZone)
	if ok && x != nil && x.Type().Kind == types.Timestamp && isUTC(inner.Zone) && !isUTC(e.Zone) {
		t, zone := b.a.nodeText(inner.X), b.a.nodeText(e.Zone)
		b.a.warn(fmt.Sprintf("%s is a TIMESTAMP, so AT TIME ZONE 'UTC' AT TIME ZONE %s converts from that zone to "+
			"UTC; to get the local time, write %[1]s AT TIME ZONE %[2]s", t, zone))
	}
	return x
}

func isUTC(zone ast.Expr) bool {
	s, ok := zone.(*ast.StringLit)
	return ok && slices.Contains([]string{"UTC", "GMT", "ETC/UTC"}, strings.ToUpper(s.Value))
}
