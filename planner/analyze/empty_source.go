package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// emptySource is a source whose columns are not known, as it has no rows: an empty file of JSON. It has whatever columns a
// statement names, so that a query that runs every day also does on a day without events.
type emptySource struct {
	path string
	file int // its column _file, by which it is found in a scope
}

// assumeColumn adds a column that the scope lacks to a source without rows, if there is one that can have it. The statement
// is then bound anew.
func (a *Analyzer) assumeColumn(s *scope, table, name string) bool {
	for _, r := range s.rowless {
		if table != "" && !slices.ContainsFunc(s.entries, func(e scopeEntry) bool { return e.col.ID == r.file && strings.EqualFold(e.table, table) }) {
			continue
		}
		if _, has, _ := a.assumed[r.path].Index(name); has { // it is out of reach here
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

// bindUntilColumnsKnown binds a statement once more for as long as it names further columns of sources without rows.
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
