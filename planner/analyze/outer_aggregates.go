package analyze

import (
	"maps"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// In SQL, an aggregate belongs to the innermost SELECT whose columns it reads, so SELECT (SELECT
// max(t.x)) FROM t returns one row. The analyzer discovers this only while binding the subquery,
// and then binds the outer SELECT again.

// outerAggregates tracks aggregates that appear in a subquery but belong to an enclosing SELECT.
type outerAggregates struct {
	owner map[*ast.Call]*ast.Select
	of    map[*ast.Select][]*ast.Call
}

// clausesOverGroups are the clauses in which a SELECT can use its aggregates.
var clausesOverGroups = []string{"SELECT", "HAVING", "QUALIFY", "ORDER BY", "DISTINCT ON"}

// findOuterAggregates records the aggregates in v that belong to an enclosing SELECT. The rows
// argument is the scope of v's input.
func (a *Analyzer) findOuterAggregates(rows *scope, v *ast.Select) {
	if len(a.outer) == 0 {
		return
	}
	for _, c := range a.aggregatesOf(v) {
		if a.outerAggregates.owner[c] != nil || mayRead(c, rows, v.Items) {
			continue
		}
		for _, f := range slices.Backward(a.outer) {
			input, names := f.scope, f.scope.names
			if names != nil && names.groups != nil {
				input = names.groups.input
			}
			if !readsColumnOf(c, input) {
				continue
			}
			if names != nil && slices.Contains(clausesOverGroups, f.clause) {
				a.outerAggregates.add(c, names.block)
			} else if names != nil && f.clause == "WHERE" {
				// The column was probably meant to come from the subquery's own table.
				a.errorf(c, "", "%s aggregates over the outer query, so it is not allowed in that query's "+
					"WHERE clause", a.nodeText(c))
			}
			break
		}
	}
}

func (o *outerAggregates) add(c *ast.Call, owner *ast.Select) {
	if o.owner == nil {
		o.owner, o.of = map[*ast.Call]*ast.Select{}, map[*ast.Select][]*ast.Call{}
	}
	o.owner[c], o.of[owner] = owner, append(o.of[owner], c)
}

// mayRead reports whether e may depend on a column in the given scope, either directly, through an
// item's alias or in a subquery.
func mayRead(e ast.Expr, rows *scope, items []*ast.Item) bool {
	found := readsColumnOf(e, rows)
	ast.Walk(e, func(e ast.Expr) bool {
		switch e := e.(type) {
		case *ast.Subquery, *ast.Exists, *ast.Quantified:
			found = found || len(rows.entries) > 0
		case *ast.In:
			found = found || e.Sub != nil && len(rows.entries) > 0
		case *ast.Ref:
			found = found || len(rows.entries) > 0 && slices.ContainsFunc(items, func(it *ast.Item) bool {
				return it.Alias != nil && foldName(it.Alias.Text) == foldName(e.Name.Text)
			})
		}
		return !found
	})
	return found
}

// readsColumnOf reports whether e refers to a column of s, ignoring subqueries.
func readsColumnOf(e ast.Expr, s *scope) (found bool) {
	parameters := map[string]bool{} // names of lambda parameters
	ast.Walk(e, func(e ast.Expr) bool {
		switch e := e.(type) {
		case *ast.Lambda:
			for _, p := range e.Params {
				parameters[foldName(p.Text)] = true
			}
		case *ast.Field:
			if table, ok := e.X.(*ast.Ref); ok && s.hasTable(table.Name.Text) &&
				!parameters[foldName(table.Name.Text)] {
				found = true
			}
		case *ast.Ref:
			_, isSynonym := s.findSynonym("", e.Name.Text)
			isColumn := s.poison || isSynonym || len(s.matches("", e.Name.Text)) > 0
			found = found || isColumn && !parameters[foldName(e.Name.Text)]
		}
		return !found
	})
	return found
}

// retryWithOuterAggregates runs the bind callback. If a subquery turns out to contain aggregates
// that belong to v, it restores the analyzer's state and runs the callback again.
func (a *Analyzer) retryWithOuterAggregates(t *boundTable, v *ast.Select, bind func()) {
	table, entries, errors, shared := *t, len(t.scope.entries), len(a.diags.List), len(a.shared)
	for {
		known := len(a.outerAggregates.of[v])
		if bind(); len(a.outerAggregates.of[v]) == known {
			return
		}
		*t = table
		t.scope.entries, t.scope.index = t.scope.entries[:entries], nil
		a.diags.List, a.shared, a.window = a.diags.List[:errors], a.shared[:shared], nil
		maps.DeleteFunc(a.letUses, func(_ *ast.Pipeline, u *usedLet) bool {
			return u.shared == nil || u.shared.ID > shared
		})
	}
}

// bindOuterAggregate returns the column that an outer SELECT computes for an aggregate.
func (b *exprBinder) bindOuterAggregate(c *ast.Call) expr.Expr {
	for _, f := range slices.Backward(b.a.outer) {
		names := f.scope.names
		if names == nil || names.groups == nil {
			continue
		}
		if col, ok := names.groups.calls[c]; ok {
			if !slices.ContainsFunc(f.used, func(used logical.Column) bool { return used.ID == col.ID }) {
				f.used = append(f.used, col)
			}
			return col.Ref()
		}
	}
	// This error is discarded when the SELECT that owns the aggregate is bound again.
	b.a.errorf(c, "", "%s is not allowed here, because it aggregates over the outer query", b.a.nodeText(c))
	return nil
}
