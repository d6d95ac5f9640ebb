package analyze

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// A subquery in an expression becomes a join of the current relation with the subquery's result.
// The join preserves the number of rows, and the expression reads one of its columns. See
// "Subqueries" in docs/ARCHITECTURE.md.

// A boundSubquery is a subquery's plan and the outer columns that it uses.
type boundSubquery struct {
	table *boundTable
	used  []logical.Column
}

// bindSubquery binds a subquery, which may refer to the columns of the enclosing query.
func (b *exprBinder) bindSubquery(p *ast.Pipeline, what string) (boundSubquery, bool) {
	around := b.table
	if b.sides != nil {
		around = b.sides.allPairs()
	}
	if around == nil {
		b.a.errorf(p, "compute it in an earlier EXTEND", "%s is not allowed inside %s", what, b.where)
		return boundSubquery{}, false
	}
	f := &outerTable{table: around, scope: b.scope, clause: b.where}
	b.a.outer = append(b.a.outer, f)
	t := b.a.bindPipeline(p)
	b.a.outer = b.a.outer[:len(b.a.outer)-1]
	if t.target != nil {
		b.a.errorf(p, "remove INTO", "a subquery that ends with INTO returns no rows to read")
		return boundSubquery{}, false
	}
	if t.scope.poison {
		return boundSubquery{}, false
	}
	if t.flow.kind != bounded {
		b.a.streamQueries++
	}
	if b.group != nil {
		for _, c := range f.used {
			if !b.group.isPlainKey(c) {
				b.a.errorf(p, "add it to BY",
					"%s uses column %q, which is neither a grouping key nor inside an aggregate", what, c.Name)
				return boundSubquery{}, false
			}
		}
	}
	return boundSubquery{table: t, used: f.used}, true
}

// isPlainKey reports whether c itself is a grouping key.
func (g *aggregateContext) isPlainKey(c logical.Column) bool {
	for _, k := range g.keys {
		if k.item.IsPassThrough() && k.item.ID == c.ID {
			return true
		}
	}
	return false
}

// singleColumn returns the only column of a subquery, and reports an error if there is not exactly
// one.
func (b *exprBinder) singleColumn(p *ast.Pipeline, t *boundTable, what string) (logical.Column, bool) {
	visible := t.scope.visible()
	if len(visible) != 1 {
		b.a.errorf(p, "use SELECT to choose one column", "%s requires exactly one column, but the query returns %d",
			what, len(visible))
		return logical.Column{}, false
	}
	return visible[0].col, !visible[0].poison
}

// joinSubquery joins a subquery to the current relation. In the items of an AGGREGATE, the join is
// deferred until after the aggregation.
func (b *exprBinder) joinSubquery(at ast.Node, in boundSubquery, j *logical.Join) bool {
	apply := func(t *boundTable) bool { return b.a.attachSubquery(at, t, in, j) }
	if b.sides != nil {
		return b.sides.attach(b.a, at, in, j)
	}
	if b.group != nil && !b.inAggregate {
		b.group.after = append(b.group.after, apply)
		return true
	}
	return apply(b.table)
}

// attachSubquery completes j with t as its left side and the subquery as its right side.
func (a *Analyzer) attachSubquery(at ast.Node, t *boundTable, in boundSubquery, j *logical.Join) bool {
	j.Left, j.Right, j.Ordered = t.node, in.table.node, true
	if len(in.used) > 0 && !a.correlate(at, t, j, in.used) {
		return false
	}
	if t.node = j; in.table.flow.kind != bounded {
		t.flow = streamFlow{kind: derivedRows}
	}
	return true
}

// bindScalarSubquery binds a scalar subquery. Its value is the single column of its single row, or
// NULL if it returns no rows.
func (b *exprBinder) bindScalarSubquery(e *ast.Subquery) expr.Expr {
	in, ok := b.bindSubquery(e.Sub, "a subquery")
	if !ok {
		return nil
	}
	col, ok := b.singleColumn(e.Sub, in.table, "a scalar subquery")
	if !ok || !b.joinSubquery(e, in, &logical.Join{Kind: logical.SingleJoin}) {
		return nil
	}
	return col.Ref()
}

// bindExists binds EXISTS (pipeline). It drops a trailing LIMIT that cannot affect the result.
func (b *exprBinder) bindExists(e *ast.Exists) expr.Expr {
	in, ok := b.bindSubquery(e.Sub, "EXISTS")
	if !ok {
		return nil
	}
	if l, ok := in.table.node.(*logical.Limit); ok && l.Count > 0 && l.Offset == 0 {
		in.table.node = l.Input
	}
	j := &logical.Join{Kind: logical.MarkJoin, Mark: logical.NewMark(b.a.newID())}
	if !b.joinSubquery(e, in, j) {
		return nil
	}
	return j.Mark.Ref()
}

// bindInSubquery binds x [NOT] IN (pipeline).
func (b *exprBinder) bindInSubquery(e *ast.In) expr.Expr {
	x := b.bind(e.X)
	in, ok := b.bindSubquery(e.Sub, "IN (pipeline)")
	if !ok || x == nil {
		return nil
	}
	col, ok := b.singleColumn(e.Sub, in.table, "IN (pipeline)")
	if !ok {
		return nil
	}
	operands := []expr.Expr{x, col.Ref()}
	compareInDomain("in", operands)
	b.compareAsJSONB("in", operands)
	common, ok := types.ComparisonType(operands[0].Type(), operands[1].Type())
	if !ok {
		b.a.report(errkind.TypeMismatch, e, "cast one side to the type of the other",
			"cannot compare %s with a subquery column of type %s", x.Type(), col.Type)
		return nil
	}
	j := &logical.Join{Kind: logical.MarkJoin, Mark: logical.NewMark(b.a.newID()), In: true}
	j.Keys = []logical.JoinKey{{Left: mustCast(operands[0], common), Right: mustCast(operands[1], common)}}
	if !b.joinSubquery(e, in, j) {
		return nil
	}
	return b.negate(j.Mark.Ref(), e.Not)
}

// mustCast casts x to t. The caller must know that the cast is valid.
func mustCast(x expr.Expr, t types.Type) expr.Expr {
	if x.Type().Equal(t) {
		return x
	}
	cast, err := expr.NewCast(x, t, false)
	if err != nil {
		return x
	}
	return cast
}
