package analyze

import (
	"strings"

	"github.com/rainsql/rainsql/internal/tabledef"
	"github.com/rainsql/rainsql/parser/ast"
)

// A materialized view without FOLLOW is a snapshot, as in PostgreSQL. It is a table whose
// definition holds the query, and only REFRESH changes it.

// SnapshotViewExtension is the file extension of materialized views without FOLLOW.
const SnapshotViewExtension = ".mview.parquet"

func (a *Analyzer) bindCreateSnapshotView(v *ast.CreateView) Statement {
	a.resetStatement()
	text, ok := a.bindViewDefinition(v)
	if !ok {
		return nil
	}
	a.resetStatement()
	file := SchemaDirectory(a.schemaOf(v.Name)) + v.Name.Text + SnapshotViewExtension
	a.warn("materialized view " + v.Name.Text + " has no FOLLOW, so it changes only on REFRESH MATERIALIZED VIEW")
	c := &changedTable{
		at: v.Name.Span, name: v.Name.Text, file: file, def: tabledef.Definition{Query: text}, stored: &Table{},
	}
	return a.refreshSnapshot(v.Name, c)
}

func (a *Analyzer) bindRefresh(s *ast.Refresh) Statement {
	switch file, ok := a.existingTable(s.Name); {
	case !ok:
	case strings.HasSuffix(file, MaterializedViewExtension):
		return &Skipped{Notice: "REFRESH has no effect on " + s.Name.Text + ", which a job updates; see SHOW JOBS"}
	case !strings.HasSuffix(file, SnapshotViewExtension):
		a.errorf(s.Name, "", "%q is not a materialized view", s.Name.Text)
	default:
		if c := a.openTableFile(s.Name.Span, file); c != nil {
			return a.refreshSnapshot(s.Name, c)
		}
	}
	return nil
}

// refreshSnapshot returns the query that computes the rows of a view and stores them.
func (a *Analyzer) refreshSnapshot(n *ast.Name, c *changedTable) Statement {
	a.recordChange(c, "REFRESH")
	t := a.bindViewText(n, c.file, c.def.Query)
	if t.scope.poison {
		return nil
	}
	if t.target = a.tableTarget(c, t, false); t.target == nil {
		return nil
	}
	return a.queryOf(n, t)
}
