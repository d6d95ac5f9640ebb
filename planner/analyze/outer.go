package analyze

import (
	"slices"

	"github.com/rainsql/rainsql/planner/logical"
)

// An outerTable is a relation whose columns are visible to the subquery being bound. The subquery
// is correlated if its "used" field is not empty.
type outerTable struct {
	table  *boundTable
	scope  *scope
	clause string // clause that contains the subquery
	used   []logical.Column
}

// useOuterColumn resolves a name in the enclosing queries, innermost first, and records the column
// as used.
func (a *Analyzer) useOuterColumn(table, name string) (logical.Column, bool) {
	for _, f := range slices.Backward(a.outer) {
		e, err := f.scope.lookup(table, name)
		if err != nil || e.poison {
			continue
		}
		if !slices.ContainsFunc(f.used, func(c logical.Column) bool { return c.ID == e.col.ID }) {
			f.used = append(f.used, e.col)
		}
		return e.col, true
	}
	return logical.Column{}, false
}

// hasOuterColumn reports whether a name resolves in an enclosing query, without recording it as
// used.
func (a *Analyzer) hasOuterColumn(table, name string) bool {
	return slices.ContainsFunc(a.outer, func(f *outerTable) bool {
		_, err := f.scope.lookup(table, name)
		return err == nil
	})
}

// isOuterColumn reports whether id is a column of an enclosing query.
func (a *Analyzer) isOuterColumn(id int) bool {
	return slices.ContainsFunc(a.outer, func(f *outerTable) bool {
		return slices.ContainsFunc(f.used, func(c logical.Column) bool { return c.ID == id })
	})
}

// hasTable reports whether name is a table in the current or an enclosing query.
func (b *exprBinder) hasTable(name string) bool {
	return b.scope.hasTable(name) ||
		slices.ContainsFunc(b.a.outer, func(f *outerTable) bool { return f.scope.hasTable(name) })
}
