package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// ClusterTables lists the system tables, other than system.logs, that exist only on a cluster.
var ClusterTables = []string{"blocks", "jobs", "metrics", "nodes", "ring", "tasks"}

// bindSystemTable binds a system table such as system.nodes. Its rows are a snapshot taken during
// planning.
func (a *Analyzer) bindSystemTable(s *ast.Source) *boundTable {
	if len(a.written) > 0 { // the table may list files that earlier statements write
		a.defers = true
		return unknownTable()
	}
	full := strings.ToLower(s.Name.Text)
	short := strings.TrimPrefix(full, "system.")
	if path, o, ok := a.catalog.SystemTableFiles(short); ok {
		t := a.bindFiles(s, s.Name, path, o)
		t.scope.source = full
		return t.setAlias(short)
	}
	found, names, err := a.catalog.SystemTable(a.ctx, short)
	if err != nil {
		a.errorf(s.Name, "", "%s: %s", full, err)
		return unknownTable()
	}
	if found == nil && (short == "logs" || slices.Contains(ClusterTables, short)) && !a.catalog.HasCluster() {
		a.errorf(s.Name, nameCluster, "%s requires a cluster", full)
		return unknownTable()
	}
	if found == nil {
		hint := "available tables: system." + strings.Join(names, ", system.")
		if near := suggest.Nearest(short, names); near != "" {
			hint = "did you mean system." + near + "?"
		}
		a.report(errkind.NotFound, s.Name, hint, "table %q does not exist", full)
		return unknownTable()
	}
	return a.newListing(full, short, found)
}

// newListing returns a relation for rows that were collected during planning.
func (a *Analyzer) newListing(full, alias string, found *listing.Table) *boundTable {
	n := &logical.Listing{Name: full, Schema: found.Schema, Cells: found.Cells()}
	sc := &scope{source: full}
	for i, f := range found.Schema {
		col := a.newColumn(f.Name, f.Type)
		n.Out, n.Chosen = append(n.Out, col), append(n.Chosen, i)
		sc.entries = append(sc.entries, scopeEntry{table: alias, name: f.Name, col: col})
	}
	return &boundTable{node: n, scope: sc}
}
