package analyze

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// rowOfSubquery returns the values in a row of a subquery that is compared with a row of n values.
// They are its columns, or the fields of its only column. It returns nil after an error.
func (b *exprBinder) rowOfSubquery(at *ast.Pipeline, t *boundTable, n int, what string) (values []expr.Expr) {
	for _, e := range t.scope.visible() {
		if e.poison {
			return nil
		}
		values = append(values, e.col.Ref())
	}
	if len(values) == 1 && n > 1 && len(values[0].Type().Fields) == n {
		return fieldsOf(values[0])
	}
	if len(values) != n {
		b.a.errorf(at, "", "%s has %d values on the left, but the subquery returns %d columns", what, n, len(values))
		return nil
	}
	return values
}

func (a *Analyzer) rowOfValues(at ast.Span, values []expr.Expr) *ast.Row {
	row := &ast.Row{Span: at}
	for _, x := range values {
		row.Items = append(row.Items, a.placeholder(at, x))
	}
	return row
}

// bindRowComparison binds a comparison in which at least one operand is a row constructor.
func (b *exprBinder) bindRowComparison(e *ast.Binary) expr.Expr {
	out := *e
	left, right := b.a.rowItems(e.X), b.a.rowItems(e.Y)
	if sub, ok := e.Y.(*ast.Subquery); ok && !sub.Array && len(left) > 1 {
		in, ok := b.bindSubquery(sub.Sub, "a subquery")
		if !ok {
			return nil
		}
		values := b.rowOfSubquery(sub.Sub, in.table, len(left), "the comparison")
		if values == nil || !b.joinSubquery(sub, in, &logical.Join{Kind: logical.SingleJoin}) {
			return nil
		}
		out.Y = b.a.rowOfValues(sub.Span, values)
	} else if left == nil && !isConstantItem(e.X) || right == nil && !isConstantItem(e.Y) {
		// The other operand may be a struct, so compare the row as a single value.
		out.X, out.Y = &ast.Paren{Span: spanOf(e.X), X: e.X}, &ast.Paren{Span: spanOf(e.Y), X: e.Y}
		return b.bindBinary(&out)
	}
	if x := b.expandRowComparison(&out); x != nil {
		return b.bind(x)
	}
	return nil
}

// bindRowAnySubquery binds (a, b) op ANY (query). The result is true if the comparison is true for
// some row, and otherwise NULL if it is NULL for some row.
func (b *exprBinder) bindRowAnySubquery(e *ast.Quantified) expr.Expr {
	row, ok := b.bindAll(b.a.rowItems(e.X))
	if !ok {
		return nil
	}
	var whens []expr.When
	for _, result := range []expr.Expr{expr.Constant(true), expr.Null(types.BOOL)} {
		in, ok := b.bindSubquery(e.Sub, "ANY (query)")
		if !ok {
			return nil
		}
		values := b.rowOfSubquery(e.Sub, in.table, len(row), "the comparison")
		if values == nil {
			return nil
		}
		j := &logical.Join{Kind: logical.MarkJoin, Mark: logical.NewMark(b.a.newID())}
		j.Residual = b.bind(&ast.Binary{
			Span: e.Span, Op: e.Op, X: b.a.rowOfValues(e.Span, row), Y: b.a.rowOfValues(e.Span, values),
		})
		if j.Residual != nil && len(whens) > 0 {
			j.Residual = expr.MustCall("is_null", j.Residual)
		}
		if j.Residual == nil || !b.joinSubquery(e, in, j) {
			return nil
		}
		whens = append(whens, expr.When{If: j.Mark.Ref(), Then: result})
	}
	return expr.MustBuild(expr.NewCase(whens, expr.Constant(false)))
}
