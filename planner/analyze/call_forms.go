package analyze

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/parser/ast"
)

// This file reduces method calls and named arguments to plain calls.

// withReceiver rewrites x.f(a) as f(x, a) if x is a value rather than a schema. It returns other
// calls unchanged.
func (b *exprBinder) withReceiver(c *ast.Call) *ast.Call {
	if c.Schema == nil || catalogSchemas[strings.ToLower(c.Schema.Text)] || !b.isValueName(c.Schema.Text) {
		return c
	}
	out := *c
	out.Schema, out.Method = nil, true
	out.Args = append([]ast.Expr{&ast.Ref{Span: c.Schema.Span, Name: *c.Schema}}, c.Args...)
	return &out
}

// isValueName reports whether name is a column, a lambda parameter or an alias.
func (b *exprBinder) isValueName(name string) bool {
	if b.scope.hasColumn(name) || b.scope.isOfGroupedRows(name) || b.findLambdaParameter(name) != nil ||
		b.a.hasOuterColumn("", name) {
		return true
	}
	return b.scope.names != nil && slices.ContainsFunc(b.scope.names.items, func(it *ast.Item) bool {
		return it.Alias != nil && strings.EqualFold(it.Alias.Text, name)
	})
}

func isNamedArgument(e ast.Expr) bool {
	_, ok := e.(*ast.NamedArgument)
	return ok
}

// A parameter is a parameter of a function that accepts named arguments.
type parameter struct {
	name     string
	fallback ast.Expr // value if the argument is omitted; nil if it is required
}

// parametersOf returns the parameters of a function, or nil if they have no names.
func (a *Analyzer) parametersOf(c *ast.Call) (list []parameter) {
	name := strings.ToLower(c.Name.Text)
	if m := a.env.macros.get(name); m != nil {
		for _, p := range m.params {
			list = append(list, parameter{name: p.Name})
		}
		return list
	}
	switch name {
	case "lag", "lead":
		return []parameter{{name: "col"}, {"offset", integerAt(c.Span, 1)}, {"default", &ast.NullLit{Span: c.Span}}}
	case "make_interval":
		for _, unit := range []string{"years", "months", "weeks", "days", "hours", "mins", "secs"} {
			list = append(list, parameter{unit, integerAt(c.Span, 0)})
		}
	}
	return list
}

// withoutNamedArguments returns an equivalent of c that has only positional arguments. It returns
// nil after an error.
func (a *Analyzer) withoutNamedArguments(c *ast.Call) ast.Expr {
	if a.isBuiltinCall(c, "struct_pack") && !hasAggregateSyntax(c) {
		return a.structOfArguments(c)
	}
	parameters := a.parametersOf(c)
	if parameters == nil {
		a.errorf(c, "pass the arguments by position", "%s does not accept named arguments",
			strings.ToLower(c.Name.Text))
		return nil
	}
	first := slices.IndexFunc(c.Args, isNamedArgument)
	out := *c
	out.Args = make([]ast.Expr, max(first, len(parameters)))
	copy(out.Args, c.Args[:first])
	for _, arg := range c.Args[first:] {
		named, ok := arg.(*ast.NamedArgument)
		if !ok {
			a.errorf(arg, "", "a positional argument cannot follow a named argument")
			return nil
		}
		at := slices.IndexFunc(parameters, func(p parameter) bool { return strings.EqualFold(p.name, named.Name.Text) })
		if at < 0 {
			a.errorf(named.Name, "", "%s has no parameter %q", c.Name.Text, named.Name.Text)
			return nil
		}
		if out.Args[at] != nil {
			a.errorf(named.Name, "", "parameter %q is specified more than once", named.Name.Text)
			return nil
		}
		out.Args[at] = named.Value
	}
	for i, p := range parameters {
		if out.Args[i] = cmp.Or(out.Args[i], p.fallback); out.Args[i] == nil {
			a.errorf(c, "", "%s requires a value for parameter %q", c.Name.Text, p.name)
			return nil
		}
	}
	return &out
}

// structOfArguments rewrites struct_pack(a := 1, b) as {a: 1, b: b}.
func (a *Analyzer) structOfArguments(c *ast.Call) ast.Expr {
	out := &ast.StructLit{Span: c.Span}
	for _, arg := range c.Args {
		switch e := arg.(type) {
		case *ast.NamedArgument:
			out.Names, arg = append(out.Names, e.Name), e.Value
		case *ast.Ref:
			out.Names = append(out.Names, e.Name)
		case *ast.Field:
			out.Names = append(out.Names, e.Name)
		default:
			a.errorf(arg, "write name := value", "this argument of struct_pack needs a field name")
			return nil
		}
		out.Values = append(out.Values, arg)
	}
	return out
}

// bindCallForm binds a call that is another way to write a simpler expression. ok is false for a
// plain call.
func (b *exprBinder) bindCallForm(c *ast.Call, name string) (x expr.Expr, ok bool) {
	if method := b.withReceiver(c); method != c {
		return b.bindFunction(method), true
	}
	if name != "unnest" && slices.ContainsFunc(c.Args, isNamedArgument) {
		if plain := b.a.withoutNamedArguments(c); plain != nil {
			return b.bind(plain), true
		}
		return nil, true
	}
	if items := b.a.rowItems(c); items != nil {
		return b.bindRowValue(c.Span, items), true
	}
	switch {
	case b.a.env.macros.get(name) != nil:
	case name == "columns":
		b.a.errorf(c, "", "COLUMNS(…) is not allowed in %s", b.where)
		return nil, true
	case (name == "substring" || name == "substr") && len(c.Args) == 2 && isPatternLiteral(c.Args[1]):
		return b.bindSubstringOfPattern(c), true
	case name == "grouping" || name == "grouping_id":
		return b.bindGrouping(c), true
	case (name == "first_value" || name == "last_value") && len(c.OrderBy) > 0 && c.Over != nil:
		aggregate := *c
		aggregate.Name.Text = strings.TrimSuffix(name, "_value")
		return b.bindFunction(&aggregate), true
	}
	return nil, false
}

// isPatternLiteral reports whether e is a string literal other than the text of a position.
func isPatternLiteral(e ast.Expr) bool {
	s, ok := e.(*ast.StringLit)
	if !ok {
		return false
	}
	_, err := strconv.ParseFloat(strings.TrimSpace(s.Value), 64)
	return err != nil
}

// bindSubstringOfPattern binds PostgreSQL's substring(x FROM 'regular expression'). The result is
// the first group, or the whole match if there are no groups, or NULL if there is no match.
func (b *exprBinder) bindSubstringOfPattern(c *ast.Call) expr.Expr {
	re, err := regexp.Compile(c.Args[1].(*ast.StringLit).Value)
	if err != nil {
		b.a.errorf(c.Args[1], "", "invalid regular expression: %s", err)
		return nil
	}
	matches := callAt(c.Span, "regexp_extract_all", c.Args[0], c.Args[1], integerAt(c.Span, min(1, re.NumSubexp())))
	return b.bindCall(c, "list_extract", matches, integerAt(c.Span, 1))
}

// bindComprehension binds [value FOR x IN list IF condition].
func (b *exprBinder) bindComprehension(e *ast.Comprehension) expr.Expr {
	at := e.Span
	switch {
	case e.If == nil:
		return b.bind(callAt(at, "list_transform", e.List, e.Value))
	case len(e.If.Params) == 1:
		return b.bind(callAt(at, "list_transform", callAt(at, "list_filter", e.List, e.If), e.Value))
	}
	// Filtering first would change the positions. Instead, wrap each value in a list, and let
	// flatten skip the lists that are NULL.
	wrapped := *e.Value
	wrapped.Body = &ast.Case{Span: at, Whens: []ast.CaseWhen{
		{If: e.If.Body, Then: &ast.ListLit{Span: at, Items: []ast.Expr{e.Value.Body}}},
	}}
	return b.bind(callAt(at, "flatten", callAt(at, "list_transform", e.List, &wrapped)))
}
