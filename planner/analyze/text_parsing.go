package analyze

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// A textParsing suggests an expression that parses a string column as numbers or dates. It takes
// the column reference as written in the query, and returns the expression's text and result type.
// The returned text is "" if there is no suitable expression.
type textParsing func(text string) (string, types.Type)

// parseTextHint returns a hint that suggests parsing a string column, if the function would accept
// the parsed value.
func (b *exprBinder) parseTextHint(fe *expr.FuncError, args []ast.Expr) string {
	if fe.Err != nil || len(args) != len(fe.Args) {
		return ""
	}
	for i, t := range fe.Args {
		ref, ok := args[i].(*ast.Ref)
		if !ok || t.Kind != types.String {
			continue
		}
		e, _ := b.scope.lookup("", ref.Name.Text)
		reads := b.a.reads[e.col.ID]
		if reads == nil {
			continue
		}
		text := b.a.nodeText(ref)
		if x, as := reads(text); x != "" && b.acceptsType(fe, args, i, as) {
			return "for " + text + ", write " + x
		}
	}
	return ""
}

// acceptsType reports whether the failed call would be valid if the argument at the given index had
// the given type.
func (b *exprBinder) acceptsType(fe *expr.FuncError, args []ast.Expr, at int, as types.Type) bool {
	list := make([]expr.Expr, len(args))
	for i, t := range fe.Args {
		if lit, ok := args[i].(*ast.StringLit); ok {
			list[i] = b.bind(lit)
		} else {
			list[i] = &expr.Column{T: t}
		}
	}
	list[at] = &expr.Column{T: as}
	var err error
	if expr.IsAggregate(fe.Fn) {
		_, err = expr.NewAgg(fe.Fn, list, false, nil, nil)
	} else {
		_, err = expr.NewCall(fe.Fn, list...)
	}
	return err == nil
}
