package analyze

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// expandRowComparison rewrites a comparison of two rows as comparisons of their elements. It
// returns nil after an error.
func (b *exprBinder) expandRowComparison(e *ast.Binary) ast.Expr {
	x, y := b.a.rowItems(e.X), b.a.rowItems(e.Y)
	if len(x) != len(y) {
		b.a.report(errkind.TypeMismatch, e, "", "cannot compare rows with different numbers of values: %d and %d",
			max(len(x), 1), max(len(y), 1))
		return nil
	}
	pair := func(op string, i int) ast.Expr {
		return &ast.Binary{Span: e.Span, Op: op, OpAt: e.OpAt, X: x[i], Y: y[i]}
	}
	join := func(op string, a, b ast.Expr) ast.Expr {
		return &ast.Paren{Span: e.Span, X: &ast.Binary{Span: e.Span, Op: op, OpAt: e.OpAt, X: a, Y: b}}
	}
	last := len(x) - 1
	out := pair(e.Op, last)
	for i := last - 1; i >= 0; i-- {
		switch e.Op {
		case "=", "IS NOT DISTINCT FROM":
			out = join("AND", pair(e.Op, i), out)
		case "<>", "IS DISTINCT FROM":
			out = join("OR", pair(e.Op, i), out)
		case "<", "<=", ">", ">=": // lexicographic order
			out = join("OR", pair(e.Op[:1], i), join("AND", pair("=", i), out))
		default:
			b.a.report(errkind.UndefinedFunction, e, "", "operator %s cannot be applied to row values", e.Op)
			return nil
		}
	}
	return out
}

// bindRowIn binds (a, b) IN ((c, d), …) and (a, b) IN (query).
func (b *exprBinder) bindRowIn(e *ast.In) expr.Expr {
	if e.Sub != nil {
		return b.bindRowInSubquery(e)
	}
	var any ast.Expr
	for _, item := range e.List {
		var one ast.Expr = &ast.Binary{Span: e.Span, Op: "=", X: e.X, Y: item}
		if any != nil {
			one = &ast.Binary{Span: e.Span, Op: "OR", X: any, Y: one}
		}
		any = one
	}
	return b.negate(b.bind(any), e.Not)
}

// bindRowInSubquery binds (a, b) IN (query). The result is true if an equal row exists. It is NULL
// if some row might be equal but NULL values leave the comparison unknown, and false otherwise.
func (b *exprBinder) bindRowInSubquery(e *ast.In) expr.Expr {
	row, ok := b.bindAll(b.a.rowItems(e.X))
	if !ok {
		return nil
	}
	find := func(maybe bool) *logical.Join {
		in, ok := b.bindSubquery(e.Sub, "IN (query)")
		if !ok {
			return nil
		}
		cols := b.rowOfSubquery(e.Sub, in.table, len(row), "IN")
		if cols == nil {
			return nil
		}
		j := &logical.Join{Kind: logical.MarkJoin, Mark: logical.NewMark(b.a.newID())}
		var conditions []expr.Expr
		for i, x := range row {
			operands := []expr.Expr{x, cols[i]}
			compareInDomain("in", operands)
			b.compareAsJSONB("in", operands)
			common, ok := types.ComparisonType(operands[0].Type(), operands[1].Type())
			if !ok {
				b.a.report(errkind.TypeMismatch, e, "cast one side to the type of the other",
					"cannot compare %s with a subquery column of type %s", x.Type(), cols[i].Type())
				return nil
			}
			left, right := mustCast(operands[0], common), mustCast(operands[1], common)
			if !maybe {
				j.Keys = append(j.Keys, logical.JoinKey{Left: left, Right: right})
				continue
			}
			equal := expr.MustCall("=", left, right)
			conditions = append(conditions, expr.MustCall("or", expr.MustCall("is_null", equal), equal))
		}
		if maybe {
			j.Residual = &expr.Logic{Args: conditions}
		}
		if !b.joinSubquery(e, in, j) {
			return nil
		}
		return j
	}
	equal := find(false)
	if equal == nil {
		return nil
	}
	if b.isConjunct(e) { // NULL and false are equivalent here
		return equal.Mark.Ref()
	}
	maybe := find(true)
	if maybe == nil {
		return nil
	}
	return b.negate(expr.MustBuild(expr.NewCase([]expr.When{
		{If: equal.Mark.Ref(), Then: expr.Constant(true)},
		{If: maybe.Mark.Ref(), Then: expr.Null(types.BOOL)},
	}, expr.Constant(false))), e.Not)
}

// isConjunct reports whether e is a top-level conjunct of a filter, where NULL has the same effect
// as false.
func (b *exprBinder) isConjunct(e *ast.In) bool {
	if e.Not || b.where != "WHERE" && b.where != "FILTER" && b.where != "HAVING" {
		return false
	}
	var holds func(x ast.Expr) bool
	holds = func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.Paren:
			return holds(x.X)
		case *ast.Binary:
			return x.Op == "AND" && (holds(x.X) || holds(x.Y))
		case *ast.In:
			return x == e
		}
		return false
	}
	return b.whole != nil && holds(b.whole)
}

// negatedComparison maps each comparison operator to its negation.
var negatedComparison = map[string]string{"=": "<>", "<>": "=", "<": ">=", ">=": "<", ">": "<=", "<=": ">"}

// bindQuantified binds x op ANY (…) and x op ALL (…). ALL is bound as NOT ANY with the negated
// operator.
func (b *exprBinder) bindQuantified(e *ast.Quantified) expr.Expr {
	if negatedComparison[e.Op] == "" {
		b.a.errorf(e, "", "ANY and ALL require one of =, <>, <, <=, > or >=, not %s", e.Op)
		return nil
	}
	if e.All {
		any := *e
		any.All, any.Op = false, negatedComparison[e.Op]
		return b.negate(b.bindQuantified(&any), true)
	}
	if e.Sub != nil && e.Op == "=" {
		return b.bindIn(&ast.In{Span: e.Span, X: e.X, Sub: e.Sub})
	}
	if e.Sub != nil && len(b.a.rowItems(e.X)) > 1 {
		return b.bindRowAnySubquery(e)
	}
	if list := b.listOfText(e.List, e.X); list != nil {
		with := *e
		with.List = list
		e = &with
	}
	if list, ok := e.List.(*ast.ListLit); ok && e.Op == "=" && len(list.Items) > 0 {
		return b.bindIn(&ast.In{Span: e.Span, X: e.X, List: list.Items})
	}
	var least, greatest, rows, values expr.Expr
	x := b.bind(e.X)
	if x == nil {
		return nil
	}
	if e.Sub != nil {
		facts := b.bindScalarSubquery(&ast.Subquery{Span: e.Span, Sub: extremesOf(e.Sub)})
		if facts == nil {
			return nil
		}
		for i, to := range []*expr.Expr{&least, &greatest, &rows, &values} {
			if *to = b.newCall(e, nil, "struct_extract", facts, expr.Constant(extremes[i].name)); *to == nil {
				return nil
			}
		}
	} else {
		return b.bindAnyOfList(e, x)
	}
	compare := func(to expr.Expr) expr.Expr { return b.newCall(e, nil, e.Op, x, to) }
	var found expr.Expr
	switch e.Op {
	case "<", "<=":
		found = compare(greatest)
	case ">", ">=":
		found = compare(least)
	default:
		low, high := compare(least), compare(greatest)
		if low == nil || high == nil {
			return nil
		}
		found = &expr.Logic{Or: true, Args: []expr.Expr{low, high}}
	}
	none := b.newCall(e, nil, "=", rows, expr.Constant(int64(0)))
	all := b.newCall(e, nil, "=", rows, values)
	known := b.newCall(e, nil, "is_null", x)
	if found == nil || none == nil || all == nil || known == nil {
		return nil
	}
	known = &expr.Logic{Args: []expr.Expr{b.negate(known, true), all}}
	return expr.MustBuild(expr.NewCase([]expr.When{
		{If: found, Then: expr.Constant(true)},
		{If: &expr.Logic{Or: true, Args: []expr.Expr{none, known}}, Then: expr.Constant(false)},
	}, expr.Null(types.BOOL)))
}

// listOfText converts an array string such as '{a,b}' after ANY or ALL to a list literal. The
// string may also be the value of a parameter. It returns nil if e is anything else.
func (b *exprBinder) listOfText(e, element ast.Expr) *ast.ListLit {
	value := ""
	switch e := e.(type) {
	case *ast.StringLit:
		value = e.Value
	case *ast.Param:
		if b.a.Typed.areUnknown() {
			if x := b.bind(element); x != nil {
				b.a.Typed.ask(e, types.ListOf(x.Type()))
			}
		}
		if given, ok := b.bind(e).(*expr.Literal); ok && given.T.Kind == types.String {
			value, _ = given.Value.(string)
		}
	}
	elements, ok := b.a.parseArray(value)
	if !ok {
		return nil
	}
	list := &ast.ListLit{Span: spanOf(e)}
	for _, text := range elements {
		var x ast.Expr = &ast.NullLit{Span: list.Span}
		if text != nil {
			x = &ast.StringLit{Span: list.Span, Value: *text}
		}
		list.Items = append(list.Items, x)
	}
	return list
}

// extremes lists the aggregates of a subquery that are needed to evaluate x op ANY (subquery).
var extremes = []struct{ name, function string }{
	{"least", "min"}, {"greatest", "max"}, {"rows", "count"}, {"known", "count"},
}

// extremesOf returns a query that computes the aggregates listed in the extremes variable over the
// subquery's only column. The result is one row with one struct column.
func extremesOf(sub *ast.Pipeline) *ast.Pipeline {
	value := ast.Name{Span: sub.Span, Text: "value", Quoted: true}
	facts := &ast.StructLit{Span: sub.Span}
	for _, x := range extremes {
		call := &ast.Call{Span: sub.Span, Name: ast.Name{Span: sub.Span, Text: x.function}}
		if call.Star = x.name == "rows"; !call.Star {
			call.Args = []ast.Expr{&ast.Ref{Span: sub.Span, Name: value}}
		}
		facts.Names = append(facts.Names, ast.Name{Span: sub.Span, Text: x.name})
		facts.Values = append(facts.Values, call)
	}
	table := ast.Name{Span: sub.Span, Text: "values", Quoted: true}
	return &ast.Pipeline{
		Span: sub.Span,
		From: &ast.Source{Span: sub.Span, Sub: sub, Alias: &table, Columns: []*ast.Name{&value}},
		Verbs: []ast.Verb{
			&ast.Aggregate{Span: sub.Span, Items: []*ast.Item{{Span: sub.Span, Expr: facts, Alias: &table}}},
		},
	}
}

// bindAnyOfList binds x op ANY (list).
func (b *exprBinder) bindAnyOfList(e *ast.Quantified, x expr.Expr) expr.Expr {
	b.a.Typed.ask(e.List, types.ListOf(x.Type()))
	if in := b.anyOfConstantList(e, x); in != nil {
		return in
	}
	if list, ok := e.List.(*ast.ListLit); ok && x.Type().Domain != types.NoDomain {
		with := *e
		with.List = listInDomain(list, x.Type())
		e = &with
	}
	element := ast.Name{Span: e.Span, Text: "element of the list", Quoted: true}
	test := func(op string) ast.Expr {
		body := &ast.Binary{Span: e.Span, Op: op, X: e.X, Y: &ast.Ref{Span: e.Span, Name: element}}
		var cond ast.Expr = body
		if op == "" {
			cond = &ast.Is{
				Span: e.Span, X: &ast.Binary{
					Span: e.Span, Op: e.Op, X: e.X, Y: &ast.Ref{Span: e.Span, Name: element},
				}, What: "NULL",
			}
		}
		list := &ast.Call{
			Span: e.Span, Name: ast.Name{Span: e.Span, Text: "list_filter"},
			Args: []ast.Expr{e.List, &ast.Lambda{Span: e.Span, Params: []ast.Name{element}, Body: cond}},
		}
		return &ast.Binary{
			Span: e.Span, Op: ">", X: &ast.Call{
				Span: e.Span, Name: ast.Name{Span: e.Span, Text: "len"}, Args: []ast.Expr{list},
			}, Y: &ast.NumberLit{Span: e.Span, Text: "0"},
		}
	}
	found, unknown := b.bind(test(e.Op)), b.bind(test(""))
	if found == nil || unknown == nil {
		return nil
	}
	return expr.MustBuild(expr.NewCase([]expr.When{
		{If: found, Then: expr.Constant(true)}, {If: unknown, Then: expr.Null(types.BOOL)},
	}, expr.Constant(false)))
}

// anyOfConstantList binds x = ANY ($1) and x = ANY ('{…}'::type[]) as IN, which uses a lookup
// instead of comparing every row with every element. It returns nil for any other form.
func (b *exprBinder) anyOfConstantList(e *ast.Quantified, x expr.Expr) expr.Expr {
	source := ast.Unparen(e.List)
	if cast, ok := source.(*ast.Cast); ok {
		source = ast.Unparen(cast.X)
	}
	_, isParameter := source.(*ast.Param)
	if _, isString := source.(*ast.StringLit); e.Op != "=" || !isParameter && !isString {
		return nil
	}
	errs := len(b.a.diags.List)
	list, ok := b.bind(e.List).(*expr.Literal)
	b.a.diags.List = b.a.diags.List[:errs] // discard these errors, because the caller binds the list again
	if !ok || list.T.Kind != types.List {
		return nil
	}
	values, _ := list.Value.([]any)
	elem := *list.T.Elem
	isAlike := elem.IsNumeric() && x.Type().IsNumeric() || elem.IsPlainString() && x.Type().Kind == types.String
	if elem.IsNested() || elem.HasClock() || !elem.Equal(x.Type()) && !isAlike {
		return nil
	}
	b.a.reserve(int64(len(values)) * logical.ExprNodeBytes)
	items := make([]expr.Expr, len(values))
	for i, v := range values {
		items[i] = &expr.Literal{Value: v, T: elem}
	}
	operands := append([]expr.Expr{x}, items...)
	compareInDomain("in", operands)
	b.compareAsJSONB("in", operands)
	in, err := expr.NewIn(operands[0], operands[1:], false)
	if err != nil {
		return nil
	}
	return in
}
