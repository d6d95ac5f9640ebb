package engine

import (
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/analyze"
)

// allowCachedFiles lets the planner use cached metadata for cluster files, which saves one request
// per file. The cluster validates the metadata before the query runs, and the query is replanned if
// a file has changed. The cluster does this only if the script consists of a single query and that
// query returns rows to the caller. Other scripts therefore cannot use the cache.
func (cat *catalog) allowCachedFiles(script *ast.Script, h Handler) {
	if cat.opener.Seen != nil && cat.session.job == nil && script != nil && len(script.Statements) == 1 &&
		!isExplaining(h) {
		cat.opener.Seen = places.NewCachedVersions()
	}
}

// needsCurrentFiles reports whether planning must be repeated with current file metadata. This is
// the case if planning used cached metadata and the cluster would not validate the outcome. Stale
// metadata could then have caused spurious errors and notices. The err argument is the error from
// planning.
func (cat *catalog) needsCurrentFiles(ready []analyze.Statement, err error) bool {
	if len(cat.opener.Seen.Unvalidated()) == 0 {
		return false
	}
	q, ok := ready[0].(*analyze.Query)
	return err != nil || len(cat.notices) > 0 || !ok || q.Stream != nil || q.Plan.Target != nil ||
		len(analyze.Targets(q.Plan)) > 0 || runsPrograms(q.Plan)
}
