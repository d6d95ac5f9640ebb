package analyze

import (
	"slices"

	"github.com/rainsql/rainsql/planner/logical"
)

// outerTable is a table that a subquery under way can look back at, and the columns
// of it that the subquery uses: where there are any, it is correlated.
type outerTable struct {
	table  *boundTable
	scope  *scope
	clause string // in which the subquery appears
	used   []logical.Column
}

// useOuterColumn finds a name in the tables around a subquery, the nearest first.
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

// hasOuterColumn is useOuterColumn without using the column.
func (a *Analyzer) hasOuterColumn(table, name string) bool {
	return slices.ContainsFunc(a.outer, func(f *outerTable) bool {
		_, err := f.scope.lookup(table, name)
		return err == nil
	})
}

// isOuterColumn tells the columns of tables around a subquery from its own.
func (a *Analyzer) isOuterColumn(id int) bool {
	return slices.ContainsFunc(a.outer, func(f *outerTable) bool {
		return slices.ContainsFunc(f.used, func(c logical.Column) bool { return c.ID == id })
	})
}

// hasTable reports whether a qualifier leads to a table here or around.
func (b *exprBinder) hasTable(name string) bool {
	return b.scope.hasTable(name) || slices.ContainsFunc(b.a.outer, func(f *outerTable) bool { return f.scope.hasTable(name) })
}
