package analyze

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// textParsing returns the expression, and its type, that reads the numbers or dates in a column of text, which a query writes as text; "": there is none.
type textParsing func(text string) (string, types.Type)

// parseTextHint advises the expression that reads a column of text, where the function would take what that gives.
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
			return "for " + text + " write " + x
		}
	}
	return ""
}

// acceptsType tells whether a function takes the arguments that it refused if one of them has another type.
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
