package analyze

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// A subquery in an expression is a join of the table at hand with the
// subquery's, of a kind that keeps the number of rows: the expression then reads
// a column of it. See docs/ARCHITECTURE.md, "Subqueries".

// boundSubquery is a subquery bound.
type boundSubquery struct {
	table *boundTable
	used  []logical.Column // of the table around it
}

// bindSubquery binds a subquery, which may use the columns of the table around it.
func (b *exprBinder) bindSubquery(p *ast.Pipeline, what string) (boundSubquery, bool) {
	around := b.table
	if b.sides != nil {
		around = b.sides.allPairs()
	}
	if around == nil {
		b.a.errorf(p, "compute it with EXTEND before", "%s cannot stand in %s", what, b.where)
		return boundSubquery{}, false
	}
	f := &outerTable{table: around, scope: b.scope, clause: b.where}
	b.a.outer = append(b.a.outer, f)
	t := b.a.bindPipeline(p)
	b.a.outer = b.a.outer[:len(b.a.outer)-1]
	if t.target != nil {
		b.a.errorf(p, "leave it out", "a subquery that ends with INTO has no rows to read")
		return boundSubquery{}, false
	}
	if t.scope.poison || !b.a.refuseStream(t, p, what, "write what it needs into a file, and read that") {
		return boundSubquery{}, false
	}
	if b.group != nil {
		for _, c := range f.used {
			if !b.group.isPlainKey(c) {
				b.a.errorf(p, "add it to BY", "%s uses %q, which is neither a key nor inside an aggregate", what, c.Name)
				return boundSubquery{}, false
			}
		}
	}
	return boundSubquery{table: t, used: f.used}, true
}

// isPlainKey reports that a column is a key of the grouping as it is.
func (g *aggregateContext) isPlainKey(c logical.Column) bool {
	for _, k := range g.keys {
		if k.item.IsPassThrough() && k.item.ID == c.ID {
			return true
		}
	}
	return false
}

// singleColumn is the single column that a subquery gives.
func (b *exprBinder) singleColumn(p *ast.Pipeline, t *boundTable, what string) (logical.Column, bool) {
	visible := t.scope.visible()
	if len(visible) != 1 {
		b.a.errorf(p, "SELECT chooses one", "%s needs one column, and this gives %d", what, len(visible))
		return logical.Column{}, false
	}
	return visible[0].col, !visible[0].poison
}

// joinSubquery puts a subquery beside the table at hand: of an AGGREGATE, once it is computed.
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

// attachSubquery completes a join whose right side is the subquery.
func (a *Analyzer) attachSubquery(at ast.Node, t *boundTable, in boundSubquery, j *logical.Join) bool {
	j.Left, j.Right, j.Ordered = t.node, in.table.node, true
	if len(in.used) > 0 && !a.correlate(at, t, j, in.used) {
		return false
	}
	t.node = j
	return true
}

// bindScalarSubquery binds a pipeline that is a value: its only row's only column, or NULL of no row.
func (b *exprBinder) bindScalarSubquery(e *ast.Subquery) expr.Expr {
	in, ok := b.bindSubquery(e.Sub, "a subquery")
	if !ok {
		return nil
	}
	col, ok := b.singleColumn(e.Sub, in.table, "a subquery that is a value")
	if !ok || !b.joinSubquery(e, in, &logical.Join{Kind: logical.SingleJoin}) {
		return nil
	}
	return col.Ref()
}

// bindExists binds EXISTS (pipeline). How many rows there are beyond one does not matter.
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
	common, ok := types.ComparisonType(x.Type(), col.Type)
	if !ok {
		b.a.report(errkind.TypeMismatch, e, "CAST one of them", "%s cannot be compared with %s of the pipeline", x.Type(), col.Type)
		return nil
	}
	j := &logical.Join{Kind: logical.MarkJoin, Mark: logical.NewMark(b.a.newID()), In: true}
	j.Keys = []logical.JoinKey{{Left: mustCast(x, common), Right: mustCast(col.Ref(), common)}}
	if !b.joinSubquery(e, in, j) {
		return nil
	}
	return b.negate(j.Mark.Ref(), e.Not)
}

// mustCast gives an expression a type that it is known to convert to.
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
