package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// An emptySource is a source whose columns are unknown because it has no rows, such as an empty
// JSON file. It is assumed to have every column that the statement uses, so that a daily query
// still works on a day without events.
type emptySource struct {
	path string
	file int // ID of the _file column, which identifies this source in a scope
}

// assumeColumn adds a missing column to an empty source in s and reports whether it found a
// suitable source. The statement must then be bound again.
func (a *Analyzer) assumeColumn(s *scope, table, name string) bool {
	for _, r := range s.emptySources {
		if table != "" && !slices.ContainsFunc(s.entries, func(e scopeEntry) bool {
			return e.col.ID == r.file && strings.EqualFold(e.table, table)
		}) {
			continue
		}
		// the column was already assumed, but is not visible in this scope
		if _, has, _ := a.assumed[r.path].Index(name); has {
			continue
		}
		if a.assumed == nil {
			a.assumed = map[string]types.Schema{}
		}
		a.assumed[r.path] = append(a.assumed[r.path], types.Field{Name: name, Type: types.NULL})
		a.mustRebind = true
		return true
	}
	return false
}

// bindUntilColumnsKnown binds a statement repeatedly until it stops adding columns to empty
// sources.
func (a *Analyzer) bindUntilColumnsKnown(st *ast.Statement) Statement {
	a.assumed, a.statement = nil, st
	errs, mark := len(a.diags.List), a.used
	for {
		a.mustRebind = false
		a.allowText(st)
		meaning := a.bindStatement(st.Body)
		if !a.mustRebind {
			return meaning
		}
		a.diags.List = a.diags.List[:errs]
		a.releaseTo(mark)
		a.resetStatement()
	}
}
